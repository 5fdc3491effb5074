#!/bin/bash
# SPDX-License-Identifier: MIT
# Measure how long it takes to build one network of `networks:`, with its name server, beside a plain switch.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

common='{schedule: [{node: n1, run: date}]'
echo "$common, nodes: [{name: n, count: 2}, {name: s, kind: switch}], links: [{between: [n, s]}], lan: direct}" \
	>switch.yaml
echo "$common, nodes: [{name: n, count: 2}], networks: [default]}" >network.yaml
echo "$common, nodes: [{name: n, count: 2}], networks: [default], regions: [frankfurt, washington, tokyo]}" \
	>regions.yaml

for hosts in 50 500; do
	for file in switch network regions; do
		rm -rf r
		gn run $file.yaml -q --no-report -o r --set nodes.n.count=$hosts 2>/dev/null
		completed "$hosts hosts, $file" $?
		echo "# $hosts hosts, $file: $(sql r/run.db "SELECT value / 1000000 FROM meta WHERE key = 'wired_ns'") ms"
	done
done
finish
