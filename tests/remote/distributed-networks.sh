#!/bin/bash
# SPDX-License-Identifier: MIT
# Networks whose nodes are on three machines: direct LANs, carriers, spanning trees, DHCP, DNS, OSPF and
# `networks:`. The topologies run at the same time, and their commands judge them from inside the nodes.
. "$(dirname "$0")/../lib.sh"
need_root
[ -x /usr/lib/frr/ospfd ] || skip "needs the package frr"
"$top/tests/machines" start "$work/m" --delay 0 || exit
cd "$work" || exit 1

# The spanning tree blocks one of the three links between the switches.
cat >direct.yaml <<'Y'
lan: direct
nodes:
  - {name: a, machine: m1}
  - {name: b, machine: m2}
  - {name: c, machine: m3, command: exec sleep 999, user: root}
  - {name: s1, kind: switch, machine: m1}
  - {name: s2, kind: switch, machine: m3}
  - {name: s3, kind: switch, machine: m2}
  - {name: r, kind: router, machine: m1}
links:
  - {between: [a, s1]}
  - {between: [b, s2], delay: 20ms}
  - {between: [s1, s2], delay: 20ms}
  - {between: [s1, s3], delay: 20ms}
  - {between: [s3, s2], delay: 20ms}
  - {between: [s3, r], delay: 20ms}
  - {between: [r, c], delay: 20ms}
schedule:
  - {node: [a, b], run: ping -c 1 c}
  - {down: [r, c], carrier: true}
  - {down: [b, s2], carrier: true}
  - {node: [b, c], run: ip link show eth0, expect: {output: NO-CARRIER}}
  - {up: [r, c]}
  - {up: [b, s2]}
  - {node: b, run: ping -c 1 c}
  - {node: c, run: ip link set eth0 down}
  - {node: r, run: ip link show eth1, expect: {output: NO-CARRIER}, within: 20s}
  - {node: c, run: ip link set eth0 up}
  - {node: r, run: ip link show eth1, expect: {output: LOWER_UP}, within: 20s}
  - {node: a, run: nc -l 7000, background: true, ready: {port: 7000}}
  - {node: b, run: sleep 99 | nc a 7000, background: true}
  - {node: a, run: ss -Htn, expect: {output: ESTAB}, within: 20s}
  - {reset-connections: a, peer: c}
  - {reset-connections: a, peer: b}
Y

# The ports of s1 do not change, and the static ARP entries leave it no broadcast to learn from. Only the
# report of another machine makes it forget the old path.
cat >tree.yaml <<'Y'
nodes:
  - {name: a, machine: m1, arp: {10.0.0.2: "02:00:00:00:00:02"}, sysctl: {net.ipv6.conf.all.disable_ipv6: 1}}
  - {name: b, machine: m3, arp: {10.0.0.1: "02:00:00:00:00:01"}, sysctl: {net.ipv6.conf.all.disable_ipv6: 1}}
  - {name: s1, kind: switch, machine: m1}
  - {name: s2, kind: switch, machine: m2}
  - {name: s3, kind: switch, machine: m3}
  - {name: s4, kind: switch, machine: m2}
links:
  - {between: [a, s1], a: {ip: 10.0.0.1/24, mac: "02:00:00:00:00:01"}}
  - {between: [b, s3], a: {ip: 10.0.0.2/24, mac: "02:00:00:00:00:02"}}
  - {between: [s1, s2], delay: 20ms}
  - {between: [s2, s3], delay: 20ms}
  - {between: [s3, s4], delay: 20ms}
  - {between: [s4, s1], delay: 20ms}
schedule:
  - {node: a, run: ping -c 1 b}
  - {down: [s2, s3], carrier: true}
  - {node: a, run: ping -c 1 -W 0.3 b, within: 30s}
Y

cat >services.yaml <<'Y'
routing: ospf
nodes:
  - {name: pc, machine: m1}
  - {name: r1, kind: router, machine: m2}
  - {name: r2, kind: router, dns: true, machine: m3}
  - {name: server, nameserver: 10.0.2.1, machine: m1}
links:
  - between: [pc, r1]
    delay: 20ms
    a: {ip: dhcp}
    b: {ip: 10.0.1.1/24, dhcp: {first: 10.0.1.100, last: 10.0.1.199, gateway: 10.0.1.1, dns: 10.0.2.1}}
  - {between: [r1, r2], delay: 20ms, a: {ip: 10.0.12.1/24}, b: {ip: 10.0.12.2/24}}
  - {between: [r2, server], delay: 20ms, a: {ip: 10.0.2.1/24}, b: {ip: 10.0.2.2/24}}
schedule:
  - {node: pc, run: ping -c 1 server, expect: {output: ttl=62}}
  - {node: server, run: ping -c 1 pc, expect: {output: 10.0.1.100}}
Y

cat >networks.yaml <<'Y'
regions: [frankfurt, washington, tokyo]
networks: [default, admin]
nodes:
  - {name: a, region: frankfurt, machine: m1, aliases: [all], networks: [default, admin]}
  - {name: b, region: washington, machine: m2, aliases: [all], sysctl: {net.ipv4.icmp_echo_ignore_broadcasts: 0}}
  - {name: c, region: tokyo, machine: m3, aliases: [all], networks: [admin]}
schedule:
  - {node: a, run: ping -c 1 b && ping -c 1 c}
  - {node: b, run: getent ahostsv4 all | grep -c STREAM, expect: {output: "2"}}
  - {node: b, run: getent hosts c, expect: fail}
  - {node: a, run: ping -c 1 -I eth0 224.0.0.1}
Y

run() { "$top/tests/machines" coordinator "$work/m" "$GN" run "$@" --on m1,m2,m3 --trust --no-report 2>&1; }
names=(direct tree services networks)
for name in "${names[@]}"; do run "$name.yaml" -o "$name" >"$name.said" & done
wait
for name in "${names[@]}"; do has "$name" "$(<"$name.said")" '^([0-9]+) of \1 commands passed'; done
same "a reset finds the peer on another machine, and only that one" \
	"$(sql direct/run.db "SELECT detail LIKE '%1 reset%' FROM action WHERE what = 'reset-connections'" | xargs)" "0 1"
same "a lease is recorded once" "$(sql services/run.db "SELECT count(*) FROM address WHERE source = 'dhcp'")" 1
has "unplanned leases are refused" "$(run services.yaml --set tuned=false -o refused)" 'node pc: with .tuned: false.'
finish
