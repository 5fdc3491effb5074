#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests multihomed hosts and the route keys metric, from and src. A silent failure of one link shows that the
# packets take the other one in both directions.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .

passes() { # DESCRIPTION COMMAND...
	local said
	said=$("${@:2}" 2>&1)
	has "$1" "$said" '^([0-9]+) of \1 commands passed'
	same "$1: no warning about routes" "$(grep 'warning.*route' <<<"$said")" ""
}

cat >tables <<'E'
{ ip route show table all; ip -6 route show table all; ip rule; ip -6 rule; } | grep -v 'fe80\|^multicast' | sort
E
cat >serve.py <<'E'
import socket
server = socket.create_server(("", 80), family=socket.AF_INET6, dualstack_ipv6=True)
clients = []
while True:
    client, peer = server.accept()
    client.sendall(peer[0].encode() + b"\n")
    clients.append(client)
E

# Unplugging a cable between two routers sets its first end down, so each router meets both kinds of failure.
cat >written.yaml <<'Y'
nodes:
  - {name: pc}
  - {name: guest}
  - name: home
    kind: router
    routes:
      - {to: default, via: 10.1.0.1, metric: 10}
      - {to: default, via: 10.2.0.1, metric: 20}
      - {to: default, via: 10.2.0.1, from: 192.168.2.0/24}
      - {to: default, via: 10.1.0.1, from: 192.168.2.3}
      - {to: default, via: "fd00:1::1", metric: 10, src: "fd00:a::1"}
      - {to: default, via: "fd00:2::1", metric: 20}
      - {to: 10.9.0.0/24, via: 10.1.0.1, src: 192.168.1.1}
  - name: isp
    kind: router
    routes:
      - {to: 192.168.1.0/24, via: 10.1.0.2, metric: 10}
      - {to: 192.168.0.0/16, via: 10.2.0.2}
      - {to: "fd00:a::/64", via: "fd00:1::2", metric: 10}
      - {to: "fd00:a::/64", via: "fd00:2::2", metric: 20}
  - {name: server}
links:
  - {between: [home, isp], label: dsl, a: {ip: [10.1.0.2/24, "fd00:1::2/64"]}}
  - {between: [isp, home], label: lte, b: {ip: [10.2.0.2/24, "fd00:2::2/64"]}}
  - {between: [home, pc], a: {ip: [192.168.1.1/24, "fd00:a::1/64"]}}
  - {between: [home, guest], a: {ip: 192.168.2.1/24}}
  - {between: [isp, server], a: {ip: [10.9.0.1/24, "fd00:9::1/64"]}}
schedule:
  - {node: home, run: sh tables >/tmp/before}
  - {node: home, run: ip route get 10.9.0.2, expect: {output: dev eth0 src 192.168.1.1}}
  - {node: home, run: "ip route get fd00:9::2", expect: {output: "src fd00:a::1"}}
  - {node: home, run: ip route get 10.9.0.2 from 192.168.2.3 iif eth3, expect: {output: dev eth0}}
  - {node: guest, run: ping -c 1 192.168.2.1 && ping -4 -c 1 pc}
  - {down: [home, isp], label: dsl}
  - {node: guest, run: ping -4 -c 1 server}
  - {node: pc, run: ping -4 -c 1 -W 0.2 server, expect: fail}
  - {down: [home, isp], label: dsl, carrier: true}
  - {node: pc, run: ping -4 -c 1 server && ping -6 -c 1 server}
  - {up: [home, isp], label: dsl}
  - {down: [home, isp], label: lte, carrier: true}
  - {node: pc, run: ping -4 -c 1 server && ping -6 -c 1 server}
  - {up: [home, isp], label: lte}
  - {node: home, run: sh tables | diff /tmp/before -, within: 30s}
Y

cat >phone.yaml <<'Y'
nodes:
  - {name: phone, multihomed: true}
  - {name: r, kind: router}
  - {name: server, command: python3 serve.py, ready: {port: 80}}
links:
  - {between: [phone, r], label: wifi, a: {ip: [10.1.0.2/24, "fd00:1::2/64"]}}
  - {between: [phone, r], label: lte, a: {ip: [10.2.0.2/24, "fd00:2::2/64"]}}
  - {between: [r, server], b: {ip: [10.9.0.2/24, "fd00:9::2/64"]}}
schedule:
  - {node: phone, run: bash source 10.1.0.2 fd00:1::2}
  - {down: [phone, r], label: wifi}
  - {node: phone, run: "ping -4 -c 1 -I 10.2.0.2 server && ping -6 -c 1 -I fd00:2::2 server"}
  - {node: phone, run: ping -4 -c 1 -I eth1 server && ping -6 -c 1 -I eth1 server}
  - {node: server, run: "ping -c 1 10.2.0.2 && ping -c 1 fd00:2::2"}
  - {down: [phone, r], label: wifi, carrier: true}
  - {node: phone, run: bash source 10.2.0.2 fd00:2::2}
  - {up: [phone, r], label: wifi}
  - {node: phone, run: bash source 10.1.0.2 fd00:1::2}
  # After a power loss, the phone has forgotten its connections, and the server has received no reset.
  - {node: phone, run: "bash -c 'exec 3</dev/tcp/fd00:9::2/80 4</dev/tcp/10.9.0.2/80; sleep 600'", background: true}
  - {node: phone, run: "[ $(ss -Ht state established | wc -l) = 2 ]", within: 30s}
  - {power-off: phone}
  - {power-on: phone}
  - {node: phone, run: "! ss -Ht | grep ."}
  - {node: server, run: "[ $(ss -Ht state established | wc -l) = 2 ]"}
