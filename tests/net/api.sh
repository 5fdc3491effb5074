#!/bin/bash
# SPDX-License-Identifier: MIT
# Programs beside gossip: gossipnet-api(7), with its examples as they stand there.
. "$(dirname "$0")/../lib.sh"
need_root
mkdir "$work/api"
chmod 755 "$work" "$work/api"
cd "$work/api" || exit 1

# The examples, in their order: topology, Python, two lines, shell, C, command.
awk '/^\.Ed/ { inside = 0 }
	inside { gsub(/\\e/, "\\"); print > sprintf("block%d", n) }
	/^\.Bd -literal/ { inside = 1; n++ }' "$top/man/gossipnet-api.7"
cp block2 app.py
chmod 644 ./*

gn run -q -o python block1 # in the guest, where this kernel has no netem
carried_out "the Python example" $?
for n in 1 2 3; do
	has "app$n has heard it" "$(cat python/nodes/app$n/output)" '^the door is open after [0-9]+ hops$'
done
same "it is an event of the result" "$(sql python/run.db "SELECT label, size, informed FROM event JOIN spread ON event = id")" \
	"the door is open|16|3"

# listen NODE FILE: what its programs hear comes into that file, from now on and until $listener is ended.
listen() {
	# shellcheck disable=SC2016 # the node's variable
	"$GN" exec all "$1" -- sh -c 'exec nc -U "$GOSSIPNET_SOCKET"' <<<'{"subscribe": true}' >"$2" &
	listener=$!
	await test -s "$2"
}
# shellcheck disable=SC2016
has_door() { gn exec all "$1" -- sh -c 'nc -zU "$GOSSIPNET_SOCKET"' 2>/dev/null; }
all_know() { await prints "$1|5" peek all/run.db 'SELECT count(*), min(informed) FROM spread'; }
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
for node in app1 app2 app3 other; do await has_door $node; done
# ask NODE: requests from standard input, each with its answer.
ask() { gn exec all "$1" -- python3 "$PWD/ask.py"; }

same "the shell example" "$(gn exec all app1 -- sh -c "$(cat block4)")" '{"published":"event-2"}'
same "the C example" "$(gn exec all app2 -- "$PWD/from-c")" '{"published":"event-3"}'
has "the command" "$(eval "$(sed 's/^\$ gossipnet/gn/; s/api app3/all bare2/' block6)")" '^published, [0-9.]+ s after'
same "a program that is not in gossip" "$(ask other <<<'{"publish": "x"}')" \
	'{"error":"this node cannot know an event: name it in gossip.on, or give its program informed"}'
same "an answer has its request's number" "$(ask app1 <<<'{"publish": "", "id": [7]}')" \
	'{"error":"an event has 1 to 1024 bytes of text, not 0","id":[7]}'
all_know 4 # so these are the first that everybody hears
# Whoever asks for much and waits for no answer gets it all the same.
gn exec all app1 -- python3 -c '
import os, socket
node = socket.socket(socket.AF_UNIX)
node.connect(os.environ["GOSSIPNET_SOCKET"])
node.sendall(b"""{"publish": "many"}\n""" * 20)'
same "what is no JSON" "$(ask app1 <<<'publish')" "{\"error\":\"'[' or '{' expected near 'publish'\"}"
same "a number is recorded" "$(ask app3 <<<'{"record": "latency", "value": 0.25}')" '{"ok":true}'
has "nodes" "$(ask app1 <<<'{"nodes": true}')" '"name":"bare2","ip":"10.0.0.5","group":"bare","gossips":true,"self":false'
has "push-pull keeps no members" "$(ask app1 <<<'{"members": true}')" '"error":"this protocol keeps no table of members'
has "a subscription to nothing" "$(ask app1 <<<'{"subscribe": "member"}')" '"error":"subscribe takes true'
same "no data to one that does not gossip" "$(ask app1 <<<'{"send": "x", "to": "other"}' | cut -c 1-26)" '{"error":"send goes from o'
has "a name that is nearly one" "$(ask app1 <<<'{"send": "x", "to": "ap2"}')" 'did you mean'

# Data, with the news of the moment: a program that listens, and one that sends.
all_know 24
listen app2 heard
ask app1 >/dev/null <<'J'
{"publish": "fresh \"äöü\""}
{"send": "data", "to": "app2"}
J
await prints 2 grep -cE '"data":|fresh' heard
kill $listener
has "data arrive" "$(cat heard)" '^\{"data":"data","from":"app1","t_ns":[0-9]+\}$'
same "events that came before come first" "$(sed -n 2,5p heard | grep -c '"text":"the door is open"')" 3
has "the news with them" "$(cat heard)" '"text":"fresh \\"äöü\\"","from":"app1","hop":1,"t_ns":[0-9]+,"via":"app1"'

# The schedule acts on both processes of a node.
gn fault all kill app3 >/dev/null
await eval '! has_door app3'
gn fault all restart app3 >/dev/null
await has_door app3
listen app3 anew
same "an event of the first moment is heard, too" "$(grep -c '"event":"event-1","text":"first","from":"app1"' heard)" 1
check "a node that was killed has both again, and learns anew" await grep -q '"event":"event-3"' anew
await prints 25 grep -c '"event":' anew
kill $listener
all_know 25
kill $main
wait $main
same "all events, everywhere" "$(sql all/run.db 'SELECT count(*), min(informed) FROM spread')" "25|5"
same "the number" "$(sql all/run.db "SELECT node.name, sample.name, value FROM sample JOIN node ON node = id")" "app3|latency|0.25"

# With a period of an hour, news travel by data or not at all.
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
for protocol in push-pull swim; do
	gn run -q --kernel host -o $protocol carry.yaml --set gossip.protocol=$protocol
	carried_out "data carry news, $protocol" $?
	same "to whom they are sent" "$(sql $protocol/run.db 'SELECT group_concat(name) FROM (SELECT name FROM arrival JOIN node ON node = id ORDER BY name)')" a1,a2
done

# A node whose program has done its work is restarted: its gossip process forgets, and is counted once.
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
carried_out "a program that is done, and runs again" $?
same "everybody knows everything in the end" "$(sql again/run.db 'SELECT group_concat(informed) FROM spread')" 3,3
same "so the run ends" "$(sql again/run.db "SELECT value FROM meta WHERE key = 'ended_by'")" informed
finish
