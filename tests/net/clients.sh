#!/bin/bash
# SPDX-License-Identifier: MIT
# Clients against a server that misbehaves at known times and against Redis: the timetable, the outcomes,
# failover, the read-back, and runs that end early. Long timeouts keep the outcomes independent of the load.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
command -v redis-server >/dev/null || skip "needs the package redis-server"
cd "$work" || exit 1
chmod 777 .
install -m 755 "$GN" "$tools/stalling_server" .

server() { echo "  - {name: $1, command: exec ./stalling_server 80 ${2:-}, ready: {port: 80}}"; }
# of CLIENT COLUMNS [REST]: select from the requests of a client in $db.
of() { sql "$db" "SELECT $2 FROM request JOIN client ON id = client WHERE name = '$1' ${3:-}" | paste -sd ' '; }
outcomes() { of "$1" "DISTINCT outcome" "ORDER BY t_ns"; }
durability() { sql "$db" "SELECT $2 FROM durability JOIN client ON id = client WHERE name = '$1'"; }
lost() { sql "$db" "SELECT value FROM lost_write JOIN client ON id = client WHERE name = '$1' ORDER BY 1" | xargs; }
# said NODE TEXT COLUMN: select from a server's output lines that begin with TEXT.
said() { sql "$db" "SELECT $3 FROM output JOIN node ON id = node WHERE name = '$1' AND line LIKE '$2%' ORDER BY 1" | xargs; }
measure() { sql "$db" "SELECT verdict, detail FROM fidelity WHERE what = 'client_$1'"; }

# ---- requests ----

cat >report.py <<'P'
import json, os, socket, time
api = socket.socket(socket.AF_UNIX)
api.connect(os.environ["GOSSIPNET_SOCKET"])
lines = api.makefile("rw")
def report(**fields):
    print(json.dumps({"request": "own", "latency_ns": 5000000, **fields}), file=lines, flush=True)
    return json.loads(lines.readline())
print("up", flush=True)
while "error" in report(target="plain"):
    time.sleep(0.01)
report(outcome="timeout")
for fields in {"request": "http"}, {"outcome": "fine"}, {"target": "x"}, {"latency_ns": -1}, {"latency": 1}:
    print("refused" if "error" in report(**fields) else "accepted", flush=True)
P
{
	printf '%s\n' 'until: done' 'network: {delay: 1ms}' 'nodes:'
	for name in http tcp udp; do server $name 'stall:300:400 refuse:1000:300'; done
	for name in plain single first second; do server $name; done
	cat <<'Y'
  - {name: c, count: 2, command: sleep 999, environment: {WORD: hello}}
  - {name: app, command: python3 report.py, ready: {output: up}, expect: exit 0}
  - {name: empty}
clients:
  - {name: http, node: c1, rate: 100, until: 2s, timeout: 60s, http: "http://http/echo/$VALUE", expect: ^$VALUE$}
  - {name: tcp, node: c1, target: tcp, rate: 100, until: 2s, timeout: 60s, tcp: {port: 80, send: "echo $VALUE\n"}, expect: ^$VALUE\n}
  - {name: udp, node: c1, target: udp, rate: 100, until: 2s, timeout: 2s, udp: {port: 80, send: echo $VALUE}, expect: $VALUE}
  - {name: group, node: c, every: 200ms, start: 100ms, until: 500ms, timeout: 60s, command: echo $WORD $NAME $(id -u), expect: '^hello c. [1-9]'}
  - {name: reused, node: empty, every: 500ms, until: 2s, timeout: 60s, http: "http://single/connections", expect: ^0*1$}
  - {name: wrong, node: empty, target: plain, until: 1ms, timeout: 60s, tcp: {port: 80, send: "other\n"}, expect: ^ok}
  - {name: status, node: empty, until: 1ms, timeout: 60s, http: "http://plain/other"}
  - {name: drop, node: empty, every: 300ms, until: 2s, timeout: 60s, http: {url: "http://plain/drop", method: PUT}}
  - {name: fails, node: empty, until: 1ms, timeout: 60s, command: 'printf "no\033[31m\n" >&2; exit 3'}
  - {name: hangs, node: empty, until: 1ms, timeout: 2s, command: sleep 999}
  - {name: failover, node: empty, target: [first, second], rate: 20, until: 2s, timeout: 60s, http: "http://$TARGET_IP/all"}
  - {name: own, node: app, api: true}
schedule: [{at: 500ms, kill: [c1, first]}]
Y
} >requests.yaml
http_proxy=http://127.0.0.1:1 gn run requests.yaml -q --no-report -o requests 2>/dev/null
completed requests $?
db=requests/run.db
for kind in http tcp udp; do
	same "$kind: one row for each planned time, although the node's program was killed" \
		"$(of $kind 'count(*), count(DISTINCT t_ns), max(t_ns), max(t_ns % 10000000)')" "200|200|1990000000|0"
	# The kernel limits the rate of the ICMP errors that refuse datagrams.
	same "$kind: requests are refused, and only datagrams time out" \
		"$(of $kind "sum(outcome = 'refused') > 0, sum(outcome = 'timeout' AND kind != 'udp')")" "1|0"
	# A client that waited for replies would have one slow request instead of 40.
	begin=$(said $kind 'stall begins' t_ns) end=$(said $kind 'stall ends' t_ns)
	error=$(of $kind "max(abs(t_ns + latency_ns - $end)) / 1e6" "AND t_ns BETWEEN $begin AND $end")
	within "$kind: requests in a stall end with it; largest error in ms" "$error" 0 250
	timing within "$kind: and promptly, in ms" "$error" 0 30
