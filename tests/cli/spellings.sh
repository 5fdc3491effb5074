#!/bin/bash
# SPDX-License-Identifier: MIT
# Values as people write them: an unambiguous spelling is accepted, and one that means something else to its
# writer keeps its meaning and draws a warning.
# shellcheck disable=SC2016,SC2028 # gossipnet expands the variables, and printf %b the escapes
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# warns DESCRIPTION TEXT PATTERN [OPTION...]: the topology is valid, and has one warning with its place.
warns() {
	printf '%b\n' "$2" >t.yaml
	gn validate t.yaml "${@:4}" >/dev/null 2>errors
	same "$1: valid, with one warning" "$? $(wc -l <errors)" "0 1"
	has "$1" "$(cat errors)" "$3"
}
# quiet DESCRIPTION TEXT: the topology is valid, and has no warning.
quiet() {
	printf '%b\n' "$2" >t.yaml
	same "$1" "$(gn validate t.yaml 2>&1 >/dev/null; echo $?)" 0
}
# alike DESCRIPTION TEXT PLAIN: the topology has no warning, and the plan of its plain spelling.
alike() {
	quiet "$1: no warning" "$2"
	gn plan t.yaml >got 2>/dev/null
	printf '%b\n' "$3" >t.yaml
	same "$1" "$(gn plan t.yaml 2>/dev/null | diff -I '^action' - got | head)" ""
}
refused() {
	printf '%b\n' "$2" >t.yaml
	has "$1" "$(gn validate t.yaml 2>&1)" "^t.yaml:[0-9]+:[0-9]+: $3"
}
link() { echo "nodes: [{name: a}, {name: b}]\nlinks: [{between: [a, b], $1}]"; }
client() { echo "$(link 'delay: 1ms')\nclients: [{name: c, node: a, target: b, $1}]"; }
program() { echo "nodes: [{name: a, $1}, {name: b}]\nlinks: [{between: [a, b]}]"; }

# ---- rates, percentiles and minutes ----

bytes='rate: 3Mbps means 24mbit, .*write 3mbit for bits, or 3MBps for bytes'
warns "Mbps in a file" "$(link 'rate: 3Mbps')" "t.yaml:2:33: $bytes"
has "Mbps keeps its meaning" "$(gn plan t.yaml 2>/dev/null)" 24mbit
warns "Mbps in --set" "$(link 'delay: 1ms')" "--set links.0.rate=3Mbps: $bytes" --set links.0.rate=3Mbps
echo 'rate: 3Mbps' >slow.yaml
warns "Mbps in a profile" "$(link 'profile: ./slow.yaml')" "slow.yaml:1:7: $bytes"
warns "Mbps in a schedule" "$(link 'delay: 1ms')\nschedule: [{at: 1s, set: [a, b], rate: 3Mbps}]" "$bytes"
has "Mbps in gossipnet set" "$(gn set no-such-run a-b rate=3Mbps 2>&1)" "rate=3Mbps: 3Mbps means 24mbit"
alike "MBps" "$(link 'rate: 3MBps')" "$(link 'rate: 24mbit')"
get='http: "http://$TARGET/"'
warns "a fraction as a percentile" "$(client "$get")\nchecks: [{max_latency: 1s, percentile: 0.95}]" \
	't.yaml:4:40: percentile: 0.95 is p0.95, .*write 95 for p95'
quiet "a percentile" "$(client "$get")\nchecks: [{max_latency: 1s, percentile: 99.9}]"
warns "a delay in minutes" "$(link 'delay: 5m')" 'delay: 5m is in minutes; write 5ms'

# ---- variables ----

echo 'listen ${IP}:80 $NAME' >braces.conf
echo 'peers $PEERS' >peers.conf
echo 'listen $IP ${IPV6} $NAMESPACE ${HOME}' >plain.conf
printf '#!/bin/sh\necho ${IP} $GROUP_IPS\n' >script
warns "braces in a file" "$(program 'command: x, files: {/etc/x: braces.conf}')" \
	't.yaml:1:47: \$\{IP\} in braces.conf is not replaced; write \$IP'
warns "another variable in a file" \
	"$(program 'command: x, environment: {PEERS: {each: $IP}}, files: {/etc/x: peers.conf}')" \
	'\$PEERS in peers.conf is not replaced'
