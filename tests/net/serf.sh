#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone (fifty programs start at once)
# Fifty real Serf agents find each other, spread events and stop in time.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 . # in a run by root, the programs run as other users

sed 's/^duration.*/duration: 16s/; s/repeat: 20, every: 1037ms/repeat: 3, every: 2s/; $a schedule: [{at: 13s, kill: agent7}]' \
	"$top/topo/serf.yaml" >serf.yaml
"$GN" run -q --kernel host -o serf serf.yaml --set nodes.agent.stop.patience=30s 2>stderr &
main=$!
wait_for_start $main
for _ in $(seq 20); do
	alive=$(gn exec serf agent9 -- serf members | grep -c alive)
	[ "$alive" -lt 50 ] || break
	sleep 0.4
done
same "members that Serf reports as alive" "$alive" 50
wait $main
completed "fifty agents of Serf" $?
same "agents that did not stop in time" "$(grep -l 'did not exit in time' serf/nodes/*/output | wc -l)" 0
sed 's/^/# /' stderr
# Serf delivers an event only with high probability, even on a machine that is not overloaded.
within "three events reach fifty agents each" "$(sql serf/run.db 'SELECT count(*) FROM arrival')" 147 150
finish