done
same "commands have the node's variables and no root; the nodes take turns" \
	"$(of group 'id - 3, t_ns / 1000000, outcome' 'ORDER BY t_ns')" "1|100|ok 2|200|ok 1|300|ok 2|400|ok"
same "HTTP keeps its connection, unless requests overlap" "$(of reused "min(outcome = 'ok') OR max(latency_ns) >= 5e8")" 1
timing within "they do not overlap; largest latency in ms" "$(of reused 'max(latency_ns) / 1e6')" 0 499
same "a wrong TCP reply fails without a timeout" "$(of wrong 'outcome, detail')" "unexpected|error"
same "a wrong status fails" "$(of status 'outcome, detail')" "unexpected|HTTP 500: error"
same "a request on a broken connection is not sent again" "$(of drop "sum(outcome = 'reset')")" "$(said plain dropped 'count(*)')"
same "connections broke" "$(outcomes drop)" "ok reset"
same "a command's error is printable" "$(of fails 'outcome, detail')" "error|exit status 3: no?[31m"
same "a command times out" "$(of hangs 'outcome, latency_ns >= 2e9')" "timeout|1"
same "failover happens once" "$(of failover '(SELECT name FROM node WHERE id = target)' 'ORDER BY t_ns' | xargs -n1 | uniq | xargs)" \
	"first second"
same "and no request is repeated" "$(of failover 'count(*)')" 40
within "the request that caused the failover failed" "$(of failover "sum(outcome != 'ok')")" 1 39
same "a program's reports" "$(of own 'kind, latency_ns, target, outcome' 'ORDER BY t_ns')" "api|5000000|4|ok api|5000000||timeout"
same "bad reports are refused" "$(said app refused 'count(*)')" 5
same "nothing gossips" "$(sql $db 'SELECT count(member) FROM node')" 0

# ---- the read-back, as an ordinary user ----

