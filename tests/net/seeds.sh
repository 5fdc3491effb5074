#!/bin/bash
# SPDX-License-Identifier: MIT
# Two runs with the same seed must have the same topology, schedule, timer phases and sequence of peers at
# each node. A different seed must change them.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

cat > seeds.yaml <<'Y'
name: seeds
duration: 3s
log: calls
generate: {graph: k-regular, nodes: 30, degree: 4, name: n}
gossip: {period: 100ms, overlay: neighbours, fanout: 2}
events: [{at: 300ms, from: n1}]
Y
for run in a b; do
	gn run seeds.yaml -q --seed 7 -o $run
	completed "run $run" $?
done
gn run seeds.yaml -q --seed 8 -o c
completed "run c" $?

calls() { sql "$1/run.db" "SELECT node, round, peer FROM call WHERE round < 25 ORDER BY node, round, rowid"; }
links() { sql "$1/run.db" 'SELECT src, dst FROM link ORDER BY id'; }
phases() { sql "$1/run.db" "SELECT node, value FROM node_stat WHERE key = 'phase_ns' ORDER BY node"; }
differ() { [ "$1" != "$2" ]; }
# A node skips a round if the machine stalls for a whole period, so compare the rounds that both runs have.
common() { calls "$1" | awk -F'|' 'NR == FNR { made[$1, $2]; next } ($1, $2) in made' <(calls "$2") -; }
within "calls in rounds that both runs have" "$(common a b | wc -l)" 750 1500
check "calls: equal with the same seed" [ "$(common a b)" = "$(common b a)" ]
timing within "calls of 30 nodes with fanout 2 in 25 rounds of 100 ms" "$(calls a | wc -l)" 1500 1500
check "links: equal with the same seed" [ "$(links a)" = "$(links b)" ]
check "phases: equal with the same seed" [ "$(phases a)" = "$(phases b)" ]
for what in calls links phases; do
	check "$what: different with another seed" differ "$($what a)" "$($what c)"
done
check "plan: equal with the same seed" [ "$(gn plan seeds.yaml --seed 7)" = "$(gn plan seeds.yaml --seed 7)" ]
check "plan: different with another seed" differ "$(gn plan seeds.yaml --seed 7)" "$(gn plan seeds.yaml --seed 8)"
check "the stored topology gives the same plan" [ "$(gn plan a/topology.yaml)" = "$(gn plan seeds.yaml --seed 7)" ]
finish
