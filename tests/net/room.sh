#!/bin/bash
# SPDX-License-Identifier: MIT
# Limits of the machine: a run raises those that it may, and names all others at once, before it builds
# anything. A node takes one descriptor. A start that goes wrong leaves no process.
. "$(dirname "$0")/../lib.sh"
need_root
command -v strace >/dev/null || skip "needs the package strace"
cd "$work" || exit 1

cat >lan.yaml <<'Y'
duration: 20s
until: informed
nodes: [{name: n, count: 400}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 100ms}
events: [{at: 0s, from: n1}]
Y
sed s/switch/router/ lan.yaml >star.yaml # a user namespace may not have our switches
# with_files SOFT:HARD COMMAND...
with_files() { prlimit --nofile="$1" setpriv --bounding-set -sys_resource --inh-caps -sys_resource "${@:2}"; }
# In a user namespace, whose limits are its own: with room for 30 networks, do $1 and then the rest.
few_namespaces=(unshare --user --map-root-user --mount --net sh -c
	"echo 30 >/proc/sys/user/max_net_namespaces && eval \"\$0\" && exec \"\$@\"")

with_files 64:657 "$GN" run lan.yaml -q -o files
carried_out "400 nodes with 657 files" $?
same "400 nodes with 657 files: informed" "$(sql files/run.db 'SELECT informed FROM spread')" 400

"${few_namespaces[@]}" : "$GN" run star.yaml --kernel host -o raised --set nodes.n.count=40 >/dev/null 2>said
carried_out "a setting is raised" $?
has "a setting is raised: said" "$(cat said)" 'raised user.max_net_namespaces from 30 to 98'

with_files 500:500 prlimit --nproc=300 "${few_namespaces[@]}" 'mount --bind -o ro /proc/sys/user /proc/sys/user' \
	"$GN" run star.yaml --kernel host -o refused 2>said
same "three limits: exit status" $? 1
has "three limits: all in one line" "$(cat said)" \
	'401 nodes need more open files than 500 .*ulimit -n 657.*ulimit -u [0-9]+.*sysctl user.max_net_namespaces=818'
check "three limits: nothing is made" [ ! -e refused ]

# in_group CONTROLLER FILE-OF-VERSION-1 FILE-OF-VERSION-2 LIMIT: a run below a control group with that limit.
in_group() {
	local group=/sys/fs/cgroup/room-$$ file=$3
	if [ -d "/sys/fs/cgroup/$1" ]; then
		group=/sys/fs/cgroup/$1$(sed -n "s/^[0-9]*:$1://p" /proc/self/cgroup)/room-$$ file=$2
	fi
	mkdir -p "$group/below" && echo "$4" >"$group/$file"
	(echo 0 >"$group/below/cgroup.procs" && exec "$GN" run lan.yaml -o refused 2>&1)
	rmdir "$group/below" "$group"
}
has "processes of a control group" "$(in_group pids pids.max pids.max 100)" \
	'need 408 processes, and this control group allows 99 more .*pids.max'
has "memory of a control group" "$(in_group memory memory.limit_in_bytes memory.max 64M)" \
	'need about 179 MiB of memory, and this control group allows 64 '

# disturbed DESCRIPTION SIGNAL PROCESS MESSAGE: while five nodes run and others are being wired. The run asks
# the starter for each node with one sendmsg(), and strace stops it at the fifth.
disturbed() {
	local folder=$work/disturbed-$3
	strace -D -o "$3.calls" -e trace=sendmsg -e inject=sendmsg:signal=STOP:when=5 \
		"$GN" run lan.yaml -q -o "$folder" --set nodes.n.count=1000 2>said &
	local run=$!
	await grep -qs 'stopped by SIGSTOP' "$3.calls"
	await prints 5 pgrep -c -P $run -x 'n[0-9]+' # a new node has the starter's name
	if [ "$3" = run ]; then
		kill "-$2" $run
	else
		pkill "-$2" -P $run -x "$3"
		await prints 1 pgrep -c -r Z -P $run -x "$3"
	fi
	kill -CONT $run
	wait $run
	same "$1: exit status" $? 1
	has "$1: said" "$(cat said)" "$4"
	check "$1: no process is left" await prints 0 pgrep -cf "$folder"
}
disturbed "interrupted" TERM run 'interrupted while building; nothing is left'
disturbed "the starter dies" KILL starter 'the process that starts the nodes'
disturbed "a node dies" KILL n5 'node n5: its process was killed by signal 9'
finish
