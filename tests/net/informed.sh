#!/bin/bash
# SPDX-License-Identifier: MIT
# The ways in which programs report events and address Maelstrom messages. A report either counts or draws a
# warning.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 . # in a run by root, the programs run as other users

# Each program prepares itself, waits for the file `go`, which appears after the publication, and reports.
cat >report.sh <<'S'
case $NAME in
overwritten | renamed | inplace) echo 'was event-0' >/tmp/f ;;
symlink) : >/run/f && ln -s /run/f /tmp/f ;;
early) echo got event-1 ;;
esac
echo ready
until [ -e go ]; do sleep 0.1; done
case $NAME in
overwritten) printf 'got event-1\nand more\n' >/tmp/f ;;
renamed) printf 'got event-1' >/tmp/g && mv /tmp/g /tmp/f ;;
inplace) echo got event-1 1<>/tmp/f ;;
symlink) echo got event-1 >>/tmp/f ;;
crlf) printf 'got event-1\r\n' ;;
nul) printf '\0\0got event-1\n' ;;
stderr) echo got event-1 >&2 ;;
unterminated) printf 'got event-1' ;;
second) echo got event-7, got event-1 ;;
long) head -c 1048570 /dev/zero | tr '\0' ' ' && echo got event-1 ;;
flood) yes event-1 | head -n 100000 | tr '\n' ' ' && echo got event-1 ;;
flushed | paused) trap 'echo got event-1; exit' TERM ;;
unmatched) echo received event-1 ;;
elsewhere) echo got event-1 ;;
esac
echo finished >&2
sleep 600 &
wait
S
# add_nodes INFORMED NAME...
add_nodes() {
	for name in "${@:2}"; do
		echo "  - {name: $name, command: exec sh report.sh, ready: {output: ready}, informed: {$1}}" >>nodes
		echo "  - {between: [$name, lan]}" >>links
	done
}
# shellcheck disable=SC2016 # $EVENT belongs to the pattern
{
	add_nodes 'output: "^got $EVENT$", file: /tmp/f' overwritten renamed inplace symlink elsewhere
	add_nodes 'output: "^got $EVENT$"' origin crlf nul stderr unterminated flushed paused unmatched early
	add_nodes 'output: "got $EVENT"' second long flood
}
cat >reports.yaml <<Y
name: reports
duration: 10m
nodes:
  - {name: lan, kind: switch}
$(cat nodes)
links:
$(cat links)
events: [{at: 100ms, from: origin, command: "sleep 0.3; echo got event-1"}]
Y
"$GN" run --kernel host -o reports reports.yaml >summary 2>&1 &
main=$!
await grep -qs event-1 reports/nodes/origin/output
touch go
# A supervisor that has read the line "finished" has also been woken for everything before it.
# shellcheck disable=SC2317 # called by await
all_done() { [ "$(grep -lx finished reports/nodes/*/output | wc -l)" = "$(wc -l <nodes)" ]; }
await all_done
# Three more nodes count only at the end: two have no newline, and one flushes its output then.
await prints 10 peek reports/run.db 'SELECT informed FROM spread'
gn fault reports pause paused >/dev/null
kill $main
wait $main
names() { sql reports/run.db "SELECT $1 JOIN node AS n ON n.id = node ORDER BY name" | xargs; }
same "the informed nodes" "$(names 'name FROM arrival')" \
	"crlf flood flushed inplace long nul origin overwritten renamed second stderr symlink unterminated"
same "the reasons" "$(names 'name, reason FROM mention')" \
	"early|early elsewhere|elsewhere flushed|flushed paused|late unmatched|unmatched"
has "the summary explains a missed report" "$(cat summary)" 'warning: node unmatched named event-1 but is not informed'
has "the summary has the start-up" "$(cat summary)" '^start-up of the publishing command: [0-9.]+ m?s, spreading after it'
same "the start-up ends with the first sign of the event" \
	"$(sql reports/run.db 'SELECT startup_ns >= 300e6, startup_ns = min(reported_ns, exited_ns) FROM publication')" '1|1'
gn report -q -o page.html reports
has "the report has both" "$(page_data page.html 'd["headline"]')" 'start-up of the publishing.*node flushed named event-1 only when'

