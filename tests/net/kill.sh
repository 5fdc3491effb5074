#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone (its runs keep all CPUs busy)
# Sends SIGKILL to the main process of 50 runs at random times from setup to shutdown, on the host and
# guest kernels. Two seconds later nothing may be left, and every run.db must pass an integrity check.

# Use private namespaces and private temporary directories, so that all they contain is from this test.
[ "$(id -u)" = 0 ] || { echo "skipped: needs root" && exit 77; }
[ -n "${GN_ALONE:-}" ] || GN_ALONE=1 exec unshare --net --pid --fork --mount-proc "$0" "$@"
# The checkout may be below one of those directories, so keep it visible with a bind mount.
checkout=$(cd "$(dirname "$0")/../.." && pwd)
mount --bind "$checkout" /mnt
for place in /tmp /var/tmp /dev/shm; do mount -t tmpfs -o mode=1777 none $place; done
if [ ! -e "$checkout/tests" ]; then
	mkdir -p "$checkout"
	mount --bind /mnt "$checkout"
fi
umount /mnt
cd "$checkout" || exit 1
. "$checkout/tests/lib.sh"
need_guest
cd "$work" || exit 1
export HOME=$work/home
mkdir "$HOME"
seed=${SEED:-$RANDOM}
RANDOM=$seed
echo "# SEED=$seed"

cat > native.yaml <<'Y'
name: native
duration: 1500ms
nodes: [{name: n, count: 150}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
schedule: [{at: 0s, memory: 64m, node: n1}]
gossip: {period: 50ms}
events: [{at: 100ms, from: n1, repeat: 5, every: 100ms}]
Y
cat > guest.yaml <<'Y'
name: guest
duration: 1500ms
nodes: [{name: n, count: 30}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 5ms}]
gossip: {period: 50ms}
events: [{at: 100ms, from: n1, repeat: 5, every: 100ms}]
Y

# List everything that a crash could leave behind, one item per line.
left_behind() {
	local processes
	processes=$(ps -eo args= --sort pid)
	grep -v -e "$0" -e '^ps ' -e mark-namespaces <<<"$processes"
	ip -o link | awk '{ print "interface", $2 }'
	sed 's/^[0-9]* [0-9]* /mount /' /proc/self/mountinfo | sort
	for pid in "${pids[@]}"; do
		find /sys/fs/cgroup -maxdepth 2 -name "gossipnet-$pid-*" -newer "$work/native.yaml" 2>/dev/null
	done
	find /tmp /var/tmp /dev/shm -path "$checkout" -prune -o ! -path "$work/run-*" ! -path "$work/*.yaml" -print | sort
	ip netns list
}
# The marker gives the runs' network namespaces an ID, which disappears when the kernel frees the namespace.
namespaces() { ip netns list-id | wc -l; }

coproc marker { exec "$top/tests/tools/mark-namespaces.py" >"$work/run-marked"; }
pids=()
before=$(left_behind)
leaks=0 late=0
for batch in $(seq 10); do
	pids=()
	for i in 1 2 3 4 5; do
		kind=native
		[ $((i % 2)) = 0 ] || kind=guest
		[ "$batch" -gt 5 ] || { [ $i != 1 ] || kind=native; }
		which=host
		[ $kind = native ] || which=uml
		"$GN" run $kind.yaml -q --kernel $which -o "run-$batch-$i" >/dev/null 2>&1 &
		pids+=($!)
	done
	# Kill the first five batches during boot and setup, and the other five while they run or shut down.
	digit=10
	if [ "$batch" -gt 5 ]; then
		digit=4
		for _ in $(seq 300); do
			[ "$(find . -name run.db -path "./run-$batch-*" | wc -l)" -lt 5 ] || break
			sleep 0.1
		done
	fi
	{ # suppress the shell's "Killed" messages
	for pid in "${pids[@]}"; do
		sleep "0.$((RANDOM % digit))$((RANDOM % 10))"
		kill -9 "$pid" 2>/dev/null || late=$((late + 1))
	done
	wait "${pids[@]}"
	} 2>/dev/null
	end=$((${EPOCHREALTIME//[.,]/} + 2000000))
	while [ "${EPOCHREALTIME//[.,]/}" -lt $end ] && [ "$(left_behind 2>&1)" != "$before" ]; do sleep 0.05; done
	after=$(left_behind)
	if [ "$after" != "$before" ]; then
		leaks=$((leaks + 1))
		diff <(echo "$before") <(echo "$after") | head -20
	fi
done
same "batches of five that left something" "$leaks" 0
within "runs out of 50 that had already exited" "$late" 0 25
echo >&"${marker[1]}"
wait
within "network namespaces that the runs were seen to have" "$(<run-marked)" 500 5000
for _ in $(seq 600); do [ "$(namespaces)" != 0 ] || break; sleep 0.1; done
same "of which are left" "$(namespaces)" 0
# A run that was killed during schema creation leaves a database without tables.
dbs=0 broken=0 rows=0
for db in run-*/run.db; do
	[ -e "$db" ] || continue
	dbs=$((dbs + 1))
	[ "$(sql "$db" 'PRAGMA integrity_check')" = ok ] || broken=$((broken + 1))
	rows=$((rows + $(sql "$db" 'SELECT count(*) > 0 FROM arrival' 2>/dev/null || echo 0)))
done
within "databases created" $dbs 25 50
within "databases with arrivals" $rows 15 50
same "corrupt databases" $broken 0
finish
