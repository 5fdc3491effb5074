#!/bin/bash
# SPDX-License-Identifier: MIT
# Live runs of topologies without links: ping sees the values of each pair, the schedule and injected faults
# change them, and gossip takes the same course as in the simulator. tests/cli/matrix.sh has the rest.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 . # in a run by root, the programs run as other users

# rtt FROM TO: the shortest of five round-trip times in ms. Other load can only add delay.
rtt() { gn exec run "$1" -- ping -nq -c 5 -i 0.02 "$2" | sed -n 's|^rtt .* = \([0-9.]*\)/.*|\1|p'; }
# takes FROM TO MS
takes() { lasts "round trip between $1 and $2, ms" "$(rtt "$1" "$2")" "$3" $(($3 + 2)); }
fidelity() { sql "$1/run.db" "SELECT value FROM fidelity WHERE what = '$2'"; }

cat >ping.yaml <<'Y'
duration: 10m
nodes:
  - {name: eu, count: 2}
  - {name: us, count: 2, sysctl: {net.ipv4.icmp_echo_ignore_broadcasts: 0}}
  - {name: network, command: sleep 999}
gossip: {on: [eu, us], period: 60m}
events: []
network:
  delay: 1ms
  matrix:
    eu: {us: 10ms, network: {loss: 100%}}
    us: {eu: 14ms}
    eu1: {us2: 30ms}
    us1: {network: {duplicate: 100%}}
Y
"$GN" run ping.yaml -q --no-report -o run &
pid=$!
wait_for_start $pid
takes eu1 eu2 2
takes eu1 us1 24
takes us2 eu2 24
takes us2 eu1 60
lasts "probe measures one direction, ms" \
	"$(gn probe run us1 eu2 --count 5 | sed -n 's/^one-way delay.* min \([0-9.]*\).*/\1/p')" 14 15
has "a pair loses packets" "$(gn exec run eu1 -- ping -nq -c 1 -W 0.2 network)" ' 0 received'
has "a pair duplicates packets" "$(gn exec run us1 -- ping -nq -c 2 -i 0.2 network)" 'duplicates'
gn exec run eu1 -- ping -nb -I eth0 -c 3 -i 0.2 255.255.255.255 >broadcast 2>&1
# The fastest reply of each host that answers.
read -r near far < <(sed -n 's/.* from \([0-9.]*\):.*time=\([0-9.]*\).*/\2 \1/p' broadcast | sort -n |
	awk '!seen[$2]++ { print $1 }' | xargs)
lasts "each copy of a broadcast has the delay of its pair, ms" "$near" 24 25
lasts "so has the other copy, ms" "$far" 60 61
gn set run eu2,us1 delay=20ms jitter=10us distribution=normal >/dev/null
lasts "gossipnet set changes two hosts, ms" "$(rtt eu2 us1)" 39.9 42
takes eu2 us2 24
gn set run network delay=3ms >/dev/null
takes eu1 us2 6
has "the switch cannot be named" "$(gn set run eu1,network_ delay=1ms 2>&1)" 'unknown node or group'
kill -TERM $pid
wait $pid
check "the result can be reported" gn report run -q

cat >schedule.yaml <<'Y'
nodes: [{name: n, count: 3}]
network: {delay: 1ms}
capture: {nodes: n3, filter: icmp}
schedule:
  - {set: [n1, n3], a_to_b: {delay: 300ms}}
  - {node: n1, run: ping -nc 1 n3, expect: {output: time=30}, within: 20s}
  - {set: network, loss: 100%, for: 200ms}
  - {node: n2, run: ping -nc 1 -W 0.1 n3, expect: any}
  - {node: n2, run: ping -nc 1 -W 0.1 n3, within: 20s}
  - {partition: [[n1]]}
  - {node: n1, run: ping -nc 1 -W 0.1 n2, expect: fail}
checks: [{node: n2, reaches: n3}]
Y
gn run schedule.yaml -q --no-report -o schedule
completed "the commands of the schedule" $?
same "the check passes" "$(sql schedule/run.db 'SELECT passed FROM grade')" 1
same "the capture has the delayed packet" \
	"$(sql schedule/run.db 'SELECT count(*) > 0 FROM packet WHERE arrived_ns - t_ns BETWEEN 300e6 AND 310e6')" 1

# Flooding informs each host along its fastest path, which from eu to asia leads through us.
cat >gossip.yaml <<'Y'
duration: 2s
nodes: [{name: eu, count: 4}, {name: us, count: 4}, {name: asia, count: 4}]
network: {delay: 2ms, matrix: {eu: {us: 40ms, asia: 150ms}, us: {asia: 70ms}, asia: {us: 95ms}}}
gossip: {protocol: flood}
events: [{at: 100ms, from: eu1}, {at: 1s, from: asia1}]
schedule: [{at: 700ms, set: [eu, us], delay: 20ms}, {at: 700ms, kill: eu2}]
Y
gn run gossip.yaml -q -o live
completed "gossip" $?
gn sim gossip.yaml -q --no-report -o simulated
first='SELECT event, node, min(t_ns) AS t FROM arrival GROUP BY 1, 2'
IFS='|' read -r arrivals earliest latest < <(sql live/run.db "ATTACH 'simulated/run.db' AS s;
	SELECT count(*), min(a.t - b.t) / 1e6, max(a.t - b.t) / 1e6
	FROM ($first) AS a JOIN (${first/arrival/s.arrival}) AS b USING (event, node)")
same "the arrivals are those of the simulator" "$arrivals" "$(sql simulated/run.db "SELECT count(*) FROM ($first)")"
within "none is earlier, ms" "$earliest" -10 1000
timing within "or later, ms" "$latest" -10 10
within "the fidelity check expects the delays of the pairs, ns" "$(fidelity live delay_error_median)" 0 15000000
timing within "the median delay error, ns" "$(fidelity live delay_error_median)" 0 1000000

cat >lossy.yaml <<'Y'
duration: 1s
nodes: [{name: a, count: 4}, {name: b, count: 4}]
network: {matrix: {a: {b: {delay: 1ms, loss: 40%}}}}
gossip: {protocol: push, period: 5ms}
events: [{at: 10ms}]
Y
gn run lossy.yaml -q --no-report -o lossy
# Four of a host's seven peers are in the other group.
within "the fidelity check expects the loss of the pairs" "$(fidelity lossy loss_configured)" 0.19 0.27
same "and finds it" "$(sql lossy/run.db "SELECT verdict FROM fidelity WHERE what = 'loss_deviation'")" valid
has "netem is refused" "$(gn run lossy.yaml --shaper netem 2>&1)" 'netem does not support the key "network"'

# A study rejects invalid runs, and a busy machine cannot keep a period of 5 ms.
sed 's/period: 5ms/period: 500ms/' lossy.yaml >calm.yaml
printf '%s\n' 'topology: calm.yaml' 'backend: both' 'seeds: 1' >both.study.yaml
gn study both.study.yaml -q -o study
completed "a study" $?
same "the study has a live and a simulated run" "$(sql study/study.db 'SELECT count(*) FROM run')" 2
finish