# Node a publishes event 2 by itself and never event 1. The others report it once gossipnet has recorded it.
cat >scripted.sh <<'S'
if [ "$NAME" = a ]; then sleep 0.3 && echo "1 of 2: sending 2"; fi
until [ -e sent ]; do sleep 0.05; done
echo "1 of 2: got 2"
exec sleep 600
S
cat >scripted.yaml <<'Y'
name: scripted
duration: 10m
nodes:
  - {name: a, command: exec sh scripted.sh, start: 0s, informed: {output: "(got|sending) $NUMBER"}}
  - {name: b, count: 2, command: exec sh scripted.sh, informed: {output: got $NUMBER}}
  - {name: lan, kind: switch}
links: [{between: [a, lan]}, {between: [b, lan]}]
events: [{at: 50ms, from: a, repeat: 2, every: 50ms, size: 1m, scripted: true}]
Y
"$GN" run --kernel host -o scripted scripted.yaml >summary 2>&1 &
main=$!
await prints 1 peek scripted/run.db 'SELECT count(*) FROM event'
touch sent
await prints 3 peek scripted/run.db 'SELECT informed FROM spread'
kill $main
wait $main
same "a scripted event is published when its origin reports it" \
	"$(sql scripted/run.db 'SELECT id, node, t_ns >= 300e6, size > 999999 FROM event')" '2|1|1|1'
same "other numbers in a line are not reports" \
	"$(sql scripted/run.db 'SELECT count(*), min(event) FROM arrival; SELECT * FROM mention')" '3|2'
same "a scripted event without a report is unpublished" \
	"$(sql scripted/run.db "SELECT detail FROM action WHERE what = 'unpublished'")" \
	"event 1; its origin did not report it"
has "a scripted event has no command" "$(gn validate scripted.yaml --set events.command=date 2>&1)" \
	'remove "command" or "scripted"'
has "gossip processes have no scripted events" "$(gn validate quickstart --set events.0.scripted=true 2>&1)" \
	'"scripted" applies only to programs'

# The last node relays through n0. A value counts only if the odd values beside it arrive unchanged.
cat >relay.py <<'P'
import json, sys
ODD, BIG = '[18446744073709551616, 1e999, "\\u0000\\ud800"]', 2 ** 70
values = []
def send(dest, body, more=""):
    print('{"src": "%s", "dest": "%s", "body": %s%s}}' % (me, dest, json.dumps(body)[:-1], more), flush=True)
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "init":
        me, ids = body["node_id"], body["node_ids"]
    elif body["type"] == "broadcast":
        send("n%d" % len(ids), {"type": "probe", "msg_id": BIG})
    elif body["type"] == "error" and body["in_reply_to"] == BIG:
        send("n0", {"type": "relay"}, ', "odd": ' + ODD)
    elif body["type"] == "relay" and ODD in line:
        values = [BIG, 1]
        if me == "n0":
            send("n1", {"type": "relay"}, ', "odd": ' + ODD)
    if message["src"] == "c1":
        send("c1", {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "messages": values,
                    "echo": body.get("echo")})
P
cat >relay.yaml <<'Y'
name: relay
duration: 10m
nodes: [{name: host, count: 3, command: python3 relay.py, speaks: maelstrom}, {name: lan, kind: switch}]
links: [{between: [host, lan]}]
events: [{at: 100ms, from: host3}]
Y
"$GN" run --kernel host -o relay relay.yaml >summary 2>&1 &
main=$!
await prints 3 peek relay/run.db 'SELECT informed FROM spread'
# shellcheck disable=SC2016 # the shell in the node expands the variable
answer=$(gn exec relay host1 -- sh -c 'echo "$0" | nc -N -U "$GOSSIPNET_SOCKET"' \
	'{"ask": {"type": "echo", "echo": 9223372036854775808}, "id": 7}')
kill $main
wait $main
same "IDs begin at n0, and odd values pass" "$(sql relay/run.db 'SELECT informed FROM spread')" 3
has "a large integer passes through \"ask\"" "$answer" '"echo":9223372036854775808\},"id":7\}$'
has "a message to an unknown node is reported" "$(cat summary)" \
	'warning: Maelstrom messages to unknown nodes or services: 1, for example from node host3 to "n3"'
finish
