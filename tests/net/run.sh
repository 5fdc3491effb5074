#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# The life cycle of a run on the host kernel: its verdict, node failures, signals and unusual process state.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

cat > lan.yaml <<'Y'
name: lan
duration: 20s
until: informed
nodes: [{name: n, count: 5}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 100ms}
events: [{at: 2s, from: n1}]
Y
meta() { sql "$1/run.db" "SELECT value FROM meta WHERE key = '$2'"; }

# The fidelity verdict.
gn run lan.yaml -q -o good --set gossip.period=1s
completed "a quiet run" $?
is_valid "a quiet run" good/run.db
printed=$(gn run lan.yaml -o bad --set gossip.period=2us --set log=calls --set until=duration --set duration=4s 2>&1)
same "a period that is too short: exit status" $? 3
same "a period that is too short: verdict" "$(meta bad verdict)" invalid
has "a period that is too short: message" "$printed" 'this run is invalid: '

# Unusual state inherited from the caller: ignored signals and closed descriptors.
unusual_state() {
	(trap '' CHLD && exec timeout 30 "$GN" run lan.yaml -q -o nochild)
	completed "an ignored SIGCHLD" $?
	same "an ignored SIGCHLD: informed" "$(sql nochild/run.db 'SELECT informed FROM spread')" 5
	gn run lan.yaml -o closed >&- 2>&- <&-
	same "closed standard descriptors: informed" "$(sql closed/run.db 'SELECT informed FROM spread')" 5
	same "closed standard descriptors: the log contains only messages" "$(grep -vc '^gossipnet: ' closed/log)" 0
	nohup "$GN" run lan.yaml -q -o hup >/dev/null 2>&1 &
	pid=$!
	wait_for_node hup n1
	kill -HUP "$pid"
	wait "$pid"
	completed "nohup" $?
	same "nohup: ended_by" "$(meta hup ended_by)" informed
	timeout 3 "$GN" run lan.yaml -q -o timeout --set until=duration
	same "timeout(1): ended_by" "$(meta timeout ended_by)" interrupt
}
in_background unusual_state

# A protocol without timers has no periods, and its idle time is not a stall.
gn run lan.yaml -q -o flood --set gossip.protocol=flood --set duration=3s --set until=duration
within "flood: longest stall of a node, ms" \
	"$(sql flood/run.db "SELECT value / 1e6 FROM fidelity WHERE what = 'stalled'")" 0 3000
same "flood: no period ever began" "$(sql flood/run.db "SELECT max(value), min(value) FROM node_stat WHERE key = 'phase_ns'")" "0|0"

# `until: informed` waits only for running nodes. n3 is cut off, so the run cannot end before the kill.
"$GN" run lan.yaml --set 'schedule=[{at: 0s, down: [n3, lan]}]' -o dead >output 2>&1 &
pid=$!
wait_for_start $pid
pkill -9 -P "$pid" -x n3
wait "$pid"
same "a node that was killed: exit status" $? 1
has "a node that was killed: message" "$(cat output)" 'node n3: its process was killed by signal 9'
lasts "a node that was killed: the run ended when the others were informed, s" "$(sql dead/run.db "SELECT value / 1e9 FROM meta WHERE key = 'ended_ns'")" 2 8
same "a node that was killed: the others are informed" "$(sql dead/run.db 'SELECT informed FROM spread')" 4

# A node that is stopped by SIGSTOP does not respond at the end of the run.
"$GN" run lan.yaml -o frozen --set until=duration --set duration=3s >output 2>&1 &
pid=$!
wait_for_start $pid
pkill -STOP -P "$pid" -x n4
wait "$pid"
same "a node that was frozen: exit status" $? 1
has "a node that was frozen: message" "$(cat output)" 'node n4: its process did not respond'

# A result directory that the user created is kept even if the run fails to start.
mkdir keep
(ulimit -n 10 && exec setpriv --bounding-set -sys_resource --inh-caps -sys_resource "$GN" run lan.yaml -q -o keep) >/dev/null 2>&1
check "too few descriptors: the run fails" [ $? = 1 ]
check "too few descriptors: the existing directory is kept and is empty" [ -d keep -a -z "$(ls keep)" ]
finish
