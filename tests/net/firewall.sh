#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests the cases of masquerade, forward and drop that topo/lab-nat.yaml omits, on the host and guest kernels.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1

cat >net.yaml <<'Y'
nodes:
  - {name: in, drop: [7]}
  - {name: r, kind: router, drop: [9/udp]}
  - {name: out}
links:
  - {between: [in, r], a: {ip: [10.0.1.2/24, "fd00:1::2/64"]}, b: {ip: [10.0.1.1/24, "fd00:1::1/64"]}}
  - between: [out, r]
    a: {ip: [10.0.2.2/24, "fd00:2::2/64"]}
    b: {ip: [10.0.2.1/24, "fd00:2::1/64"], masquerade: true, forward: [{port: 99, to: "10.0.1.2:9"}]}
schedule:
  - {node: in, run: gossipnet app listen udp port=7, background: true, ready: {port: 7}}
  - {node: [in, out], run: gossipnet app listen udp port=9, background: true, ready: {port: 9}}
  - {node: [in, out], run: gossipnet app listen tcp port=9, background: true}
  - {node: in, run: gossipnet app send udp 127.0.0.1 port=7 size=1}
  - {node: r, run: gossipnet app send udp 10.0.1.2 port=7 size=2}
  - {node: r, run: "gossipnet app send udp fd00:1::2 port=7 size=3"}
  - {node: in, run: gossipnet app send udp 10.0.2.2 port=9 size=4}
  - {node: in, run: "gossipnet app send udp fd00:2::2 port=9 size=5"}
  - {node: out, run: gossipnet app send udp 10.0.2.1 port=99 size=6}
  - {node: out, run: gossipnet app send tcp 10.0.2.1 port=99 size=7, within: 30s}
  - {node: in, run: gossipnet app send tcp 10.0.2.2 port=9 size=8, within: 30s}
  - {node: in, run: "gossipnet app send tcp fd00:2::2 port=9 size=9"}
  - {node: in, run: gossipnet app send tcp 10.0.1.1 port=99 size=1, expect: {output: refused}}
Y

# senders SIZES: print the source addresses of the received messages whose size is one of these digits.
senders() { sql "$kernel/run.db" "SELECT output FROM command" | sort | awk "/^[$1] bytes? from/ { print \$4 }" | xargs; }

for kernel in auto uml; do
	check "$kernel: all commands pass" gn run net.yaml -q --kernel $kernel -o $kernel
	same "a dropped port of a host accepts only local traffic" "$(senders 123)" 127.0.0.1
	same "a router drops forwarded IPv4 and IPv6 traffic" "$(senders 45)" ""
	same "a port without a protocol forwards UDP and TCP, and keeps the source address" "$(senders 67)" "10.0.2.2 10.0.2.2"
	same "TCP passes where UDP is dropped, and only IPv4 is masqueraded" "$(senders 89)" "10.0.2.1 fd00:1::2"
done

# A datagram for a closed port of the router draws an error, and leaves that port to the inside host.
chmod 755 .
cat >early.py <<'P'
import socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("", 5000))
s.settimeout(30)
s.connect(("10.0.2.1", 4001))
s.send(b"early")
try:
    s.recv(9)
except ConnectionRefusedError:
    print("refused", flush=True)
print(s.recv(9).decode())
P
sed '/^schedule:/q' net.yaml >early.yaml
cat >>early.yaml <<'Y'
  - {node: out, run: /usr/bin/python3 -S early.py >/tmp/log, background: true}
  - {node: out, run: grep refused /tmp/log, within: 30s}
  - node: in
    run: >-
      /usr/bin/python3 -Sc 'from socket import *; s = socket(type=SOCK_DGRAM); s.bind(("", 4001));
      s.sendto(b"late", ("10.0.2.2", 5000))'
  - {node: out, run: grep late /tmp/log, within: 10s}
  - {node: r, run: gossipnet app listen udp port=53 >/tmp/log, background: true, ready: {port: 53}}
  - {node: out, run: gossipnet app send udp 10.0.2.1 port=53 size=1}
  - {node: r, run: grep 'from 10.0.2.2' /tmp/log, within: 10s}
Y
for kernel in auto uml; do
	check "$kernel: an early datagram takes no port, and the router's services work" \
		gn run early.yaml -q --kernel $kernel -o early-$kernel
done

# memberlist pings and syncs over TCP where UDP is blocked. The events can reach x only in a sync, which
# needs several segments. x starts again on its old port.
cat >memberlist.yaml <<'Y'
duration: 60s
until: informed
nodes: [{name: n, count: 2}, {name: x, drop: [61946/udp]}, {name: s, kind: switch}]
links: [{between: [n, s]}, {between: [x, s]}]
gossip: {protocol: memberlist, membership: true, join: n1, probe_timeout: 100ms, push_pull_interval: 500ms}
events: [{at: 3s, from: n1, size: 1000, repeat: 12, every: 1ms}]
schedule: [{at: 2500ms, kill: x}, {at: 2500ms, restart: x}]
Y
gn run memberlist.yaml -q -o memberlist
completed "memberlist behind a firewall" $?
same "the events arrive over TCP" "$(sql memberlist/run.db "SELECT count(*) FROM arrival WHERE first")" 36
same "nobody is suspected" "$(sql memberlist/run.db "SELECT count(*) FROM belief WHERE state <> 'alive' AND t_ns < 25e8")" 0
same "all messages are well-formed" "$(sql memberlist/run.db "SELECT total(value) FROM node_stat WHERE key = 'malformed'")" 0.0

# with_iptables FILE ARGUMENTS...: run gossipnet with FILE mounted over both variants of iptables.
with_iptables() {
	# shellcheck disable=SC2016
	unshare -m sh -c 'for kind in legacy nft; do mount --bind "$0" /usr/sbin/iptables-$kind-restore; done
		exec "$GN" "$@"' "$@" 2>&1
}
has "without iptables" "$(with_iptables /dev/null run net.yaml -o none)" 'install the package iptables$'
has "the guest kernel is suggested if the host kernel rejects the rules" "$(with_iptables /bin/false run net.yaml --kernel host -o none)" \
	'this kernel has no iptables.*guest'
check "no result directory is created" test ! -e none
# In this stand-in, one variant of iptables rejects only the match socket, and the other rejects everything.
sed '/^schedule:/,$d' net.yaml >idle.yaml
for kind in legacy nft; do
	cat >no-socket <<-S
		#!/bin/sh
		case \$0 in *-$kind-*) ;; *) echo unusable; exit 1 ;; esac
		if grep -q socket rules; then printf 'no such\\nmatch\\n'; exit 2; fi
	S
	chmod 755 no-socket
	has "$kind: the warning about hole punching has the real error and a remedy" \
		"$(with_iptables ./no-socket run idle.yaml --set duration=10ms --kernel host -o $kind)" \
		"node r: hole punching may fail.*: iptables-$kind-restore exited with status 2: no such match; .*use a kernel"
done
finish
