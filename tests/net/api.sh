#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests the node API for programs that run beside a gossip process, using the examples in gossipnet-api(7).
. "$(dirname "$0")/../lib.sh"
need_root
mkdir "$work/api"
chmod 755 "$work" "$work/api"
cd "$work/api" || exit 1

# Extract the manual's examples. In order: topology, Python, two lines, shell, C, command.
awk '/^\.Ed/ { inside = 0 }
	inside { gsub(/\\e/, "\\"); print > sprintf("block%d", n) }
	/^\.Bd -literal/ { inside = 1; n++ }' "$top/man/gossipnet-api.7"
cp block2 app.py
chmod 644 ./*

# On a busy machine, the example's 5 s are too short for Python to start.
"$GN" run -q -o python block1 --set duration=10m &
main=$!
for n in 1 2 3; do await grep -qs hops python/nodes/app$n/output; done
kill $main
wait $main
same "the Python example runs until it is stopped" "$(sql python/run.db "SELECT value FROM meta WHERE key = 'ended_by'")" interrupt
for n in 1 2 3; do
	has "app$n received the event" "$(cat python/nodes/app$n/output)" '^the door is open after [0-9]+ hops$'
done
same "the result records the event" "$(sql python/run.db "SELECT label, size, informed FROM event JOIN spread ON event = id")" \
	"the door is open|16|3"

# listen NODE FILE: subscribe in NODE and write all notifications to FILE until $listener is killed.
listen() {
	# shellcheck disable=SC2016 # the shell in the node expands the variable
	"$GN" exec all "$1" -- sh -c 'exec nc -U "$GOSSIPNET_SOCKET"' <<<'{"subscribe": true}' >"$2" &
	listener=$!
	await test -s "$2"
}
# shellcheck disable=SC2016
has_socket() { gn exec all "$1" -- sh -c 'nc -zU "$GOSSIPNET_SOCKET"' 2>/dev/null; }
all_informed() { await prints "$1|5" peek all/run.db 'SELECT count(*), min(informed) FROM spread'; }
cat >ask.py <<'P'
import os, socket, sys
node = socket.socket(socket.AF_UNIX)
node.settimeout(5)
node.connect(os.environ["GOSSIPNET_SOCKET"])
lines = node.makefile("rwb")
for line in sys.stdin.buffer:
    lines.write(line)
    lines.flush()
    print(lines.readline().decode().strip())
P
gcc -o from-c -x c block5
cat >all.yaml <<'Y'
name: all
duration: 10m
nodes:
  - {name: app, count: 3, command: sleep 1000}
  - {name: bare, count: 2}
  - {name: other, command: sleep 1000}
  - {name: lan, kind: switch}
links: [{between: [app, lan]}, {between: [bare, lan]}, {between: [other, lan]}]
gossip: {on: [app, bare], period: 100ms}
events: [{at: 0s, from: app1, label: first}]
schedule: [{at: 9m, pause: bare1}]
Y
chmod 755 ask.py from-c
"$GN" run -q --kernel host -o all all.yaml &
main=$!
wait_for_start $main
for node in app1 app2 app3 other; do await has_socket $node; done
# ask NODE: send each line of standard input as a request, and print the response.
ask() { gn exec all "$1" -- python3 "$PWD/ask.py"; }

same "the shell example" "$(gn exec all app1 -- sh -c "$(cat block4)")" '{"published":"event-2"}'
same "the C example" "$(gn exec all app2 -- "$PWD/from-c")" '{"published":"event-3"}'
has "the command" "$(eval "$(sed 's/^\$ gossipnet/gn/; s/api app3/all bare2/' block6)")" '^published, [0-9.]+ s after'
same "a node outside gossip.on cannot publish" "$(ask other <<<'{"publish": "x"}')" \
	'{"error":"this node takes no part in spreading events; add it to \"gossip.on\", or give its program the key \"informed\", which defines how the program reports a received event"}'
same "a response has the id of its request" "$(ask app1 <<<'{"publish": "", "id": [7]}')" \
	'{"error":"the text of an event must be 1 to 1024 bytes long, found 0","id":[7]}'
all_informed 4 # ensures that every node receives these four events first
# Pipelined requests are all executed, even if the client never reads a response.
gn exec all app1 -- python3 -c '
import os, socket
node = socket.socket(socket.AF_UNIX)
node.connect(os.environ["GOSSIPNET_SOCKET"])
node.sendall(b"""{"publish": "many"}\n""" * 20)'
same "a request that is not JSON" "$(ask app1 <<<'publish')" "{\"error\":\"'[' or '{' expected near 'publish'\"}"
same "a number is recorded" "$(ask app3 <<<'{"record": "latency", "value": 0.25}')" '{"ok":true}'
has "nodes" "$(ask app1 <<<'{"nodes": true}')" '"name":"bare2","ip":"10.0.0.5","group":"bare","gossips":true,"self":false'
has "push-pull has no membership table" "$(ask app1 <<<'{"members": true}')" '"error":"this protocol has no membership table'
has "an invalid subscription" "$(ask app1 <<<'{"subscribe": "member"}')" '"error":"the request ..subscribe.. takes true'
same "send rejects a node without a gossip process" "$(ask app1 <<<'{"send": "x", "to": "other"}' | cut -c 1-42)" '{"error":"the request \"send\" needs a gos'
has "a misspelled node name gets a suggestion" "$(ask app1 <<<'{"send": "x", "to": "ap2"}')" 'did you mean'

# One program sends data to a subscribed program, and a fresh event is piggybacked on the data.
all_informed 24
listen app2 heard
ask app1 >/dev/null <<'J'
{"publish": "fresh \"äöü\""}
{"send": "data", "to": "app2"}
J
await prints 2 grep -cE '"data":|fresh' heard
kill $listener
has "the data arrives" "$(cat heard)" '^\{"data":"data","from":"app1","t_ns":[0-9]+\}$'
same "earlier events are delivered first" "$(sed -n 2,5p heard | grep -c '"text":"the door is open"')" 3
has "the fresh event arrives with the data" "$(cat heard)" '"text":"fresh \\"äöü\\"","from":"app1","hop":1,"t_ns":[0-9]+,"via":"app1"'

# A fault affects both processes of a node: the program and the gossip process.
gn fault all kill app3 >/dev/null
await eval '! has_socket app3'
gn fault all restart app3 >/dev/null
await has_socket app3
listen app3 anew
same "an event published at time 0 is delivered too" "$(grep -c '"event":"event-1","text":"first","from":"app1"' heard)" 1
check "a restarted node has both processes and receives the events again" await grep -q '"event":"event-3"' anew
await prints 25 grep -c '"event":' anew
kill $listener
all_informed 25
kill $main
wait $main
same "every event reached every node" "$(sql all/run.db 'SELECT count(*), min(informed) FROM spread')" "25|5"
same "the recorded sample is in the result" "$(sql all/run.db "SELECT node.name, sample.name, value FROM sample JOIN node ON node = id")" "app3|latency|0.25"

# With a gossip period of an hour, an event can spread only by being piggybacked on data.
cat >carry.py <<'P'
import os, socket, time
node = socket.socket(socket.AF_UNIX)
node.connect(os.environ["GOSSIPNET_SOCKET"])
if os.environ["NAME"] == "a1":
    time.sleep(1)
    node.sendall(b'{"publish": "news"}\n')
    time.sleep(0.5)
    node.sendall(b'{"send": "data", "to": "a2"}\n')
time.sleep(100)
P
cat >carry.yaml <<'Y'
duration: 3s
nodes: [{name: a, count: 3, command: python3 carry.py}, {name: lan, kind: switch}]
links: [{between: [a, lan]}]
gossip: {on: a, period: 60m}
events: []
Y
carries() {
	local protocol=$1
	gn run -q --kernel host -o "$protocol" carry.yaml --set gossip.protocol="$protocol"
	completed "data carries events, $protocol" $?
	same "only the recipient of the data is informed" "$(sql "$protocol/run.db" 'SELECT group_concat(name) FROM (SELECT name FROM arrival JOIN node ON node = id ORDER BY name)')" a1,a2
}
in_background carries push-pull
in_background carries swim

# Restart a node whose program has already exited. Its gossip process loses its state and is counted once.
cat >again.yaml <<'Y'
duration: 20s
until: informed
nodes: [{name: a, count: 3, command: "true", expect: exit 0}, {name: lan, kind: switch}]
links: [{between: [a, lan]}]
gossip: {on: a, period: 100ms}
events: [{at: 300ms, from: a1}, {at: 3s, from: a1}]
schedule: [{at: 2s, restart: a2}]
Y
gn run -q --kernel host -o again again.yaml
completed "a finished program is restarted" $?
same "every node receives every event" "$(sql again/run.db 'SELECT group_concat(informed) FROM spread')" 3,3
same "the run ends once all nodes are informed" "$(sql again/run.db "SELECT value FROM meta WHERE key = 'ended_by'")" informed
finish
