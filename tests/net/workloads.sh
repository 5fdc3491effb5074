#!/bin/bash
# SPDX-License-Identifier: MIT
# What workloads record against stores with known bugs and against Redis: outcomes, values and final reads.
# The bugs count requests, and the timeouts are long, so the results do not depend on the load.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
command -v redis-server >/dev/null || skip "needs the package redis-server"
cd "$work" || exit 1
chmod 777 .
install -m 755 "$top/tests/tools/mock_store.py" .

store() { echo "  - {name: $1, command: exec ./mock_store.py ${2:-}, ready: {output: ready}}"; }
# client NAME TARGETS KEYS...: a client with a history of its own.
client() { echo "  - {name: $1, history: $1, target: $2, until: 1s, timeout: 60s, ${*:3}}"; }
# of CLIENT COLUMNS [REST]: select from the operations of a client in $db; likewise for other tables.
from() { sql "$db" "SELECT $3 FROM $1 JOIN client ON id = client WHERE name = '$2' ${4:-}" | paste -sd ' '; }
of() { from operation "$@"; }
node() { echo "(SELECT id FROM node WHERE name = '$1')"; }

read='read: {http: "http://$TARGET/read/$KEY", value: {json: /value}}'
write='write: {http: "http://$TARGET/write/$KEY/$VALUE"}'
register="model: register, keys: 2, rate: 40, $read, $write"
cas='cas: {http: "http://$TARGET/cas/$KEY/$OLD/$VALUE", rejected: 412}'
all='read: {http: "http://$TARGET/all/$KEY", value: {json: /values/*}}'
add='add: {http: "http://$TARGET/add/$KEY/$VALUE"}'
lines() { printf '%s: {tcp: {port: 81, send: "%s\\n", end: "\\n"}, %s}' "$@"; }
{
	printf '%s\n' 'until: exited' 'duration: 10m' 'network: {delay: 1ms}' 'nodes:'
	store good
	store relay good
	store behind 'good hide=1-4'
	store stuck 'good stale'
	store errors 'refuse=2-2 lie=4-4 drop=6-6 invent=2-2 complain=3-3'
	store sets 'lose=3-3 duplicate=5-5'
	cat <<'Y'
  - {name: redis, command: exec redis-server --protected-mode no --save '', ready: {port: 6379}}
  - {name: app, count: 2}
clients:
Y
	client good '[good, relay]' node: app, spread: true, "$register, $cas"
	client lines good node: app, model: register, keys: 1, rate: 40, \
		"$(lines read 'read $KEY' "expect: '^(200|404)', value: {pattern: '200 (\\w+)'}")," \
		"$(lines write 'write $KEY $VALUE' 'expect: ^200')," \
		"$(lines cas 'cas $KEY $OLD $VALUE' 'expect: ^200, rejected: ^412, weight: 4')"
	client behind good node: app1, "$register, final: {replicas: [good, behind], timeout: 60s}"
	client stuck '[good, stuck, app2]' node: app1, "$register, final: {timeout: 2s}"
	client errors errors node: app1, "${register/\$VALUE\"/\$VALUE\", failed: 503}"
	echo "  - {name: fixed, history: fixed, node: app1, until: 1s, timeout: 60s, model: register, keys: 5, rate: 40, ${read/\$TARGET/relay}, ${write/\$TARGET/good}}"
	client absent app2 node: app1, "$register, final: {timeout: 1ms}"
	client typo good node: app1, "${register/\/value\}/\/valeu\}, expect: .}, final: {timeout: 1ms}"
	client sets sets node: app1, model: set, rate: 20, "$all, $add"
	client redis redis node: app, model: set, rate: 20, \
		'add: {tcp: {port: 6379, send: "SADD $KEY $VALUE\r\n", end: resp}},' \
		'read: {tcp: {port: 6379, send: "SMEMBERS $KEY\r\n", end: resp}}'
	echo '  - {name: shell, node: app1, model: register, keys: 1, rate: 6, until: 1s, timeout: 60s, read: {command: cat /tmp/$KEY || true, expect: ^},' \
		'write: {command: "sleep 1; echo $VALUE >/tmp/$VALUE; mv /tmp/$VALUE /tmp/$KEY"}}'
	echo '  - {name: slow, node: app1, model: register, keys: 1, start: 900ms, until: 1s, timeout: 60s, write: {command: "sleep 2 # $VALUE"}}'
	client stale '[good, stuck]' node: app, spread: true, "${register/keys: 2/keys: 1}, final: {timeout: 1ms}"
} | sed -E '/history: (good|lines|stale),/s/ until: 1s,//' >stores.yaml
db=stores/run.db
env --default-signal=INT "$GN" run stores.yaml -q --no-report -o stores 2>errors &
run=$!
# A cas needs an earlier reply, so these clients go on until each outcome has occurred.
await prints 4 peek $db "SELECT count(DISTINCT name || outcome) FROM operation JOIN client ON id = client
	WHERE function = 'cas' AND (SELECT max(t_ns) FROM operation) > 1e9"
