#!/bin/bash
# SPDX-License-Identifier: MIT
# Clients follow the leader, use the nearest server or a name with several addresses, and a selector chooses
# the leader's region.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .

cat >db.py <<'EOF'
import os, signal, socket
signal.signal(signal.SIGUSR1, lambda *_: os.write(1, b"role leader\n"))
s = socket.create_server(("", 7000), backlog=4096)
os.write(1, b"role leader\n" if os.environ["NAME"] == "db2" else b"role follower\n")
while True:
    s.accept()[0].close()
EOF
cat >t.yaml <<'EOF'
regions: {names: [a, b, c], matrix: {a: {b: 9ms, c: 5ms}, b: {c: 1ms}}}
duration: 10m
nodes:
  - {name: db, count: 3, command: exec /usr/bin/python3 -S db.py,
     state: {output: 'role (\w+)'}, ready: {output: role, timeout: 5m}}
  - {name: app, count: 3}
clients:
  - {name: leader, node: app1, target: {state: leader}, tcp: {port: 7000}, timeout: 60s}
  - {name: near, node: app, target: {nearest: db}, tcp: {port: 7000}, timeout: 60s}
  - {name: follower, node: app2, target: {nearest: db, state: follower}, tcp: {port: 7000}, timeout: 60s}
schedule:
  - {node: {state: leader, scope: region, within: 5m}, run: 'true'}
EOF
"$GN" run t.yaml -q --no-report -o out &
run=$!
# uses DESCRIPTION CLIENT SERVERS: the latest successful requests of the client's nodes come to be at these.
uses() {
	await prints "$3" peek out/run.db "SELECT group_concat((SELECT name FROM request JOIN node ON id = target
		WHERE client = c.id AND outcome = 'ok' ORDER BY t_ns DESC)) FROM client c WHERE name = '$2'" && ok "$1"
}
uses "the leader" leader db2
uses "the server of each region" near db1,db2,db3
uses "the nearest follower" follower db3
await prints app2,db2 peek out/run.db "SELECT group_concat(name) FROM
	(SELECT name FROM command JOIN node ON node.id = node ORDER BY 1)" && ok "a command runs in the whole region"

has "the leader's region is cut off" "$(gn fault out partition state:leader+scope:region 2>&1)" \
	'b \(leader region\)'
connects() { gn exec out "$1" -- timeout "$3" bash -c "exec 3<>/dev/tcp/$2/7000" && echo yes; }
same "its client still reaches the leader" "$(connects app2 db2 60)" yes
same "but no other region" "$(connects app2 db3 0.3)" ""
gn fault out heal

gn fault out signal USR1 db3
uses "the later of two leaders" leader db3
uses "the remaining follower" follower db1
gn fault out kill db3
uses "the remaining leader" leader db2
uses "the next nearest server" near db1,db2,db2
kill -TERM $run
wait $run

cat >sidecars.yaml <<'EOF'
regions: {names: [a, b], matrix: {a: {b: 9ms}}}
duration: 10m
nodes:
  - {name: pod, count: 2}
  - {name: app, count: 2}
  - {name: db, count: 2, sidecar_of: pod, command: exec /usr/bin/python3 -S db.py,
     ready: {output: role, timeout: 5m}}
  - {name: helper, count: 2, sidecar_of: app, command: exec sleep 600}
clients: [{name: near, node: helper, target: {nearest: db}, tcp: {port: 7000}, timeout: 60s}]
EOF
rm -r out
"$GN" run sidecars.yaml -q --no-report -o out &
run=$!
uses "a sidecar is as near as its host" near db1,db2
kill -TERM $run
wait $run

cp "$tools/stalling_server" .
cat >names.yaml <<'EOF'
duration: 10m
network: {delay: 1ms}
nodes:
  - {name: web, count: 2, aliases: api, command: exec ./stalling_server 80, ready: {port: 80, timeout: 5m}}
  - {name: app}
clients:
  - {name: alias, node: app, http: "http://api/all"}
  - {name: group, node: app, tcp: {host: web, port: 80}}
schedule: [{at: 0s, power-off: web1}]
EOF
"$GN" run names.yaml -q --no-report -o names &
run=$!
await prints 2 peek names/run.db "SELECT count(DISTINCT client) FROM request WHERE outcome = 'ok'
	AND t_ns > 2e8 + (SELECT t_ns FROM action)" && ok "a shared name leads past a silent address"
kill -TERM $run
wait $run

plan() { sed "$1" t.yaml >u.yaml && gn plan u.yaml 2>&1; }
has "a choice among regions names the scope" "$(plan 's/scope: region/random: [a, b]/')" 'add "scope: region"'
has "a server without a state" "$(plan 's/nearest: db, state/nearest: app, state/')" "app1 has no state"
has "an empty target" "$(plan 's/{nearest: db}/{}/')" "needs a state or servers"
finish
