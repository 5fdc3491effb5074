#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# OSPF cases that topo/lab-ospf.yaml does not cover: IPv6, routers that share a LAN, NAT, and missing FRR.
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
[ -d /usr/lib/frr ] || skip "needs the package frr"
cd "$work" && chmod 777 . || exit 1

cat >shared.yaml <<'EOF'
name: shared
routing: ospf
nodes: [{name: h, count: 2}, {name: r, kind: router, count: 3}, {name: lan, kind: switch}]
links:
  - {between: [r1, h1], a: {ip: [10.0.1.1/24, "fd01::1/64"]}, b: {ip: [10.0.1.2/24, "fd01::2/64"]}}
  - {between: [r2, h2], a: {ip: [10.0.2.1/24, "fd02::1/64"]}, b: {ip: [10.0.2.2/24, "fd02::2/64"]}}
  - {between: [r1, r3], a: {ip: [10.0.3.1/24, "fd03::1/64"]}, b: {ip: [10.0.3.3/24, "fd03::3/64"]}}
  - {between: [r1, lan], a: {ip: [10.0.9.1/24, "fd09::1/64"]}}
  - {between: [r2, lan], a: {ip: [10.0.9.2/24, "fd09::2/64"]}}
  - {between: [r3, lan], a: {ip: [10.0.9.3/24, "fd09::3/64"]}}
schedule:
  - {run: ping -4 -c 1 h2, node: h1, expect: {output: ttl=62}}
  - {run: ping -6 -c 1 h2, node: h1, expect: {output: ttl=62}}
  - {down: [r1, lan], carrier: true}
  - {run: ping -4 -c 1 -W 0.2 h2, node: h1, expect: {output: ttl=61}, within: 30s}
  - {run: ping -6 -c 1 -W 0.2 h2, node: h1, expect: {output: ttl=61}, within: 30s}
EOF
cat >nat.yaml <<'EOF'
name: nat
routing: ospf
nodes:
  - {name: pc}
  - {name: server}
  - {name: inner, kind: router}
  - {name: nat, kind: router}
  - {name: isp, kind: router, count: 2}
links:
  - {between: [inner, pc], a: {ip: 192.168.1.1/24, dhcp: true}, b: {ip: dhcp}}
  - {between: [nat, inner], a: {ip: 192.168.2.1/24, dhcp: {gateway: none}}, b: {ip: dhcp}}
  - {between: [nat, isp1], a: {masquerade: true}}
  - {between: [isp1, isp2]}
  - {between: [isp2, server]}
schedule:
  - {run: ping -c 1 server, node: pc}
  - {run: "ip route | grep ospf && ! ip route | grep '192.168\\|default'", node: isp}
EOF

install -m 755 "$GN" gossipnet
setpriv --reuid 65534 --regid 65534 --clear-groups ./gossipnet run nat.yaml -o nat >nat.out 2>&1 &
gn run shared.yaml -o shared >shared.out 2>&1
completed "IPv4 and IPv6 have routes at time zero, and reroute after a link failure" $?
wait $!
completed "unprivileged run: a NAT router forwards traffic but advertises no private routes" $?
same "OSPF converged before both runs started" "$(grep -h OSPF ./*.out)" ""
[ "$bad" = 0 ] || cat ./*.out

printed=$(unshare -m sh -c 'mount -t tmpfs none /usr/lib/frr && ./gossipnet run shared.yaml -o none' 2>&1)
same "without FRR" "$printed" "gossipnet: topology shared uses OSPF: ospfd is missing: install the package frr"
check "without FRR: no result directory is created" test ! -e none
finish