check "some comparisons are bound to fail, even if their client is alone" await prints 1 peek $db "WITH o AS (SELECT operation.*
	FROM operation JOIN client ON id = client WHERE name = 'lines' AND function != 'read') SELECT count(*) > 0 FROM o AS a, o AS b, o AS cas
	WHERE a.value = cas.expected AND b.outcome = 'ok' AND a.until_ns < b.t_ns AND b.until_ns < cas.t_ns"
kill -INT $run
wait $run
completed stores $?

same "every request is an operation, which lies within it" \
	"$(sql "$db" "SELECT (SELECT count(*) FROM request) - count(*), min(EXISTS (SELECT 1 FROM request AS r WHERE r.client = o.client
		AND r.t_ns <= o.t_ns AND r.t_ns + latency_ns = o.until_ns)) FROM operation AS o WHERE NOT final")" "0|1"
same "all histories are complete, and each has one final reader" \
	"$(sql "$db" "SELECT DISTINCT sum(complete) = max(instances), sum(replicas > 0), count(unread) FROM workload
		JOIN client ON id = client GROUP BY history")" "1|1|0"
same "written values are unique" "$(sql "$db" "SELECT count(*) - count(DISTINCT value) FROM operation WHERE function != 'read'")" 0
same "spread gives each node its own target" "$(of good 'DISTINCT client, target' 'AND NOT final ORDER BY 1')" "1|1 2|2"
same "each operation names its own server" "$(of fixed 'DISTINCT function, target' 'ORDER BY 1')" "read|2 write|1"
for name in good lines; do
	same "$name: the outcomes" "$(of $name 'DISTINCT function, outcome' 'ORDER BY 1, 2')" "cas|ok cas|rejected read|ok write|ok"
	same "$name: a rejected cas is a successful request" "$(from request $name 'DISTINCT outcome')" ok
	same "$name: reads and comparisons use values that were written to that key in this history" \
		"$(of $name 'count(*) > 9, min(EXISTS (SELECT 1 FROM operation AS w JOIN client AS c ON c.id = w.client
			WHERE c.name = client.name AND w.function != '"'read'"' AND w.outcome = '"'ok'"' AND w.key = operation.key
			AND w.value = coalesce(operation.expected, operation.value)))' \
			"AND (function = 'cas' OR function = 'read' AND value NOT NULL)")" "1|1"
done
same "an error is a failure only with proof" "$(of errors outcome "AND function = 'write' AND outcome != 'ok' ORDER BY 1")" \
	"failed failed unknown"
same "a refused connection is proof" "$(of absent 'DISTINCT outcome')" failed
has "an invented value is shortened and escaped" "$(of errors value "AND value NOT LIKE 'gn%'")" "^<b>'%5C%22%5Cu001b.*xxx\.\.\.[0-9a-f]{16}$"
has "an error with the status 200 is a failed read, and a doubt" \
	"$(of errors 'count(*)' "AND function = 'read' AND outcome = 'failed'") $(from workload errors doubt)" '^1 .*may be an error.*no leader'
has "a wrong pointer is a doubt" "$(from workload typo doubt)" 'does not extract'
same "healthy stores leave no doubt" \
	"$(sql "$db" "SELECT name FROM workload JOIN client ON id = client WHERE doubt NOT NULL" | xargs)" "errors typo"

# ---- final reads ----

same "replicas that agree are read once" "$(of good 'final, count(*), count(DISTINCT value)' 'AND final GROUP BY 1')" "1|4|2"
same "the rounds go on until a replica has caught up" "$(of behind 'final, count(value)' 'AND final GROUP BY 1')" "1|2 2|2 3|4"
same "a dead replica leaves failed reads until the timeout" \
	"$(of stuck 'DISTINCT outcome, max(final) > 1' "AND target = $(node app2) GROUP BY 1")" "failed|1"
same "the final reads wait for the other clients of the history" \
	"$(of shell "min(t_ns) > $(of slow 'max(until_ns)')" 'AND final')" 1
v=gn00$(printf %02d "$(from workload sets client)")x0000000
same "a set is stored as ranges, with its gaps and duplicates" "$(of sets 'DISTINCT value' 'AND final')" \
	"[[\"${v}00\",\"${v}01\"],[\"${v}03\",\"${v}04\"],[\"${v}04\",\"$(of sets 'max(value)' "AND function = 'add'")\"]]"
within "a set is read rarely" "$(of redis 'count(*)' "AND function = 'read' AND NOT final")" 2 8
same "a set must stay unchanged for a second" \
	"$(of redis 'max(t_ns) - min(t_ns) >= 1e9, max(json_array_length(value))' 'AND final')" "1|2"

# ---- verdicts ----

verdicts() { sql "$db" "SELECT property FROM consistency WHERE history = '$1' AND outcome = '$2'" | xargs; }
has "a healthy store is linearizable" "$(verdicts good holds)" '^linearizable .*converged$'
same "the stores without wrong data, and a replica that catches up at the end, are not blamed" \
	"$(sql "$db" "SELECT DISTINCT history FROM anomaly WHERE history != 'errors' ORDER BY 1" | xargs)" "sets stale"
