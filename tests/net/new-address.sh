#!/bin/bash
# SPDX-License-Identifier: MIT
# A node restarts with other addresses. Its name, $IP, routes, clients, partitions and captures follow, as
# root and as an ordinary user.
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work"
cd "$work" || exit 1

cat >server.py <<'P'
import http.server, os
print("at", os.environ["IP"], flush=True)
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
    def log_message(self, *arguments):
        pass
http.server.HTTPServer((os.environ["IP"], 8080), Handler).serve_forever()
P
# The program of far is already running at each change, and reaches m1 through a router.
cat >t.yaml <<'Y'
until: done
nodes:
  - {name: m, count: 2, command: exec /usr/bin/python3 server.py, ready: {port: 8080}}
  - {name: far, command: 'while sleep 0.05; do getent hosts m1; done'}
  - {name: near}
  - {name: r, kind: router}
  - {name: lan, kind: switch}
links:
  - {between: [m, lan], delay: 1ms, a: {ip: 10.1.0.1/24}}
  - {between: [near, lan], delay: 1ms}
  - {between: [r, lan], delay: 1ms}
  - {between: [far, r], delay: 1ms}
capture: {filter: icmp and host m1}
clients:
  - {name: by-name, node: far, target: m1, http: "http://$TARGET:8080/", timeout: 500ms}
  - {name: by-address, node: far, target: m1, http: "http://$TARGET_IP:8080/", timeout: 500ms}
schedule:
  - {node: near, run: 'getent hosts m1 | grep "^10.1.0.1 "'}
  - {kill: m1, for: 200ms, ip: 10.1.0.77}
  - {node: far, run: 'getent hosts m1 | grep "^10.1.0.77 "', within: 30s}
  - {node: [far, near, r, m1], run: 'ping -c1 -W5 m1 | grep "from.*10.1.0.77"'}
  - {node: near, run: 'getent hosts 10.1.0.77 | grep -w m1'}
  - {node: near, run: 'test "$(getent hosts m | cut -d" " -f1 | sort | xargs)" = "10.1.0.2 10.1.0.77"'}
  - {node: near, run: ping -c1 -W0.3 10.1.0.1, expect: fail}
  - {cut: [far, m1]}
  - {node: far, run: ping -c1 -W0.3 m1, expect: fail}
  - {node: far, run: ping -c1 -W5 m2}
  - {heal: true}
  - {power-off: m1, for: 200ms, ip: 10.1.0.1}
  - {node: far, run: 'ping -c1 -W1 m1 | grep "from.*10.1.0.1[^0-9]"', within: 30s}
  - {node: far, run: "bash -c ': >/dev/tcp/m1/8080'", within: 30s}
  - {restart: m1, ip: 10.1.0.78}
  - {node: far, run: "bash -c ': >/dev/tcp/10.1.0.78/8080'", within: 30s}
  - {sleep: 2s}
Y

# judge WHO RESULT COMMAND...
judge() {
	local who=$1 db=$2/run.db
	"${@:3}" run -q --no-report --trust -o "$2" t.yaml
	completed "$who" $?
	same "$who: all commands end as expected" \
		"$(sql "$db" 'SELECT count(*), outcome FROM command GROUP BY 2')" "14|passed"
	same "$who: the result lists the addresses" \
		"$(sql "$db" "SELECT ip FROM address WHERE source = 'restart' ORDER BY ip" | xargs)" \
		"10.1.0.1 10.1.0.77 10.1.0.78"
	has "$who: the restarted program gets its address" "$(cat "$2"/nodes/m1/output)" 'at 10.1.0.78'
	has "$who: a running program sees the change" "$(tail -n1 "$2"/nodes/far/output)" '10.1.0.78 '
	same "$who: both clients reach the last address" \
		"$(sql "$db" "SELECT count(DISTINCT client) FROM request WHERE outcome = 'ok'
			AND t_ns > (SELECT max(t_ns) FROM action)")" 2
	same "$who: the capture attributes the new address to the node" \
		"$(sql "$db" "SELECT DISTINCT name FROM packet JOIN node ON id = src WHERE what GLOB '*reply'
			AND t_ns < (SELECT t_ns FROM action WHERE what = 'cut')")" m1
}
judge root root gn
judge "an ordinary user" "$work/home-0/user" as_user 0 gossipnet

cat >late.yaml <<'Y'
duration: 2m
nodes: [{name: m, command: 'while sleep 0.1; do echo "at $IP"; done'}, {name: other}]
links: [{between: [m, other], a: {ip: 10.1.0.1/24}}]
schedule: [{when: {output: at, node: m}, kill: m, for: 100ms, ip: 10.1.0.77}]
Y
"$GN" run -q --no-report -o late late.yaml &
run=$!
wait_for_start $run
await shows 'at 10.1.0.77' cat late/nodes/m/output
has "a trigger changes the address" "$(gn exec late other -- getent hosts m)" '^10.1.0.77 '
has "a manual fault needs a planned address" "$(gn fault late restart m ip=10.1.0.9 2>&1)" 'not prepared'
gn fault late restart m ip=10.1.0.1 >/dev/null
has "a manual fault changes the address" "$(gn exec late other -- getent hosts m)" '^10.1.0.1 '
kill $run
wait $run
finish
