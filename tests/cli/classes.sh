#!/bin/bash
# SPDX-License-Identifier: MIT
# Classes of nodes: their sizes, assignment, links and names, and the errors. Also groups that start at 0.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

write() { printf '%s\n' "$@" >t.yaml; }
plan() { write "$@" && gn plan t.yaml 2>&1; }
simulate() { write "$@" && rm -rf out && gn sim t.yaml -q --no-report -o out; }
query() { sql out/run.db "$1" | xargs; }
# group COUNT CLASSES [KEYS]: print a group with classes, which is linked to the router r.
group() {
	echo "nodes: [{name: n, count: $1, classes: [$2], ${3-}}, {name: r, kind: router}]"
	echo 'links: [{between: [n, r], delay: 5ms}]'
}
assignment() { plan "$@" | sed -n 's/^node .* class \([^ ]*\).*/\1/p'; }
sizes() { assignment "$(group "$@")" | sort | uniq -c | xargs; }
# refused DESCRIPTION PATTERN LINE...
refused() {
	write "${@:3}"
	local said
	said=$(gn validate t.yaml 2>&1)
	has "$1" "status $?, $(grep -vc warning <<<"$said") line: $(grep -v warning <<<"$said")" \
		"^status 2, 1 line: .*t.yaml:[0-9]+:[0-9]+: .*$2"
}
two='{name: a}, {name: b}'

# ---- assignment ----
same "the largest remainders get the remaining nodes" \
	"$(sizes 10 '{name: a, weight: 4.4}, {name: b, weight: 2.7}, {name: c, weight: 2.9}')" "4 a 3 b 3 c"
same "the first classes win a tie" "$(sizes 8 "$two, {name: c}")" "3 a 3 b 2 c"
has "an empty class is a warning" "$(plan "$(group 2 "$two, {name: c}")")" 'the class c gets none of the 2 nodes'
one=$(assignment "$(group 2000 "$two")")
other=$(assignment "$(group 2000 "$two")" 'seed: 2')
same "a seed has one assignment" "$(assignment "$(group 2000 "$two")")" "$one"
# Each of these counts is within four standard deviations of its mean.
within "nodes of one class in the first half" "$(head -n 1000 <<<"$one" | grep -c a)" 455 545
within "runs of one class" "$(uniq <<<"$one" | wc -l)" 910 1090
within "nodes that keep their class with another seed" \
	"$(paste -d '' <(echo "$one") <(echo "$other") | grep -cE 'aa|bb')" 910 1090

# ---- links ----
printf 'delay: 7ms\nup: {rate: 3mbit}\ndown: {rate: 4mbit}\n' >line.yaml
shaped='{name: a, rate: 1mbit, up: {rate: 2mbit}}, {name: b, profile: ./line.yaml, down: {rate: 5mbit}}, {name: c}'
links="SELECT DISTINCT ifnull(x.class, x.name) || ifnull(y.class, y.name) || '=' || (delay_ns / 1000000)
	|| '/' || (ifnull(rate_bps, 0) / 1000000) FROM link JOIN node AS x ON x.id = src JOIN node AS y ON y.id = dst
	ORDER BY 1"
expected="ar=5/2 br=7/3 cr=5/0 ra=5/1 rb=7/5 rc=5/0"
simulate "$(group 9 "$shaped")"
same "a class changes only its own keys and directions" "$(query "$links")" "$expected"
simulate "$(group 9 "$shaped" | sed 's/\[n, r\]/[r, n]/')"
same "the uplink leaves the node, whichever end that is" "$(query "$links")" "$expected"
before=$(gn plan t.yaml | grep -E '^(node|link)')
rm line.yaml
same "a result repeats the plan without the profile" "$(gn plan out/topology.yaml | grep -E '^(node|link)')" "$before"
simulate "nodes: [{name: n, count: 6, classes: [$two]}, {name: r, kind: router}]" \
	'links: [{between: [a, r], delay: 1ms}, {between: [r, b], delay: 2ms}]'
same "a class at an end of a link" "$(query "$links")" "ar=1/0 br=2/0 ra=1/0 rb=2/0"

simulate 'regions: {names: [x, y], matrix: {x: {x: 4ms, y: 10ms}, y: {y: 2ms}}}' \
	'nodes: [{name: n, count: 12, region: y, classes: [{name: a, region: x}, {name: b}]}]' \
	'gossip: {protocol: flood}' 'schedule: [{at: 0s, set: [a, a], delay: 90ms}]'
same "classes in regions, and a delay within one class" \
	"$(query "SELECT DISTINCT x.class || y.class || '=' || ((t_ns - sent_ns) / 1e6) FROM arrival
		JOIN node AS x ON x.id = via JOIN node AS y ON y.id = node ORDER BY 1")" "aa=90.0 ab=10.0 ba=10.0 bb=2.0"
