#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: real-time
# A study executes each run exactly once: after twenty kills, it ends with the same database as an
# undisturbed study. It records its builds, and its error messages give a remedy.
. "$(dirname "$0")/../lib.sh"
command -v strace >/dev/null || skip "needs the package strace"
cd "$work" || exit 1

cat >base.yaml <<'Y'
until: informed
duration: 100s
nodes: [{name: n, count: 100}]
gossip: {clock: rounds, period: 1s}
Y
cat >small.yaml <<'Y'
name: small
topology: base.yaml
seeds: 150
vary:
  nodes.n.count: [30, 300, 1000, 3000]
  gossip.protocol: [push, push-pull]
series:
  - {label: one call}
  - {label: on a graph, set: {gossip.overlay: k-regular}, vary: {nodes.n.count: [100, 5000]}, seeds: 30}
Y
runs=$((4 * 2 * 150 + 2 * 2 * 30))

# Print all tables except timing, sorted by key.
dump() {
	sqlite3 "$1" ".tables" | xargs -n 1 | grep -vx timing | sort | while read -r table; do
		echo "# $table"
		sqlite3 "$1" "SELECT * FROM $table ORDER BY 1, 2, 3" 2>/dev/null || sqlite3 "$1" "SELECT * FROM $table ORDER BY 1, 2"
	done
}

timing() { sql "$1/study.db" 'SELECT * FROM timing ORDER BY run'; }

# LeakSanitizer does not work in a traced process.
trace_writes=(strace -E "ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0" -o writes -e trace=pwrite64)
"${trace_writes[@]}" "$GN" study small.yaml -q || not_ok "an undisturbed study: exit status $?"
writes=$(grep -c ^pwrite64 writes)
same "an undisturbed study: runs" "$(sql results/small/study.db 'SELECT count(*) FROM run')" "$runs"
check "a report is written" [ -s results/small/report.md ]
same "it is one file" "$(cd results/small && echo study.db*)" "study.db"

# The database matches the manual.
page=$top/man/gossipnet-study.5
tables=$(sed -n '/^\.Sh TABLES/,/^\.Sh KEYS/s/^\.Ss //p' "$page" | sort | xargs)
same "tables" "$(sql results/small/study.db "SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name" | xargs)" "$tables"
for table in $tables; do
	same "columns of $table" "$(sql results/small/study.db "SELECT name FROM pragma_table_info('$table')" | xargs)" \
		"$(awk -v t="$table" '$1 == ".Ss" { on = $2 == t } $1 == ".Sh" { on = 0 }
			on && $1 == ".It" { gsub(/\.It Va | ,/, ""); print }' "$page" | xargs)"
done
cat >members.yaml <<'Y'
topology:
  duration: 30s
  nodes: [{name: n, count: 10}]
  gossip: {protocol: swim}
  schedule: [{at: 2s, kill: n7, for: 18s}, {at: 4s, kill: n9, for: 18s}]
seeds: 2
Y
gn study members.yaml -q || not_ok "a membership protocol: exit status $?"
sed 's/  schedule: .*/  schedule: [{at: 2s, partition: [[n1, n2, n3]], for: 8s}]/; s/30s/90s/' members.yaml >parted.yaml
gn study parted.yaml -q || not_ok "a partitioned network: exit status $?"
# tests/net/study.sh and tests/net/service.sh cover the keys that need live runs.
live_only='suspect|shaper|has_.*|(outage|downtime|latency_p..|agreement)_ns|error_rate|lost_writes|needless_elections'
live_only+='|stale.*|(nonlinearizable|diverged)_keys|missed_own_writes|nonmonotonic_reads|.*_values|refused_but_applied|not_.*'
# tests/cli/stream-report.py covers those of streams.
streams_only='duplicates|unreceived|canceled|queue_wait_ns|control_.*|sent_|Ns|Ar|kind'
# Only a study in virtual time stores this key.
virtual_only='time'
for table in meta metric; do
	same "keys of $table" "$(for study in small members parted; do
		sql results/$study/study.db "SELECT DISTINCT key FROM $table"
	done | sort -u | xargs)" \
		"$(awk -v t="${table^^}" '$1 == ".Sh" { on = $4 == t } on && /^\.It Dv/ { gsub(/\.It Dv | ,/, ""); print }' "$page" |
			xargs -n 1 | sort | grep -vxE "$live_only|$streams_only|$virtual_only" | xargs)"
done

