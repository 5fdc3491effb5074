#!/bin/bash
# SPDX-License-Identifier: MIT
# Each check of a network passes and fails, and missing evidence shows in the table, run.db, JSON, the report
# and the exit status. tests/cli/checks.py has the checks of services.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .

cat >network.yaml <<'Y'
duration: 100ms
nodes: [{name: h, count: 6}, {name: s, kind: switch}]
links:
  - {between: [h1, s]}
  - {between: [h2, s]}
  - {between: [h3, s], delay: 2s}
  - {between: [h4, h5]}
  - {between: [h6, s], delay: 100ms, loss: 100%}
checks:
  - {node: h1, reaches: h2, timeout: 30s}
  - {node: h1, reaches: h4, timeout: 1s}
  - {node: h1, does_not_reach: h6, timeout: 1s}
  - {node: h1, does_not_reach: h2, timeout: 30s}
  - {node: h1, does_not_reach: h3, timeout: 1s}
  - {node: h1, does_not_reach: h2, address: 192.0.2.0/24}
  - {node: h1, has_address: private}
  - {node: h1, has_address: 192.0.2.1}
  - {node: h1, same_network: h2}
  - {node: h1, same_network: h4}
  - {node: h1, same_vlan: h2}
  - {node: h1, same_vlan: h4}
  - {node: h1, different_vlan: h2}
Y
# The values of "members" differ only after byte 300. Those of "same" differ only in trailing spaces.
cat >states.yaml <<'Y'
duration: 500ms
network: {delay: 1ms}
nodes:
  - name: n
    count: 2
    command: printf 'members=%0300d%s\nsame=%0300d%*s\nup\n' 0 $NAME 0 $INDEX ''; exec sleep 99
    ready: {output: ^up}
    state: [{name: members, output: 'members=(.*)'}, {name: same, output: 'same=(.*)'}]
checks: [{eventually: agreed, state: members}, {eventually: agreed, state: same}]
Y
cat >missed.yaml <<'Y'
duration: 500ms
network: {delay: 1ms}
nodes: [{name: n, count: 2, command: echo up; exec sleep 99, ready: {output: up}, state: {output: up}}]
checks: [{eventually: agreed}]
schedule: [{at: 100ms, kill: n1}, {at: 200ms, signal: HUP, node: n1}]
Y
cat >tasks.yaml <<'Y'
checks: [{node: h1, does_not_reach: h2, address: 192.0.2.0/24}]
Y
for name in network states missed; do
	{
		gn run $name.yaml -o $name >$name.said 2>&1
		echo $? >$name.status
	} &
done
json=$(gn grade --json --no-report network.yaml tasks.yaml)
same "an exercise with an unjudged check" $? 3
wait
outcomes() { sql "$1/run.db" "SELECT outcome FROM grade WHERE title LIKE '%$2%' ORDER BY id" | xargs; }

same reaches "$(outcomes network reaches)" "passed failed"
same does_not_reach "$(outcomes network 'does not reach')" "passed failed unjudged unjudged"
same has_address "$(outcomes network ' has ')" "passed failed"
same same_network "$(outcomes network 'one network')" "passed failed"
same same_vlan "$(outcomes network 'one VLAN')" "passed failed"
same "different_vlan, which passes in grade.sh" "$(outcomes network 'another VLAN')" failed
has "JSON names the outcome" "$json" '"passed": ?false.*"outcome": ?"unjudged"'
same "long values are compared as a whole" "$(outcomes states agree)" "failed passed"
has "a fault that did not happen" "$(cat missed.said)" 'found:  cannot be judged: signal n1 at .* had no effect'
has "the run does not succeed" "$(cat missed.status)" '^[13]$'
check "the report counts unjudged checks" grep -q '5 of 13 checks passed, 2 cannot be judged' network/report.html
finish
