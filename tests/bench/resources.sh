#!/bin/bash
# SPDX-License-Identifier: MIT
# Measure what recording resources and traffic costs, side by side with "resource_interval: 0s": CPU time with
# 300 nodes, setup time, the shaper's throughput and the fidelity of gossip. Needs an idle machine and takes
# five minutes. Arguments select parts: cpu, gossip, throughput or setup.
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work"
cd "$work" || exit 1
off=(--set resource_interval=0s)

# lan NAME DURATION NODE-KEYS [LINK-KEYS]: write NAME.yaml, the group n on one switch.
lan() {
	cat >"$1.yaml" <<-Y
		duration: $2
		nodes: [{name: lan, kind: switch}, {name: n, $3}]
		links: [{between: [n, lan], ${4:-}}]
	Y
}
# run NAME [OPTION...]: replace this shell by a run of NAME.yaml into the directory out.
run() { rm -rf out && exec "$GN" run "$1.yaml" -q --no-report --kernel host -o out "${@:2}" >/dev/null 2>&1; }
value() { sql out/run.db "$1"; }
meta() { value "SELECT value FROM meta WHERE key = '$1'"; }

# own_cpu PID: print the CPU time in ns of the main process, the writer and the sampler of a run, and the
# time.
own_cpu() {
	local pid
	for pid in "$1" $(pgrep -P "$1" 'writer|sampler'); do cat "/proc/$pid/schedstat"; done |
		awk -v now="$(date +%s%N)" '{ sum += $1 } END { printf "%.0f %s\n", sum, now }'
}
# own_share NAME [OPTION...]: print the percentage of one CPU that those processes take during a run.
own_share() {
	local before
	run "$@" &
	wait_for_start $!
	sleep 2
	before=$(own_cpu $!)
	sleep 10
	echo "$before $(own_cpu $!)" | awk '{ printf "%.2f\n", 100 * ($3 - $1) / ($4 - $2) }'
	kill -TERM $! && wait $!
}
# send_cost [OPTION...]: print the CPU time in ns that a datagram costs its sender, in whose system call the
# kernel also fills the packet ring.
send_cost() {
	(run flood "$@")
	value "SELECT output FROM command"
}

part_cpu() {
	local with without packet rate
	cat >flood.py <<-'P'
		import socket, time
		s, to, times = socket.socket(type=socket.SOCK_DGRAM), (socket.gethostbyname("n2"), 9), []
		for _ in range(40):
		    began = time.thread_time_ns()
		    for _ in range(5000):
		        s.sendto(bytes(100), to)
		    times.append(time.thread_time_ns() - began)
		print(min(times) // 5000)
	P
	lan flood 60s "count: 2"
	printf 'until: done\nschedule: [{node: n1, run: /usr/bin/python3 flood.py}]\n' >>flood.yaml
	with=$(send_cost) without=$(send_cost "${off[@]}")
	packet=$((with > without ? with - without : 0))
	echo "sending a datagram: $with ns, without sampling $without ns"
	lan gossip 60s "count: 300"
	echo "gossip: {period: 200ms}" >>gossip.yaml
	lan programs 60s "count: 300, command: 'ping -qi 0.2 n1; true'"
	for name in gossip programs; do
		without=$(own_share "$name" "${off[@]}") with=$(own_share "$name")
		rate=$(value "SELECT sum(packets) * 1000000000 / max(t_ns) FROM traffic")
		echo "$with $without $rate $packet $(meta resource_interval_max_ns)" | awk -v name="$name" '{
			printf "300 nodes, %s, %d packets/s, a sample every %g s: %.2f %% of one CPU", name, $3, $5 / 1e9,
				$1 - $2 + $3 * $4 / 1e7
			printf " (own processes %s %%, without sampling %s %%; kernel %.2f %%)\n", $1, $2, $3 * $4 / 1e7 }'
	done
}

# compare TITLE NAME QUERY: print the query's answer for runs with and without sampling.
compare() {
	(run "$2")
	echo "$1, with sampling:    $(value "$3")"
	(run "$2" "${off[@]}")
	echo "$1, without sampling: $(value "$3")"
}

part_gossip() {
	lan large 15s "count: 1000" "delay: 10ms"
	echo "gossip: {period: 1s}" >>large.yaml
	compare "1000 gossiping nodes" large "SELECT group_concat(key || ' ' || value, ', ') || ', rows of traffic ' ||
		(SELECT count(*) FROM traffic) FROM meta
		WHERE key IN ('verdict', 'timer_lateness_p99_ns', 'resource_interval_max_ns') OR key LIKE 'traffic%'"
}

part_throughput() {
	lan stream 60s "count: 2, command: iperf3 -s, ready: {port: 5201}" "delay: 100us"
	cat >>stream.yaml <<-'Y'
		until: done
		schedule: [{node: n1, run: "iperf3 -f m -t 3 -c n2 | grep -o '[0-9.]* Mbits/sec.*receiver'"}]
	Y
	for _ in 1 2 3; do
		compare "one TCP stream through the shaper" stream "SELECT substr(output, 1, instr(output, '/') + 3) ||
			ifnull(', missed ' || (SELECT value FROM meta WHERE key = 'traffic_missed_packets'), '') FROM command"
	done
}

part_setup() {
	for count in ${COUNTS:-1000 10000}; do
		lan setup 100ms "count: $count"
		echo "gossip: {period: 10s}" >>setup.yaml
		compare "$count nodes" setup "SELECT 'ready after ' || (value / 1000000) || ' ms' FROM meta WHERE key = 'ready_ns'"
	done
}

[ $# -gt 0 ] || set -- cpu gossip throughput setup
for part; do "part_$part"; done
finish
