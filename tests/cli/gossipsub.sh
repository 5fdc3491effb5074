#!/bin/bash
# SPDX-License-Identifier: MIT
# GossipSub in topology files and in the simulator: profiles, errors, the effect of its keys, and faults.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

cat >mesh.yaml <<'Y'
duration: 9s
nodes: [{name: n, count: 30}]
network: {delay: 20ms}
gossip: {protocol: gossipsub, overlay: k-regular, degree: 10}
events: [{at: 4s, from: n1, size: 100k}]
Y

# Print the values of the keys in which the profiles differ.
settings() {
	gn plan mesh.yaml "$@" 2>/dev/null | grep -v ^defaults |
		grep -oE '(period|mesh_degree|mesh_low|cache_windows|flood_publish) \w+' |
		awk '{ print $NF }' | xargs
}
same "the default profile" "$(settings)" "1s 6 4 5 true"
same "profile go" "$(settings --set gossip.profile=go)" "1s 6 5 5 false"
same "profile ethereum" "$(settings --set gossip.profile=ethereum)" "700ms 8 6 6 false"
same "keys override the profile" \
	"$(settings --set gossip.profile=ethereum --set gossip.period=2s --set gossip.mesh_low=3)" "2s 8 3 6 false"

# refused PATTERN KEY=VALUE...
refused() {
	local keys=("${@:2}")
	has "refused: ${keys[*]}" "$(gn validate mesh.yaml "${keys[@]/#/--set=gossip.}" 2>&1)" "$1"
}
refused 'mesh_low must not exceed mesh_degree.*is 4' mesh_degree=3
refused 'mesh_high must be at least mesh_degree.*is 12' mesh_degree=13
refused 'mesh_outbound must be below mesh_low' mesh_low=2
refused 'at most half of mesh_degree' mesh_degree=5 mesh_outbound=3
refused 'cache_windows must be at least gossip_windows' gossip_windows=6
refused 'gossip_degree has no effect' gossip_windows=0 gossip_degree=3
refused 'gossip_factor has no effect' gossip_windows=0 gossip_factor=0.5
refused 'cancel_queued has no effect' idontwant=false cancel_queued=true
refused 'idontwant_size has no effect' idontwant=false idontwant_size=5
refused 'memory. does not apply' memory=true
refused 'clock. does not apply' clock=poisson
refused 'does not support the key "fanout"' fanout=2
refused 'does not support the key "forget"' 'forget=after 2 rounds'
refused 'does not support the key "join"' join=n1
sed 's/, overlay.*}/}/' mesh.yaml >full.yaml
check "the largest full overlay" gn validate -q full.yaml --set nodes.n.count=2896
has "a larger one is refused" "$(gn validate full.yaml --set nodes.n.count=2897 2>&1)" 'overlay is too large'

# simulate FILE KEY=VALUE...: simulate into the directory "out".
simulate() {
	local keys=("${@:2}")
	rm -rf out
	gn sim -q -o out "$1" "${keys[@]/#/--set=gossip.}" || not_ok "sim $*: exit status $?"
}
db() { sql out/run.db "$1"; }
sent() { db "SELECT total(sent) FROM message_stat WHERE kind = '$1'" | cut -d. -f1; }
informed() { db "SELECT count(DISTINCT node) FROM arrival WHERE event = $1"; }

simulate mesh.yaml validation=30ms
same "every node is informed" "$(informed 1)" 30
same "two subscriptions in each direction" "$(sent subscribe)" 600
same "the publisher floods" "$(db "SELECT count(*) FROM arrival WHERE hop = 1")" 10
same "nodes forward when the validation ends" "$(db "SELECT min(b.sent_ns - a.t_ns) FROM arrival AS a
	JOIN arrival AS b ON a.first AND b.via = a.node")" 30000000
with=$(sent message)
simulate mesh.yaml validation=30ms idontwant=false gossip_windows=0
same "no IDONTWANT and no IHAVE" "$(sent idontwant) $(sent ihave)" "0 0"
check "IDONTWANT saves copies" [ "$with" -lt "$(sent message)" ]
sed 's/size: 100k/size: 20k, repeat: 50, every: 1us/; s/count: 30/count: 4/; s/degree: 10/degree: 2/' mesh.yaml >burst.yaml
simulate burst.yaml
same "a burst loses no event" "$(db "SELECT count(*) FROM spread WHERE informed = 4")" 50

cat >faults.yaml <<'Y'
duration: 1300s
nodes: [{name: n, count: 8}]
network: {delay: 20ms}
gossip: {protocol: gossipsub, profile: go}
schedule:
  - {at: 2s, kill: n2, for: 3s}
  - {at: 6s, kill: n3, for: 10ms}
  - {at: 7s, pause: n4, for: 4s}
  - {at: 12s, partition: [[n5, n6]], for: 1100s}
events:
  - {at: 0s, from: n1}
  - {at: 8s, from: n2, size: 100k}
  - {at: 13s, from: n1}
  - {at: 13s, from: n5}
  - {at: 1290s, from: n3}
  - {at: 1290s, from: n6, size: 100k}
Y
simulate faults.yaml
same "an event that precedes the mesh" "$(informed 1)" 8
same "restarted and paused nodes" "$(informed 2)" 8
same "a partition" "$(db "SELECT count(DISTINCT node) FROM arrival WHERE event = 3 AND t_ns < 1112e9")" 6
same "after the partition" "$(informed 5) $(informed 6)" "8 8"
# The start takes 2 * 56 subscriptions, and each restart 3 * 7.
within "streams failed in the partition and were opened again" "$(sent subscribe)" 160 250
finish
