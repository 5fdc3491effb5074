#!/bin/bash
# SPDX-License-Identifier: MIT
# Real pings between regions take the delays of the matrix, and faults that name a region reach its nodes.
. "$(dirname "$0")/../lib.sh"
need_live
command -v ping >/dev/null || skip "needs ping"
cd "$work" || exit 1
chmod 755 .

# The path from a to c is slower than the detour through b.
cat >t.yaml <<'EOF'
regions: {names: [a, b, c], within: 2ms, matrix: {a: {b: 10ms, c: 50ms}, b: {c: 20ms}}}
duration: 10m
until: done
nodes: [{name: n, count: 4, command: exec sleep 9999}]
schedule:
  - {node: n1, run: 'for n in 2 3 4; do ping -qc 6 -i 0.2 -W 30 n$n >/tmp/n$n & done; wait'}
  - {partition: [a]}
  - {node: n1, run: ping -c 1 -W 0.3 n2, expect: fail, within: 1m}
  - {node: n1, run: ping -c 1 -W 30 n4}
  - {node: b, run: ping -c 1 -W 30 n3}
  - {heal: true}
  - {down: [a, c]}
  - {node: n1, run: ping -c 1 -W 0.3 n3, expect: fail, within: 1m}
  - {node: n1, run: ping -c 1 -W 30 n2}
  - {power-off: a}
  - {node: n2, run: ping -c 1 -W 0.3 n4, expect: fail, within: 1m}
  - {node: n2, run: touch /tmp/waiting; until test -e /tmp/end; do sleep 0.05; done, timeout: 5m}
EOF
gn run t.yaml -q --no-report -o out &
run=$!
await test -e out/nodes/n2/tmp/waiting
check "gossipnet fault accepts a region" gn fault out kill c
check "gossipnet set accepts two regions" gn set out b-c delay=1ms
touch out/nodes/n2/tmp/end
wait $run
completed "all pings have the expected outcome" $?

for pair in n2:20 n3:100 n4:4; do
	ms=$(sed -n 's|^rtt .* = \([0-9.]*\)/.*|\1|p' "out/nodes/n1/tmp/${pair%:*}")
	within "the round trip to ${pair%:*} is not shorter than ${pair#*:} ms" "$ms" "${pair#*:}" 60000
	timing within "nor much longer, in ms" "$ms" 0 $((${pair#*:} + 3))
done
same "the nodes that the faults hit" "$(sql out/run.db "SELECT what, target FROM action
	WHERE what IN ('power-off', 'kill') ORDER BY 1, 2" | xargs)" "kill|n3 power-off|n1 power-off|n4"
finish
