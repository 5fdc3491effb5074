#!/bin/bash
# SPDX-License-Identifier: MIT
# Regions: their delays, the placement of nodes, what a region's name stands for, and the errors.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

three='regions: [frankfurt, washington, tokyo]'
six='nodes: [{name: n, count: 6}]'
write() { printf '%s\n' "$@" >t.yaml; }
plan() { write "$@" && gn plan t.yaml 2>&1; }
placed() { plan "$@" | sed -n 's/^region //p' | paste -sd '|'; }
delays() { plan "$@" | grep '^delays' | sed '1d; /marked/d' | awk '{ $1 = $2 = ""; print }' | xargs; }
simulate() { write "$@" && rm -rf out && gn sim t.yaml -q --no-report -o out; }
query() { sql out/run.db "$1" | xargs; }
# refused DESCRIPTION PATTERN LINE...
refused() {
	write "${@:3}"
	local said
	said=$(gn validate t.yaml 2>&1)
	has "$1" "status $?, $(wc -l <<<"$said") line: $said" "^status 2, 1 line: .*t.yaml:[0-9]+:[0-9]+: .*$2"
}

# ---- delays ----
has "computed delays are called estimates" "$(plan "$three" "$six")" '^delays marked ~ are estimates'
same "cloud regions stand for their cities" \
	"$(delays 'regions: [eu-central-1, us-east4, japaneast, br-sao]' "$six")" \
	"$(delays 'regions: [Frankfurt, washington, tokyo, saopaulo]' "$six")"
same "two aliases of one city" "$(delays 'regions: [eu-de, europe-west3]' "$six")" "0ms ~1ms ~1ms 0ms"
same "regions by city and by coordinates" \
	"$(delays 'regions: [{name: a, city: lagos}, {name: b, latitude: -33.87, longitude: 151.21}]' "$six")" \
	"$(delays 'regions: [lagos, sydney]' "$six")"
all=$(gn regions | awk 'NR > 1 { print $1 }' | paste -sd ,)
same "all pairs of cities have a plausible delay" \
	"$(delays "regions: [$all]" "$six" | tr -d '~ms' | xargs -n 1000 | tr ' ' '\n' |
		awk '$1 && ($1 < 2 || $1 > 250) { bad++ } END { print (NR > 3600), bad + 0 }')" "1 0"
same "no name stands for two cities" \
	"$(gn regions | sed 1d | awk '{ $2 = $3 = ""; print }' | xargs -n 1000 | tr ' ' '\n' | sort | uniq -d)" ""
has "the model fills the gaps of a matrix" \
	"$(delays 'regions: {names: [paris, oslo, lab], matrix: {lab: {paris: 3ms, oslo: 4ms}}}' "$six")" \
	'^0ms ~[0-9.]+ms 3ms ~[0-9.]+ms 0ms 4ms 3ms 4ms 0ms$'
printf 'from,A,B,other\nA,0,20,7\nB,30,0,7\nother,7,7,0\n' >rtt.csv
simulate 'regions: {names: [a, b], matrix: rtt.csv}' "$six"
rm rtt.csv
has "a result needs no latency table" "$(gn plan out/topology.yaml 2>&1)" '^delays b +12.5ms +0ms$'
entry=$(plan 'regions: {names: [a, b, c], links: {delay: 9ms, loss: 1%}}' "$six" \
	'links: [{between: [b, a], jitter: 2ms, a_to_b: {delay: 5ms}}]')
has "an entry of links adds no second link" "$entry" '^links 9,'
has "it changes only its own keys" "$entry" ' a:eth0 -> b:eth0 delay 9ms jitter 2ms .*loss 1%'
has "and its own direction" "$entry" ' b:eth0 -> a:eth0 delay 5ms jitter 2ms .*loss 1%'

# The path from a to c is slower than the detour through b.
measured='regions: {names: [a, b, c], within: 2ms, matrix: {a: {b: 10ms, c: 50ms}, b: {c: 20ms}, c: {a: 60ms}}}'
gossip=('gossip: {protocol: push, period: 50ms}' 'duration: 5s' 'events: [{at: 1s, from: n}]')
paths="SELECT DISTINCT a.region || b.region || '=' || ((t_ns - sent_ns) / 1e6) FROM arrival
	JOIN node AS a ON a.id = via JOIN node AS b ON b.id = node ORDER BY 1"
simulate "$measured" "$six" "${gossip[@]}"
same "datagrams take exactly the delays of the matrix" "$(query "$paths")" \
	"aa=2.0 ab=10.0 ac=50.0 ba=10.0 bb=2.0 bc=20.0 ca=60.0 cb=20.0 cc=2.0"
simulate "$measured" "$six" "${gossip[@]}" 'schedule: [{down: [a, c]}, {set: [b, c], delay: 1ms}]'
same "down and set act on the link between two regions" "$(query "$paths")" \
	"aa=2.0 ab=10.0 ba=10.0 bb=2.0 bc=3.0 cb=3.0 cc=2.0"
simulate "$measured" "$six" "${gossip[@]}" 'schedule: [{partition: [[c, n3]]}]'
same "a partition cuts off a region with its nodes" "$(query "$paths")" "aa=2.0 ab=10.0 ba=10.0 bb=2.0 cc=2.0"

# ---- placement ----
abc='regions: {names: [a, b, c], links: {delay: 1ms}}'
same "a group is dealt in turn" "$(placed "$abc" 'nodes: [{name: n, count: 4}, {name: x}]')" \
	"a: n1 n4|b: n2 x|c: n3"
