#!/bin/bash
# SPDX-License-Identifier: MIT
# disturb.sh [NAME...]: interfere with a live run by stopping, starving, freezing or renicing its processes,
# locking its database or filling its disk. Either the result must still be correct, or the run must not be
# called valid and must name the cause. No cgroup may be left behind. Without arguments, all cases run, which
# takes a few minutes. tests/net/disturbed*.sh run the most important ones.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1

cat >host.yaml <<'Y'
duration: 4s
nodes: [{name: n, count: 8}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 100ms}
events: [{at: 200ms, from: n1, repeat: 9, every: 300ms}]
Y
sed 's/lan\]}/lan], delay: 10ms}/' host.yaml >uml.yaml
sed '$a schedule: [{at: 100ms, cpu: 50%, node: n2}]' host.yaml >limited.yaml
sed 's/^duration.*/duration: 9s/' host.yaml >long.yaml
sed 's/^duration.*/duration: 10s/; s/repeat: 9/repeat: 30/' uml.yaml >links.yaml # tc is slow in the guest
cat uml.yaml - >faults.yaml <<'Y'
schedule:
  - {at: 300ms, pause: n3, for: 1s}
  - {at: 300ms, cpu: 2%, node: n4, for: 1500ms}
  - {at: 400ms, down: [n5, lan], for: 800ms}
  - {at: 500ms, set: [n6, lan], delay: 300ms, for: 1s}
Y
sed '$a schedule: [{at: 2s, pause: n8, for: 100ms}]' host.yaml >late.yaml

# ---- parts of a run ----

