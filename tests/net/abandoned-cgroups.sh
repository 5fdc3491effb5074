#!/bin/bash
# SPDX-License-Identifier: MIT
# A run removes the cgroups that its user's killed runs have left, and no others.
# The runs stay in a delegated cgroup of this test, where the runs of other tests do not look.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 777 .
install -m 755 "$GN" gossipnet

own=("/sys/fs/cgroup/${work##*/}") hierarchies=1
if [ -d /sys/fs/cgroup/memory ]; then
	own=(/sys/fs/cgroup/{cpu,memory}/"${work##*/}") hierarchies=2
else
	echo +cpu +memory >/sys/fs/cgroup/cgroup.subtree_control
fi
trap 'find "${own[@]}" -depth -type d -delete; rm -rf "$work"' EXIT
for group in "${own[@]}"; do mkdir -p "$group/shell" && chmod -R a+w "$group"; done

# as UID COMMAND...: replace the shell with a command of that user in the delegated cgroup.
as() {
	for group in "${own[@]}"; do echo 0 >"$group/shell/cgroup.procs"; done
	exec setpriv --reuid "$1" --regid "$1" --clear-groups env HOME=/nonexistent "${@:2}"
}
# The runs with cgroups, and their nodes with cgroups.
runs() { find "${own[@]}" -maxdepth 1 -name 'gossipnet-*' | wc -l; }
nodes() { find "${own[@]}" -name 'node.*' -printf '%f\n' | sort -u | xargs; }
# The node a has a memory limit from the start. The run's cgroup for CPU limits stays empty until a fault.
cat >limited.yaml <<'Y'
duration: 10m
nodes: [{name: a, command: exec sleep 999, memory: 64MiB}, {name: b, command: exec sleep 999}]
links: [{between: [a, b]}]
schedule: [{at: 9m, cpu: 50%, node: b}]
Y
echo '{duration: 10ms, nodes: [{name: a}, {name: b}], links: [{between: [a, b]}]}' >plain.yaml
# start RESULT [WRAPPER...]: start a run with limits as $main.
start() {
	as 65534 "${@:2}" ./gossipnet run limited.yaml -q --no-report --kernel host -o "$1" 2>"$1.said" &
	main=$!
	await prints 1 peek "$1/run.db" "SELECT count(*) FROM action WHERE what = 'memory'" || finish
}
# Kill all processes of $main. They are stopped first, or the cleanup process could act before it dies.
kill_run() {
	mapfile -t family < <(echo $main && descendants $main)
	kill -STOP "${family[@]}"
	{
		kill -KILL "${family[@]}"
		wait $main
	} 2>/dev/null
	await prints "" still_run "${family[@]}"
}
# next_run UID [WRAPPER...]: a run without limits.
next_run() {
	rm -rf plain
	(as "$@" ./gossipnet run plain.yaml -q --no-report --kernel host -o plain)
	completed "a run of the user $1" $?
}
in_pid_namespace=(unshare --map-current-user --pid --fork --kill-child --mount-proc)

# ---- all processes of a run are killed at once ----

start killed
kill_run
same "a killed run leaves its cgroups" "$(runs) $(nodes)" "$hierarchies node.a"
next_run 65533
same "another user's run spares them" "$(runs) $(nodes)" "$hierarchies node.a"
next_run 65534
same "the user's next run removes them" "$(runs)" 0

# ---- runs that are still going ----

start first
first=$main
start second "${in_pid_namespace[@]}"
older=${own[0]}/gossipnet-1-0123abcd
(as 65534 mkdir "$older")
kill -STOP $first
next_run 65534
next_run 65534 "${in_pid_namespace[@]}"
kill -CONT $first
check "the cgroup of an older version, which may be running, stays" rmdir "$older"
same "so do those of a stopped run, and of a run in another PID namespace" "$(runs)" $((2 * hierarchies))
check "the first run can still set a limit" gn fault -q "$work/first" cpu 50% b
same "the limit has a cgroup" "$(nodes)" "node.a node.b"

kill_run
same "a run that is killed in a PID namespace leaves its cgroups" "$(runs)" $((2 * hierarchies))
next_run 65534
same "the next run removes only those" "$(runs) $(nodes)" "$hierarchies node.a node.b"
kill $first && wait $first
same "a run that ends removes its own" "$(runs)" 0
finish