quiet "plain variables, and a script" "$(program 'command: x, files: {/etc/x: plain.conf, /etc/y: script}')"
warns "braces in each" "$(program 'command: x, environment: {P: {each: "$NAME=${IP}"}}')" '\$\{IP\} in each'
warns "a variable in the environment" "$(program 'command: x, environment: {P: "$IP:80"}')" 'in the value of P'
warns "a variable in a list" "$(program 'command: [x, --bind, $IP]')" '\$IP is not replaced in a list'
quiet "a variable for a shell" "$(program 'command: [sh, -c, "x ${IP}"]')"
warns "braces in a request" "$(client 'tcp: {port: 1, send: "SET ${NAME}"}')" '\$\{NAME\} in send'

# ---- GossipSub ----

mesh() { echo "nodes: [{name: n, count: $1}]\nnetwork: {delay: 1ms}\ngossip: {protocol: gossipsub${2-}}"; }
warns "GossipSub on the default overlay" "$(mesh 50)" 't.yaml:3:20: .*overlay "full" and flood_publish.* 49 other'
quiet "GossipSub with no more peers than a mesh" "$(mesh 13)"
quiet "GossipSub with an overlay" "$(mesh 50 ', overlay: full')"
quiet "GossipSub without flooding" "$(mesh 50 ', profile: go')"

# ---- unambiguous spellings ----

alike "units" "$(link 'delay: 1.5 s, rate: 10 Mbit/s, loss: 1 %, limit: 2k, slot: {delay: 1ms, bytes: 10MB}')" \
	"$(link 'delay: 1500ms, rate: 10mbit, loss: 1%, limit: 2000, slot: {delay: 1ms, bytes: 10m}')"
alike "a rate per second" "$(client "$get, rate: 100/s")" "$(client "$get, rate: 100")"
alike "a rate in thousands" "$(client "$get, rate: \"1.5k/s\"")" "$(client "$get, rate: 1500")"
alike "a count" "$(mesh 1k ', overlay: ring')" "$(mesh 1000 ', overlay: ring')"
refused "k in an MTU" "$(link 'mtu: 9k')" 'mtu must be a non-negative integer'
refused "k in a parameter in bytes" "$(mesh 5 ', idontwant_size: 1k')" 'idontwant_size must be'
refused "a fraction of a node" "$(mesh 1.0005k)" 'count must be a non-negative integer'
refused "a count per second" "$(mesh 5/s)" 'count must be a non-negative integer'
refused "a size as a rate" "$(link 'rate: 10MB')" 'rate: unknown unit "MB"'

world() {
	echo "regions: {names: [$1, $2, {name: lab, city: $3}], matrix: {$1: {lab: 7ms}}}
nodes: [{name: a, region: $1}, {name: b, region: [$2, lab]}, {name: c, count: 2, region: {$2: 1, lab: 1}},
  {name: d, count: 2, classes: [{name: e, weight: 1, region: $2}]}]
links: [{between: [$1, $2], loss: 1%}]
schedule: [{at: 1s, set: [$1, $2], delay: 1s}, {at: 2s, partition: [[$2]]}]"
}
alike "cities" "$(world 'New York' 'São Paulo' 'Zürich')" "$(world new-york sao-paulo zurich)"
printf 'from,to,rtt_ms\nNew York,São Paulo,246\n' >times.csv
quiet "cities in a table" 'regions: {names: [New York, São Paulo], matrix: times.csv}\nnodes: [{name: n, count: 2}]'
has "the table sets their delay" "$(gn plan t.yaml 2>&1)" '123(\.0)? ?ms'
has "cities in --regions" "$(gn plan t.yaml --regions 'São Paulo,New York' 2>&1)" 'region sao-paulo'
refused "a region twice" 'regions: [New York, new-york]\nnodes: [{name: n, count: 2}]' '.*new-york'
refused "a region without a name" 'regions: [a/b c, tokyo]\nnodes: [{name: n, count: 2}]' 'name "a/b c" may contain'

for example in "$top"/topo/*.yaml; do
	gn validate "$example" 2>&1
done >examples
same "the examples draw none of these warnings" "$(grep -E 'not replaced|bytes per second|flood_publish' examples)" ""
finish
