#!/bin/bash
# SPDX-License-Identifier: MIT
# A study that varies settings other than N reports estimates for each point and the differences between
# points.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# example SECTION N: the N-th example of that section of the manual.
example() {
	sed -n "/^\.Sh $1/,/^\.Sh/p" "$top/man/gossipnet-study.5" |
		awk -v n="$2" '/^\.Ed/ { on = 0 } on; /^\.Bd/ { on = ++i == n }'
}

example ESTIMATES 1 >calls.study.yaml
gn study calls.study.yaml -q || not_ok "the manual's study: exit status $?"
db=results/calls/study.db
report=$(tr -d '|*' <results/calls/report.md | tr -s ' ')
while read -r row; do
	has "the report has the manual's ${row%% 0*}" "$report" "^ $(sed 's/) /) .* /; s/[()]/./g' <<<"$row") ?$"
done < <(example ESTIMATES 2 | tail -n +2 | tr -s ' ')
has "and the difference" "$report" "^ fanout 4 instead of fanout 3 .* 0.067 less \(0.037 to 0.096\) ?$"
check "there is no law of growth" [ "$(grep -c 'log N' results/calls/report.md)" = 0 ]
check "a plot over the fan-outs" [ -s results/calls/figures/estimates-1.svg ]
same "and none of growth" "$(ls results/calls/figures)" estimates-1.svg

# The estimates match the means computed from the runs.
means="SELECT round(avg(t) / 1e9, 6) FROM (SELECT point, avg(t_ns) AS t FROM result JOIN run ON run.id = run
	WHERE quantile = 100 GROUP BY run.id) GROUP BY point ORDER BY point"
same "means in the file" "$(awk -F, '$4 == "T100" { printf "%.6f\n", $9 }' results/calls/estimates.csv)" \
	"$(sql $db "$means" | awk '{ printf "%.6f\n", $1 }')"
same "every two fan-outs differ in what they cost" \
	"$(sql $db "SELECT count(*), sum(verdict = 'differ'), sum(difference > 0) FROM difference WHERE quantity = 'bytes_per_node'")" "6|6|6"

# The HTML report contains the Markdown report and the data for its chart.
page=results/calls/report.html
same "the HTML report has the Markdown report" "$(page_data $page 'd["report"]')" "$(cat results/calls/report.md)"
same "and the estimates along the fan-outs" "$(page_data $page '[round(r[4] / 1e9, 6) for r in d["estimate"]["rows"]
	if r[1] == "T100"], d["figures"][0]["title"], [r[2] for r in d["figures"][0]["place"]["rows"]]')" \
	"([$(sql $db "$means" | paste -sd, | sed 's/,/, /g')], 'gossip.fanout', [1.0, 2.0, 3.0, 4.0])"

# An incomplete study, or one analyzed by an earlier version, is analyzed in memory and left unchanged.
cp -r results/calls early
sql early/study.db "DROP TABLE estimate; DROP TABLE difference; DROP TABLE growth"
before=$(md5sum <early/study.db)
gn report early -q -o early.html || not_ok "an earlier study: exit status $?"
same "an earlier study has the same page" "$(md5sum <early.html)" "$(md5sum <$page)"
same "and stays" "$(md5sum <early/study.db)" "$before"
sql early/study.db "DELETE FROM run WHERE point = 4 AND id % 2; DELETE FROM result WHERE run NOT IN (SELECT id FROM run);
	DELETE FROM metric WHERE run NOT IN (SELECT id FROM run); UPDATE meta SET value = 0 WHERE key = 'complete'"
gn report early -q || not_ok "a study that goes on: exit status $?"
has "an incomplete study reports the finished runs" "$(page_data early/report.html 'd["report"]')" \
	"^$(sql early/study.db "SELECT count(*) FROM run") runs of 4 points"

# Six identical series give more than a hundred comparisons, of which none may be significant.
cat >same.study.yaml <<'Y'
topology: {until: informed, nodes: [{name: n, count: 30}]}
seeds: 20
series: [{label: a}, {label: b}, {label: c}, {label: d}, {label: e}, {label: f}]
Y
gn study same.study.yaml -q || not_ok "equal points: exit status $?"
same "of equal points none differ" "$(sql results/same/study.db "SELECT count(*) > 100, sum(verdict = 'differ') FROM difference")" "1|0"

# Axis units for a probability and a duration, and censored runs.
cat >loss.study.yaml <<'Y'
topology: {until: informed, duration: 1s, nodes: [{name: n, count: 30}], events: [{at: 0s}]}
seeds: 10
vary: {network.loss: [0%, 10%, 90%], gossip.period: [50ms, 100ms, 1s]}
Y
gn study loss.study.yaml -q || not_ok "loss: exit status $?"
has "the axis of losses" "$(cat results/loss/figures/estimates-1.svg)" "network.loss \(%\)"
has "the axis of periods" "$(cat results/loss/figures/estimates-2.svg)" "gossip.period \((ms|s)\)"
has "settings that two points share are named once" "$(tr -d '\134' <results/loss/report.md)" '^\| period 100ms instead of period 50ms \(loss 10%\) \|'
cat >parts.study.yaml <<'Y'
topology: {until: informed, nodes: [{name: n, count: 30}]}
seeds: 5
series: [{label: as it is}, {label: "as it is, lossy", set: {network.loss: 9%}}]
Y
gn study parts.study.yaml -q || not_ok "labels in parts: exit status $?"
has "a label that is a prefix of another is kept" "$(tr -d '\134' <results/parts/report.md)" '^\| as it is, lossy instead of as it is \|'
has "runs that never end are named" "$(cat results/loss/report.md)" "never in 10"
finish
