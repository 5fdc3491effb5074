#!/bin/bash
# SPDX-License-Identifier: MIT
# Transactions in live runs: PostgreSQL at each level and through a crash, and drivers that are broken or that
# give no evidence.
. "$(dirname "$0")/../lib.sh"
need_root
servers=(/usr/lib/postgresql/*/bin)
[ -x "${servers[-1]}/postgres" ] || skip "needs the package postgresql"
cd "$work" || exit 1
chmod 777 .

# levels RESULT HISTORY: print a letter for the outcome of each level, from the weakest on.
levels() { sql "$1/run.db" "SELECT group_concat(substr(outcome, 1, 1), '') FROM consistency WHERE history = '$2'"; }
kinds() { sql "$1/run.db" "SELECT DISTINCT kind FROM anomaly WHERE history = '$2' ORDER BY 1" | paste -sd ' '; }
doubt() { sql "$1/run.db" "SELECT doubt FROM consistency WHERE history = '$2' AND property = 'serializable'"; }

# ---- PostgreSQL ----

client() { echo "{name: $1, history: $1, node: app, target: db, rate: 60, timeout: 20s, isolation: ${2:-$1}}"; }
as_user 0 gossipnet run "$top/topo/write-skew.yaml" -o "$work/home-0/pg" --set duration=8s \
	--set "clients=[$(client read-committed), $(client repeatable-read), $(client serializable),
		$(client alone 'read-committed, postgres: {connections: 1}')]" \
	--set 'checks=[{isolation: snapshot-isolation, client: repeatable-read}, {isolation: serializable, client: repeatable-read},
		{isolation: strict-serializable, client: serializable}, {isolation: serializable, client: alone}]' >said 2>&1
pg="home-0/pg"
same "read committed is no more than that" "$(levels $pg read-committed)" hvvvvvvv
has "it has read skew" "$(kinds $pg read-committed)" 'G-single( |$)'
same "repeatable read is snapshot isolation" "$(levels $pg repeatable-read)" hhvvhvhv
has "it has only write skew" "$(kinds $pg repeatable-read)" '^G2-item( G2-item-\w+)*$'
same "serializable keeps every level" "$(levels $pg serializable)" hhhhhhhh
has "one connection gives no evidence" "$(doubt $pg alone)" '^only 0 committed transactions overtook'
same "the checks agree" "$(sql $pg/run.db 'SELECT outcome FROM grade' | xargs)" "passed failed passed unjudged"
has "the summary has a line for each dependency" "$(<said)" '^  T2 read key [0-9]+ as \[.*\] before T[13] appended [0-9]+\.$'
has "so has the explanation" "$(gn explain $pg)" '^> .* witness +db +T1 from app: ok after .*; T1 '
has "the reason of the check begins with the anomaly" "$(<said)" '^  found: +write skew \(G2-item\): T1 '
same "each witness of a write skew is a cycle with two rw" "$(sql $pg/run.db "SELECT DISTINCT sum(dependency = 'rw') > 1
	FROM anomaly JOIN witness_transaction ON anomaly = id WHERE kind = 'G2-item' GROUP BY id")" 1
gn export -q $pg --history elle -o edn && gn export -q $pg --history json -o json
for form in edn json; do
	has "the export as $form has the same anomalies" "$(gn judge $form/history-repeatable-read.$form)" \
		"^not strict-serializable: $(sql $pg/run.db "SELECT count(*) FROM anomaly
			WHERE history = 'repeatable-read' AND kind = 'G2-item'") write skew"
done

gn run "$top/topo/write-skew.yaml" -q -o crash --set clients.app.isolation=serializable --set clients.app.timeout=500ms \
	--set duration=12s --set checks.0.isolation=strict-serializable \
	--set 'schedule=[{at: 1s, partition: [[db]], for: 1s}, {at: 3s, pause: db, for: 700ms}, {at: 5s, kill: db, for: 200ms}]'
same "faults cause no blame" "$(levels crash list-append)" hhhhhhhh
within "although they interrupt transactions" \
	"$(sql crash/run.db "SELECT count(*) FROM request WHERE outcome IN ('timeout', 'reset')")" 1 1000

# ---- drivers ----

# The driver is the store. It commits at once, and answers a few milliseconds later.
cat >store.py <<'P'
import collections, json, random, sys, threading, time
flaw, lock = sys.argv[1], threading.Lock()
lists = collections.defaultdict(lambda: [(9999, 0)] * (flaw == "used"))


def answer(**members):
    with lock:
        print(json.dumps(members), flush=True)


for request in map(json.loads, sys.stdin):
    steps, n, now = request.get("value", []), request["id"], time.monotonic()
    for step in steps:
        if step[0] == "append":
            lists[step[1]] += [(step[2], now)] * (1 + (flaw == "doubling"))
        else:
            step[2] = [v for v, t in lists[step[1]] if request.get("target") != "late" or t < now - 1]
            step[2] += ["x"] * (flaw == "garbled" and n % 50 == 0)
    if flaw == "sorting":
        steps.sort(key=lambda step: step[1])
    kind = {"lying": "abort", "unsure": "info"}.get(flaw, "ok") if len(steps) > 1 and n % 10 == 0 else "ok"
    if flaw == "forgetful" and len(steps) == 1 and n > 50:  # as in a final read
        kind = "fail"
    if flaw == "serial":
        time.sleep(0.002)
        answer(id=n, type=kind, value=steps)
    else:
        threading.Timer(random.random() / 50, answer, kwargs={"id": n, "type": kind, "value": steps}).start()
P
# driver FLAW [KEYS]
driver() {
	echo "  - {name: $1, history: $1, node: app, timeout: 20s, model: list-append, keys: 3,"
	echo "     driver: /usr/bin/python3 store.py $1, ${2:-final: {timeout: 1ms\}}}"
}
{
	printf '%s\n' 'duration: 3s' 'network: {}' 'nodes: [{name: app}, {name: db}, {name: late}]' clients:
	for flaw in sound unsure lying doubling garbled sorting serial forgetful used; do driver "$flaw"; done
	driver lagging 'target: [db, late]'
} >drivers.yaml
gn run drivers.yaml -q -o drivers 2>said
same "a sound store passes" "$(levels drivers sound)" hhhhhhhh
same "also if it hides outcomes" "$(levels drivers unsure)" hhhhhhhh
same "a false abort is found" "$(levels drivers lying) $(kinds drivers lying)" "vvvvvvvv G1a"
has "a doubled value is found" "$(kinds drivers doubling)" duplicated
has "a reply that is no list prevents a pass" "$(levels drivers garbled) $(doubt drivers garbled)" '^u+ .*did not return a list'
has "other steps are the fault of the driver" "$(levels drivers sorting) $(grep sorting said)" '^u+ .*does not repeat its steps'
has "a queue in the driver is no concurrency" "$(doubt drivers serial)" '^only 0 committed transactions overtook'
same "without final reads, a commit may be lost" "$(levels drivers forgetful)" hhhhuuuu
has "old data is no anomaly" "$(levels drivers used) $(doubt drivers used)" '^u+ .*start the service without data'
has "real time does not hold with an unused replica that lags" "$(levels drivers lagging)" '^hhhhhh(uu|vv)$'

# ---- wrong topologies ----

refused() { has "refused: $1" "$(gn validate "$top/topo/write-skew.yaml" --set "$2" 2>&1)" "$1"; }
refused 'needs "model: list-append"' clients.app.model=set
refused 'does not apply to transactions, which gossipnet generates' 'clients.app.sql=SELECT 1'
refused 'need the key "isolation" for PostgreSQL, or "driver"' 'clients=[{name: app, node: app, target: db, model: list-append}]'
refused 'does not apply to transactions; use the check isolation' 'checks=[{linearizable: true}]'
refused 'but differ in "isolation"' 'clients=[{name: a, node: app, target: db, isolation: serializable},
	{name: b, node: app, target: db, isolation: read-committed}]'
refused 'needs a client with transactions' 'clients=[{name: app, node: app, target: db, sql: SELECT 1}]'
finish
