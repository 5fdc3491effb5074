#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests `networks:` together with faults, clients, checks and captures, for root, an ordinary user and in the
# guest kernel; and the names of nodes. networks-random.py compares reachability and names with a model.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 777 .
output() { sql "$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }
run() { "${as[@]}" "$program" run "$@" -q; completed "$*" $?; }
as=(env) program=$GN

# ---- names without networks ----

cat >lookup.py <<'P'
import socket, sys
for name in sys.argv[1:]:
    print(len(socket.gethostbyname_ex(name)[2]), len(socket.getaddrinfo(name, 0, socket.AF_INET, 1)))
P
cat >names.yaml <<'Y'
nodes:
  - {name: n, count: 3, aliases: [all, m-$INDEX]}
  - {name: own, hostname: own.example, aliases: [all], hosts: {far: 192.0.2.7}, command: exec sleep 999}
  - {name: server, dns: true}
  - {name: asker, nameserver: 10.0.0.5}
  - {name: lan, kind: switch}
links: [{between: [n, lan]}, {between: [own, lan]}, {between: [server, lan]}, {between: [asker, lan]}]
schedule:
  - {node: n1, run: /usr/bin/python3 -S lookup.py n all own.example; getent hosts 10.0.0.2}
  - {node: asker, run: /usr/bin/python3 -S lookup.py n all own.example}
  - {node: own, run: hostname; cat /etc/hostname; getent hosts far}
Y
# Unlike Debian, most systems do not enable several addresses per name in /etc/host.conf.
as=(unshare --mount sh -ec 'mount --bind /dev/null /etc/host.conf; exec "$@"' sh)
run names.yaml --no-report -o names
as=(env)
same 'groups and aliases resolve to all members' "$(output names 1)" '3 3 4 4 1 1 10.0.0.2 n2 n all m-2'
same 'also through a node with dns: true' "$(output names 2)" '3 3 4 4 1 1'
same 'hostname and hosts' "$(output names 3)" 'own.example own.example 192.0.2.7 far'

# ---- the name server ----

cat >port53.py <<'P'
import socket
udp, tcp = socket.socket(type=socket.SOCK_DGRAM), socket.create_server(("", 53))
udp.bind(("", 53))
P
cat >dns.yaml <<'Y'
networks: [default]
nodes: [{name: n, count: 70}, {name: server, command: exec sleep 999}]
schedule:
  - {node: n1, run: /usr/bin/python3 -S lookup.py n N.default}
  - {node: n1, run: RES_OPTIONS=edns0 /usr/bin/python3 -S lookup.py n}
  - {node: n1, run: busybox nslookup -type=a server; busybox nslookup -type=mx nowhere.example; true}
  - {node: n1, run: /usr/bin/python3 -S port53.py && echo bound}
  - {kill: server}
  - {node: n1, run: getent hosts server; ip neighbor}
Y
run dns.yaml --no-report -o dns
same 'the traffic of all nodes is recorded' \
	"$(sql dns/run.db "SELECT value FROM meta WHERE key = 'traffic_warning'")" ''
same 'a large group resolves over TCP' "$(output dns 1)" '70 70 70 70'
same 'and with EDNS' "$(output dns 2)" '70 70'
has 'nslookup finds a node, and no other name' "$(sql dns/run.db 'SELECT output FROM command WHERE id = 3' |
	tr -d '\n')" '127.0.0.11.*Address: 172.18.0.72.*NXDOMAIN'
same 'a program can bind port 53' "$(output dns 4)" bound
has 'a killed node keeps its name, and a node has one neighbor' "$(output dns 5)" \
	'^172.18.0.72 server 172.18.0.1 dev eth0 lladdr [0-9a-f:]+ PERMANENT$'

# ---- regions and faults ----

install -m 755 "$tools/stalling_server" .
cat >faults.yaml <<'Y'
regions: {names: [east, west], matrix: {east: {west: 5ms}}}
networks: {admin: {}, back: {subnet: [172.28.0.0/16, "fd00:28::/64"]}}
nodes:
  - {name: a, region: east, networks: {back: {address: 172.28.9.9}}}
  - {name: b, region: west, networks: [admin, back], command: exec ./stalling_server 80, ready: {port: 80}}
  - {name: c, region: west, networks: [admin]}
links: [{between: [a, east], delay: 10ms}]
capture: {filter: host b and icmp}
clients: [{name: get, node: a, target: b, rate: 5, http: "http://$TARGET_IP/", timeout: 30s}]
checks: [{node: a, reaches: b}, {node: c, does_not_reach: a}]
schedule:
  - {node: a, run: ping -c 1 -W 30 b}
  - {set: [b, west], label: back, delay: 20ms}
  - {node: a, run: ping -4 -c 1 -W 30 b}
  - {set: [a, b], delay: 65ms}
  - {node: a, run: ping -4 -c 1 -W 30 b}
  - {partition: [[east], [west]]}
  - {node: a, run: ping -c 1 -W 0.3 b, expect: fail}
  - {node: c, run: ping -c 1 -W 30 b}
  - {heal: true}
  - {power-off: b}
  - {node: a, run: ping -c 1 -W 0.3 b, expect: fail}
  - {power-on: b}
  - {down: [a, east], carrier: true}
  - {node: a, run: ping -c 1 -W 0.3 b, expect: fail}
  - {up: [a, east]}
  - {node: a, run: "for v in 4 6; do until ping -$v -c 1 -W 1 b; do sleep 0.1; done; done"}
Y
rtt() { output "$1" "$2" | sed -n 's/.*time=\([0-9.]*\) ms.*/\1/p'; }
faults() {
	run faults.yaml -o "$@"
	within "$1: the first packet crosses the access link and the regions' link" "$(rtt "$1" 1)" 30 30000
	within "$1: set on the link to one network" "$(rtt "$1" 2)" 70 30000
	same "$1: the client uses the shared network" \
		"$(sql "$1/run.db" "SELECT count(*) > 0 FROM request WHERE detail LIKE 'HTTP %'")" 1
	has "$1: the capture knows all addresses of a node" "$(tcpdump -nr - <"$1/packets.pcapng" 2>&1)" \
		'172.28.9.9 > 172.28.0.2: ICMP echo request'
}
faults root
within 'set between hosts' "$(rtt root 3)" 130 30000
same 'traffic is attributed to the peers' "$(sql root/run.db "SELECT count(*) > 0 FROM traffic
	WHERE src = 1 AND dst = 2")" 1
has 'the report has the nodes and regions' "$(cat root/report.html)" '"west"'
as=(as_user 0) program=gossipnet
faults user
as=(env) program=$GN
need_guest
sed -i '/set: .a, b./d' faults.yaml # netem cannot shape the path between two hosts
faults guest --kernel uml --shaper netem
finish
