#!/bin/bash
# SPDX-License-Identifier: MIT
# Planning with lan: ethernet: when that mode is chosen, automatic addresses and routes, and where STP runs.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# lines PATTERN: print the matching lines of the plan of t.yaml on one line, without MAC addresses.
lines() { gn plan t.yaml 2>&1 | grep -E "^$1" | sed 's/ mac .*//' | paste -sd ';'; }

has "gossip alone is direct" "$(gn plan quickstart)" '^lan direct: nothing in the file needs'
has "the file can select ethernet" "$(gn plan quickstart --set lan=ethernet)" '^lan ethernet: the file says so'
has "a hub selects ethernet" "$(gn plan quickstart --set nodes.lan.kind=hub)" '^lan ethernet: the file uses a hub'
has "lan: direct rejects explicit addresses" "$(gn plan lab-ipv6 --set lan=direct 2>&1)" ':[0-9]+: ip requires "lan: ethernet"'
has "no simulation" "$(gn sim quickstart --set lan=ethernet 2>&1)" 'cannot simulate a topology with "lan: ethernet"'
has "no simulation of a topology without gossip either" "$(gn sim lab-vlan --set 'schedule=[]' 2>&1)" 'cannot simulate a topology with "lan: ethernet"'
for example in quickstart three-centres households grid; do
	same "$example keeps its addresses" "$(gn plan $example --set lan=ethernet 2>&1 | grep '^node .* 10\.')" \
		"$(gn plan $example | grep '^node .* 10\.')"
done
has "a large broadcast domain causes a warning" "$(gn plan quickstart --set lan=ethernet --set nodes.n.count=500 2>&1)" \
	'warning: .*500 hosts .* 124750 ARP requests, 62 million .* 249500 neighbor entries'
has "a switch has its limit" "$(gn plan lan-10000 --set lan=ethernet 2>&1)" '"lan: ethernet" allows 1023;'

cat >t.yaml <<'END'
nodes: [{name: h, count: 2}, {name: g, count: 2}, {name: far}, {name: r, count: 2, kind: router}, {name: s, kind: switch}]
links:
  - {between: [h, s]}
  - {between: [g, s], a: {ip: 10.0.0.2/23}}
  - {between: [r1, s]}
  - {between: [r1, r2]}
  - {between: [r2, far]}
END
same "groups get consecutive addresses, and other nodes fill the gaps" "$(lines 'interface [gh]' | grep -oE '[0-9]+/23' | paste -sd ' ')" \
	"1/23 4/23 2/23 3/23"
same "automatic subnets avoid explicit ones" "$(lines 'interface far')" "interface far eth0 10.0.2.1/24"
same "routes both ways" "$(lines 'route (h1|r)')" \
	"route h1 0.0.0.0/0 eth0 via 10.0.0.5;route r1 10.0.2.0/24 eth1 via 10.0.3.2;route r2 10.0.0.0/23 eth0 via 10.0.3.1"
sed -i 's/\[r1, r2\]/&, a: {masquerade: true}/' t.yaml
same "no routes into a network behind NAT" "$(lines 'route r')" "route r1 10.0.2.0/24 eth1 via 10.0.3.2"
echo 'routing: manual' >>t.yaml
same "no automatic routes with routing: manual" "$(lines 'rout')" "routing manual"

cat >t.yaml <<'END'
nodes: [{name: h, count: 2}, {name: s, count: 2, kind: switch}]
links:
  - {between: [h, s1]}
  - {between: [s1, s2], a: {vlan: 10}, b: {vlan: 10}}
  - {between: [s1, s2], a: {vlan: 20}, b: {vlan: 20}}
END
same "a link for each VLAN is no loop" "$(lines '(stp|lan)')" "lan ethernet: the file uses vlan"
sed -i 's/vlan: 20/trunk: [10, 20]/g' t.yaml
same "two links for one VLAN are a loop" "$(lines stp)" "stp s1 priority 32768;stp s2 priority 32768"

cat >t.yaml <<'END'
nodes: [{name: h, count: 3}, {name: r, kind: router}]
links:
  - {between: [h1, r], a: {ip: 10.0.1.2/24}}
  - {between: [h2, r], a: {ip: 10.0.2.1/31}}
  - {between: [h3, r], b: {masquerade: true}}
END
same "both addresses of a /31 are usable" "$(lines 'interface r eth1')" "interface r eth1 10.0.2.0/31"
has "a duplicate address on one side of a NAT is an error" "$(gn plan t.yaml --set links.1.a.ip=10.0.1.2/24 2>&1)" 'already used by .* of h1'
has "gossip cannot cross a NAT" "$(gn plan t.yaml --set gossip.fanout=1 2>&1)" 'h1 and h3 cannot gossip across NAT'

uplinks() { # KEYS-OF-THE-HOST
	cat >t.yaml <<-END
		nodes: [{name: h, $1}, {name: r, kind: router}]
		links: [{between: [h, r], a: {ip: 10.1.0.2/24}}, {between: [h, r], a: {ip: 10.2.0.2/24}}]
	END
}
uplinks ""
same "two links alone give one default route" "$(lines 'route h')" "route h 0.0.0.0/0 eth0 via 10.1.0.1"
uplinks "routes: {to: default, via: 10.2.0.1, from: 10.2.0.2}"
same "a route for one source leaves the main table alone, and its table gets the subnet" \
	"$(lines 'route h' | sed 's/route h //g; s| from 10.2.0.2/32 table 1000| FROM|g')" \
	"0.0.0.0/0 eth1 via 10.2.0.1 FROM as written;0.0.0.0/0 eth0 via 10.1.0.1;10.2.0.0/24 eth1 FROM"
uplinks "multihomed: true, routes: {to: default, via: 10.2.0.1, metric: 5000}"
same "the automatic routes of a multihomed host yield to written ones" "$(lines 'route h .* [0-9.]{8} metric')" \
	"route h 0.0.0.0/0 eth1 via 10.2.0.1 metric 5000 as written;route h 0.0.0.0/0 eth0 via 10.1.0.1 metric 5001"
has "an IPv6 metric that outranks the gateway causes a warning" "$(gn plan lab-uplinks --set nodes.phone.gateway=2001:db8:1::1 \
	--set 'nodes.phone.routes={to: default, via: "2001:db8:2::1", metric: 100}' 2>&1)" 'warning: .*give both a metric'
uplinks "routes: {to: default, interface: eth1, metric: 1}"
sed -i 's/, a: {[^}]*}//g' t.yaml
echo "schedule: [{node: h, run: date}]" >>t.yaml
same "a node that fails over gets an address for each link" "$(lines 'interface h')" \
	"interface h eth0 10.0.0.1/24;interface h eth1 10.0.1.1/24"
echo 'nodes: [{name: h, multihomed: true, networks: [a, b]}]
networks: [a, b]' >t.yaml
has "a host on networks is not multihomed" "$(gn plan t.yaml 2>&1)" 't.yaml:1:19: .*connect it with "links"'
finish
