#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# The main job in one short run: gossip over links with a delay, across a partition that heals. It runs with
# each shaper.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

cat >halves.yaml <<'Y'
duration: 20s
until: informed
nodes: [{name: a, count: 5}, {name: b, count: 5}, {name: lan, kind: switch}]
links: [{between: [a, lan], delay: 10ms}, {between: [b, lan], delay: 10ms}]
gossip: {protocol: push-pull, period: 200ms}
events: [{at: 1s, from: a1, repeat: 5, every: 100ms}]
schedule: [{at: 200ms, partition: [[b]], for: 3s}]
Y

run_with() { # SHAPER
	echo "# --shaper $1"
	summary=$(gn run --shaper "$1" -o "$1" halves.yaml 2>"$1.log")
	completed "the run" $?
	db=$1/run.db
	same "the result names the shaper" "$(sql "$db" "SELECT value FROM meta WHERE key = 'shaper'")" "$1"
	has "so does the summary" "$summary" "^shaper: $1, kernel: (host|guest)"
	is_valid "the run" "$db"
	same "all nodes receive all events" "$(sql "$db" 'SELECT count(*), min(informed) FROM spread')" "5|10"
	delays="SELECT (t_ns - sent_ns) / 1e6 AS ms FROM arrival WHERE via IS NOT NULL ORDER BY 1"
	within "no datagram is faster than its path, ms" "$(sql "$db" "$delays LIMIT 1")" 19.99 1e9
	lasts "median one-way delay over two links of 10 ms" \
		"$(sql "$db" "$delays LIMIT 1 OFFSET (SELECT count(*) / 2 FROM ($delays))")" 20 20.5
	same "nothing reaches the other half before the partition heals" "$(sql "$db" "SELECT count(*) FROM arrival
		JOIN node ON node = id WHERE grp = 'b' AND t_ns < (SELECT t_ns FROM action WHERE what = 'heal')")" 0
	check "the result is plotted" gn plot -q "$1" -o "$1.png"
}
run_with user
need_netem
run_with netem
finish
