#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone (hundreds of nodes use all CPUs)
# Resource limits of the machine. Before it builds the network, a run raises the limits that it can and
# reports all other shortages in one message. Each node needs one file descriptor. A failed startup must leave
# no process behind.
. "$(dirname "$0")/../lib.sh"
need_root
command -v strace >/dev/null || skip "needs the package strace"
cd "$work" || exit 1
# Root of a user namespace cannot enter the private home directory of another user.
install -m 755 "$GN" gossipnet && GN=$work/gossipnet

cat >lan.yaml <<'Y'
duration: 20s
until: informed
nodes: [{name: n, count: 400}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 100ms}
events: [{at: 0s, from: n1}]
Y
sed s/switch/router/ lan.yaml >star.yaml # switches may be unavailable in a user namespace
# with_files SOFT:HARD COMMAND...
with_files() { prlimit --nofile="$1" setpriv --bounding-set -sys_resource --inh-caps -sys_resource "${@:2}"; }
# Command prefix: enter a user namespace that allows only 30 network namespaces, evaluate the first argument,
# and execute the remaining arguments.
few_namespaces=(unshare --user --map-root-user --mount --net sh -c
	"echo 30 >/proc/sys/user/max_net_namespaces && eval \"\$0\" && exec \"\$@\"")

with_files 64:657 "$GN" run lan.yaml -q -o files
completed "400 nodes with 657 files" $?
same "400 nodes with 657 files: informed" "$(sql files/run.db 'SELECT informed FROM spread')" 400

"${few_namespaces[@]}" : "$GN" run star.yaml --kernel host -o raised --set nodes.n.count=40 >/dev/null 2>stderr
completed "a sysctl is raised" $?
has "a sysctl is raised: message" "$(cat stderr)" 'raised sysctl user.max_net_namespaces from 30 to 98'

with_files 500:500 prlimit --nproc=300 "${few_namespaces[@]}" 'mount --bind -o ro /proc/sys/user /proc/sys/user' \
	"$GN" run star.yaml --kernel host -o refused 2>stderr
same "three limits: exit status" $? 1
has "three limits: all in one line" "$(cat stderr)" \
	'401 nodes need more open files than the limit of 500 .*ulimit -n 657.*ulimit -u [0-9]+.*sysctl user.max_net_namespaces=818'
check "three limits: no result directory is created" [ ! -e refused ]

# in_group CONTROLLER V1-FILE V2-FILE LIMIT: start a run in a child of a cgroup that has this limit.
in_group() {
	local group=/sys/fs/cgroup/capacity-$$ file=$3
	if [ -d "/sys/fs/cgroup/$1" ]; then
		group=/sys/fs/cgroup/$1$(sed -n "s/^[0-9]*:$1://p" /proc/self/cgroup)/capacity-$$ file=$2
	fi
	mkdir -p "$group/below" && echo "$4" >"$group/$file"
	(echo 0 >"$group/below/cgroup.procs" && exec "$GN" run lan.yaml -o refused 2>&1)
	rmdir "$group/below" "$group"
}
has "process limit of a cgroup" "$(in_group pids pids.max pids.max 100)" \
	'need 408 processes, but this cgroup allows only 99 more .*pids.max'
has "memory limit of a cgroup" "$(in_group memory memory.limit_in_bytes memory.max 64M)" \
	'need about 179 MiB of memory, but this cgroup allows only 64 '

# disturbed DESCRIPTION SIGNAL PROCESS MESSAGE: send SIGNAL to PROCESS while five nodes are running and the
# others are still being built. The run requests each node from the fork server with one sendmsg(), and strace
# stops the run at the fifth call.
disturbed() {
	local directory=$work/disturbed-$3
	strace -D -o "$3.calls" -e trace=sendmsg -e inject=sendmsg:signal=STOP:when=5 \
		"$GN" run lan.yaml -q -o "$directory" --set nodes.n.count=1000 2>stderr &
	local run=$!
	await grep -qs 'stopped by SIGSTOP' "$3.calls"
	await prints 5 pgrep -c -P $run -x 'n[0-9]+' # a new node is named "starter" until it renames itself
	if [ "$3" = run ]; then
		kill "-$2" $run
	else
		pkill "-$2" -P $run -x "$3"
		await prints 1 pgrep -c -r Z -P $run -x "$3"
	fi
	kill -CONT $run
	wait $run
	same "$1: exit status" $? 1
	has "$1: message" "$(cat stderr)" "$4"
	check "$1: no process is left" await prints 0 pgrep -cf "$directory"
}
disturbed "interrupted" TERM run 'interrupted while building the network; no result was written'
disturbed "the fork server dies" KILL starter 'the fork server, which starts the node processes'
disturbed "a node dies" KILL n5 'node n5: its process was killed by signal 9'
finish
