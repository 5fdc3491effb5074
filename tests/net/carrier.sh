#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Tests the fault `down` with `carrier: true`: both ends of the link lose the carrier, and their configuration
# is intact when the link comes back up.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .

passes() { # DESCRIPTION ARGUMENT...
	has "$1" "$(gn run "${@:2}" 2>&1)" '^([0-9]+) of \1 commands passed'
}

cat >direct.yaml <<'Y'
lan: direct
nodes: [{name: a}, {name: b}, {name: s, kind: switch}, {name: r, kind: router}]
links: [{between: [a, s]}, {between: [s, r]}, {between: [b, r], delay: 20ms}]
capture: {filter: icmp}
schedule:
  - {down: [a, s], carrier: true}
  - {down: [b, r], carrier: true}
  - {down: [b, r], carrier: true, for: 10ms}
  - {down: [b, r]}
  - {sleep: 20ms}
  - {run: [ip, link], node: [a, b, r], expect: {output: DOWN mode}}
  - {up: [a, s]}
  - {up: [b, r]}
  - {down: [b, r]}
  - {flap: [b, r], carrier: true, every: 20ms, down_for: 10ms, repeat: 2}
  - {sleep: 40ms}
  - {run: [ip, link, show, eth0], node: b, expect: {output: state UP}}
  - {run: ping -c 1 -W 0.2 r, node: b, expect: fail}
  - {up: [b, r]}
  - {run: ping -c 1 b, node: a}
Y
direct() { # SHAPER
	passes "$1: a direct LAN with overlapping down faults" direct.yaml --shaper "$1" -o "$1"
	same "$1: capture and shaping still work afterwards" \
		"$(sql "$1/run.db" "SELECT count(arrived_ns), sum(link > 4 AND arrived_ns - t_ns >= 20e6) FROM packet")" "6|2"
}
direct user

# Static ARP entries keep the hosts from sending ARP requests, which would update the switches' MAC tables.
cat >ring.yaml <<'Y'
nodes:
  - {name: a, arp: {10.0.0.2: "02:00:00:00:00:02"}}
  - {name: b, arp: {10.0.0.1: "02:00:00:00:00:01"}}
  - {name: s, kind: switch, count: 4}
links:
  - {between: [a, s1], a: {ip: 10.0.0.1/24, mac: "02:00:00:00:00:01"}}
  - {between: [b, s3], a: {ip: 10.0.0.2/24, mac: "02:00:00:00:00:02"}}
  - {between: [s1, s2]}
  - {between: [s2, s3]}
  - {between: [s3, s4]}
  - {between: [s4, s1]}
schedule:
  - {run: ping -c 1 b, node: a}
  - {down: [s2, s3], carrier: true}
  - {run: ping -c 1 -W 0.2 b, node: a, within: 30s}
Y
passes "a switch far from the failed link flushes the old path" ring.yaml -o ring

run=carrier-$$
cat >hand.yaml <<Y
name: $run
duration: 5m
nodes: [{name: a}, {name: b}, {name: c}]
links: [{between: [a, b]}, {between: [b, c]}]
gossip: {on: [a, b], period: 10ms}
Y
"$GN" run hand.yaml --kernel host -o hand >hand.log 2>&1 &
main=$!
for _ in $(seq 300); do ! gn fault "$run" up a-b >/dev/null 2>&1 || break; sleep 0.1; done
settings() { gn exec "$run" a -- sh -c 'ip -o address; ip route; ip -6 route; ip neighbour' | sort; }
gn exec "$run" a -- ip -batch - <<'E2'
address add fd00::1/64 dev eth0 nodad
route add fd01::/64 via fd00::2
route add 10.9.0.0/24 dev eth0
route add 10.8.0.0/24 via 10.9.0.1
E2
before=$(settings)
gn fault "$run" down a-b carrier=true >/dev/null
has "a manual fault removes the carrier" "$(gn exec "$run" b -- ip link)" NO-CARRIER
sleep 0.1
gn fault "$run" up a-b >/dev/null
same "manually added addresses and routes are restored" "$(settings)" "$before"
for parts in a a c; do gn fault -q "$run" partition $parts; done
kill $main
wait $main
same "only a manual partition that reconnects nodes draws a warning" \
	"$(grep -c 'replaces one that still lasts, and so reconnects a and b' hand.log)" 1
same "and is a gap" "$(sql hand/run.db "SELECT count(*) FROM gap WHERE kind = 'replaced fault'")" 1
same "gossip sent without a route does not affect the verdict" \
	"$(sql hand/run.db "SELECT verdict FROM fidelity WHERE what = 'send_errors'")" valid

need_guest
direct netem

cat >ethernet.yaml <<'Y'
nodes:
  - name: a
    interfaces: [{name: v, parent: eth0, vlan: 10, ip: 10.0.10.1/24}]
    routes: [{to: 10.9.0.0/24, via: 10.0.10.2}]
    arp: {10.0.0.9: "02:00:00:00:00:09"}
    gateway: [10.0.0.2, "fd00::2"]
  - name: b
    forwards: true
    interfaces: [{name: v, parent: eth0, vlan: 10, ip: 10.0.10.2/24}]
links: [{between: [a, b], a: {ip: [10.0.0.1/24, "fd00::1/64"]}, b: {ip: [10.0.0.2/24, "fd00::2/64"]}}]
schedule:
  - {run: sh settings >/tmp/before, node: a}
  - {down: [a, b], carrier: true}
  - {up: [a, b]}
  - {run: "ping -c 1 10.0.10.2 && ping -c 1 fd00::2", node: a}
  - {run: sh settings | diff /tmp/before -, node: a}
Y
echo '{ ip route; ip -6 route show default; ip neighbour show nud permanent; } | sort' >settings
passes "Ethernet, with IPv6 and a VLAN" ethernet.yaml -o ethernet
finish
