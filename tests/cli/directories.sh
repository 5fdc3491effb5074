#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: real-time
# Result directories: `latest` points to the newest run even if the clock was set back, and a run stops if its
# directory is moved or deleted.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

printf 'nodes: [{name: n, count: 2}]\nevents: [{at: 0s}]\n' >t.yaml
gn sim t.yaml -q
# Pretend that the clock was ahead during the first run and has been corrected since.
mv results/t/2* results/t/29991231T235959Z-1
ln -sfn 29991231T235959Z-1 results/t/latest
gn sim t.yaml -q
has "latest after the clock was set back" "$(readlink results/t/latest)" '^20'
# Runs that start in the same second differ only in the seed in their names.
for seed in 10 9; do gn sim t.yaml -q --seed $seed; done
has "the later one of two runs in a second" "$(readlink results/t/latest)" 'Z-9$'
same "a topology's file stands for its latest run" "$(gn fidelity t.yaml 2>&1)" "$(gn fidelity t)"

sed '/^name:/d' t.yaml >null.yaml
gn sim null.yaml -q
check "a file may be called null.yaml" gn plan results/null/latest/topology.yaml -q
gn sim t.yaml -q --set name=опыт-1
same "a topology's name may have any script" "$(sql results/опыт-1/latest/run.db "SELECT value FROM meta WHERE key = 'name'")" опыт-1
check "commands find its result by that name" gn plot опыт-1 -q -o plot.svg
echo '{name: ряд, topology: t.yaml, seeds: 2}' >s.yaml && gn study s.yaml -q
check "a study's name may have any script too" test -s results/ряд/study.db
has "but no character that reorders text" "$(gn validate t.yaml --set name=$'a\u202eb' 2>&1)" 'may contain only letters'
has "a node's name is a host name" "$(gn validate t.yaml --set 'nodes=[{name: узел, count: 2}]' 2>&1)" 'only ASCII letters'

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
	began=$SECONDS
	check "$how: the run ends by itself" await [ ! -e /proc/$pid ]
	lasts "$how: soon, s" $((SECONDS - began)) 0 5
	kill $pid 2>/dev/null
	wait $pid
	same "$how: exit status" $? 1
	has "$how: why" "$(cat said)" 'there/run\.db was moved or deleted during the run'
done
same "the moved database is intact" "$(sql elsewhere/run.db 'PRAGMA integrity_check')" ok
has "fidelity explains why an unfinished run has no verdict" "$(gn fidelity elsewhere)" \
	'^verdict: none: the run (was killed|ended before)'
finish
