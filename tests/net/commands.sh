#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Tests scheduled commands (`run:`): their environment in a node, order, outcomes and cleanup.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1
chmod 777 .
install -m 755 "$GN" gossipnet # a copy that an unprivileged user can execute
cat >lan.yaml <<'Y'
nodes: [{name: h, count: 2}, {name: s, kind: switch}]
links: [{between: [h, s]}]
Y

cat >good.yaml <<'Y'
include: lan.yaml
schedule:
  - {run: sleep 0.3; gossipnet app listen udp port=80, node: h2, background: true, ready: {port: 80},
     expect: {output: 10.0.0.1}}
  - {run: gossipnet app send udp h2 port=80 size=10, node: h1}
  - {run: ping -c 1 h2 && echo $NAME >/tmp/name, node: h}
  - {run: [ping, "-6", -c, "1", "::1"], node: h1}
  - {run: traceroute -q 1 -N 1 h2, node: h1, expect: {output: 1  h2}}
  - {run: test $(id -u) != 0 && test -r lan.yaml && ! touch here && grep h1 /tmp/name, node: h1}
  - {down: [h1, s]}
  - {run: ping -c 1 -W 0.1 h2, node: h1, expect: fail}
  - {up: [h1, s]}
  - {down: [h1, s], for: 300ms}
  - {run: ping -c 1 -W 0.1 h2, node: h1, within: 60s}
Y
printed=$(gn run good.yaml --kernel host -o host 2>&1; echo "status $?")
has "on the host kernel" "$printed" '^status 0'
has "the summary has a line for each command" "$printed" '^passed .* h1 and 1 more  ping -c 1 h2'
printed=$(setpriv --reuid 65534 --regid 65534 --clear-groups ./gossipnet run good.yaml --kernel uml -o guest 2>&1)
has "in the guest, for an ordinary user" "$printed" '^8 of 8 commands passed'
same "commands run sequentially" "$(sql host/run.db "SELECT count(*), sum(b.t_ns < coalesce(a.ready_ns, a.ended_ns))
	FROM command AS a JOIN command AS b ON b.id = a.id + 1")" "9|0"
same "the HTML report" "$(page_data host/report.html 'd["meta"]["ended_by"], "8 of 8 commands passed." in d["headline"][:2], len(d["command"]["rows"])')" \
	"('done', True, 9)"
sql host/run.db "REPLACE INTO meta VALUES('verdict', 'suspect'), ('verdict_reason', 'a cause')"
gn report host >/dev/null
same "a suspect verdict precedes the commands" "$(page_data host/report.html 'd["headline"][:2]')" \
	"['Suspect: a cause', '8 of 8 commands passed.']"
has "the plot" "$(gn plot host -o -)" 'down h1 - s'

cat >bad.yaml <<'Y'
nodes: [{name: h}, {name: s, kind: switch}]
links: [{between: [h, s]}]
schedule:
  - {node: h, run: "printf 'a\\033b'; exit 3"}
  - {node: h, run: "true", expect: fail}
  - {node: h, run: no-such-command, expect: fail}
  - {node: h, run: [/etc/passwd], expect: any}
  - {node: h, run: echo a, expect: {output: b}}
  - {node: h, run: sleep 99, timeout: 50ms}
  - {node: h, run: sleep 99, timeout: 50ms, expect: fail}
  - {node: h, run: sleep 99, within: 50ms, expect: fail}
  - {node: h, run: sleep 99, background: true, ready: {output: x, timeout: 50ms}}
  - {node: h, run: exit 1, background: true, ready: {port: 1}}
  - {node: h, run: seq 100000, expect: {output: "54321"}}
  - {node: h, run: echo >>/tmp/n; test $(wc -l </tmp/n) = 3, within: 60s}
  - {node: h, run: sleep 99 &}
  - {node: h, run: pgrep -c -P 1, expect: {output: "2"}, within: 60s}
