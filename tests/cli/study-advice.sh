#!/bin/bash
# SPDX-License-Identifier: MIT
# A study prints its verdicts. An undecided one names the --runs that decides it, or says why none does.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# study NAME SEEDS SIZES [DURATION]: run a study of push gossip, with its standard error in the file `said`.
study() {
	cat >"$1.study.yaml" <<Y
topology:
  until: informed
  duration: ${4:-100s}
  nodes: [{name: n, count: 10}]
  gossip: {protocol: push, clock: rounds, period: 1s}
seeds: $2
vary: {nodes.n.count: [$3]}
Y
	again "$1"
}
again() { gn study "$1.study.yaml" "${@:2}" >out 2>said || not_ok "$*: exit status $?"; }
t100() { grep -A 1 '^  T100 ' said | tr -s ' \n' ' '; }
advised() { t100 | sed -n 's/.*use --runs \([0-9]*\) $/\1/p'; }
meta() { sql "$1/study.db" "SELECT value FROM meta WHERE key = '$2'"; }
rows() { sql "$1/study.db" 'SELECT * FROM run JOIN result ON run = id ORDER BY id, quantile; SELECT * FROM verdict'; }

study few 1 '10, 20, 50, 100, 200, 300'
same "standard output has only the paths" "$(cat out)" $'report: results/few/report.html\nresult: results/few/report.md'
has "one run of each size" "$(t100)" 'undecided.* needs at least 30 runs of each size: use --runs 180 $'
again few --runs "$(advised)"
has "an estimate" "$(t100)" '^ T100 undecided \(.*\): .* fits?\b.* times as many runs would probably decide it'
runs=$(advised)
check "the report has the same advice" grep -q "^  - T100: .*decide it: use --runs $runs$" results/few/report.md
same "so has the database" "$(sql results/few/study.db 'SELECT runs FROM advice WHERE quantile = 100')" "$runs"
sql results/few/study.db 'SELECT * FROM timing' >before
again few --runs "$runs"
has "the advised runs decide" "$(t100)" '^ T100 log N \([0-9.]+ to [0-9.]+\) $'
check "the report has the same verdict" grep -qF "|$(t100 | cut -c 6-)|" results/few/report.md
check "finished runs are kept" cmp before <(sql results/few/study.db 'SELECT * FROM timing WHERE run <= 180')
same "every size has its share of distinct seeds" \
	"$(sql results/few/study.db 'SELECT count(DISTINCT seed) FROM run GROUP BY point' | uniq) $(meta results/few runs)" \
	"$((runs / 6)) $runs"
again few --runs $((runs - 5)) -o once -q
check "the same rows at once as in steps, with --runs rounded up" cmp <(rows once) <(rows results/few)
same "-q prints nothing" "$(cat out said)" ""
again few
has "a command without --runs warns" "$(cat said)" "an earlier --runs added $((runs - 6)) runs to the 6 that"
check "and discards nothing" cmp <(rows once) <(rows results/few)
for bad_runs in 5 0 x 10000000; do
	has "--runs $bad_runs" "$(gn study few.study.yaml --runs $bad_runs 2>&1; echo "status $?")" "^status 2$"
done

# An extension that is cut short leaves the study incomplete.
"$GN" study few.study.yaml -q -o once --runs 600000 2>/dev/null &
await prints 0 peek once/study.db "SELECT value FROM meta WHERE key = 'complete'"
same "an extension makes the study incomplete" "$?" 0
kill $!
wait

study three 30 '10, 100, 1000'
has "too few sizes" "$(t100)" 'more runs cannot help: a verdict needs five sizes; add more'
has "too few sizes for a high quantile" "$(sql results/three/study.db 'SELECT sentence FROM advice WHERE quantile = 99')" \
	'five sizes with ten nodes beyond the quantile; add larger ones'
study narrow 2 '10, 20, 30, 40, 50'
has "a narrow range" "$(t100)" 'more runs cannot help: the usable sizes must span a factor of ten'
echo "here: {type: local, scheduler: none, folder: $work, installed: $GN, poll: 100ms}" >machines.yaml
again narrow --runs 50 --machine here --machines machines.yaml -o jobs
again narrow --runs 50
check "jobs for another machine make the same additional runs" cmp <(rows jobs) <(rows results/narrow)
study short 30 '10, 20, 50, 100, 200, 500' 10s
has "censored runs" "$(t100)" 'more runs cannot help: .* try a longer duration'
study single 3 10
same "one size has no growth" "$(grep -c 'N = ' said)" 0

# A study from before the table of advice still has a report.
sql results/few/study.db 'DROP TABLE advice'
gn report results/few -q -o old.html || not_ok "an earlier study: exit status $?"
check "an earlier study gets advice" grep -q 'more runs cannot help' old.html
sql results/few/study.db "UPDATE meta SET value = 0 WHERE key = 'complete'"
gn report results/few -q -o old.html || not_ok "an incomplete study: exit status $?"
same "an incomplete study gets none" "$(grep -c 'more runs cannot help' old.html)" 0

# The manual shows the real output.
example() { awk -v n="$1" '/^\.Ed/ { on = 0 } on; /^\.Bd/ { on = ++i == n }' "$top/man/gossipnet-study.5"; }
example 1 >calls.study.yaml
again calls
same "lines of the manual that the study does not print" "$(example 2 | grep -vxFf out -f said)" \
	$'$ gossipnet study calls.study.yaml\n\\&...'
finish
