#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# A change of the clock reaches each kind of wait that is in progress, as on Linux, or the wait is a gap.
. "$(dirname "$0")/../lib.sh"
need_root
[ "$(uname -m)" = x86_64 ] || skip "needs x86-64"
cd "$work" || exit 1
chmod 777 .
. "$top/tests/static/deadlines.sh"
/usr/bin/python3 "$top/tests/tools/make-image.py" --program ./static app.tar >/dev/null

waits_topology 'command: [./static, 2000], faults: clock' >tracer.yaml
waits_topology 'command: [./dynamic, 2000], faults: preload' >library.yaml
waits_topology "image: 'docker-archive:$work/app.tar', command: [static, 2000], faults: clock" >container.yaml
# A container with one ID, in which a helper serves the filter, can have no disk faults.
sed '/disk: slow/d' container.yaml >one-id.yaml
for way in {tracer,library,container}" gn" {tracer,library,one-id}" as_user 0 gossipnet"; do
	read -r name command <<<"$way"
	$command run "$name.yaml" --no-report -q -o "$name-${command%% *}" >log 2>&1
	completed "$name, $command" $?
	compare_waits "$name, $command" "$name-${command%% *}" 250
done

for faults in clock preload; do
	corner_topology "faults: $faults" >$faults.yaml
	gn run $faults.yaml --no-report -q -o $faults >log 2>&1
	completed "corners with faults: $faults" $?
done
compare_corners live clock preload

timers_topology ./static 'faults: clock' >tracer.yaml
timers_topology ./dynamic 'faults: preload' >library.yaml
timers_topology static "image: 'docker-archive:$work/app.tar', faults: clock" >one-id.yaml
for way in {tracer,library}" gn" {library,one-id}" as_user 0 gossipnet"; do
	read -r name command <<<"$way"
	$command run "$name.yaml" --no-report -q -o "timers-$name-${command%% *}" >log 2>&1
	completed "timers, $name, $command" $?
	compare_timers "${name/one-id/tracer}" "timers-$name-${command%% *}" 250
done
finish