write='node: c, rate: 50, until: 1s, timeout: 60s, http: {url: "http://$TARGET/put", body: $VALUE}'
redis='node: c, target: redis, rate: 20, until: 1s, timeout: 60s'
{
	printf '%s\n' 'until: done' 'network: {delay: 1ms}' 'nodes:'
	for name in all each lines; do
		echo "  - {name: $name, command: FORGETFUL=1 exec ./stalling_server 80, ready: {port: 80}}"
	done
	for name in plain dead; do server $name; done
	cat <<Y
  - {name: redis, command: "exec redis-server --protected-mode no --save ''", ready: {port: 6379}}
  - {name: c}
clients:
  - {name: all, target: all, $write, verify: {http: "http://all/all", timeout: 15s}}
  - {name: each, target: each, $write, verify: {http: "http://each/get/\$VALUE", timeout: 15s}}
  - {name: lines, target: lines, $write, verify: {tcp: {port: 80, send: "all\n", end: 'end\n'}, expect: end, timeout: 15s}}
  - {name: half, target: plain, $write, verify: {http: "http://plain/half", timeout: 1s}}
  - {name: half-tcp, target: plain, $write, verify: {tcp: {port: 80, send: "half\n", end: 'end\n'}, expect: gn, timeout: 1s}}
  - {name: moved, target: [dead, plain], $write, verify: {http: "http://\$TARGET/all", timeout: 60s}}
  - {name: once, target: plain, $write, verify: {command: mkdir ~/read, timeout: 2s}}
  - {name: none, target: c, $write, verify: {http: "http://plain/all"}}
  - name: resp
    tcp: {port: 6379, send: "SADD a \$VALUE\r\n", end: resp}
    verify: {tcp: {port: 6379, send: "SMEMBERS a\r\n", end: resp}, timeout: 60s}
    ${redis//, /$'\n'    }
  - {name: cli, $redis, rate: 4, command: redis-cli -c -h \$TARGET SADD b \$VALUE, expect: ^1, verify: {command: redis-cli -c -h \$TARGET SMEMBERS b, timeout: 60s}}
  - {name: error, $redis, tcp: {port: 6379, send: "SADD c \$VALUE\r\n"}, expect: '^:1\r\n', verify: {command: redis-cli -h \$TARGET GET c, timeout: 2s}}
schedule:
  - {at: 500ms, node: c, run: "redis-cli -h redis SPOP a 3", expect: {output: gn}, within: 60s}
  - {node: c, run: "busybox wget -qO- http://dead/all | grep -c gn | grep -qx 50", within: 60s}
  - {kill: dead}
Y
} | sed '/name: cli/s/rate: 20, //' >verify.yaml
setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent ./gossipnet run verify.yaml -q --no-report \
	-o verify 2>/dev/null
completed verify $?
db=verify/run.db
for name in all each lines; do
	# The values from 50 on are the controls of the read-back.
	forgotten=$(said $name forgot 'substr(line, 8)' | grep -oE 'gn[0-9]+x0+[0-4][0-9]\b' | xargs)
	same "$name: the lost writes are those that the server forgot" "$(lost $name)" "$forgotten"
	same "$name: their count" "$(durability $name 'acknowledged, lost, unverified, reason')" \
		"50|$(wc -w <<<"$forgotten")|0|"
	within "$name: some were lost" "$(durability $name lost)" 1 49
done
same "a lost write has the times of its request" \
	"$(sql $db "SELECT count(*) FROM lost_write l LEFT JOIN request r USING (client, t_ns, target)
		WHERE acknowledged_ns IS NOT t_ns + latency_ns OR outcome != 'ok'")" 0
same "values survive base64" "$(lost all | cut -c1-16 | base64 -d | base64)" "$(lost all | cut -c1-16)"
for name in half half-tcp; do
	has "$name: a truncated reply is not judged" "$(durability $name 'lost, unverified, reason')$(lost $name)" \
		'^\|50\|the read-back failed \([^)]*\)$'
done
same "missing values are not lost if the second read fails" "$(durability once 'lost, unverified')$(lost once)" "|50"
has "once: the second read failed" "$(durability once reason)" 'exit status 1: mkdir.*exists'
same "the read-back fails over" "$(durability moved 'acknowledged, lost')" "50|50"
same "no acknowledged write, no verdict" "$(durability none 'lost, reason')" "|no write was acknowledged"
same "Redis: the values that were removed" "$(lost resp)" "$(sql $db 'SELECT output FROM command' | sort | xargs)"
same "redis-cli: nothing is lost" "$(durability cli 'acknowledged, lost')" "4|0"
same "redis-cli: an error with exit status 0 is not judged" "$(durability error 'lost, unverified')" "|20"

# ---- the client's own limits, and runs that end early ----

{
	printf '%s\n' 'duration: 60s' 'network: {}' 'nodes:'
	server s hang
	server plain
	cat <<Y
  - {name: c}
clients:
  - {name: waits, node: c, rate: 200, timeout: 60s, http: "http://s/all"}
  - {name: writes, target: plain, ${write/until: 1s, /}, verify: {http: "http://plain/all"}}
Y
} >long.yaml
rows() { [ "$(peek "$db" "SELECT count(*) >= $1 FROM request WHERE $2")" = 1 ]; }
clients_of() { pgrep -P "$1" -x client; }

db=interrupted/run.db
(ulimit -n 300 && exec setpriv --bounding-set -sys_resource ./gossipnet run long.yaml -q --no-report -o interrupted 2>/dev/null) &
run=$!
await rows 1 "detail LIKE 'not sent%'"
mapfile -t pids < <(clients_of $run)
kill -STOP "${pids[@]}" && sleep 0.1 && kill -CONT "${pids[@]}"
await rows 1 "outcome = 'ok' AND latency_ns > 7e7"
kill -TERM $run
wait $run
same "an interrupt leaves the requests in flight unfinished" "$(of waits 'DISTINCT outcome, detail' 'ORDER BY 2')" \
	"unfinished|not sent: the limit of $((300 - 64)) requests in flight was reached unfinished|the run ended first"
has "a client at its limit invalidates the run" "$(measure unsent)" '^invalid\|client waits in c, not sent'
has "a stalled client is reported" "$(measure lateness_max)" '^(suspect|invalid)\|client'
has "an interrupted read-back is not judged" "$(durability writes 'lost, reason')" '^\|the run was interrupted'

db=killed/run.db
./gossipnet run long.yaml -q --no-report -o killed 2>/dev/null &
run=$!
await rows 5 "outcome = 'ok'"
mapfile -t pids < <(clients_of $run)
{ kill -KILL $run && wait $run; } 2>/dev/null
running() { ps -o stat= -p "$1,$2" | grep -cv Z; }
await prints 0 running "${pids[@]}"
same "after SIGKILL, the writes are not judged" "$(durability writes 'lost, reason')" "|the values have not been read back"

db=guest/run.db
gn run long.yaml -q --no-report --kernel uml -o guest --set duration=500ms --set clients.waits.timeout=2s \
	--set clients.waits.rate=10 --set 'schedule=[{at: 300ms, partition: [[s]]}]' 2>/dev/null
completed guest $?
same "guest: requests in flight at the end time out" "$(of waits 'count(*), max(outcome), min(outcome)')" "5|timeout|timeout"
same "guest: another server's partition does not matter to the read-back" \
	"$(durability writes 'acknowledged, lost, reason')" '25|0|'
finish
