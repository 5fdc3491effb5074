#!/bin/bash
# SPDX-License-Identifier: MIT
# A run in virtual time ends, whatever its programs do, and nothing on the wall clock can steer it.
. "$(dirname "$0")/lib"

pair "sleep 1; exec awk 'BEGIN { while (1) ; }'" >spins.yaml
virtual spins spins.yaml
same "a loop without system calls: exit status" $? 1
has "a loop without system calls is named" "$(<spins.log)" 'node a: the process awk has computed for five seconds'
within "the run ends at once (ms)" "$(sql spins/run.db "SELECT value / 1e6 FROM meta WHERE key = 'ended_ns'")" 900 1100
replays "that failure" spins
pair "exec awk 'BEGIN { while (1) ; }'" >early.yaml
virtual early early.yaml --set 'nodes.a.ready={port: 80}'
has "such a loop during the start is named" "$(<early.log)" 'node a: the process awk has computed'
pair "exec /usr/bin/python3 -Sc 'import signal; signal.signal(15, lambda *_: any(iter(int, 1))); signal.pause()'" >late.yaml
virtual late late.yaml
same "such a loop during the stop: exit status" $? 1
same "such a loop during the stop is named once" "$(grep -c '^gossipnet: node a: the process python3 has computed' late.log)" 1
same "so is the one during the run" "$(grep -c '^gossipnet: node a: the process awk has computed' spins.log)" 1

for wait in pass 'os.getppid()' 'os.sched_yield()'; do
	pair "/usr/bin/python3 -Sc 'import os, time; end = time.time() + 0.2; exec(\"while time.time() < end: $wait\")'; echo done; sleep 9" >polls.yaml
	rm -rf polls
	virtual polls polls.yaml
	same "a loop of $wait that waits for the clock ends" "$? $(output polls)" "0 done"
done

# Each call costs a microsecond of virtual time, and tens of milliseconds of real time.
pair 'sleep 1; echo begun; exec dd if=/dev/zero of=/dev/null bs=100M' 1h >busy.yaml
virtual busy busy.yaml --set real_time_limit=5s
same "a loop of slow system calls: exit status" $? 1
has "that loop is named" "$(<busy.log)" 'used up its 5s of real time at [.0-9]+ m?s, [0-9]+ % of it for the process dd in node a;'
has "explain names it too" "$(gn explain busy 2>&1)" 'for the process dd'
has "a whole replay is refused" "$(gn replay busy 2>&1)" 'ended at its limit of real time.* use --at [0-9]+ms or earlier'
has "replay --at works" "$(gn replay busy --at 500ms 2>&1)" '^replay: stopped'
virtual busy-start busy.yaml --set real_time_limit=3s --set 'nodes.a.ready={port: 80}'
has "such a loop during the start is named" "$(<busy-start.log)" 'real time before time zero, .* the process dd in node a'
pair 'while :; do /bin/true; done' 1h >forks.yaml
virtual forks forks.yaml --set real_time_limit=3s
has "so is a loop of short processes" "$(<forks.log)" 'used up its 3s .* the process (true|sh) in node a'
timeout 50 "$GN" hunt busy.yaml --virtual-time --set duration=2s --set real_time_limit=1h --for 6s -o hunted >hunted.log 2>&1
check "a hunt does not wait for such a run" test $? != 124

pair 'while sleep 0.01; do :; done' 999m >endless.yaml
"$GN" run endless.yaml --virtual-time -q -o interrupted 2>/dev/null &
run=$!
wait_for_start $run
has "exec is refused" "$(gn exec interrupted a -- true 2>&1)" 'the run is in virtual time'
has "a manual fault is refused" "$(gn fault interrupted kill a 2>&1)" 'the run is in virtual time'
kill -TERM $run
wait $run
same "an interrupt keeps the result" "$(sql interrupted/run.db "SELECT value FROM meta WHERE key = 'ended_by'")" interrupt
has "its replay is refused" "$(gn replay interrupted 2>&1)" 'is incomplete'

for name in endless spins; do
	"$GN" run $name.yaml --virtual-time -q -o killed-$name 2>/dev/null &
	run=$!
	wait_for_start $run
	mapfile -t processes < <(descendants $run)
	within "$name: the guest's processes" ${#processes[@]} 5 99
	kill -KILL $run
	wait $run 2>/dev/null
	check "$name: kill -9 leaves no process" await prints '' still_run "${processes[@]}"
done
finish
