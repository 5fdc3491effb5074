#!/bin/bash
# SPDX-License-Identifier: MIT
# Run a solution of Maelstrom's broadcast exercise on grid overlays. The message count and the latency of a
# value must match the figures that follow from the grid.
. "$(dirname "$0")/../lib.sh"
need_root
mkdir "$work/m"
chmod 755 "$work" "$work/m"
cd "$work/m" || exit 1
cp "$top/topo/broadcast.py" .
summary() { sql "$1/run.db" "SELECT sum(value) FROM node_stat WHERE key = 'messages_$2'"; }

# In a 3 x 3 grid, each node forwards a value to all neighbors except the sender. The grid has 24 link ends
# and 8 receivers, so a value costs 16 messages.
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
printed=$(gn run --kernel host -o small small.yaml 2>&1)
completed "nine nodes" $?
has "the summary reports the message count" "$printed" 'messages between nodes: 16\.0 per value; maximum time to reach all nodes: [0-9.]+ m?s; lost: 0 of 10 values'
same "no message is lost" "$(summary small sent) $(summary small received) $(summary small lost)" "160 160 0"

# A study can run programs instead of gossip processes.
sed 's/gossip: .*//; s/repeat: 10/repeat: 2/' small.yaml >any.yaml
printf 'topology: any.yaml\nbackend: live\nseeds: 1\nvary: {nodes.n.count: [3, 5]}\n' >sizes.study.yaml
gn study -q -o study sizes.study.yaml
completed "a study of two sizes" $?
same "the study report has both sizes" "$(grep -oE '^\| programs \| [35] \| ' study/report.md | sort -u | wc -l)" 2

# A node that is killed loses its values, and does not receive earlier values after its restart.
sed 's/until: informed/schedule: [{at: 1500ms, kill: n5}, {at: 2s, restart: n5}]/; s/60s/6s/; s/repeat: 10, every: 200ms/repeat: 1/' \
	small.yaml >restart.yaml
gn run -q --kernel host -o restart restart.yaml
completed "a node is killed and restarted" $?
same "the restarted node does not have the value" "$(sql restart/run.db 'SELECT informed FROM spread')" 8

# Send a request and publish a value manually, through the node API.
sed 's/until: informed//; s/events: .*/events: []/; 1i name: hand' small.yaml >hand.yaml
"$GN" run -q --kernel host -o hand hand.yaml &
main=$!
wait_for_node hand n1
# ask NODE REQUEST
ask() {
	# shellcheck disable=SC2016 # the shell in the node expands the variable
	gn exec hand "$1" -- timeout 2 sh -c 'echo "$0" | nc -N -U "$GOSSIPNET_SOCKET"' "$2"
}
for _ in $(seq 50); do
	got=$(ask n2 '{"ask": {"type": "read"}}')
	[[ $got == *read_ok* ]] && break
	sleep 0.1
done
has "a manual request is answered" "$got" '^\{"answer":\{"type":"read_ok",.*"messages":\[\]\}\}$'
for _ in $(seq 50); do # retry until the run has started
	[[ $(ask n1 '{"publish": "by hand"}') != *published* ]] || break
	sleep 0.1
done
await prints 9 peek hand/run.db 'SELECT informed FROM spread'
kill $main
wait $main
same "a manually published value reaches all nodes in a run without planned events" "$(sql hand/run.db 'SELECT informed FROM spread')" 9

# The delay between any two nodes is 100 ms, and opposite corners of the grid are 8 hops apart.
sed 's/from: random, repeat: 10, every: 1s/from: n1/' "$top/topo/maelstrom.yaml" >grid.yaml
gn run -q -o grid grid.yaml
completed "25 nodes" $?
same "messages per value" "$(summary grid sent)" 56
lasts "from corner to corner, ms" "$(sql grid/run.db 'SELECT t100_ns / 1000000 FROM spread')" 800 1000
finish
