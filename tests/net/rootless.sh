#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests live runs of an ordinary user in a user namespace: what programs see, the commands that reach a
# running network, the fallback to the guest kernel, and what remains after SIGKILL.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1
chmod 777 .
install -m 755 "$GN" gossipnet
# In a session of their own, the nodes do not have to yield to the other tests.
as() { exec setsid -w setpriv --reuid "$1" --regid "$1" --clear-groups env HOME=/nonexistent "${@:2}"; }
user() { (as 65534 ./gossipnet "$@" 2>&1); }
meta() { sql "$1/run.db" "SELECT value FROM meta WHERE key IN ('shaper', 'where') ORDER BY key" | xargs; }
output() { sql "$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }
lan() { echo "links: [{between: [n, lan], delay: 5ms}]" && echo "nodes: [{name: lan, kind: switch}, {name: n, $1}]"; }

# ---- programs and commands ----

mkdir -m 777 open
echo "file of \$NAME" >source
cat >programs.yaml <<Y
until: done
nodes:
  - {name: plain}
  - name: own
    command: exec sleep 999
    writable: $work/open
    files: {/etc/new.conf: source, /etc/default/new/new.conf: source, /run/new.conf: source}
    sysctl: {net.ipv4.tcp_rmem: 4096 8192 65536, net.ipv4.conf.eth0.arp_ignore: 2, kernel.msgmax: 4321}
  - {name: named, command: exec sleep 999, user: daemon}
  - {name: lan, kind: switch}
links: [{between: [plain, lan], delay: 5ms}, {between: [own, lan]}, {between: [named, lan]}]
schedule:
  - {node: own, run: "id -u; hostname; sed -n 's/^Cap[PEA].*:.0*/caps=/p' /proc/self/status; touch $work/open/made"}
  - {node: own, run: cat /etc/new.conf /etc/default/new/new.conf /run/new.conf}
  - {node: own, run: cd /proc/sys; cat net/ipv4/tcp_rmem net/ipv4/conf/eth0/arp_ignore kernel/msgmax}
  - {node: named, run: id -un; ping -c 1 plain >/dev/null}
  - {node: plain, run: "echo \$(ps -o cls=,sid= \$\$)"}
  - {node: plain, run: ip link set eth0 down, expect: fail}
  - {node: plain, run: touch $work/outside, expect: fail}
  - {down: [plain, lan]}
  - {node: own, run: ping -c 1 -W 0.2 plain, expect: fail}
Y
printed=$(user run programs.yaml --trust -o programs)
completed programs $?
has "the commands pass" "$printed" '^8 of 8 commands passed'
same "the userspace shaper on the host kernel" "$(meta programs)" "user host"
same "a command has the user's ID and no capabilities" "$(output programs 1)" "65534 own caps= caps= caps="
same "files" "$(output programs 2)" "file of own file of own file of own"
same "sysctls" "$(output programs 3)" "4096 8192 65536 2 4321"
same "a named user" "$(output programs 4)" daemon
same "a command has the normal policy, and stays in the run's session" "$(output programs 5)" "TS 0"
same "all files belong to the user, who can read them" \
	"$(find programs open/made \( ! -uid 65534 -o ! -perm -u+r \) -print 2>&1)" ""

# A container's /etc contains mounts, so a user namespace cannot put an overlay on it.
rm open/made
setsid -w unshare --mount sh -c 'mount --bind /etc/hosts /etc/hosts && exec "$@"' sh \
	setpriv --bounding-set -sys_admin --inh-caps -sys_admin "$GN" run programs.yaml --trust -q --kernel host -o container
completed "root without CAP_SYS_ADMIN" $?
same "its programs have users of their own" "$(output container 1)" "$((0x70000000)) own caps= caps= caps="
same "its files" "$(output container 2)" "file of own file of own file of own"
check "the machine's /etc is unchanged" test ! -e /etc/new.conf -a ! -e /etc/default/new

cp "$top/topo/lab-dhcp.yaml" .
printed=$(user run lab-dhcp.yaml -o dhcp)
has "DHCP and DNS" "$printed" '^7 of 7 commands passed'
same "DHCP and DNS on the host kernel" "$(meta dhcp)" "user host"

# ---- a running network ----

run=rootless-$$
cat >running.yaml <<Y
name: $run
duration: 10m
nodes:
  - {name: n, count: 2}
  - {name: p, command: "cat /proc/1/mem /proc/1/fd/0 2>/tmp/new; mv /tmp/new /tmp/seen; exec sleep 999"}
  - {name: lan, kind: switch}
links: [{between: [n, lan], delay: 10ms}, {between: [p, lan]}]
gossip: {period: 100ms}
events: [{at: 0s, from: n1}]
Y
as 65534 ./gossipnet run running.yaml -q --no-report -o running 2>/dev/null &
main=$!
wait_for_start $main
await user exec "$run" p -- test -e /tmp/seen
same "a program cannot look into its supervisor" "$(grep -c 'Permission denied' running/nodes/p/tmp/seen)" 2
same "exec may configure the node" "$(user exec "$run" p -- sh -c 'ip link set lo mtu 4321; cat /sys/class/net/lo/mtu
	cat /proc/self/comm' | xargs)" "4321 cat"
has "exec may use iptables" "$(user exec "$run" n1 -- iptables-legacy -t raw -S)" '^-P PREROUTING'
shaper=$(pgrep -P $main -x "link shaper")
same "the shaper does not share the nodes' autogroup" "$(ps -o sid= -p "$shaper" | xargs)" "$shaper"
same "the shaper has eight threads beside its first" "$(ps -o nlwp= -p "$shaper" | xargs)" 9
same "the sampler has no capability" "$(awk '/^CapPrm/ { print $2 }' "/proc/$(pgrep -P $main -x usage-sampler)/status")" \
	0000000000000000
round_trip() { user exec "$run" n1 -- ping -qc 5 -i 0.02 -W 10 n2 | sed -n 's|^rtt.* = \([0-9.]*\)/.*|\1|p'; }
lasts "the round trip, ms" "$(round_trip)" 40 45
has probe "$(user probe "$run" n1 n2 --count 10)" '^lost +0 of 10'
has capture "$(user capture "$run" n1 --count 3 -o n1.pcapng)" '3 packets captured'
await prints 2 peek running/run.db 'SELECT informed FROM spread'
user fault "$run" down n1-lan >/dev/null
has "a link failure" "$(user exec "$run" n1 -- ping -qc 2 -i 0.02 -W 0.2 n2)" '100% packet loss'
has "a limit without a cgroup names the remedy" "$(user fault "$run" cpu 10% n1)" 'systemd-run --user.* --kernel uml'
has "root does not enter the user's namespaces" "$(gn exec "$run" n1 -- true 2>&1)" 'run this command as that user, or .* --kernel uml'
has "a failure of tc with netem names the guest" "$(user exec "$run" n1 -- tc qdisc change dev eth0 root netem)" 'with --kernel uml'
# In the run's namespace, every other user has the ID of nobody, who owns this run.
replies() {
	(as "$1" /usr/bin/python3 -c 'import socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect("\0" + sys.argv[1])
s.send(b"\0\0\0\0\x14")
print(bool(s.recv(1)))' "$(grep -om 1 "gossipnet-$main-.*" /proc/net/unix)" 2>/dev/null) | grep -c True
}
same "the control socket serves only the user and root" "$(replies 65534) $(replies 0) $(replies 65533)" "1 1 0"
kill $main
wait $main
same "gossip" "$(sql running/run.db 'SELECT informed FROM spread')" 2

# ---- other commands that start runs ----

{ lan "count: 3" && echo "duration: 300ms" && echo "events: [{at: 0s, from: n1}]"; } >small.yaml
echo "{topology: small.yaml, backend: live, seeds: 2}" >small.study.yaml
printed=$(user study small.study.yaml -o study)
has "a study" "$printed" '^result: study/'
{ lan "count: 2" && echo "checks: [{node: n1, reaches: n2, path: [lan]}]"; } >exercise.yaml
has grade "$(user grade exercise.yaml exercise.yaml --kernel host)" '1 of 1 checks? passed'

# ---- what a user namespace cannot do ----

# falls_back DESCRIPTION REASON PREFIX...: with.yaml needs the guest kernel, and is refused without it.
falls_back() {
	has "$1: the guest" "$("${@:3}" ./gossipnet plan --kernel auto with.yaml 2>&1 >/dev/null)" "guest.*$2"
	has "$1: refused on the host" "$("${@:3}" ./gossipnet run with.yaml --trust --kernel host -o no 2>&1)" "$2"
}
lan "command: exec sleep 999, user: root" >with.yaml
falls_back "user: root" "only root can run a program as user root" as 65534
# shellcheck disable=SC2016
has "without a guest kernel, the run is refused" "$(unshare --mount sh -c 'mount --bind /dev/null "$(command -v linux.uml)" &&
	exec setpriv --reuid 65534 ./gossipnet run with.yaml --trust -o no' 2>&1)" 'only root can.*user-mode-linux'
{ lan "count: 2" && echo "until: done" && echo "schedule: [{node: n1, run: tc qdisc show | grep netem}]"; } >with.yaml
has "tc with netem: the guest" "$(user run with.yaml --no-report -o netem | paste -s)" 'guest .*node n1 runs tc with netem.*1 of 1 commands? passed'
has "tc with netem: a warning on the host" "$(user plan with.yaml --kernel host)" 'warning: node n1 runs tc .*use --kernel uml'
cp "$top/topo/lab-ospf.yaml" with.yaml
falls_back OSPF "only root can run FRR" as 65534
lan "count: 2, sysctl: {net.ipv4.ping_group_range: 0 100}" >with.yaml
falls_back "a sysctl" "node n1: .*ping_group_range" as 65534
lan "count: 300" >with.yaml
falls_back "open files" "ulimit -n" as 65534 prlimit --nofile=200:200
falls_back "no user namespaces" "user.max_user_namespaces" as 65534 unshare --map-root-user \
	sh -c 'echo 1 >/proc/sys/user/max_user_namespaces && exec unshare --map-user=1 --map-group=1 "$@"' sh
lan "command: exec sleep 999" >with.yaml
falls_back "a masked /proc" "their own /proc" unshare --mount sh -c 'mount --bind /dev/null /proc/loadavg &&
	exec setpriv --reuid 65534 --regid 65534 --clear-groups "$@"' sh
{ lan "command: 'while :; do :; done'" && echo "duration: 1s" && echo "schedule: [{at: 0s, cpu: 5%, node: n}]"; } >with.yaml
falls_back "a CPU limit" "systemd-run --user" as 65534
check "a refused run leaves no result" test ! -e no

group=/sys/fs/cgroup/cpu/rootless-$$
[ -d /sys/fs/cgroup/cpu ] || group=/sys/fs/cgroup/rootless-$$
mkdir -p "$group/shell" && chown -R 65534 "$group"
(echo 0 >"$group/shell/cgroup.procs" && user run with.yaml -q --no-report --kernel host -o limited)
completed "a CPU limit in a delegated cgroup" $?
within "the fraction of the run for which the node was throttled" \
	"$(sql limited/run.db "SELECT value FROM fidelity WHERE what = 'cpu_limit'")" 0.3 1.1
check "the run has removed its cgroups" rmdir "$group/shell" "$group"

# ---- SIGKILL ----

cat >killed.yaml <<'Y'
duration: 10m
nodes: [{name: n, count: 2}, {name: p, command: "setsid sleep 999 & exec tail -f /dev/null"}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 1ms}, {between: [p, lan]}]
gossip: {on: [n]}
capture: {}
schedule: [{at: 0s, node: n2, run: sleep 999, background: true}]
Y
# Each run has its own user, so every process of that user is a leftover. Zombies are up to init.
left_by() { ps -o pid=,stat=,comm= -u "$1" | awk '$2 !~ /^Z/'; }
has_ended() { ! shows '^[^Z]' ps -o stat= "$1"; }
kill_one() {
	local uid=$1 main victim
	as "$uid" ./gossipnet run killed.yaml -q --no-report -o "killed-$uid" 2>/dev/null &
	main=$!
	wait_for_start $main
	(as "$uid" ./gossipnet exec "killed-$uid" n1 -- sh -c 'sleep 999 >/dev/null 2>&1 &')
	same "exec leaves a process behind before SIGKILL to $2" $? 0
	victim=$(await pgrep -u "$uid" -ox "$2") || not_ok "there is no process $2"
	kill -KILL "$victim"
	case $2 in
	gossipnet | "link shaper" | "run.db writer") check "SIGKILL to $2 ends the run" await has_ended $main ;;
	esac
	kill $main 2>/dev/null
	wait $main 2>/dev/null
	check "nothing is left after SIGKILL to $2" await prints "" left_by "$uid"
}
uid=$((1000000 + $$ * 10))
for name in gossipnet "link shaper" "control socket" "run.db writer" "packet capture" usage-sampler n1 p tail; do
	uid=$((uid + 1))
	kill_one $uid "$name" >>killed.out 2>&1 &
done
wait
cat killed.out
! grep -q '^not ok' killed.out || bad=1
finish
