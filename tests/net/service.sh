#!/bin/bash
# SPDX-License-Identifier: MIT
# The outages of a server that stalls or refuses at known times, in the summary, the plot, checks,
# comparisons and studies.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .
cp "$tools/stalling_server" .

cat >base.yaml <<'Y'
duration: 2s
nodes:
  - {name: s, command: exec ./stalling_server 80 $PERIODS, environment: {PERIODS: ""}, ready: {port: 80}}
  - {name: c}
links: [{between: [s, c], delay: 2ms}]
clients:
  - {name: put, node: c, target: s, rate: 100, timeout: 500ms, http: "http://$TARGET/put/$VALUE",
     verify: {http: "http://$TARGET/all"}}
Y

# ---- known periods ----
cat >periods.yaml <<'Y'
include: base.yaml
duration: 8s
Y
gn run periods.yaml -o periods --set nodes.s.environment.PERIODS="$(echo stall:{500:50,1000:300,2000:1500} \
	refuse:{4000:50,4500:300,5500:1500})" >said 2>&1
completed "known periods" $?
# errors MS: for each period that is longer than MS, the error of the outage that overlaps it, in ms. A late
# reply just before or after the period moves an edge of the outage, so its lateness is subtracted.
errors() { sql periods/run.db "
	WITH edge AS (SELECT t_ns, line, substr(line, instr(line, 's ') + 2) + 0 AS ns FROM output),
	period AS (SELECT *, lead(ns) OVER (ORDER BY ns) - ns AS length FROM edge),
	reply AS (SELECT t_ns AS sent, t_ns + latency_ns AS ended, latency_ns - min(latency_ns) OVER () AS late
	          FROM request WHERE outcome = 'ok')
	SELECT max(0, abs(coalesce((SELECT max(until_ns - o.t_ns) FROM outage AS o
	                            WHERE p.t_ns + length / 2 BETWEEN o.t_ns AND until_ns), 0) - length)
	              - max((SELECT late FROM reply WHERE ended < p.t_ns + length / 2 ORDER BY ended DESC),
	                    (SELECT late FROM reply WHERE sent > p.t_ns + length ORDER BY sent))) / 1e6
	FROM period AS p WHERE line LIKE '% begins %' AND length > $1e6 ORDER BY 1"; }
same "the server misbehaved six times" "$(errors 0 | wc -l)" 6
within "the longer periods are outages; largest error in ms" "$(errors 250 | tail -1)" 0 200
timing within "the largest error of an outage, in ms; the interval is 10" "$(errors 0 | tail -1)" 0 12
has "outages without a fault are listed" "$(cat said)" '^outage without a fault: put at [0-9.]+ s for [0-9.]+ s, [0-9]+ errors'
has "durability" "$(cat said)" '^acknowledged writes lost: 0 of [0-9]{3}$'
same "percentiles agree with SQL" "$(sql periods/run.db 'SELECT p50_ns, p99_ns FROM client_total')" \
	"$(sql periods/run.db "WITH r AS (SELECT latency_ns AS l, cume_dist() OVER (ORDER BY latency_ns) AS p FROM request
		WHERE outcome = 'ok') SELECT min(l) FILTER (WHERE p >= 0.5), min(l) FILTER (WHERE p >= 0.99) FROM r")"

# ---- a gate ----
cat >gate.yaml <<'Y'
include: base.yaml
duration: 3500ms
schedule: [{at: 1500ms, pause: s, for: 1s}]
checks:
  - {max_outage: 10m}
  - {client: put, max_outage: 200ms, hint: too slow}
  - {max_downtime: 200ms}
  - {max_error_rate: 99%}
  - {max_error_rate: 1%}
  - {max_latency: 3ms, percentile: 50}
  - {max_latency: 2s, percentile: 60}
  - {max_lost_writes: 0}
  - {max_lost_writes: 1000}
  - {node: c, reaches: s}
Y
gn run gate.yaml -o gate --set nodes.s.environment.PERIODS=forget:200:600 >said 2>&1
same "failed checks fail the run" $? 1
same "each bound is judged" "$(sql gate/run.db 'SELECT passed FROM grade ORDER BY id' | xargs)" "1 0 0 1 0 0 1 0 1 1"
has "a failed check shows the value" "$(cat said)" '^ +found:  [0-9.]+ m?s$'
# A busy machine can add a short outage. The table then has the sum, the longest outage and their number.
pause='([89][0-9]{2}\.. ms|1\.[0-4].. s)'
has "the table of faults" "$(cat said)" \
	"^  1\.5 s  pause s, [0-9.]+ s +put +($pause|[0-9.]+ m?s +$pause +[2-9]) +[0-9]+ +[0-9.]+ ms +[0-9.]+ ms$"
timing within "the outage of the pause, s" "$(sql gate/run.db 'SELECT outage_ns / 1e9 FROM impact')" 0.8 1.2
span=$(sql gate/run.db "SELECT printf('from %.2f s to %.2f s', min(acknowledged_ns) / 1e9, max(acknowledged_ns) / 1e9) FROM lost_write")
has "lost writes have their times" "$(cat said)" "^  $(grep -c forgot gate/nodes/s/output) of put, acknowledged by s $span$"
# The server counts from its first request, which the audit sends before time zero.
lost() { sql gate/run.db "SELECT ($1(acknowledged_ns) - o.t_ns) / 1e9 FROM lost_write, output AS o
	WHERE line LIKE 'forget begins%'"; }
timing within "the first lost write, s into the period" "$(lost min)" 0 0.1
timing within "the last lost write, s into the period" "$(lost max)" 0.5 0.7

cat >down.yaml <<'Y'
include: base.yaml
duration: 1500ms
schedule: [{at: 700ms, kill: s}]
checks: [{max_outage: 10m}, {max_lost_writes: 1000}]
Y
gn run down.yaml -o down --set clients.put.verify.timeout=300ms >said 2>&1
same "what cannot be judged does not pass" "$? $(sql down/run.db 'SELECT passed FROM grade' | xargs)" "1 0 0"
has "an outage that never ends is a lower bound" "$(cat said)" 'kill s +put +>[0-9.]+ m?s '
has "a failed read-back is unknown" "$(cat said)" '^acknowledged writes lost: unknown of [0-9]+: .'

cat >late.yaml <<'Y'
include: base.yaml
schedule: [{node: c, run: sleep 0.5}, {sleep: 1800ms}, {kill: s}]
Y
has "a fault that comes too late draws a warning" "$(gn run late.yaml -o late 2>&1)" \
	'warning: the schedule was not completed'

refused() { # CHECK PATTERN
	printf 'include: base.yaml\nchecks: [%s]\n' "$1" >bad.yaml
	has "refused: $1" "$(gn validate bad.yaml "${@:3}" 2>&1)" "^bad.yaml:2:[0-9]+: $2"
}
refused '{client: get, max_outage: 1s}' 'get is not a client'
refused '{agree_within: 1s}' 'agree_within needs nodes with a state'
refused '{max_outage: 1s}' 'max_outage needs a client' --set 'clients=[]'
refused '{max_lost_writes: 0}' 'max_lost_writes needs a client that reads' --set 'clients=[{name: a, node: c, http: "http://s/"}]'
refused '{node: c, max_outage: 1s}' 'a max_outage check does not accept the key node'
refused '{reaches: s}' 'a reaches check needs the key node'

# ---- the timeline ----
sql gate/run.db "UPDATE fault SET title = '\`touch ran\` ''\"<b>'"
same "plot draws the timeline" "$(gn plot gate)" "figure: $(realpath gate)/timeline.png"
gn plot gate -o gate.svg -q
for text in 'latency \(ms\)' 'lost write' 'CPU \(%\)' "\`touch ran\` .*&lt;b"; do
	check "the plot has $text" grep -qE "$text" gate.svg
done
check "a fault's title stays text" test ! -e ran
has "a plot in the terminal" "$(gn plot down -o -)" 'XXX'

# A killed run lacks the derived tables.
cp -r gate killed
sql killed/run.db "DELETE FROM outage; DELETE FROM impact; DELETE FROM client_total; DELETE FROM meta WHERE key = 'derived'"
gn plot killed -o killed.svg -q
check "readers derive what a run lacks" cmp -s gate.svg killed.svg

# ---- comparisons, of copies whose verdict does not depend on the machine ----
copies() { # DIRECTORY RUN SQL
	for i in 1 2 3 4; do
		mkdir -p "$1/$i"
		cp "$2/run.db" "$1/$i"
		sql "$1/$i/run.db" "UPDATE meta SET value = 'valid' WHERE key = 'verdict'; ${3:-}"
	done
}
copies a gate 'UPDATE outage SET recovered = 1; UPDATE durability SET lost = 5, unverified = 0'
copies longer a/1 'UPDATE outage SET until_ns = 2 * until_ns - t_ns'
for side in lossless once unread; do
	copies $side a/1 'UPDATE durability SET lost = 0'
done
sql once/2/run.db 'UPDATE durability SET lost = 1'
sql unread/2/run.db 'UPDATE durability SET lost = NULL'
has "compare lists the metrics" "$(gn compare a longer)" '^longest outage +4, 4 '
judge() { gn compare "$1" "$2" --worse-than "$3" -q 2>&1; echo "status $?"; }
same "equal results pass" "$(judge a a 10%)" "status 0"
has "longer outages are worse" "$(judge a longer 10% | xargs)" 'longest outage \+100 %, downtime \+100 % status 3$'
same "unless other metrics are named" "$(judge a longer p99=10%,errors=0%)" "status 0"
has "one lost write is worse than none" "$(judge lossless once lost=10% | xargs)" 'lost writes infinite status 3$'
has "one run with unread writes cannot be judged" "$(judge lossless unread 10% | xargs)" 'cannot judge lost writes: .* status 1$'

# ---- a study ----
cat >stall.study.yaml <<'Y'
topology: base.yaml
backend: live
seeds: 1
vary: {nodes.s.environment.PERIODS: ["stall:300:400", "stall:300:1200"]}
Y
gn study stall.study.yaml -o study -q >said 2>&1
same "a study of outages: exit status" "$? $(grep -v warning said)" "0 "
mapfile -t means < <(sql study/study.db "SELECT mean / 1e9 FROM estimate WHERE quantity = 'outage_ns' ORDER BY point")
within "a study finds the short outage, s" "${means[0]:-}" 0.25 0.8
within "and the long one, s" "${means[1]:-}" 1 1.7
timing within "the study's short outage, s" "${means[0]:-}" 0.35 0.45
timing within "the study's long outage, s" "${means[1]:-}" 1.15 1.25
has "the study's report" "$(cat study/report.md)" '\| longest outage \(s\) \| downtime \(s\) \| lost writes \|'
finish