same "a name, a list and weights" "$(placed "$abc" 'nodes: [{name: x, region: c},' \
	'{name: l, count: 3, region: [c, a]}, {name: w, count: 3, region: {b: 2, a: 1}}]')" "a: l2 w3|b: w1 w2|c: x l1 l3"
same "relatives avoid a node that the file places" \
	"$(placed "$abc" 'nodes: [{name: db1}, {name: db2}, {name: db3, region: a}, {name: x, count: 2, region: b}]')" \
	"a: db3|b: db2 x1 x2|c: db1"
same "single nodes share a list" \
	"$(placed "$abc" 'nodes: [{name: db1, region: [c, b]}, {name: db2, region: [c, b]}]')" "a: no hosts|b: db1|c: db2"
same "hosts behind links belong to the only region that they border" \
	"$(placed "$abc" 'nodes: [{name: phone}, {name: pc}, {name: both}, {name: lan, kind: switch, region: b}]' \
		'links: [{between: [phone, c]}, {between: [pc, lan]}, {between: [both, a]}, {between: [both, b]}]')" \
	"a: no hosts|b: pc|c: phone"
check "random services are spread evenly, in each family and in total" python3 - <<'EOF'
import collections, os, random, subprocess
for seed in range(25):
    draw = random.Random(seed)
    regions = [f"r{c}" for c in "abcde"[:draw.randint(2, 5)]]
    families = [[name(i) for i in range(1, draw.randint(1, 8))] + [name(9)] for name in (
        lambda i: f"etcd{i}", lambda i: f"redis-{i}", lambda i: f"kafka-{chr(96 + i)}", lambda i: f"node{i}_db")]
    families += [["kafka-ui"], ["web"], ["pg-primary", "pg-replica"]]
    names = [name for family in families for name in family]
    draw.shuffle(names)
    with open("t.yaml", "w") as f:
        print(f"regions: {{names: {regions}, links: {{delay: 1ms}}}}\nnodes:", [{"name": n} for n in names], file=f)
    plan = subprocess.run([os.environ["GN"], "plan", "t.yaml", "--seed", str(seed)], capture_output=True, text=True)
    region = {w[1]: w[5] for w in map(str.split, plan.stdout.splitlines()) if w[0] == "node" and w[2] == "host"}
    for family in families + [names]:
        count = collections.Counter(region[name] for name in family)
        assert max(count.values()) - min(count[r] for r in regions) <= 1, (seed, family, count)
EOF

# ---- a region's name ----
struck() { query "SELECT name FROM fault_node JOIN node ON id = node WHERE fault = $1 ORDER BY 1"; }
simulate "$abc" "$six" 'events: [{from: c}]' 'schedule: [{at: 2s, kill: a}, {at: 3s, pause: b, for: 1s},' \
	'{at: 5s, power-off: {random: c, count: 2}}]'
same "kill, pause and selectors take a region's nodes" "$(struck 1), $(struck 2), $(struck 3)" "n1 n4, n2 n5, n3 n6"
same "an event from a region" "$(query 'SELECT name FROM event JOIN node ON node.id = node')" n3
has "gossip on a region" "$(plan "$abc" "$six" 'gossip: {on: [a, b]}')" 'members 4,'

# ---- errors ----
refused "a misspelled city" 'did you mean "frankfurt"' 'regions: [frankfort, tokyo, paris]' "$six"
refused "a misspelled alias" 'did you mean "eu-west-1"' 'regions: [tokyo, eu-wets-1]' "$six"
refused "a pair without a delay" 'delay to oslo is unknown' 'regions: {names: [a, paris, oslo], matrix: {a: {paris: 1ms}}}' "$six"
refused "a region twice" 'already used' 'regions: [tokyo, tokyo]' "$six"
refused "a node with a region's name" 'already used' "$three" 'nodes: [{name: tokyo}, {name: n, count: 2}]'
refused "no regions" 'list of 1 to 128' 'regions: []' "$six"
refused "an empty item" 'name has no value' 'regions: [tokyo, ~]' "$six"
refused "a dependency on a region" 'tokyo is a region' "$three" 'nodes: [{name: n, command: x, depends_on: tokyo}]'
refused "half a position" 'both "latitude" and' 'regions: [tokyo, {name: a, latitude: 3}]' "$six"
refused "a position off the Earth" 'from -90 to 90' 'regions: [{name: a, latitude: nan, longitude: 0}]' "$six"
refused "an unlisted region" 'unknown region "paris"' "$three" 'nodes: [{name: n, count: 2, region: [paris]}]'
refused "region without regions" 'requires a list of regions' 'nodes: [{name: n, count: 2, region: paris}]'
refused "two entries for one link" 'only one link' "$abc" "$six" 'links: [{between: [a, b]}, {between: [b, a]}]'
refused "a matrix below the delay within" 'lower "within"' \
	'regions: {names: [a, b], within: 2ms, matrix: {a: {b: 1ms}}}' "$six"
refused "regions and network" 'exclude each other' "$three" "$six" 'network: {delay: 1ms}'
refused "a fault in an empty region" 'region c has no node' "$abc" 'nodes: [{name: n, count: 2}]' 'schedule: [{kill: c}]'
refused "too many hosts" 'network.matrix' "$three" 'nodes: [{name: n, count: 200000}]'
refused "far too many hosts" 'network.matrix' "$three" 'nodes: [{name: n, count: 10000000}]'
finish
