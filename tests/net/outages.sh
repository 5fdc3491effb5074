#!/bin/bash
# SPDX-License-Identifier: MIT
# What a live run records about delays, routes and traffic, from which outages get their causes.
# tests/unit/store/service/outages_test.c has the rules, and tests/cli/outages.py the summary.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .
cp "$tools/stalling_server" "$top/tests/tools/scripted_server.py" .

cat >base.yaml <<'Y'
duration: 4s
nodes:
  - {name: s, command: exec ./stalling_server 80, ready: {port: 80}}
  - {name: c}
  - {name: idle, command: exec sleep 99}
  - {name: r, count: 3, kind: router}
links:
  - {between: [c, r1]}
  - {between: [s, r2]}
  - {between: [idle, r3]}
  - {between: [r, r], delay: 1ms}
clients: [{name: w, node: c, target: s, rate: 20, timeout: 5s, stall: 400ms, udp: {port: 80, send: "echo x"}}]
Y
start() { # NAME SCHEDULE [OPTION...]
	gn run base.yaml -o "$1" --set "schedule=[$2]" "${@:3}" >"$1.out" 2>&1 &
}
start rise '{at: 1s, set: [r1, r2], delay: 400ms, jitter: 1ms}'
start path '{at: 1s, down: [r1, r3], for: 1s}, {at: 1s, down: [r1, r2], for: 1s}, {at: 1s, pause: idle, for: 1s}' \
	--set clients.w.timeout=1s
cat >silent.yaml <<'Y'
duration: 4s
network: {delay: 1ms}
nodes:
  - {name: s, command: exec ./stalling_server 7000, ready: {port: 7000}}
  - {name: c, command: exec python3 -S scripted_server.py client 0.05, depends_on: {s: healthy}}
clients: [{name: w, node: c, api: true, rate: 20, stall: 1s}]
schedule: [{at: 2500ms, pause: c}]
checks: [{max_outage: 1s}, {eventually: served}]
Y
gn run silent.yaml -o silent >silent.out 2>&1 &
wait

same "the route of a client" "$(sql rise/run.db 'SELECT name FROM route JOIN node ON id = node ORDER BY hop' | xargs)" \
	"c r1 r2 s"
same "and the links that it takes" "$(sql rise/run.db 'SELECT l.src = node, l.delay_ns FROM route
	LEFT JOIN link AS l ON l.id = link ORDER BY hop' | xargs)" "1|0 1|1000000 1|0 |"
same "the delay of a fault" "$(sql rise/run.db 'SELECT * FROM fault_delay')" "1|400000000|1000000"
same "a longer delay is no outage" "$(sql rise/run.db 'SELECT outage_ns FROM impact')" 0
same "only the link on the route causes an outage" \
	"$(sql path/run.db 'SELECT title FROM impact JOIN fault ON id = fault WHERE outage_ns > 0')" "down r1 - r2"
same "a program that stops reporting fails both checks" "$(sql silent/run.db 'SELECT outcome FROM grade' | xargs)" \
	"failed failed"
finish
