#!/bin/bash
# SPDX-License-Identifier: MIT
# A program of Maelstrom's broadcast exercise, in grids: what a value costs and how long it takes are as counted by hand.
. "$(dirname "$0")/../lib.sh"
need_root
mkdir "$work/m"
chmod 755 "$work" "$work/m"
cd "$work/m" || exit 1
cp "$top/topo/broadcast.py" .
summary() { sql "$1/run.db" "SELECT sum(value) FROM node_stat WHERE key = 'messages_$2'"; }

# 3 x 3: each node tells all its neighbours but the one that it heard from: 24 ends of links less 8.
cat >small.yaml <<'Y'
duration: 60s
until: informed
nodes:
  - {name: n, count: 9, command: python3 broadcast.py, speaks: maelstrom}
  - {name: lan, kind: switch}
links: [{between: [n, lan]}]
gossip: {overlay: grid, rows: 3}
events: [{at: 1s, from: random, repeat: 10, every: 200ms}]
Y
said=$(gn run --kernel host -o small small.yaml 2>&1)
carried_out "nine nodes" $?
has "the summary counts" "$said" 'messages between nodes: 16\.0 for each value; everywhere after [0-9.]+ m?s at most; lost: 0 of 10 values'
same "none is lost on the way" "$(summary small sent) $(summary small received) $(summary small lost)" "160 160 0"

# A study of programs.
sed 's/gossip: .*//; s/repeat: 10/repeat: 2/' small.yaml >any.yaml
printf 'topology: any.yaml\nbackend: live\nseeds: 1\nvary: {nodes.n.count: [3, 5]}\n' >sizes.study.yaml
gn study -q -o study sizes.study.yaml
carried_out "a study of two sizes" $?
same "both are in its report" "$(grep -oE '^\| programs \| [35] \| ' study/report.md | sort -u | wc -l)" 2

# One that dies loses its values, and gets none that were told before.
sed 's/until: informed/schedule: [{at: 1500ms, kill: n5}, {at: 2s, restart: n5}]/; s/60s/6s/; s/repeat: 10, every: 200ms/repeat: 1/' \
	small.yaml >reborn.yaml
gn run -q --kernel host -o reborn reborn.yaml
carried_out "one of them dies and comes back" $?
same "it does not know the value" "$(sql reborn/run.db 'SELECT informed FROM spread')" 8

# By hand: any request, any value.
sed 's/until: informed//; s/events: .*/events: []/; 1i name: hand' small.yaml >hand.yaml
"$GN" run -q --kernel host -o hand hand.yaml &
main=$!
wait_for_node hand n1
# ask NODE REQUEST
ask() {
	# shellcheck disable=SC2016 # the node's variable
	gn exec hand "$1" -- timeout 2 sh -c 'echo "$0" | nc -N -U "$GOSSIPNET_SOCKET"' "$2"
}
for _ in $(seq 50); do
	got=$(ask n2 '{"ask": {"type": "read"}}')
	[[ $got == *read_ok* ]] && break
	sleep 0.1
done
has "a request by hand" "$got" '^\{"answer":\{"type":"read_ok",.*"messages":\[\]\}\}$'
for _ in $(seq 50); do # until the run has begun
	[[ $(ask n1 '{"publish": "by hand"}') != *published* ]] || break
	sleep 0.1
done
await prints 9 peek hand/run.db 'SELECT informed FROM spread'
kill $main
wait $main
same "a value by hand reaches all, who had no neighbours before" "$(sql hand/run.db 'SELECT informed FROM spread')" 9

# Between any two nodes 100 ms, and 8 steps from one corner to the other.
need_guest
sed 's/from: random, repeat: 10, every: 1s/from: n1/' "$top/topo/maelstrom.yaml" >grid.yaml
for _ in 1 2 3; do # until the machine has time for it
	rm -rf grid
	gn run -q -o grid grid.yaml
	status=$?
	was_busy grid/run.db || break
done
carried_out "25 nodes" "$status"
same "messages for a value" "$(summary grid sent)" 56
within "from corner to corner, ms" "$(sql grid/run.db 'SELECT t100_ns / 1000000 FROM spread')" 800 1000
finish