# The failure detection metrics match the tables of the same run simulated separately.
sed -n 's/^  //p' members.yaml >alone.yaml
gn sim alone.yaml -q -o watched --seed 2 || not_ok "a run of it alone: exit status $?"
watched() { sql watched/run.db "SELECT printf('%.0f', $1) FROM $2"; }
metric() { sql results/members/study.db "SELECT printf('%.0f', value) FROM metric WHERE run = 2 AND key = '$1'"; }
same "killed or left" "$(metric departures) $(metric returns)" "2 2"
for pair in suspected_ns:suspected_ns detected_ns:first_ns all_detected_ns:t100_ns back_ns:back_ns; do
	same "${pair%:*}" "$(metric "${pair%:*}")" "$(watched "avg(${pair#*:})" detection)"
done
within "seconds until a death was known to all" "$(($(metric all_detected_ns) / 1000000))" 1000 18000
sed -n 's/^  //p' parted.yaml >parted-alone.yaml
gn sim parted-alone.yaml -q -o parted --seed 2 || not_ok "a run of it alone: exit status $?"
same "what a partition did" \
	"$(sql results/parted/study.db "SELECT printf('%.6f', value) FROM metric WHERE run = 2 AND key IN ('gone_across', 'healed_ns') ORDER BY key" | xargs)" \
	"$(sql parted/run.db "SELECT printf('%.6f %.6f', 1.0 * changed / beliefs, back_ns) FROM detection")"
same "false alarms" "$(metric false_alarms)" "$(watched "count(*)" false_alarm)"

sed -n '/^\.Sh EXAMPLES/,/^\.Ed/p' "$page" | grep -v '^\.' | tail -n +2 >query
check "the manual's query answers" [ -n "$(sqlite3 results/small/study.db <query)" ]

# A run of the study can be reproduced separately.
IFS='|' read -r run seed t100 <<<"$(sql results/small/study.db "SELECT run.id, run.seed, t_ns FROM result AS r JOIN run ON run.id = r.run
	JOIN point ON point.id = run.point JOIN series ON series.id = point.series
	WHERE n = 3000 AND label = 'one call, push' AND quantile = 100 ORDER BY run.id DESC LIMIT 1")"
gn sim base.yaml -q -o alone --seed "$seed" --set nodes.n.count=3000 --set gossip.protocol=push
same "run $run alone: T100" "$(sql alone/run.db 'SELECT t100_ns FROM spread')" "${t100%.0}"

# Kill the study at a random write within the next 4 % of all writes, independent of the machine's speed.
killed=0
for _ in {1..20}; do
	"${trace_writes[@]}" -e inject=pwrite64:signal=KILL:when=$((1 + RANDOM % (writes / 25))) \
		"$GN" study small.yaml -q -o again 2>>err &
	wait $!
	[ $? != 137 ] || killed=$((killed + 1))
	rm -rf copy
	cp -r again copy
	[ ! -s copy/study.db ] || timing copy >>there
done 2>/dev/null
same "times that it was killed" "$killed" 20
part=$(sql again/study.db 'SELECT count(*) FROM run')
within "runs that are there before the last start" "$part" 1 $((runs - 1))
gn study small.yaml -q -o again || not_ok "the last start: exit status $?"
same "no finished run is lost or repeated" "$(comm -23 <(sort -u there) <(timing again | sort) | wc -l)" 0
check "killed twenty times and left alone: the same database" cmp <(dump results/small/study.db) <(dump again/study.db)
same "no error messages" "$(cat err)" ""
same "killed twenty times: integrity" "$(sql again/study.db 'PRAGMA integrity_check')" ok
check "the reports are the same" cmp results/small/report.md again/report.md

# Repeating the command on a complete study executes no run.
timing again >after
gn study small.yaml -q -o again || not_ok "a complete study: exit status $?"
check "a complete study stays" cmp after <(timing again)
check "and its analysis is the same again" cmp <(dump results/small/study.db) <(dump again/study.db)

# Each run records its build. A study of version 0.4.0, which has no table of builds, opens and continues.
build=$(sql alone/run.db "SELECT value FROM meta WHERE key = 'build'")
has "the build in run.db" "$build" '^[0-9.]+\+[0-9a-f]+$'
builds() { sql "$1/study.db" 'SELECT version, count(*) FROM build GROUP BY 1 ORDER BY min(run)' | xargs; }
printf 'topology: base.yaml\nseeds: 3\nvary: {nodes.n.count: [10, 20]}\n' >versions.yaml
gn study versions.yaml -o old >/dev/null 2>said || not_ok "one build: exit status $?"
same "one build: table" "$(builds old)" "$build|6"
same "one build: no warning" "$(grep -E 'builds|suspect' said)" ""
cp -r old doubted
sqlite3 doubted/study.db "INSERT INTO metric SELECT id, 'suspect', id = 2 FROM run WHERE id <= 4"
has "suspect runs draw a warning" "$(gn study versions.yaml -o doubted 2>&1)" \
	'warning: the fidelity verdict is suspect for 1 of 4 live runs'
check "one build: the report names it" grep -qxF "All runs were made by gossipnet $build." old/report.md
sqlite3 old/study.db "DROP TABLE build; UPDATE meta SET value = '0.4.0' WHERE key = 'version'"
cp -r old finished
cp -r old mixed
chmod -R a-w old
gn report old -q -o old.html || not_ok "a read-only study of 0.4.0: exit status $?"
check "a read-only study of 0.4.0: report" grep -qF "made by gossipnet 0.4.0 (exact build unknown)" old.html
check "a read-only study of 0.4.0 is unchanged" cmp old/study.db finished/study.db
chmod -R u+w old
gn study versions.yaml -o finished >/dev/null 2>said || not_ok "a finished study of 0.4.0: exit status $?"
same "a finished study of 0.4.0: table, and no warning" "$(builds finished)$(grep builds said)" "0.4.0|6"
for table in result metric curve timing; do
	sqlite3 mixed/study.db "DELETE FROM $table WHERE run > 4"
done
sqlite3 mixed/study.db "DELETE FROM run WHERE id > 4; UPDATE meta SET value = 0 WHERE key = 'complete'"
gn study versions.yaml -o mixed >/dev/null 2>said || not_ok "two builds: exit status $?"
same "two builds: table" "$(builds mixed)" "0.4.0|4 $build|2"
check "two builds: warning" grep -qF -e "mixes runs of different gossipnet builds (0.4.0, $build)" \
	-e "mixes runs of different gossipnet builds ($build, 0.4.0)" said
for report in report.md report.html; do
	check "two builds: the old one in $report" grep -qF \
		"0.4.0 (exact build unknown) made 4 runs at 2 of 2 points: push-pull, N = 10 (3); push-pull, N = 20 (1)." mixed/$report
	check "two builds: the new one in $report" grep -qF \
		"$build made 2 runs at 1 of 2 points: push-pull, N = 20 (2)." mixed/$report
done

# refused DESCRIPTION STATUS PATTERN COMMAND...
refused() {
	local description=$1 status=$2 pattern=$3 text
	shift 3
	text=$("$@" 2>&1)
	same "$description: exit status" "$?" "$status"
	has "$description" "$text" "$pattern"
}
sed 's/seeds: 150/seeds: 151/' small.yaml >other.yaml
refused "another file" 2 "results/small/study.db was created from a different or modified study file" gn study other.yaml
sed -i 's/100s/99s/' base.yaml
refused "another topology" 2 "results/small/study.db was created from a different or modified topology" gn study small.yaml
refused "another file, with -o" 2 "again/study.db was created from a different or modified study file" gn study other.yaml -o again
directory=$(gn study other.yaml -o again 2>&1 | sed -n 's/.*or remove the directory \(.*\) to start over$/\1/p')
same "the directory to remove" "$directory" again
rm -r "${directory:-none}"
sed -i 's/151/1/' other.yaml
gn study other.yaml -q -o again || not_ok "anew: exit status $?"
same "what was refused starts anew: runs" "$(sql again/study.db 'SELECT count(*) FROM run')" $((4 * 2 + 2 * 2 * 30))
cat >graph.yaml <<'Y'
topology:
  nodes: [{name: n, count: 3}]
  gossip: {clock: rounds, overlay: file, file: pairs, protocol: ./mine.so}
Y
printf 'n1 n2\nn2 n3\n' >pairs
"${CC:-cc}" -std=c11 -I"$top/include" -shared -fPIC -o mine.so "$top/tests/plugin/misbehaving.c"
gn study graph.yaml -q -o graph || not_ok "a graph from a file: exit status $?"
gn study graph.yaml -q -o graph || not_ok "and again: exit status $?"
printf 'n1 n2\nn1 n3\n' >pairs
refused "another graph" 2 "graph/study.db was created from a different version of .*/pairs" gn study graph.yaml -o graph
printf 'n1 n2\nn2 n3\n' >pairs
"${CC:-cc}" -std=c11 -I"$top/include" -shared -fPIC -O2 -o mine.so "$top/tests/plugin/misbehaving.c"
refused "another protocol" 2 "graph/study.db was created from a different version of .*/mine.so" gn study graph.yaml -o graph
refused "a directory that is not empty" 2 "is not empty" gn study small.yaml -o .
sed -i 's/push-pull/push-pul/' small.yaml
refused "an invalid study file" 2 '^small.yaml:6:27: .*did you mean "push-pull"' gn study small.yaml -o never
check "after an error nothing was created" [ ! -e never ]

# An interrupted study, and two studies in one directory.
cat >long.yaml <<'Y'
name: long
topology: base.yaml
seeds: 1000
vary: {nodes.n.count: [150000]}
Y
# start_long DIRECTORY: start a study in the background as $pid, and wait until some runs are done.
start_long() {
	"$GN" study long.yaml -o "$1" 2>said &
	pid=$!
	await prints 1 peek "$1/study.db" 'SELECT count(*) > 0 FROM run'
}
start_long long
refused "two at once" 2 "long: another study is already running in this directory" gn study long.yaml -o long
kill -TERM $pid
wait $pid
same "interrupted: exit status" $? 1
has "interrupted" "$(cat said)" "interrupted: [1-9][0-9]* of 1000 runs are done and saved; repeat the command to resume"
has "progress" "$(cat said)" "studying, [0-9]+ of 1000 runs"

# The input files of a topology must not change during a study.
cp long.yaml unchanging.yaml
sed -i 's/base.yaml/changing.yaml/' long.yaml
for file in changing.yaml pairs; do
	printf 'n1 n2\nn2 n3\n' >pairs
	sed 's/gossip: {/&overlay: file, file: pairs, /' base.yaml >changing.yaml
	start_long "during-$file"
	sed -i 's/99s/98s/; s/n2 n3/n1 n3/' $file
	wait $pid
	same "$file changes: exit status" $? 2
	has "$file changes" "$(cat said)" "run [0-9]+ .*: (the topology|/.*/pairs) has changed since the study started"
done
mv unchanging.yaml long.yaml

# An interrupt during the analysis or the plotting takes effect at once and leaves no partial file.
cat >wide.yaml <<Y
topology: base.yaml
seeds: 30
vary: {nodes.n.count: [10, 20, 30, 50, 70], gossip.period: [$(seq -s, -f "%gms" 100 100 3000)]}
Y
all_runs_are_there() { prints 1 peek wide/study.db "SELECT value FROM meta WHERE key = 'complete'"; }
a_figure_is_drawn() { [ -s wide/figures/series-3.svg ]; }
# This gnuplot wrapper holds the study at the fourth plot until the signal has been sent.
mkdir held
cat >held/gnuplot <<X
#!/bin/sh
while [ -e $work/hold ] && [ -s $work/wide/figures/series-3.svg ]; do sleep 0.05; done
exec $(command -v gnuplot) "\$@"
X
chmod +x held/gnuplot
for moment in all_runs_are_there a_figure_is_drawn; do
	rm -rf wide/figures
	touch hold
	PATH=$work/held:$PATH "$GN" study wide.yaml -o wide 2>said &
	pid=$!
	await $moment
	kill -TERM $pid
	rm hold
	wait $pid
	same "interrupted when ${moment//_/ }: exit status" $? 1
	has "interrupted" "$(cat said)" "interrupted: all 4500 runs are done and saved; repeat the command to analyze them"
	same "files" "$(cd wide && find . -type f | grep -vE '^./(study.db|report.(md|html)|(estimates|differences).csv|figures/(growth|series-[0-9]+|estimates-[0-9n]+).svg)$')" ""
	check "not all figures are there" [ ! -e wide/figures/series-30.svg ]
	same "runs" "$(sql wide/study.db 'SELECT count(*) FROM run')" 4500
done
gn study wide.yaml -q -o wide || not_ok "the analysis anew: exit status $?"
same "verdicts" "$(sql wide/study.db 'SELECT count(*) FROM verdict')" 120
same "figures" "$(find wide/figures -name 'series-*' | wc -l)" 30

# The death of a worker ends the study, and no worker outlives the study.
start_long worker
kill -9 "$(pgrep -P $pid | head -1)"
wait $pid
same "a worker dies: exit status" $? 1
has "a worker dies" "$(cat said)" '(run [0-9]+ \(push-pull, n = 150000, seed [0-9]+\)|a worker process of the study died): the process was killed by signal 9'
sed 's/150000/10000000/' long.yaml >longer.yaml
"$GN" study longer.yaml -q -o orphans &
pid=$!
await shows '[1-9]' ps -o times= --ppid $pid # in the midst of a run
workers=$(pgrep -P $pid | xargs)
pkill -STOP -P $pid # so that no worker can exit on its own
kill -9 $pid
wait $pid 2>/dev/null
check "no process outlives the study" await eval "! ps -o stat= -p ${workers// /,} | grep -qv ^Z"

# The error message names a failed run.
"${CC:-cc}" -std=c11 -I"$top/include" -shared -fPIC -o bad.so "$top/tests/plugin/misbehaving.c"
cat >bad.yaml <<'Y'
name: bad
seed: 5
topology:
  nodes: [{name: n, count: 50}]
  gossip: {protocol: ./bad.so, clock: rounds}
seeds: 2
vary: {gossip.fault: [none, itself]}
Y
refused "a run that fails" 1 'run [34] \(fault itself, n = 50, seed [78]\): ' gn study bad.yaml
finish
