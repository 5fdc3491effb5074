#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests `gossipnet members` on a running network while a node is killed and restarted manually. Also compares
# the reported beliefs of a live run under random faults with an independent computation.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

cat >cluster.yaml <<'Y'
name: cluster
duration: 60s
nodes: [{name: n, count: 6}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {protocol: swim, period: 200ms}
Y
env --default-signal=INT "$GN" run cluster.yaml -q >out 2>&1 &
run=$!
wait_for_node cluster n6

# becomes DESCRIPTION PATTERN: a case that passes if a line of the members table matches within 15 s.
becomes() {
	for _ in $(seq 75); do
		if gn members cluster | grep -qE "$2"; then ok "$1" && return; fi
		sleep 0.2
	done
	not_ok "$1: no '$2' in: $(gn members cluster)"
}
becomes "a running member is considered alive" '^n3 +up +alive$'
gn fault cluster kill n3 >/dev/null
becomes "the other members detect the failure" '^n3 +killed +dead$'
has "the number of members that are up" "$(gn members cluster)" '^so far, 5 of 6 members are there$'
gn fault cluster restart n3 >/dev/null
becomes "the other members detect the restart" '^n3 +up +alive$'
kill -INT "$run"
wait "$run"
has "the summary after the run" "$(gn members cluster)" '^after [0-9.]+ s, 6 of 6 members are there$'
same "the table detection" "$(sql results/cluster/latest/run.db 'SELECT what, beliefs, changed, back_ns > 0 FROM detection')" 'kill|5|5|1'

# Static routes bypass neither cut, and the members of a group pause and resume together.
cat >routed.yaml <<'Y'
duration: 1s
nodes: [{name: a, count: 2}, {name: b, count: 2}, {name: R, count: 3, kind: router}, {name: s, count: 2, kind: switch}]
links: [{between: [a, R1]}, {between: [b, s2]}, {between: [R1, s1]}, {between: [s1, s2]}, {between: [R1, R2]},
  {between: [R2, R3]}, {between: [R3, s2]}]
gossip: {protocol: swim, period: 50ms}
events: []
schedule:
  - {at: 100ms, down: [s1, s2], for: 100ms}
  - {at: 250ms, down: [R2, R3], for: 50ms}
  - {at: 350ms, down: [R1, s1], for: 100ms}
  - {at: 500ms, pause: b, for: 100ms}
Y
for setting in lan=direct lan=ethernet 'links.R1-R2.a={ip: 10.9.0.1/24}'; do
	gn run routed.yaml -q -o routed --set "$setting" 2>/dev/null
	same "the ground truth with $setting" "$(sql routed/run.db 'SELECT what, beliefs FROM detection' | xargs)" \
		'partition|8 partition|8 pause|2 pause|2'
	rm -rf routed
done

check "random faults, live" "$top/tests/cli/beliefs.py" --live -n 3
finish
