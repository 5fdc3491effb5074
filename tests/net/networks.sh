#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests `networks:` together with faults, clients, checks and captures, on the host and in the guest kernel;
# missing kernel modules; and the names of nodes.
# networks-random.py compares reachability and names with a model.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 777 .
output() { sql "$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }
# Exit status 3 can hide a failed command.
failed() { sql "$1/run.db" "SELECT text FROM command WHERE outcome != 'passed'"; }
run() { "${as[@]}" "$GN" run "$@" -q; completed "$*" $?; }
as=(env)

# ---- names without networks ----

# The databases "hosts" and "ahostsv4" stand for gethostbyname() and getaddrinfo().
cat >lookup <<'S'
for name; do getent hosts "$name" | wc -l; getent ahostsv4 "$name" | grep -c STREAM; done
S
cat >names.yaml <<'Y'
nodes:
  - {name: n, count: 3, aliases: [all, m-$INDEX]}
  - {name: own, hostname: own.example, aliases: [all], hosts: {far: 192.0.2.7}, command: exec sleep 999}
  - {name: server, dns: true}
  - {name: asker, nameserver: 10.0.0.5}
  - {name: lan, kind: switch}
links: [{between: [n, lan]}, {between: [own, lan]}, {between: [server, lan]}, {between: [asker, lan]}]
schedule:
  - {node: n1, run: sh lookup n all own.example; getent hosts 10.0.0.2}
  - {node: asker, run: sh lookup n all own.example}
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
install -m 755 "$tools/stalling_server" .
cat >dns.yaml <<'Y'
networks: [default, admin]
nodes:
  - {name: n, count: 32} # so many addresses exceed 512 bytes
  - {name: server, command: exec sleep 999}
  - {name: web, networks: [admin, default], command: exec ./stalling_server 80, ready: {port: 80, timeout: 5m}}
clients: [{name: get, node: n1, target: web, until: 1ms, http: "http://$TARGET_IP/", timeout: 30s}]
schedule:
  - {node: n1, run: sh lookup n N.default}
  - {node: n1, run: RES_OPTIONS=edns0 sh lookup n}
  - {node: n1, run: busybox nslookup -type=a server; busybox nslookup -type=mx nowhere.example; true}
  - {node: n1, run: /usr/bin/python3 -S port53.py && echo bound}
  - {kill: server}
  - {node: n1, run: getent hosts server; ip neighbor}
Y
run dns.yaml --no-report -o dns
same 'the traffic of all nodes is recorded' \
	"$(sql dns/run.db "SELECT value FROM meta WHERE key = 'traffic_warning'")" ''
same 'a client uses the network that it shares with its target' \
	"$(sql dns/run.db "SELECT count(*) FROM request WHERE detail LIKE 'HTTP %'")" 1
same 'a large group resolves over TCP' "$(output dns 1)" '32 32 32 32'
same 'and with EDNS' "$(output dns 2)" '32 32'
has 'nslookup finds a node, and no other name' "$(sql dns/run.db 'SELECT output FROM command WHERE id = 3' |
	tr -d '\n')" '127.0.0.11.*Address: 172.18.0.34.*NXDOMAIN'
same 'a program can bind port 53' "$(output dns 4)" bound
has 'a killed node keeps its name, and a node has one neighbor' "$(output dns 5)" \
	'^172.18.0.34 server 172.18.0.1 dev eth0 lladdr [0-9a-f:]+ PERMANENT$'
as=(as_user 0)
run dns.yaml --no-report -o dns-user
as=(env)
same 'without root, names resolve too, and port 53 is free' "$(output dns-user 1) $(output dns-user 4)" \
	'32 32 32 32 bound'

# ---- regions and faults ----

cat >faults.yaml <<'Y'
regions: {names: [east, west], matrix: {east: {west: 5ms}}}
networks: {admin: {}, back: {subnet: [172.28.0.0/16, "fd00:28::/64"]}}
nodes:
  - {name: a, region: east, networks: {back: {address: 172.28.9.9}}}
  - {name: b, region: west, networks: [admin, back], command: exec sleep 999}
  - {name: c, region: west, networks: [admin]}
links: [{between: [a, east], delay: 10ms}]
capture: {filter: host b and icmp}
checks: [{node: a, reaches: b}]
schedule:
  - {node: a, run: ping -c 1 -W 30 b}
  - {set: [b, west], label: back, delay: 20ms}
  - {node: a, run: ping -4 -c 1 -W 30 b}
  - {set: [a, b], delay: 65ms}
  - {node: a, run: ping -4 -c 1 -W 30 b}
  - {partition: [[east], [west]]}
  - {node: a, run: ping -c 1 -W 0.2 b, expect: fail}
  - {node: c, run: ping -c 1 -W 30 b}
  - {heal: true}
  - {power-off: b}
  - {node: a, run: ping -c 1 -W 0.2 b, expect: fail}
  - {power-on: b}
  - {down: [a, east], carrier: true}
  - {node: a, run: ping -c 1 -W 0.2 b, expect: fail}
  - {up: [a, east]}
  - {node: a, run: "for v in 4 6; do until ping -$v -c 1 -W 1 b; do sleep 0.1; done; done"}
Y
rtt() { output "$1" "$2" | sed -n 's/.*time=\([0-9.]*\) ms.*/\1/p' | head -1; }
run faults.yaml -o faults
same 'partitions, power loss and link failures have their effect' "$(failed faults)" ''
within "the first packet crosses the access link and the regions' link" "$(rtt faults 1)" 30 30000
within 'set on the link to one network' "$(rtt faults 2)" 70 30000
within 'set between hosts' "$(rtt faults 3)" 130 30000
has 'the capture knows all addresses of a node' "$(tcpdump -nr - <faults/packets.pcapng 2>&1)" \
	'172.28.9.9 > 172.28.0.2: ICMP echo request'
same 'traffic is attributed to the peers' \
	"$(sql faults/run.db 'SELECT count(*) > 0 FROM traffic WHERE src = 1 AND dst = 2')" 1
has 'the report has the nodes and regions' "$(cat faults/report.html)" '"west"'

# ---- other kernels ----

cat >small.yaml <<'Y'
regions: {names: [east, west], matrix: {east: {west: 5ms}}}
networks: {default: {ipv6: true}}
nodes: [{name: a, region: east}, {name: b, region: west}]
schedule:
  - {node: a, run: "ping -4 -c 1 -W 30 b && ping -6 -c 1 -W 30 b"}
  - {partition: [[a], [b]]}
  - {node: a, run: ping -c 1 -W 0.2 b, expect: fail}
Y
for module in vxlan bridge; do
	# The kernel knows no device type with a capital letter.
	LC_ALL=C sed "s/$module\x00/${module^}\x00/g" "$GN" >"without-$module"
	chmod 755 "without-$module"
	as_user 0 "./without-$module" run small.yaml --kernel host --no-report -o $module >messages 2>&1
	completed "an ordinary user without $module" $?
	same "gets one warning" "$(grep -ci "broadcast and multicast.*modprobe $module" messages)" 1
	same "and unicast works" "$(failed $module)" ''
done

need_guest
run small.yaml --kernel uml --shaper netem --no-report -o guest
within "netem in the guest kernel delays the packets" "$(rtt guest 1)" 10 30000
same "and a partition stops them" "$(failed guest)" ''
finish
