#!/bin/bash
# SPDX-License-Identifier: MIT
# A study with both backends. The live runs come last, one at a time, and are evaluated like simulated runs.
# If the study is killed during a live run, nothing of that run remains and the study can be resumed.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
need_live

cat >both.yaml <<'Y'
backend: both
topology:
  until: informed
  duration: 20s
  nodes: [{name: n, count: 10}, {name: lan, kind: switch}]
  links: [{between: [n, lan], delay: 5ms}]
  gossip: {on: [n], period: 200ms}
  events: [{at: 200ms, from: n1, repeat: 3, every: 1200ms}]
seeds: 2
vary: {nodes.n.count: [5, 12]}
Y
"$GN" study both.yaml -q --shaper user -o "$work/study" 2>stderr &
pid=$!
await test -s study/live/run.db
await prints user peek study/live/run.db "SELECT value FROM meta WHERE key = 'shaper'"
mapfile -t family < <(descendants $pid)
within "processes of the study with a live run" ${#family[@]} 5 50
kill -9 $pid
wait $pid 2>/dev/null
same "killed in the first live run: runs" "$(sql study/study.db 'SELECT count(*) FROM run')" 4
same "the study records its shaper" "$(sql study/study.db "SELECT value FROM meta WHERE key = 'shaper'")" user
for _ in {1..10}; do
	[ -n "$(still_run "${family[@]}")" ] || break
	sleep 0.1
done
same "processes of the live run that remain after one second" "$(still_run "${family[@]}")" ""

gn study both.yaml -q -o study || not_ok "resuming: exit status $?"
db=study/study.db
same "runs" "$(sql $db "SELECT group_concat(backend || ' ' || n) FROM run JOIN point ON point.id = run.point
	JOIN series ON series.id = point.series ORDER BY run.id")" \
	"sim 5,sim 5,sim 12,sim 12,live 5,live 5,live 12,live 12"
same "leftover files of live runs" "$(cd study && find . -name 'live*')" ""
same "every event of every run has its times" "$(sql $db 'SELECT count(t_ns) FROM result')" $((8 * 3 * 4))
same "all runs ended when all nodes were informed" "$(sql $db 'SELECT group_concat(DISTINCT ended_by) FROM run')" informed
same "live runs with a recorded verdict" "$(sql $db "SELECT count(*) FROM metric WHERE key = 'suspect' AND value IN (0, 1)")" 4
suspect=$(sql $db "SELECT count(*) FROM metric WHERE key = 'suspect' AND value")
same "the report gives the number of suspect runs" "$(grep -c "^> The fidelity verdict is suspect for $suspect of 4 live runs" study/report.md)" $((suspect > 0))
same "only live runs have the metric suspect" "$(sql $db "SELECT count(*) FROM metric WHERE key = 'suspect'")" 4
for backend in sim live; do
	within "$backend: rounds until all nodes are informed" "$(sql $db "SELECT avg(rounds) FROM result JOIN run ON run.id = run
		JOIN point ON point.id = point JOIN series ON series.id = series WHERE backend = '$backend' AND quantile = 100")" 1 4
	within "$backend: datagrams" "$(sql $db "SELECT avg(value) FROM metric JOIN run ON run.id = run JOIN point ON point.id = point
		JOIN series ON series.id = series WHERE backend = '$backend' AND key = 'datagrams_per_node'")" 4 20
done

# Failure detection, live and simulated: a member is killed and later restarted.
cat >watched.yaml <<'Y'
backend: both
topology:
  duration: 10s
  nodes: [{name: n, count: 6}, {name: lan, kind: switch}]
  links: [{between: [n, lan], delay: 1ms}]
  gossip: {on: [n], protocol: swim, period: 300ms}
  schedule: [{at: 1s, kill: n3, for: 6s}]
seeds: 1
Y
gn study watched.yaml -q -o watched || not_ok "failure detection: exit status $?"
for run in 1 2; do
	metric() { sql watched/study.db "SELECT total(value) / $2 FROM metric WHERE run = $run AND key = '$1'"; }
	same "run $run: departures and returns" "$(metric departures 1) $(metric returns 1)" "1.0 1.0"
	within "run $run: seconds until the first member detects the failure" "$(metric detected_ns 1e9)" 1 5
	within "run $run: seconds until all members detect the failure" "$(metric all_detected_ns 1e9)" "$(metric detected_ns 1e9)" 5.9
	within "run $run: seconds until all members detect the restart" "$(metric back_ns 1e9)" 0.01 2.9
done
finish