Y
sed '/^schedule/q; s/multihomed: true/&, command: exec sleep 600, user: root/' phone.yaml >by-hand.yaml
cat >>by-hand.yaml <<'Y'
  - {node: phone, run: sh tables >/tmp/before}
  - {node: phone, run: ip link set eth0 down && bash source 10.2.0.2 fd00:2::2 && ip link set eth0 up}
  - {node: phone, run: sh tables | diff /tmp/before -, within: 10s}
Y
cat >source <<'E'
# Succeed if the server sees new TCP connections come from the two given addresses.
grep -m 1 ":$1\$" </dev/tcp/10.9.0.2/80 && grep -m 1 "^$2\$" </dev/tcp/fd00:9::2/80
E

# Both uplinks get their addresses by DHCP, behind NAT. The gateway of the second is not its first router.
cat >dhcp.yaml <<'Y'
nodes:
  - {name: laptop, multihomed: true}
  - {name: r, count: 3, kind: router}
  - {name: s, kind: switch}
  - {name: internet, kind: switch}
  - {name: server}
links:
  - {between: [laptop, r1], a: {ip: dhcp}, b: {ip: 192.168.1.1/24, dhcp: true}}
  - {between: [laptop, s], a: {ip: dhcp}}
  - {between: [r2, s], a: {ip: 192.168.2.2/24, dhcp: {first: 192.168.2.100, gateway: 192.168.2.3}}}
  - {between: [r3, s], a: {ip: 192.168.2.3/24}}
  - {between: [r1, internet], a: {ip: 203.0.113.1/24, masquerade: true}}
  - {between: [r3, internet], a: {masquerade: true}}
  - {between: [server, internet]}
schedule:
  - {node: laptop, run: ip route get 192.0.2.1, expect: {output: via 192.168.1.1}}
  - {node: laptop, run: ip route get 192.0.2.1 from 192.168.2.100, expect: {output: via 192.168.2.3}}
  - {node: laptop, run: "[ $(ip route show default | wc -l) = 2 ]"}
  - {down: [laptop, r1]}
  - {node: laptop, run: ping -c 1 -I 192.168.2.100 server}
  - {down: [laptop, r1], carrier: true}
  - {node: laptop, run: ping -c 1 server}
Y

cat >one-lan.yaml <<'Y'
nodes: [{name: a, multihomed: true}, {name: b}, {name: s, kind: switch}]
links:
  - {between: [a, s], label: first, a: {ip: 10.0.0.1/24, mac: "02:00:00:00:00:01"}}
  - {between: [a, s], a: {ip: 10.0.0.2/24}}
  - {between: [b, s]}
capture: {filter: "arp and ether src 02:00:00:00:00:01"}
schedule:
  - {node: b, run: ping -c 1 10.0.0.2}
  - {down: [a, s], label: first}
  - {node: b, run: ping -c 1 10.0.0.2}
Y

passes "metrics and sources at both ends of two links" gn run written.yaml -o written
passes "a multihomed host" gn run phone.yaml -o phone
passes "a multihomed host, without root" as_user 0 gossipnet run phone.yaml -o home-0/phone --kernel host
passes "an interface that a program sets down and up" gn run by-hand.yaml --trust -o by-hand
passes "two uplinks with DHCP and NAT" gn run dhcp.yaml -o dhcp
passes "two interfaces on one LAN" gn run one-lan.yaml -o one-lan
same "the first does not answer ARP for the second" "$(sql one-lan/run.db 'SELECT count(*) FROM packet')" 0

# The table of separations follows the same routes as the kernel. The last fault removes the carrier of a link
# that is already dropping all packets.
cat >model.yaml <<'Y'
nodes:
  - {name: a, multihomed: true, command: exec sleep 99, state: {output: x}}
  - {name: r, kind: router}
  - {name: b, command: exec sleep 99}
links:
  - {between: [a, r], label: wifi, a: {ip: 10.1.0.2/24}}
  - {between: [a, r], label: lte, a: {ip: 10.2.0.2/24}}
  - {between: [r, b]}
duration: 600ms
schedule:
  - {at: 100ms, down: [a, r], label: wifi, carrier: true, for: 50ms}
  - {at: 200ms, down: [a, r], label: lte, for: 50ms}
  - {at: 300ms, down: [a, r], label: wifi, for: 150ms}
  - {at: 350ms, down: [a, r], label: wifi, carrier: true, for: 50ms}
Y
# separations RESULT KEYS: give the host these keys, and print the rows as FAULT:SENDER:BLOCKED.
separations() {
	sed "s|multihomed: true|$2|" model.yaml >"$1.yaml"
	gn run "$1.yaml" -q --no-report -o "$1" >/dev/null 2>&1
	sql "$1/run.db" "SELECT ifnull(fault, 'end') || ':' || name || ':' || blocked FROM separation
		JOIN node ON id = src ORDER BY separation.rowid" | xargs
}
same "only a silent failure of the first uplink separates a multihomed host" \
	"$(separations multihomed 'multihomed: true')" "3:a:1 4:a:0 end:a:1 end:a:0"
same "the lowest metric decides which link matters" "$(separations metric \
	'routes: [{to: default, via: 10.1.0.1, metric: 2}, {to: default, via: 10.2.0.1, metric: 1}]')" \
	"2:a:1 end:a:0"
same "so does the table of the source address" "$(separations from \
	'multihomed: true, routes: {to: default, via: 10.2.0.1, from: 10.1.0.2}')" \
	"2:a:1 end:a:0"

need_guest
passes "metrics and sources in the guest kernel" gn run written.yaml -o written-guest --kernel uml
passes "a multihomed host in the guest kernel" gn run phone.yaml -o phone-guest --kernel uml
passes "down and up in the guest kernel" gn run by-hand.yaml --trust -o by-hand-guest --kernel uml
finish
