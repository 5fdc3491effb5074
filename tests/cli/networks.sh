#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests the plan of `networks:` and of the nodes' names: subnets, addresses, links and error messages.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

cat >t.yaml <<'Y'
networks:
  auto:
  db: {subnet: 172.18.0.0/17, ip_range: 172.18.5.0/24, reserved: 172.18.5.2, ipv6: true, internal: true}
  small: {subnet: 10.0.0.0/29, gateway: 10.0.0.6, mtu: 1400}
nodes:
  - {name: web, count: 2, networks: {small: {}, auto: {}, db: {priority: 1, aliases: [www]}}}
  - {name: db, networks: {db: {address: 172.18.5.3}, small: {address: 10.0.0.1}}}
  - {name: plain}
  - {name: lone, networks: []}
links:
  - {between: [small, web], a_to_b: {delay: 7ms}}
  - {between: [plain, lone]}
schedule: [{node: db, run: date}]
Y
gn plan -v t.yaml >printed 2>/dev/null
same 'subnets, addresses and the order of interfaces' "$(grep -E '^(network|attach) ' printed)" \
	'network auto 172.19.0.0/16 gateway 172.19.0.1
network db 172.18.0.0/17 fd67:6e00::/64 gateway 172.18.5.0 fd67:6e00::1 internal
network small 10.0.0.0/29 gateway 10.0.0.6
network default 172.20.0.0/16 gateway 172.20.0.1
attach web1 eth0 to db 172.18.5.1 fd67:6e00::2 aliases www
attach web1 eth1 to auto 172.19.0.2
attach web1 eth2 to small 10.0.0.2
attach web2 eth0 to db 172.18.5.4 fd67:6e00::3 aliases www
attach web2 eth1 to auto 172.19.0.3
attach web2 eth2 to small 10.0.0.3
attach db eth0 to db 172.18.5.3 fd67:6e00::4
attach db eth1 to small 10.0.0.1
attach plain eth0 to default 172.20.0.2'
has 'the default route avoids an internal network' "$(cat printed)" '^route web1 0.0.0.0/0 eth1 via 172.19.0.1$'
has 'a gateway yields its name to a node' "$(cat printed)" '^node db-network router'
same 'an entry of links shapes the existing links, in the right direction' \
	"$(grep 'delay 7ms' printed | cut -d ' ' -f 3-5 | xargs)" 'small:eth0 -> web1:eth2 small:eth1 -> web2:eth2'
has 'another link follows the networks, in a free subnet' "$(cat printed)" '^interface plain eth1 10.0.1.1/24'
has 'mtu' "$(cat printed)" '^interface db eth1 .* mtu 1400'
same 'without -v, only the shaped and other links appear in detail' \
	"$(gn plan -q t.yaml | grep -E '^(link|interface|arp|nameserver) ' | cut -d ' ' -f 1,2 | uniq | xargs)" \
	'link 0 link 3 link 6 interface plain interface lone'

# refused MESSAGE NETWORKS NODE [MORE]
refused() {
	printf 'networks: %s\nnodes: [{name: n, %s}, {name: m}]\n%s\n' "$2" "$3" "${4-}" >bad.yaml
	has "refused: $1" "$(gn validate bad.yaml 2>&1)" "bad.yaml:[0-9]+:[0-9]+: .*$1"
}
net='{a: {subnet: 10.0.0.0/29}}'
refused 'unknown network "b"' '[a]' 'networks: [b]'
refused 'must be a list of names or a map' '[a]' 'networks: a'
refused 'listed twice' '[a]' 'networks: [a, a]'
refused 'only hosts can be attached' '[a]' 'kind: router, networks: [a]'
refused 'overlaps that of the network a' '{a: {subnet: 10.0.0.0/8}, b: {subnet: 10.1.0.0/16}}' ''
refused 'is reserved' '{a: {subnet: 127.0.0.0/24}}' ''
refused 'must be a prefix' '{a: {subnet: 10.0.0.0}}' ''
refused 'one IPv4 and one IPv6' '{a: {subnet: [10.0.0.0/24, 10.1.0.0/24]}}' ''
refused 'ip_range 10.1.0.0/24 is not within' '{a: {subnet: 10.0.0.0/16, ip_range: 10.1.0.0/24}}' ''
refused 'too few addresses' "$net" 'count: 6, networks: [a]'
refused '10.0.0.7 is not a host address' "$net" 'count: 2, networks: {a: {address: 10.0.0.6}}'
refused 'has no IPv6 subnet' "$net" 'networks: {a: {address: "fd00::2"}}'
refused 'already used by the gateway' '{a: {subnet: 10.0.0.0/29, gateway: 10.0.0.2}}' \
	'networks: {a: {address: 10.0.0.2}}'
refused 'n has no link to a' '[a]' '' 'links: [{between: [n, a]}]'
refused 'has no keys "a" and "b"' '[]' '' 'links: [{between: [n, default], a: {mtu: 1400}}]'
refused 'networks requires "lan: ethernet"' '[]' '' 'lan: direct'
refused 'exclude each other' '[]' '' 'network: {delay: 1ms}'
refused 'more than 1000 nodes' '[]' 'count: 1000'
refused 'more than 10000 interfaces' '[]' 'count: 20000'
refused 'gossip at the addresses of their eth0' '[a]' 'networks: [a, default]' 'gossip: {}'
refused 'invalid host name "a b"' '[]' 'aliases: [a b]'
refused 'invalid host name' '[]' 'hostname: $OTHER'
refused 'the value of x must be an address' '[]' 'hosts: {x: host-gateway}'
finish
