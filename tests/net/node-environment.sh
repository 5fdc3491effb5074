#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests that a node has the same sysctls and the same access to files on the host's kernel and in the guest.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1
chmod 755 .
run() { gn run -q --no-report "$@" 2>&1; }
output() { sql "$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }

cat >nodes.yaml <<Y
until: done
nodes:
  - {name: plain}
  - name: own
    count: 2
    command: exec sleep 999
    writable: $work/open
    sysctl:
      net.ipv4.tcp_rmem: 4096 8192 65536
      net.ipv4.ip_unprivileged_port_start: 500
      net/ipv4/conf/eth0/arp_ignore: 2
      kernel.msgmax: 4321
  - {name: lan, kind: switch}
links: [{between: [plain, lan]}, {between: [own, lan]}]
schedule:
  - node: plain
    run: cd /proc/sys/net/ipv4; cat tcp_[rw]mem tcp_max_syn_backlog ip_forward conf/*/arp_ignore
  - node: own2
    run: cd /proc/sys/net/ipv4; cat tcp_rmem ip_unprivileged_port_start conf/eth0/arp_ignore ../../kernel/msgmax
  - {node: own1, run: "cd $work/open && mkdir d && echo 1 >d/f && echo 2 >>d/f && chmod 600 d/f"}
  - {node: own1, run: "cd /var/lib; echo a >f; truncate -s 900M f; ln -s f l; mkfifo p; df --output=avail -m ."}
  - {node: own1, run: cat /proc/sys/net/ipv4/tcp_congestion_control}
Y
machine() { cat /proc/sys/net/ipv4/{tcp_rmem,ip_unprivileged_port_start} /proc/sys/kernel/msgmax; }
before=$(machine)
for choice in host:reno uml:vegas; do
	kernel=${choice%:*}
	rm -rf open && mkdir -m 777 open
	sed "s/^      kernel.msgmax/      net.ipv4.tcp_congestion_control: ${choice#*:}\n&/" nodes.yaml >"$kernel.yaml"
	run --kernel "$kernel" "$kernel.yaml" -o "$kernel"
	completed "$kernel" $?
	same "$kernel: defaults" "$(output "$kernel" 1)" "4096 131072 33554432 4096 16384 4194304 2048 0 0 0 0 0"
	same "$kernel: a group's sysctls" "$(output "$kernel" 2)" "4096 8192 65536 500 2 4321"
	same "$kernel: congestion control" "$(output "$kernel" 5)" "${choice#*:}"
	same "$kernel: a program uses its new files in a writable directory" "$(xargs <open/d/f)" "1 2"
	same "$kernel: they belong to the program's user" "$(stat -c %u open/d/f)" $((0x70000000))
	same "$kernel: the result does not" "$(stat -c %u "$kernel/run.db")" 0
	same "$kernel: files and links are saved" "$(stat -L -c %s "$kernel/nodes/own1/var-lib/l")" $((900 << 20))
	free=$(df --output=avail -m . | tail -n 1)
	check "$kernel: a node has room on the result's disk" \
		test "$(output "$kernel" 4 | cut -d ' ' -f 2)" -gt $((free < 90000 ? free / 3 : 30000))
done
same "the machine's sysctls are unchanged" "$(machine)" "$before"

cat >tcp.yaml <<'Y'
nodes: [{name: a, command: exec nc -lk 7000 >/dev/null, ready: {port: 7000}}, {name: b}]
network: {delay: 1ms}
Y
# warnings BYTES: count the warnings about Reno after a transfer.
warnings() {
	gn run tcp.yaml --set "schedule=[{node: b, run: 'head -c $1 /dev/zero | nc -N a 7000'}]" 2>&1 | grep -c 'control reno'
}
same "only a bulk transfer draws a warning, and only if the machine forbids CUBIC" "$(warnings 100) $(warnings 2M)" \
	"0 $(grep -vc cubic /proc/sys/net/ipv4/tcp_allowed_congestion_control)"

# with KEYS: write a topology whose node has these keys.
with() { echo "{until: done, nodes: [{name: a, $1}, {name: b}], links: [{between: [a, b]}]}" >with.yaml; }
while IFS='|' read -r command keys message; do
	with "$keys"
	# shellcheck disable=SC2086
	printed=$(gn $command with.yaml --set until=duration --set duration=1s 2>&1)
	has "$keys" "$printed" "$message"
done <<'T'
validate|sysctl: {vm.swappiness: 1}|with.yaml:1:.*vm.swappiness is not namespaced
validate|sysctl: [net.core.rmem_max=1]|net.core.rmem_max is not namespaced
validate|sysctl: {net/netfilter/nf_hooks_lwtunnel: 1}|is not namespaced
validate|sysctl: {net/ipv4/../../vm/swappiness: 1}|is not the name of a sysctl
validate|sysctl: {net.ipv4.//.//.vm.swappiness: 1}|is not the name of a sysctl
validate|sysctl: {net.ipv4.tcp_sack: 0, net/ipv4/tcp_sack: 1}|is set twice
validate|sysctl: {net.ipv4.tcp_sack: ""}|needs a value
validate|kind: switch, sysctl: {net.ipv4.tcp_sack: 0}|a switch has no namespace of its own
validate|command: x, environment: {A: ~}|environment: the value of A is null
validate|command: x, environment: {A: }|the variable A has no value
sim --no-report -o simulated|sysctl: {net.ipv4.tcp_sack: 0}|sysctl.* has no effect in a simulation
run -q --kernel host -o no|sysctl: {net.ipv4.tcp_sak: 0}|node a: the sysctl net.ipv4.tcp_sak is unknown
run -q --kernel host -o no|sysctl: {net.ipv4.tcp_sack: often}|node a: the kernel refuses the value "often"
run -q --kernel host -o no|sysctl: {net.core.somaxconn: 5 6}|node a: the kernel refuses the value "5 6"
run -q --kernel host -o no|sysctl: {net.ipv4.tcp_available_congestion_control: x}|is read-only in a node
run -q --kernel host -o no|sysctl: {net.ipv4.tcp_congestion_control: x}|does not offer the congestion control "x"
T

with "mtu: 1500"
unshare -m sh -c 'mount --bind -o ro /proc/sys /proc/sys && exec "$@"' sh "$GN" run -q --no-report \
	--kernel host with.yaml -o container --set 'schedule=[{node: a, run: cat /proc/sys/net/ipv4/tcp_rmem}]'
same "defaults with a container's read-only /proc/sys" "$(output container 1)" "4096 131072 33554432"

# on_small_disk COMMAND: run the command in a node of the guest, with the result on a disk of 4 MiB.
on_small_disk() {
	with "command: exec sleep 999"
	# shellcheck disable=SC2016
	unshare -m sh -c 'mount -t tmpfs -o size=4m none small && exec "$@"' sh "$GN" run -q --no-report \
		--kernel uml with.yaml -o small/run --set "schedule=[{node: a, run: '$1'}]" 2>&1
	echo "status $?"
}
mkdir small
printed=$(on_small_disk 'dd if=/dev/zero of=/tmp/big bs=1M count=5; true')
has "a full disk in the guest" "$printed" "the disk for the nodes' files is full"
has "a full disk in the guest: status" "$printed" '^status 1$'
# The guest stores hard links once, so they fit there but not in the result.
# shellcheck disable=SC2016
printed=$(on_small_disk 'cd /tmp; dd if=/dev/zero of=a bs=1M count=1; for f in b c d; do ln a $f; done')
has "files that cannot be saved" "$printed" "cannot save .*/nodes/a/tmp/.: No space left"
has "files that cannot be saved: status" "$printed" '^status 1$'
finish
