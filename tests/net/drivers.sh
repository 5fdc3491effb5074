#!/bin/bash
# SPDX-License-Identifier: MIT
# Clients with a driver: the protocol, the example in Python, and drivers that fail, for which the service
# must not be blamed. Long timeouts keep the outcomes independent of the load.
. "$(dirname "$0")/../lib.sh"
need_root
command -v redis-server >/dev/null || skip "needs the package redis-server"
cd "$work" || exit 1
chmod 777 .
cp "$top/tests/tools/mock_driver.py" "$top/topo/driver.py" .

# of CLIENT TABLE COLUMNS [REST]: select from the rows of a client in $db.
of() { sql "$db" "SELECT $3 FROM $2 JOIN client ON id = client WHERE name = '$1' ${4:-}" | paste -sd ' '; }
changes() { of "$1" operation "DISTINCT outcome" "AND function != 'read' ORDER BY t_ns"; }
# client BEHAVIOR KEYS
client() { echo "  - {name: $1, node: c, target: [s1, s2], rate: 20, driver: exec python3 -S mock_driver.py $1, $2}"; }
# register BEHAVIOR [KEYS]
register() { client "$1" "model: register, history: $1, keys: 1, read: {}, write: {weight: 9}, ${2:-until: 2s, timeout: 60s}"; }
header() { printf '%s\n' 'until: done' 'network: {delay: 1ms}' "nodes: [{name: c}, {name: s, count: 2}]" 'clients:'; }

# ---- drivers that work, as an ordinary user ----

{
	header
	client all 'until: 1s, timeout: 60s, verify: {driver: all, timeout: 60s}'
	client lose 'until: 1s, timeout: 60s, verify: {driver: each, timeout: 60s}'
	client sleepy 'until: 1s, timeout: 60s, model: set, add: {}, read: {weight: 2}'
	client late 'until: 7s, timeout: 4s'
	register fail
	register info
	register abort
} >work.yaml
as_user 0 gossipnet run work.yaml -q --no-report -o work 2>work.log
completed "drivers that work" $?
sed 's/^/# /' work.log
db=work/run.db
same "a listing finds all values" "$(of all durability 'acknowledged, lost')" "20|0"
same "single reads find the lost value" "$(of lose durability 'acknowledged, lost') $(of lose lost_write value)" "20|1 gn0002x000000009"
same "a set has the values that were added" "$(of sleepy operation 'DISTINCT value' 'AND final')" \
	"$(of sleepy operation "json_array(json_array(min(value), max(value)))" "AND function = 'add'")"
timing within "the driver's start does not count; first latency in ms" "$(of sleepy request 'latency_ns / 1e6' 'AND t_ns = 0')" 0 500
same "a slow service times out, and fails over" "$(of late request "t_ns, outcome" "AND outcome != 'ok'") $(of late request 'count(DISTINCT target)')" \
	"450000000|timeout 2"
same "its late answer is harmless, and the standard error is kept" "$(xargs <work/nodes/c/driver-late.log)" "starting answered late"
same "fail has no effect, and info may have one" "$(changes fail), $(changes info)" "ok failed, ok unknown"
same "abort has no effect, and causes neither a failover nor an outage" \
	"$(changes abort) $(of abort request 'count(DISTINCT target)') $(of abort outage 'count(*)' 'AND errors')" "ok failed 1 0"
has "the driver gets the target" "$(of fail request 'DISTINCT detail')" 's1 at 10[.0-9]+ s2 at 10[.0-9]+'

# Whether a cas succeeds depends on the latency, so the clients go on until both outcomes have occurred.
cat >example.yaml <<'Y'
until: exited
duration: 10m
network: {delay: 1ms}
nodes:
  - {name: c, count: 2}
  - {name: redis, command: exec redis-server --protected-mode no --save '', ready: {port: 6379}}
clients:
  - {name: example, node: c, target: redis, rate: 10, timeout: 60s, driver: python3 driver.py,
     model: register, keys: 1, read: {}, write: {}, cas: {}}
Y
db=example/run.db
exec_as_user 0 env --default-signal=INT gossipnet run example.yaml -q --no-report -o example 2>/dev/null &
await prints 1 as_user 0 sqlite3 -readonly $db 'SELECT count(DISTINCT function || outcome) >= 4 FROM operation'
kill -INT $!
wait $!
completed "the example" $?
same "the example performs all operations" "$(of example operation "DISTINCT function || ':' || outcome" 'ORDER BY 1')" \
	"cas:ok cas:rejected read:ok write:ok"

# ---- drivers that fail ----

{
	header
	for behavior in crash chat huge stranger twice untyped valueless; do register $behavior; done
	for behavior in hang close; do register $behavior 'until: 2s, timeout: 4s'; done
	client stall 'until: 5s, timeout: 2s, stall: 1s'
	echo 'checks: [{max_outage: 1h, client: crash}, {max_error_rate: 100%, client: hang}]'
} >fail.yaml
gn run fail.yaml -q --no-report -o fail 2>fail.log
same "a driver's failure fails the run" $? 1
db=fail/run.db
reported() { has "$1" "$(cat fail.log)" "client $1 in c: its driver $2.* \(standard error: nodes/c/driver-$1.log\)$"; }
reported crash 'exited with status 1: out of \?\[31mluck'
reported hang 'did not answer a ping within 10 s'
reported close 'did not answer a ping within 10 s'
reported chat 'printed a line that is not a JSON object: connected'
reported huge 'printed a line of more than 64 MiB'
reported stranger 'printed an answer without the "id" of a request'
reported twice 'printed a second answer'
reported untyped 'printed an answer whose "type" is not'
reported valueless "printed a read's result without"
has "the standard error is kept" "$(xargs <fail/nodes/c/driver-crash.log)" "^starting first line out of"
same "no request counts against the service" "$(sql $db 'SELECT DISTINCT outcome FROM request ORDER BY 1' | xargs)" "ok unfinished"
same "the writes in flight are unknown" "$(of hang operation 'DISTINCT outcome' "AND function = 'write' AND t_ns > 1e9")" unknown
same "a hang is no outage" "$(sql $db "SELECT count(*) FROM outage WHERE errors OR NOT recovered") $(of stall outage 'count(*)' 'AND until_ns > 3e9')" "0 0"
has "a stall that ends is the client's" "$(of stall request 'DISTINCT detail')" 'the driver did not answer pings'
same "and invalidates the run" "$(sql $db "SELECT DISTINCT verdict FROM fidelity WHERE what IN ('client_unsent', 'client_lateness_max')")" invalid
same "no check passes" "$(sql $db 'SELECT count(*), sum(passed) FROM grade')" "2|0"

{
	header
	echo '  - {name: k, node: c, until: 1s, driver: missing}'
} >missing.yaml
has "a driver that does not start" "$(gn run missing.yaml -q --no-report -o missing 2>&1)" \
	'cannot start client k in c: its driver exited with status 127: .*missing'
finish