Y
printed=$(gn run bad.yaml --kernel host -o bad 2>&1)
same "failed commands: exit status" $? 1
has "a failure is reported with its location and reason" "$printed" 'bad.yaml:4:5: in h: printf.*: the command exited with status 3; last output: a\?b$'
same "outcomes" "$(sql bad/run.db "SELECT outcome, status, reason FROM command ORDER BY id")" 'failed|3|the command exited with status 3
failed|0|the command succeeded, but was expected to fail
error|127|the command was not found
error|126|the command could not be started
failed|0|the command'\''s output does not contain "b"
failed||the command had not succeeded after 50ms
passed||
failed||the command was still running, but was expected to fail
failed||the command did not become ready in time: its output does not contain "x"
failed|1|the command exited before it became ready: nothing listens on port 1
passed|0|
passed|0|
passed|0|
passed|0|'
same "long output keeps its beginning and its end" "$(sql bad/run.db "SELECT length(output) < 16500,
	output LIKE '1_2_%bytes left out%100000_' FROM command WHERE id = 11")" "1|1"
same "tries" "$(sql bad/run.db "SELECT tries FROM command WHERE id = 12")" 3

cat >short.yaml <<'Y'
include: lan.yaml
duration: 300ms
schedule: [{node: h1, run: sleep 99, expect: fail}, {node: h1, run: "true", expect: any}]
Y
printed=$(gn run short.yaml --kernel uml -o short 2>&1)
same "the run ends first: exit status" $? 1
has "a running command is reported with its location" "$printed" 'short.yaml:3:12: .*the run ended before'
has "a command that never started is reported" "$printed" 'true: the run ended before this command could start'

cat >slow.yaml <<'Y'
nodes: [{name: a}, {name: b}]
links: [{between: [a, b], delay: 500ms}]
capture: {filter: udp}
schedule: [{node: a, run: gossipnet app send udp b port=9 size=1}]
Y
gn run -q slow.yaml -o slow
same "packets in flight arrive before the run ends" "$(sql slow/run.db "SELECT count(*) FROM packet
	WHERE arrived_ns < (SELECT value FROM meta WHERE key = 'ended_ns')")" 1

cat >beside.yaml <<'Y'
nodes:
  - {name: h, count: 2}
  - {name: s, kind: switch}
  - {name: p, command: umask 77; echo >/tmp/own; echo up; sleep 999, ready: {output: up}, environment: {A: b},
     files: {/etc/not-there/conf: lan.yaml}}
links: [{between: [h, s]}, {between: [p, s]}]
events: [{at: 0s}]
until: informed
duration: 2m
schedule:
  - {node: p, run: sleep 0.5; cat /tmp/own /etc/not-there/conf && test $A = b}
  - {kill: h2, for: 100ms}
Y
gn run -q beside.yaml -o beside
completed "a command runs beside gossip and sees the files of the node's program" $?
same "faults follow the command" "$(sql beside/run.db "SELECT group_concat(what) FROM action
	WHERE t_ns > (SELECT ended_ns FROM command) AND target = 'h2'")" kill,restart

cat >long.yaml <<Y
name: commands-$$
include: lan.yaml
schedule: [{node: h1, run: "true"}, {node: h1, run: [sleep, "999.$$"]}]
Y
sleeps() { pgrep -xf "sleep 999.$$" >/dev/null; }
"$GN" run -q long.yaml -o long &
main=$!
for _ in $(seq 300); do ! sleeps || break; sleep 0.1; done
for _ in $(seq 30); do printed=$(gn top "commands-$$") && [[ $printed == *passed* ]] && break; done
has "top" "$printed" '^passed .* h1 +true'
check "the command runs" sleeps
{ kill -9 $main && wait $main; } 2>/dev/null
for _ in $(seq 300); do sleeps || break; sleep 0.1; done
same "nothing is left after kill -9" "$(sleeps && echo left)" ""
finish
