#!/bin/bash
# SPDX-License-Identifier: MIT
# Warnings about topologies that behave differently than they appear to: a triangle of switches forwards along
# a spanning tree, and a partition that names only a router does not cut off the hosts behind it. Also
# partitions that replace each other, and keys that a kind of run ignores (see also tests/net/key-effects.py).
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

cat >triangle.yaml <<'Y'
nodes:
  - {name: h, count: 2}
  - {name: eu, kind: switch}
  - {name: us, kind: switch}
  - {name: jp, kind: switch}
links:
  - {between: [h1, eu]}
  - {between: [h2, jp]}
  - {between: [us, eu], delay: 100ms}
  - {between: [eu, jp], delay: 35ms}
  - {between: [us, jp], delay: 91ms}
gossip: {protocol: flood}
events: [{at: 1s, from: h1}]
Y
said='spanning tree blocks a link: eu - jp \(191ms apart instead of 35ms\); change .* to "kind: router"'
has "validate" "$(gn validate triangle.yaml 2>&1 >/dev/null)" "warning: triangle.yaml: .*$said"
summary=$(gn sim triangle.yaml -o switches 2>warnings)
has "sim, before" "$(cat warnings)" "$said"
has "sim, the summary" "$summary" "^warning: .*$said"
has "the result" "$(sql switches/run.db "SELECT value FROM meta WHERE key = 'blocked_links'")" "$said"
took() { sql "$1/run.db" 'SELECT t100_ns / 1000000 FROM spread'; }
same "along the tree, ms" "$(took switches)" 191

# Follow the warning's advice.
sed 's/kind: switch/kind: router/' triangle.yaml >routers.yaml
same "routers: no warning" "$(gn validate routers.yaml 2>&1 >/dev/null)" ""
gn sim routers.yaml -q -o routers
same "the direct path, ms" "$(took routers)" 35

# Imported topologies use routers.
printf ',a,b,c\na,0,200,182\nb,200,0,70\nc,182,70,0\n' >rtt.csv
gn import rtt.csv -o imported.yaml
same "imported: nothing is blocked" "$(gn plan imported.yaml 2>&1 | grep -c 'blocked\|warning')" 0

cat >parted.yaml <<'Y'
nodes: [{name: a, count: 2}, {name: b, count: 2}, {name: ra, kind: router}, {name: rb, kind: router}]
links: [{between: [a, ra]}, {between: [b, rb]}, {between: [ra, rb]}]
schedule: [{at: 1s, partition: [[ra]]}]
Y
has "a router is cut off" "$(gn validate parted.yaml 2>&1 >/dev/null)" \
	'the partition at 1s does not separate any hosts, .* name the hosts behind the router'
sed -i 's/\[\[ra/[[a/' parted.yaml
same "its hosts are cut off: no warning" "$(gn validate parted.yaml 2>&1 >/dev/null)" ""

# schedule ENTRIES: print the warnings about a LAN with this schedule.
schedule() {
	printf '%s\n' 'nodes: [{name: n, count: 5}, {name: s, kind: switch}]' 'links: [{between: [n, s]}]' \
		"schedule: [$1]" >lan.yaml
	{ gn validate lan.yaml >/dev/null; } 2>&1
}
first='{at: 1s, partition: [[n1]], for: 4s}'
has "a partition replaces another" "$(schedule "$first, {at: 3s, partition: [[n2]], for: 1s}")" \
	'lan.yaml:3:50: this partition replaces the one at lan.yaml:3:12, which still lasts, .* n1 and n3'
has "at the same instant" "$(schedule "$first, {at: 1s, partition: [[n2]]}")" 'replaces the one'
has "in a repetition" "$(schedule "{at: 0s, partition: [[n2]], for: 1s, every: 3s}, $first")" 'replaces the one'
same "one after the other" "$(schedule "$first, {at: 5s, partition: [[n2]]}")" ""
same "healed before" "$(schedule "$first, {at: 2s, heal: true}, {at: 3s, partition: [[n2]]}")" ""
same "with the parts of both" "$(schedule "$first, {at: 3s, partition: [[n1], [n2]]}")" ""

same "live runs limit the CPU" "$(schedule '{at: 1s, cpu: 5%, node: n1}, {at: 2s, cpu: 9%, node: n2}')" ""
ignored='lan.yaml:3:21: the key "cpu" has no effect in a simulation'
for result in fresh cached; do
	said=$(GOSSIPNET_CACHE_SIZE=100m gn sim lan.yaml --no-report -o $result 2>&1)
	same "one warning for a $result result" "$(grep -c 'has no effect' <<<"$said") $(grep -c "$ignored" <<<"$said")" "1 1"
done
has "the second result is from the cache" "$said" 'comes from the cache'
printf '%s\n' 'topology: lan.yaml' 'vary: {gossip.fanout: [1, 2]}' 'seeds: 1' >lan.study.yaml
same "one warning for a study" "$(gn study lan.study.yaml -o study 2>&1 | grep -c "$ignored")" 1
has "a key that no kind of run uses" "$(gn validate lan.yaml --set folder=/ 2>&1)" \
	'warning: --set folder=/: the key "folder" has no effect without a "run" entry'
same "a default value" "$(gn validate lan.yaml --set strict=true 2>&1 >/dev/null)" ""
finish
