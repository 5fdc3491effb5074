#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# A run must end on time and follow its schedule, even if its nodes overload the machine or the process that
# writes run.db is blocked.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
meta() { sql "$1/run.db" "SELECT value FROM meta WHERE key = '$2'"; }
now() { date +%s%N; }

cat >busy.yaml <<'Y'
duration: 3s
nodes: [{name: n, count: 120}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 1ms}
events: [{at: 1s, from: n1}]
schedule: [{at: 1500ms, kill: n7, for: 500ms}]
Y
cat >calm.yaml <<'Y'
duration: 5s
nodes: [{name: n, count: 10}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 100ms}
events: [{at: 100ms, from: n1}]
schedule: [{at: 2s, kill: n3, for: 1s}]
Y

# start RUN FILE ARGUMENT...: start a run in the background as $run, and wait until it records an arrival.
start() {
	setsid env --default-signal=INT "$GN" run -q -o "$@" 2>stderr &
	run=$!
	for _ in $(seq 200); do
		[ "$(sqlite3 -readonly "$1/run.db" 'SELECT count(*) > 0 FROM arrival' 2>/dev/null)" = 1 ] && return
		sleep 0.05
	done
	not_ok "$1 begins"
}
# interrupt DESCRIPTION: send SIGINT to the run, and check how long it takes to exit.
interrupt() {
	local pressed
	pressed=$(now)
	kill -INT $run
	timeout 20 tail --pid=$run -s 0.02 -f /dev/null
	lasts "$1: time from Ctrl-C to exit, ms" $((($(now) - pressed) / 1000000)) 0 1500
	kill -9 $run 2>/dev/null
	wait $run 2>/dev/null
}

# These nodes need ten times the CPU time that the machine has.
timeout -s KILL 40 "$GN" run busy.yaml -q -o busy 2>stderr
same "overloaded: exit status" $? 3
lasts "overloaded: ended at, s" "$(sql busy/run.db "SELECT value / 1e9 FROM meta WHERE key = 'ended_ns'")" 3 3.2
has "overloaded: verdict" "$(meta busy verdict): $(meta busy verdict_reason)" '^invalid: .*timers were late by'
start endless busy.yaml --set duration=60m
interrupt "overloaded"
has "overloaded: message" "$(cat stderr)" 'interrupted; the data recorded so far was kept'

# Another process holds the write lock of run.db for 3 s.
lock() { { echo '.timeout 3000' && echo 'BEGIN IMMEDIATE;' && sleep "$2" && echo 'COMMIT;'; } | sqlite3 "$1/run.db"; }
start locked calm.yaml
lock locked 3
wait $run
completed "locked for 3 s" $?
lasts "locked: killed at, s" "$(sql locked/run.db "SELECT t_ns / 1e9 FROM action WHERE what = 'kill'")" 2 2.1
lasts "locked: restarted at, s" "$(sql locked/run.db "SELECT t_ns / 1e9 FROM action WHERE what = 'restart'")" 3 3.1
lasts "locked: the schedule was late by, ms" \
	"$(sql locked/run.db "SELECT value / 1e6 FROM fidelity WHERE what = 'action_lateness'")" 0 100

# Send Ctrl-C while the writer process is stopped. The data written earlier must be intact.
start held calm.yaml --set duration=60m
pkill -STOP -P $run -x 'run.db writer'
sleep 0.5
interrupt "writer stopped"
same "writer stopped: integrity" "$(sql held/run.db 'PRAGMA integrity_check')" ok
finish
