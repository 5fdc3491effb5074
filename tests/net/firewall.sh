#!/bin/bash
# SPDX-License-Identifier: MIT
# masquerade, forward and drop, here and in the guest: what topo/lab-nat.yaml does not show.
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

# senders SIZES: of what has come with these numbers of bytes.
senders() { sql "$kernel/run.db" "SELECT output FROM command" | sort | awk "/^[$1] bytes? from/ { print \$4 }" | xargs; }

for kernel in auto uml; do
	check "$kernel: all commands pass" gn run net.yaml -q --kernel $kernel -o $kernel
	same "a host's dropped port hears only the host" "$(senders 123)" 127.0.0.1
	same "a router drops what would pass it, of both families" "$(senders 45)" ""
	same "a bare port forwards UDP and TCP, with their sender" "$(senders 67)" "10.0.2.2 10.0.2.2"
	same "TCP passes where UDP is dropped, and only IPv4 is masqueraded" "$(senders 89)" "10.0.2.1 fd00:1::2"
done

# with_iptables FILE ARGUMENTS: gossipnet, with that file in the place of iptables.
with_iptables() {
	# shellcheck disable=SC2016
	unshare -m sh -c 'mount --bind "$0" /usr/sbin/iptables-legacy-restore && exec "$GN" "$@"' "$@" 2>&1
}
has "without iptables" "$(with_iptables /dev/null run net.yaml -o none)" 'install the package iptables$'
has "rules that this kernel refuses are for the guest" "$(with_iptables /bin/false run net.yaml --kernel host -o none)" \
	'this kernel has no legacy iptables.*guest'
check "nothing is made" test ! -e none
finish
