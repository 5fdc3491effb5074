#!/bin/bash
# SPDX-License-Identifier: MIT
# A feature can be deleted with its row in the table of features, and the program still runs the quick start.
. "$(dirname "$0")/../lib.sh"
need_root
unset CC SAN V
mkdir -p "$work/build/plain"
cd "$top" || exit 1
cp -a Makefile mk kernel include src "$work"
cp -a build/plain/src "$work/build/plain" # saves compiling the other files again
cd "$work" || exit 1
GN=$work/gossipnet

for feature in capture ports clients usage; do
	rm -r src/live/features/"$feature"* && sed -i "/^\tX($feature)/d" src/live/features/features.c
	rm -f gossipnet
	make -s -j"$(nproc)" >/dev/null
	same "without $feature: the build" $? 0
	same "without $feature: its steps are gone" "$(nm gossipnet | grep -c "gn_feature_$feature")" 0
	gn run -q "$top/topo/quickstart.yaml" -o "$feature"
	same "without $feature: the quick start informs all nodes" \
		"$(sql "$feature/run.db" "SELECT min(informed) FROM spread")" 50
done
finish
