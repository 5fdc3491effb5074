#!/bin/bash
# SPDX-License-Identifier: MIT
# Where results are: `latest` is the newest run, whatever the clock said, and a folder that is taken away during
# a run is missed at once.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

printf 'nodes: [{name: n, count: 2}]\n' >t.yaml
gn sim t.yaml -q
# The clock was ahead when that run was made, and has been set right since.
mv results/t/2* results/t/29991231T235959Z-1
ln -sfn 29991231T235959Z-1 results/t/latest
gn sim t.yaml -q
has "latest after the clock was set back" "$(readlink results/t/latest)" '^20'
# Runs of one second are in the order of their seeds.
for seed in 10 9; do gn sim t.yaml -q --seed $seed; done
has "the later one of two runs in a second" "$(readlink results/t/latest)" 'Z-9$'
same "a topology's file stands for its latest run" "$(gn fidelity t.yaml 2>&1)" "$(gn fidelity t)"

cat >long.yaml <<'Y'
duration: 100m
nodes: [{name: n, count: 1000}]
gossip: {period: 10ms}
events: [{at: 0ms, repeat: 1000, every: 1s}]
Y
for how in "mv there elsewhere" "rm -r there"; do
	gn sim long.yaml -q -o there 2>said &
	pid=$!
	await prints 1 peek there/run.db 'SELECT count(*) > 0 FROM arrival'
	$how
	for _ in $(seq 50); do
		kill -0 $pid 2>/dev/null || break
		sleep 0.1
	done
	check "$how: the run ends by itself" [ ! -e /proc/$pid ]
	kill $pid 2>/dev/null
	wait $pid
	same "$how: exit status" $? 1
	has "$how: why" "$(cat said)" 'there/run\.db: the result was moved or deleted during the run'
done
same "what was moved is whole" "$(sql elsewhere/run.db 'PRAGMA integrity_check')" ok
has "a run without an end has no verdict, and fidelity says why" "$(gn fidelity elsewhere)" \
	'^verdict: none: the run (was killed|ended before)'
finish
