#!/bin/bash
# SPDX-License-Identifier: MIT
# Usage: triggers.sh [RUNS]
# Measure in how many runs a trigger on the nth sync hits that call, and how long after a line of output a
# fault is in effect. The default of 100 runs takes about a minute.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 777 .
runs=${1:-100}

# The writer appends and syncs one byte at a time, as fast as it can.
cat >writer.py <<'P'
import os
fd = os.open("/var/lib/log", os.O_WRONLY | os.O_CREAT)
while True:
    os.write(fd, b"x")
    os.fsync(fd)
P
hits=0
for ((run = 1; run <= runs; run++)); do
	cat >sync.yaml <<-Y
		network: {}
		until: done
		nodes: [{name: n, start: 1ms, command: exec python3 -S writer.py}]
		schedule: [{when: {sync: log, count: $((run + 1))}, power-off: n, lose: writes}]
	Y
	rm -rf sync
	gn run sync.yaml -q --no-report -o sync 2>/dev/null
	# The bytes before the call are durable, and exactly one more was written.
	[ "$(stat -c %s sync/nodes/n/var-lib/log) $(sql sync/run.db "SELECT sum(amount) FROM disk_damage")" != "$run 1" ] ||
		hits=$((hits + 1))
done
same "runs of $runs in which a power loss hits the nth sync" $hits "$runs"

# Each line has the time just before it was written, so the delay includes the pipe and the supervisor.
cat >talker.py <<'P'
import os, time
while True:
    time.sleep(0.023)
    os.write(1, b"now %d\n" % time.monotonic_ns())
P
for fault in "pause: n" "partition: [[n]]"; do
	cat >output.yaml <<-Y
		network: {}
		until: done
		nodes: [{name: n, command: exec python3 -S talker.py, ready: {output: now}}, {name: other}]
		schedule: [{when: {output: ^now}, $fault, for: 1ms, every: 60ms, repeat: $runs}]
	Y
	rm -rf output
	gn run output.yaml -q --no-report -o output 2>/dev/null
	# A line is read after it is written, so the smallest difference bounds the start of the run.
	mapfile -t delays < <(sql output/run.db "WITH line AS (SELECT t_ns, substr(line, 5) + 0 AS written FROM output)
		SELECT printf('%.2f', ((SELECT min(t_ns) FROM action WHERE what = '${fault%%:*}' AND t_ns >= f.t_ns)
		- written + (SELECT max(written - t_ns) FROM line)) / 1e6) FROM firing f JOIN line USING (t_ns)" | sort -n)
	n=${#delays[@]}
	echo "# $fault: $n firings; median ${delays[n / 2]} ms, 95th percentile ${delays[n * 95 / 100]} ms, maximum ${delays[-1]} ms"
	timing within "$fault: 95th percentile from the line to the fault, ms" "${delays[n * 95 / 100]}" 0 5
done
finish