same "the fault lists only the nodes of its class" \
	"$(query 'SELECT class, count(*) FROM fault_node JOIN node ON id = node GROUP BY 1')" "a|6"
placed() {
	plan 'regions: [paris, london, tokyo]' \
		"nodes: [{name: n, count: 600, region: $1, classes: [{name: a, region: tokyo}, {name: b}]}]" |
		sed -n 's/^node .* region \([^ ]*\).*/\1/p' | sort | uniq -c | xargs
}
same "the other nodes go to the group's regions in turn" "$(placed '[paris, london]')" "150 london 150 paris 300 tokyo"
same "or by weight" "$(placed '{paris: 2, london: 1}')" "100 london 200 paris 300 tokyo"

# ---- what the name of a class stands for ----
informed() {
	simulate "$(group 20 "$two")" 'events: [{at: 1s, from: b}]' "$@"
	query 'SELECT class, count(*) FROM arrival JOIN node ON id = node WHERE first GROUP BY 1'
}
same "without a fault" "$(informed)" "a|10 b|10"
same "the origin" "$(query 'SELECT node FROM event')" "$(query "SELECT min(id) FROM node WHERE class = 'b'")"
same "gossip.on" "$(informed 'gossip: {on: b}')" "b|10"
for action in 'kill: a' 'pause: a' 'partition: [[a]]' 'cut: [[a], [b]]' 'down: [r, a]' 'set: [a, r], loss: 100%' \
	'set: [a, b], loss: 100%'; do
	same "$action" "$(informed "schedule: [{at: 0s, $action}]")" "b|10"
done
same "a selector" "$(informed 'schedule: [{at: 0s, kill: {random: a, count: 7}}]')" "a|3 b|10"
simulate "$(group 20 "$two")" 'capture: {nodes: a}'
same "a capture" "$(query 'SELECT DISTINCT class FROM packet JOIN link ON link.id = link
	JOIN node ON node.id IN (link.src, link.dst) WHERE class NOT NULL')" a

# ---- first ----
simulate "$(group 11 "$two" 'first: 0')" 'events: [{from: n0}, {from: n10}]'
same "names from 0" "$(query 'SELECT id, name FROM node WHERE id IN (SELECT node FROM event)')" "1|n0 11|n10"
simulate 'nodes: [{name: n, count: 3, first: 0}]'
same "names from 0 without links" "$(query 'SELECT name FROM node ORDER BY id')" "n0 n1 n2"
refused "the count is not a name" 'has the nodes n0 to n2' 'nodes: [{name: n, count: 3, first: 0}]' \
	'events: [{from: n3}]'
refused "nor is 0 by default" 'has the nodes n1 to n3' 'nodes: [{name: n, count: 3}]' 'events: [{from: n0}]'
refused "a clash with node 0" 'already used' 'nodes: [{name: n, count: 3, first: 0}, {name: n0}]'

# ---- errors ----
refused "first without a group" 'applies only to a group' 'nodes: [{name: n, first: 0}, {name: m}]'
refused "classes without a group" 'applies only to a group' "$(group 2 "$two" | sed 's/count: 2,//')" \
	'gossip: {on: [n, r]}'
refused "classes without links" 'requires links' "nodes: [{name: n, count: 4, classes: [$two]}]" \
	'events: [{from: a}]'
refused "no classes" '1 to 64 classes' "$(group 4 '')"
refused "too many classes" '1 to 64 classes' "$(group 99 "$(seq -f '{name: c%g}' -s , 65)")"
refused "a class without a name" 'name' "$(group 4 '{weight: 2}')"
refused "a weight of 0" 'weight' "$(group 4 '{name: a, weight: 0}')" 'events: [{from: a}]'
refused "a class with a node's name" 'already used' "$(group 4 '{name: n2}')"
refused "a class has no numbered nodes" 'unknown node' "$(group 4 "$two")" 'events: [{from: a1}]'
refused "an empty class in use" 'the class c has no nodes' "$(group 2 "$two, {name: c}")" 'events: [{from: c}]'
refused "a class that does not gossip" 'the class a has no node that gossips' "$(group 4 "$two")" \
	'gossip: {on: b}' 'events: [{from: a}]'
refused "a place that needs a group" 'the class a cannot be used here' "$(group 4 "$two")" \
	'gossip: {protocol: swim, join: a}'
refused "a region without regions" 'requires a list of regions' "$(group 4 '{name: a, region: x}')"
refused "shaping that conflicts with the link's" 'the class a cannot shape the link from n1 to r' \
	"$(group 4 '{name: a, jitter: 9ms}')"
refused "a simulated sysctl with a unit" 'takes only integers' \
	"$(group 4 "$two" 'sysctl: {net.ipv4.tcp_wmem: 4k 16k 1m}')"
refused "a link between two classes" 'both ends have a class' \
	'nodes: [{name: n, count: 2, classes: [{name: a, rate: 1mbit}]}]' 'links: [{between: [n1, n2]}]'
finish