# Print the children of a process. Uses only shell builtins, because starting programs is slow under load.
children() {
	local all=
	[ ! -e "/proc/$1" ] || read -r all <"/proc/$1/task/$1/children"
	echo "$all"
}
# Print the PID of the run's child with this process name, such as a node on the host kernel.
node() {
	local name
	for child in $(children "$pid"); do
		read -r name <"/proc/$child/comm"
		if [ "$name" = "$1" ]; then echo "$child"; fi
	done
}
# Print the PID of the process that removes the cgroups after the run. It is the only session leader among the
# run's children.
cgroup_cleaner() {
	for child in $(children "$pid"); do
		read -r _ _ _ _ _ session _ <"/proc/$child/stat"
		if [ "$session" = "$child" ]; then echo "$child"; fi
	done
}
# Print the PIDs of the guest's guard, which is a child of the run, and of the guest kernel below it.
guest_guard() { children "$pid" | cut -d ' ' -f 1; }
guest() { children "$(guest_guard)" | cut -d ' ' -f 1; }
# stop_for SECONDS PID...: stop the processes for that long. An argument may contain several PIDs.
stop_for() {
	local seconds=$1
	read -ra pids <<<"$(xargs <<<"${*:2}")"
	kill -STOP "${pids[@]}"
	sleep "$seconds"
	kill -CONT "${pids[@]}"
}
all="n1 n2 n3 n4 n5 n6 n7 n8"
# group CONTROLLER FILE VALUE PID: create a cgroup, write VALUE to its FILE, and move the process into it.
group() {
	local mount=/sys/fs/cgroup/$1/disturb-$$
	mkdir "$mount" 2>/dev/null || return
	echo "$3" >"$mount/$2"
	echo "$4" >"$mount/cgroup.procs"
	groups+=("$mount")
}
groups=()
clean_up() {
	end_loops
	[ ${#groups[@]} = 0 ] || rmdir "${groups[@]}" 2>/dev/null
	groups=()
	mountpoint -q "$work/run" && umount -l "$work/run"
}
trap 'clean_up; rm -rf "$work"' EXIT

# ---- one disturbance ----

# try NAME FILE WANTED: call the function NAME while FILE.yaml runs. WANTED is an extended regular expression
# for the run's status, messages and verdict, or "nothing" if the run must be unaffected.
try() {
	local name=$1 file=$2 wanted=$3 status output others
	[ -z "$names" ] || [[ " $names " = *" $name "* ]] || return
	rm -rf run
	[ "$name" != disk_full ] || { mkdir run && mount -t tmpfs -o size=256k none run; }
	timeout -k 5 60 "$GN" run "$file.yaml" -q -o run --kernel "$(grep -q delay "$file.yaml" && echo uml || echo host)" 2>output &
	local shell=$!
	for _ in $(seq 300); do
		[ "$(sqlite3 -readonly run/run.db 'SELECT count(*) > 0 FROM event' 2>/dev/null)" != 1 ] || break
		sleep 0.1
	done
	pid=$(children $shell | tr -d ' ')
	"$name" >/dev/null 2>&1
	wait $shell
	status=$?
	others=$(find /sys/fs/cgroup -name "gossipnet-$pid-*")
	clean_up
	output="status $status: $(cat output) $([ ! -e run/run.db ] || "$GN" fidelity run 2>&1 | grep ^verdict:)"
	[ -z "$others" ] || not_ok "$name: left $others"
	if [ "$wanted" != nothing ]; then
		has "$name" "$output" "$wanted"
		return
	fi
	same "$name: no problem is reported" "$(sed -E 's/^status [03]:.*verdict: .*//' <<<"$output")" ""
	same "$name: no node is lost" "$(sql run/run.db "SELECT verdict FROM fidelity WHERE what = 'nodes_lost'")" valid
	is_valid "$name" run/run.db
	same "$name: every node receives every event" "$(sql run/run.db 'SELECT count(*), min(informed) FROM spread')" "9|8"
}

# No interference: scheduled faults must not count as a disturbance.
undisturbed() { :; }

# ---- nodes ----

node_stopped() { stop_for 1.5 "$(node n3)"; }
node_stopped_to_the_end() { kill -STOP "$(node n3)"; }
node_woken_after_the_end() { stop_for 4.3 "$(node n3)"; }
nodes_stopped() { stop_for 1 "$(for n in $all; do node "$n"; done)"; }
node_killed() { kill -KILL "$(node n3)"; }
node_terminated() { kill "$(node n3)"; }
node_frozen() {
	group freezer freezer.state THAWED "$(node n3)"
	echo FROZEN >"${groups[0]}/freezer.state"
	sleep 1.5
	echo THAWED >"${groups[0]}/freezer.state"
}
node_starved() {
	group cpu cpu.cfs_period_us 1000000 "$(node n3)"
	echo 1000 >"${groups[0]}/cpu.cfs_quota_us"
}
node_reniced() { renice 19 "$(node n3)"; }
node_idle_class() {
	start_loops
	chrt -i -p 0 "$(node n3)"
	sleep 2
}
nodes_on_one_cpu() {
	start_loops
	for n in $all; do taskset -p 1 "$(node "$n")"; done
	sleep 2
}

# ---- the network ----

node_unplugged() { "$GN" exec run n3 -- ip link set eth0 down; }
# shellcheck disable=SC2016
node_blackholed() { "$GN" exec run n3 -- sh -c 'ip route add blackhole "$(getent hosts n4 | cut -d " " -f 1)"'; }
links_slower() { "$GN" exec run n1 -- tc qdisc replace dev eth0 root netem delay 629ms limit 1000; }
links_unshaped() { for n in n1 n2; do "$GN" exec run "$n" -- tc qdisc del dev eth0 root; done; }
links_lossy() { "$GN" exec run n1 -- tc qdisc replace dev eth0 root netem delay 10ms loss 60% limit 1000; }

# ---- the main process, which runs the collector ----

main_stopped() { stop_for 1.5 "$pid"; }
main_late() { stop_for 2 "$pid"; }
main_killed() { kill -KILL "$pid"; }
main_terminated() { kill "$pid"; }
main_reniced() { renice 19 "$pid"; }

# ---- the process that writes run.db ----

writer_stopped() { stop_for 1.5 "$(node 'run.db writer')"; }
writer_stopped_to_the_end() {
	kill -STOP "$(node 'run.db writer')"
	sleep 5
	kill -CONT "$(node 'run.db writer')"
}
writer_file_size_limited() { prlimit --pid "$(node 'run.db writer')" --fsize=20000; }
writer_killed() { kill -KILL "$(node 'run.db writer')"; }

# ---- the process that removes control groups ----

cgroup_cleaner_killed() { kill -KILL "$(cgroup_cleaner)"; }
cgroup_cleaner_stopped() { kill -STOP "$(cgroup_cleaner)"; }

# ---- the guest ----

guest_stopped() { stop_for 1.5 "$(guest)"; }
guest_killed() { kill -KILL "$(guest)"; }
guest_guard_killed() { kill -KILL "$(guest_guard)"; }
guest_guard_stopped() { stop_for 1.5 "$(guest_guard)"; }
guest_host_side_stopped() { stop_for 1.5 "$pid"; }

# ---- the result ----

database_read() { sqlite3 -readonly run/run.db 'BEGIN; SELECT count(*) FROM arrival' '.shell sleep 1.5' 'COMMIT'; }
database_locked() { sqlite3 run/run.db '.timeout 5000' 'BEGIN IMMEDIATE' '.shell sleep 1' 'COMMIT'; }
database_locked_for_long() { sqlite3 run/run.db '.timeout 5000' 'BEGIN IMMEDIATE' '.shell sleep 7' 'COMMIT'; }
database_locked_to_the_end() { sqlite3 run/run.db '.timeout 5000' 'BEGIN IMMEDIATE' '.shell sleep 14' 'COMMIT'; }
database_deleted() { rm run/run.db; }
directory_moved() { mv run moved-$$; }
disk_full() { head -c 300k /dev/zero >run/filler; }

names=$*
# On a very busy machine, the run ends before the stopped process is resumed.
stalled='stalled for .* without a scheduled pause \(n[0-9]|its process did not respond at the end'
try undisturbed faults nothing
try node_stopped host "$stalled"
try node_stopped_to_the_end host 'n3: its process did not respond at the end'
try node_woken_after_the_end host "$stalled"
try nodes_stopped host "$stalled"
try node_killed host 'n3: its process was killed by signal 9'
try node_terminated host 'n3: its process exited unexpectedly'
try node_frozen host "$stalled"
try node_starved host "$stalled"
try node_reniced host nothing
try node_idle_class host 'verdict: (suspect|invalid): the machine had no idle CPU'
try nodes_on_one_cpu host 'verdict: (suspect|invalid): the machine had no idle CPU'
try node_unplugged host 'verdict: invalid: .*(were lost outside the links|could not be sent because the node.s kernel refused)'
try node_blackholed host 'verdict: invalid: .*could not be sent because the node.s kernel refused'
try links_slower links 'verdict: invalid: .*datagram delay (differed from|exceeded) the configured delay'
try links_unshaped links 'verdict: invalid: .*before the minimum delay of their links'
try links_lossy links 'verdict: (suspect|invalid): .*differed from the configured loss'
try main_stopped host nothing
try main_late late 'a scheduled action was late by'
try main_killed host 'verdict: none: the run was killed'
try main_terminated host 'interrupted; the data recorded so far was kept'
try main_reniced host nothing
try writer_stopped host nothing
try writer_stopped_to_the_end host nothing
try writer_file_size_limited host 'cannot write [^ ]*run\.db: File too large'
try writer_killed host 'status 1: .*run\.db'
try cgroup_cleaner_killed limited nothing
try cgroup_cleaner_stopped limited nothing
try guest_stopped uml "$stalled"
try guest_killed uml 'status 1: .*guest'
try guest_guard_killed uml 'status 1: .*guest'
try guest_guard_stopped uml nothing
try guest_host_side_stopped uml nothing
try database_read host nothing
try database_locked host nothing
try database_locked_for_long long nothing
try database_locked_to_the_end host 'the database is locked by another program'
try database_deleted host 'was moved or deleted during the run'
try directory_moved host 'was moved or deleted during the run'
try disk_full host 'the disk is full'
finish
