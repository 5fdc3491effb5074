#!/bin/bash
# SPDX-License-Identifier: MIT
# In virtual time, a change of the clock moves each wait to the millisecond, and the run repeats exactly.
. "$(dirname "$0")/lib"
. "$top/tests/static/deadlines.sh"

waits_topology 'command: [./static, 2000], faults: clock' >tracer.yaml
waits_topology 'command: [./dynamic, 2000], faults: preload' >library.yaml
for name in tracer library; do
	virtual $name $name.yaml
	same "$name: exit status" $? 0
	compare_waits $name $name 10
	replays $name $name
done

for faults in clock preload; do
	corner_topology "faults: $faults" >$faults.yaml
	virtual $faults $faults.yaml
	same "corners with faults: $faults: exit status" $? 0
done
compare_corners "virtual time" clock preload

timers_topology ./static 'faults: clock' >tracer.yaml
timers_topology ./dynamic 'faults: preload' >library.yaml
for name in tracer library; do
	virtual timers-$name $name.yaml
	same "timers, $name: exit status" $? 0
	compare_timers $name timers-$name 10
done
finish
