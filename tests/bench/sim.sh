#!/bin/bash
# SPDX-License-Identifier: MIT
# Compare the simulator with hand-written loops that each implement one model. Report the CPU time as a
# multiple of the loop's, and the memory per node. The runs with 10^7 members need 1 GiB, and a minute when
# they use the event queue. To skip them, run: tests/bench/sim.sh 6
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
largest=${1:-7}
bench=$top/build/plain/tests/bench

topology() { # CLOCK DELAY
	cat <<Y
duration: 60s
until: informed
log: coverage
nodes: [{name: n, count: 2}]
gossip: {protocol: push-pull, period: 1s, clock: $1}
network: {delay: $2}
events: [{at: 0s, from: n1}]
Y
}
topology rounds 0ms >rounds.yaml
topology periodic 100ms >events.yaml
# The same rounds with both forms of `forget`. The first run ends before any member forgets.
topology 'rounds, forget: {after: 255}' 0ms >forgetting.yaml
topology 'rounds, forget: {lost_interest: 0.1}' 0ms >losing-interest.yaml
# With `memory`, the rounds go through the protocol's own code instead of the fast path for the simplest runs.
topology 'rounds, memory: true' 0ms >remembering.yaml

# measured COMMAND...: print the CPU seconds of all threads, the peak memory in KiB, and the wall-clock
# seconds.
measured() {
	rm -rf result
	python3 - "$@" <<'P'
import os, sys, time
printed = [(os.POSIX_SPAWN_OPEN, 1, "/dev/null", os.O_WRONLY, 0)]
began = time.monotonic()
pid = os.posix_spawn(sys.argv[1], sys.argv[1:], os.environ, file_actions=printed)
_, status, used = os.wait4(pid, 0)
if status == 0:
    print(f"{used.ru_utime + used.ru_stime:.6f} {used.ru_maxrss} {time.monotonic() - began:.6f}")
P
}
# beside MODEL LOOP MEMBERS TIMES BYTES: check that the simulator needs at most TIMES the CPU time of LOOP and
# BYTES per node. The two alternate because background load varies, and the pair with the median ratio counts.
beside() {
	local model=$1 loop=$2 n=$3 times=$4 bytes=$5 seconds kib wall loop_seconds events line
	for _ in 1 2 3 4 5 6 7; do
		measured "$bench/$loop" "$n" 1
		measured "$GN" sim "$model.yaml" -q -o result --set "nodes.n.count=$n"
	done | paste -d ' ' - - | awk '{ printf "%.3f %s %s %s %s\n", $4 / $1, $1, $4, $5, $6 }' | sort -n >pairs
	read -r _ loop_seconds seconds kib wall < <(sed -n 4p pairs)
	events=$(sql result/run.db "SELECT sum(value) FROM meta WHERE key IN ('calls', 'datagrams')")
	line=$(awk -v s="$seconds" -v l="$loop_seconds" -v k="$kib" -v n="$n" -v e="$events" \
		'BEGIN { printf "%.2f %.1f %.1f", s / l, k * 1024 / n, s * 1e9 / e }')
	read -r ratio per_node per_event <<<"$line"
	echo "# $model, $n members: $wall s of wall time; $seconds s of processor time, $loop $loop_seconds s: $ratio times; $per_node bytes per node; $per_event ns per call or datagram; all ratios: $(cut -d ' ' -f 1 pairs | paste -s -d ' ')"
	within "$model, $n members: times the processor time of $loop" "$ratio" 0 "$times"
	within "$model, $n members: bytes per node" "$per_node" 0 "$bytes"
}

beside rounds sim_rounds_loop 1000000 1.0 32
beside rounds sim_times_loop 1000000 2.5 32
beside forgetting sim_rounds_loop 1000000 2 32
beside losing-interest sim_rounds_loop 1000000 2 32
beside remembering sim_rounds_loop 1000000 8 64
beside events sim_events_loop 1000000 0.35 200
at_million=$per_event
# From 10^5 to 10^6 members, log n grows by a fifth and the data outgrows the CPU caches. Nothing else may
# raise the cost per exchange or datagram.
beside events sim_events_loop 100000 3 300
within "a call or datagram among 10^6 beside 10^5 members" "$(awk -v a="$at_million" -v b="$per_event" 'BEGIN { print a / b }')" 0 1.5
if [ "$largest" -ge 7 ]; then
	beside rounds sim_rounds_loop 10000000 1.0 32
	/usr/bin/time -o time -f '%U %S %M' "$GN" sim events.yaml -q -o large --set nodes.n.count=10000000
	same "events, 10000000 members: carried out" $? 0
	same "events, 10000000 members: all are informed" "$(sql large/run.db 'SELECT informed FROM spread')" 10000000
	within "events, 10000000 members: GiB" "$(awk '{ print $3 / 1048576 }' time)" 0 8
fi
finish
