#!/bin/bash
# SPDX-License-Identifier: MIT
# topo/interop.py translates a plan into the script of a libp2p node. tests/interop runs a real node.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# This stand-in for gossipnet prints the plan of the run instead of starting it.
printf '#!/bin/sh\nshift\nexec "%s" plan "$@"\n' "$GN" >plan-only
chmod +x plan-only
interop() { GN=./plan-only python3 "$top/topo/interop.py" plan-only "$top/topo/interop.yaml" "$@" 2>&1; }
# steps TYPE EXPRESSION: print an expression of the node n and the instruction i, for the instructions of a
# type.
steps() {
	python3 - "$@" <<-'PYTHON'
		import json, sys
		for step in json.load(open("params.json"))["script"]:
		    n, i = step.get("nodeID"), step.get("instruction", step)
		    if i["type"] == sys.argv[1]:
		        print(*eval(sys.argv[2]), sep="\n")
	PYTHON
}

options=(--seed 7 --set gossip.profile=ethereum --set gossip.backoff=1500ms)
ours=$(gn plan "$top/topo/interop.yaml" "${options[@]}")
theirs=$(interop "${options[@]}")
same "the network is the same" "$(grep '^link' <<<"$theirs")" "$(grep '^link' <<<"$ours")"
same "the events are the same, but scripted and possibly 4 s earlier" "$(grep '^event ' <<<"$theirs")" \
	"$(awk '/^event / { $4 = $4 - 4 "s"; print $0, "scripted" }' <<<"$ours")"
same "the origins publish" \
	"$(steps publish '["%d node%d %d" % (i["messageID"], n, i["messageSizeBytes"])]')" \
	"$(awk '/^event / { print $2, $6, $8 }' <<<"$ours")"
same "each connection is dialed once" \
	"$(steps connect '["%d %d" % (min(n, p), max(n, p)) for p in i["connectTo"]]' | sort)" \
	"$(awk '/^member/ { gsub("node", ""); for (i = 5; i <= NF; i++) print ($2 < $i ? $2 " " $i : $i " " $2) }' \
		<<<"$ours" | sort -u)"
same "the parameters" "$(steps initGossipSub \
	'[[i["gossipSubParams"][k] for k in ("D", "Dlo", "HeartbeatInterval", "PruneBackoff")]]' | uniq)" \
	"[8, 6, 700000000, 1500000000]"
has "an event between two seconds" "$(interop --set events.every=1500ms)" 'event 2 must be at a whole second'
has "a parameter that the contract lacks" "$(interop --set gossip.profile=libp2p)" 'cannot switch on flood_publish'
has "names that count from 1" "$(interop --set nodes.node.first=1)" 'the members must be node0'
finish