has "a frozen replica is found" "$(verdicts stale violated)" '^linearizable .*no_stale_reads converged$'
same "a lost and a duplicated value are found" \
	"$(sql "$db" "SELECT kind, value FROM anomaly WHERE history = 'sets' AND kind != 'stale_read' ORDER BY 1" | xargs)" \
	"duplicated|${v}04 lost|${v}02"
same "a wrong pointer is not judged" "$(verdicts typo holds)" ""

# ---- exports ----

for form in edn json elle; do gn export stores --history $form -o $form >/dev/null 2>warnings; done
has "a doubt draws a warning" "$(cat warnings)" 'the history typo may be wrong'
counts() { gn judge "$1" | grep -oE '^(not linearizable: )?[0-9]+ stale reads?|^[0-9]+ (ack|dup)|^holds: linearizable' | xargs; }
stale_reads() { sql "$db" "SELECT count FROM consistency WHERE history = '$1' AND property = 'no_stale_reads'"; }
for form in edn json; do
	same "$form: a healthy history" "$(counts $form/history-good.$form)" "holds: linearizable"
	has "$form: the same stale reads" "$(counts $form/history-stale.$form)" "^not linearizable: $(stale_reads stale) stale"
	has "$form: the same anomalies of a set" "$(counts $form/history-sets.$form)" "^$(stale_reads sets) stale reads? 1 ack 1 dup$"
done
same "JSON has each operation twice, and no process goes on after an unknown outcome" "$(python3 -c '
import json, sys
entries = json.load(open("json/history-errors.json"))
last = {e["process"]: e for e in entries}
print(len(entries), *(last[e["process"]] is e for e in entries if e["type"] == "info"))')" \
	"$(of errors '2 * count(*)' 'AND final IN (0, (SELECT max(final) FROM operation WHERE client = id))') True"
has "for Elle, a cas is a transaction" "$(cat elle/history-good.edn)" \
	'^\{:type :ok, :f :txn, :value \[\[:r "[01]" "gn\w+"\] \[:w "[01]" "gn\w+"\]\], :process [0-9]+,'
has "several histories need a directory" "$(gn export stores --history edn -o - 2>&1)" 'must name a directory'

# ---- other kinds of run ----

{
	printf '%s\n' 'duration: 1s' 'network: {delay: 1ms}' 'nodes:'
	store good
	printf '%s\n' '  - {name: app, count: 2}' '  - {name: other}' 'clients:'
	client good good node: app, "$register"
} >small.yaml
drawn="SELECT client, function, key FROM operation WHERE NOT final AND client <= 2 ORDER BY client, t_ns"
gn run small.yaml -q --no-report --kernel uml -o guest --set 'schedule=[{at: 300ms, partition: [[other]]}]' 2>/dev/null
completed guest $?
db=guest/run.db
has "guest: final reads despite a partition of an idle host" "$(of good 'max(final)') $(from workload good 'complete, unread' 'AND replicas')" \
	'^[1-9] 1\|$'
gn run small.yaml -q --no-report -o again --set 'schedule=[{at: 990ms, partition: [[app2]]}]' 2>/dev/null
has "final reads are no evidence across a partition" "$(sql again/run.db 'SELECT unread FROM workload WHERE replicas')" \
	'^the fault "partition app2" still'
same "the seed determines the operations" "$(sql again/run.db "$drawn")" "$(sql $db "$drawn")"

# The two writers hang. One of them is killed, and the run is then interrupted.
cat >hanging.yaml <<'Y'
duration: 10m
network: {}
nodes: [{name: app, count: 2}]
clients:
  - {name: hangs, node: app, model: set, rate: 2, timeout: 10m, add: {command: "sleep 999 # $VALUE"}}
  - {name: reads, node: app1, model: set, timeout: 10m, read: {command: "true", expect: ^}}
Y
db=hanging/run.db
"$GN" run hanging.yaml -q --no-report -o hanging 2>/dev/null &
run=$!
await prints 1 peek $db "SELECT count(*) > 5 FROM operation"
same "no history is complete during the run" "$(peek $db 'SELECT count(*), sum(complete) FROM workload')" "3|0"
writers() { for pid in $(pgrep -P $run -x client); do pgrep -P "$pid" -f 'sleep 999' >/dev/null && echo "$pid"; done; }
await shows '^[0-9]+ [0-9]+$' eval 'writers | xargs'
kill -KILL "$(writers | head -1)"
kill -TERM $run
wait $run
same "a lost client is incomplete" "$(from workload hangs complete 'ORDER BY 1')" "0 1"
same "changes in flight at an interrupt are unknown" "$(of hangs 'DISTINCT outcome')" unknown
has "an interrupt leaves the replicas unread" "$(from workload reads unread)" '^the run was interrupted'
finish
