#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests flush-arp from inside the nodes: in the schedule, as a manual fault, in the report and in a
# simulation.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
actions() { sql "$1/run.db" "SELECT target, detail, outcome FROM action JOIN action_outcome ON action = action.rowid
	WHERE what = 'flush-arp'"; }

cat >lan.yaml <<'EOF'
lan: ethernet
nodes:
  - {name: a}
  - name: b # by default, it would probe a after 5 s, and a would learn its address again
    sysctl: {net.ipv4.neigh.eth0.delay_first_probe_time: 3600, net.ipv6.neigh.eth0.delay_first_probe_time: 3600}
links: [{between: [a, b], a: {ip: [10.0.0.1/24, "fd00::1/64"]}, b: {ip: [10.0.0.2/24, "fd00::2/64"]}}]
EOF
cat lan.yaml - >scheduled.yaml <<'EOF'
schedule:
  - {node: a, run: ping -c 1 -w 60 10.0.0.2 && ping -c 1 -w 60 fd00::2}
  - {flush-arp: a}
  - {flush-arp: a}
  - {node: [a, b], run: ip -4 neigh | grep lladdr | cut -d ' ' -f 1}
  - {node: a, run: ping -c 1 -w 60 10.0.0.2}
EOF
gn run scheduled.yaml -q -o scheduled
completed "the schedule" $?
same "the target loses its entry, and its peer keeps its own" \
	"$(sql scheduled/run.db "SELECT node || ':' || coalesce(output, '') FROM command WHERE text LIKE 'ip -4%' ORDER BY node" | xargs)" \
	"1: 2:10.0.0.1"
same "the entries of both families are counted" "$(actions scheduled)" "a|2 removed|applied
a|no effect: it has learned no neighbor|no effect"
gn report -q scheduled
has "the report shows the fault" "$(page_data scheduled/report.html 'd["fault"]')" "flush-arp a"
has "the web application knows the verb" "$(page_data scheduled/report.html 'd["verb"]')" "'flush-arp', 'empty"

name=flush-$$
printf 'name: %s\nduration: 5m\n' "$name" | cat lan.yaml - >manual.yaml
"$GN" run manual.yaml -q -o manual &
run=$!
wait_for_start "$run"
gn exec "$name" a -- ping -c 1 -w 60 10.0.0.2 >/dev/null
check "a manual flush is accepted" gn fault -q "$name" flush-arp a
same "a manual flush empties the cache" "$(gn exec "$name" a -- ip -4 neigh | grep -c lladdr)" 0
kill -TERM "$run"
wait "$run"
same "and is recorded" "$(actions manual) $(sql manual/run.db "SELECT text FROM manual_entry")" \
	"a|1 removed; by hand|applied flush-arp: [a]"

echo '{duration: 1s, nodes: [{name: n, count: 2}], links: [{between: [n1, n2]}],
  schedule: [{at: 100ms, flush-arp: n1}]}' >direct.yaml
gn run direct.yaml -q -o direct
same "permanent entries stay" "$(actions direct)" "n1|no effect: it has learned no neighbor|no effect"

echo '{duration: 2s, nodes: [{name: n, count: 4}], schedule: [{at: 1s, flush-arp: n1}]}' >ideal.yaml
has "a simulation warns" "$(gn sim ideal.yaml -o ideal 2>&1)" '"flush-arp" has no effect in a simulation'
same "and records no effect" "$(actions ideal)" "n1|no effect in virtual time|no effect"
finish
