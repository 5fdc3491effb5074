#!/bin/bash
# SPDX-License-Identifier: MIT
# Measures whether one client sustains 5000 HTTP requests a second, and compares its latency percentiles with
# the true ones. A request that is planned during a stall of the server truly takes until the end of the
# stall, and any other takes the round trip of 2 ms. It then measures whether registers sustain 2000
# operations a second through topo/driver.py, and 5000 in PostgreSQL. ONLY=http, driver or sql selects one
# part. Arguments are passed to `gossipnet run`.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
chmod 755 .
cp "$tools/stalling_server" .
options=("$@")

# measure RATE SECONDS PERIOD...
measure() {
	cat >t.yaml <<-Y
		duration: $2s
		nodes: [{name: c}, {name: s, command: "exec ./stalling_server 80 ${*:3}", ready: {port: 80}}]
		links: [{between: [c, s], delay: 1ms}]
		clients: [{name: get, node: c, rate: $1, timeout: 20s, http: "http://s/echo/x", expect: x}]
	Y
	rm -rf out
	gn run t.yaml -q --no-report -o out "${options[@]}" 2>/dev/null
	echo "## $1 requests a second for $2 s ${*:3}"
	python3 - <<-'P'
		import math, sqlite3
		db = sqlite3.connect("out/run.db")
		edges = [t for t, in db.execute("SELECT t_ns FROM output WHERE line LIKE 'stall %' ORDER BY 1")]
		stalls = list(zip(edges[::2], edges[1::2]))
		rows = db.execute("SELECT t_ns, latency_ns FROM request WHERE outcome = 'ok'").fetchall()
		measured = sorted(latency for _, latency in rows)
		true = sorted(max([2e6] + [e - t + 1e6 for b, e in stalls if b <= t + 1e6 < e]) for t, _ in rows)
		for p in 50, 90, 99, 99.9:
		    i = math.ceil(p / 100 * len(rows)) - 1
		    print(f"p{p}: measured {measured[i] / 1e6:.2f} ms, true {true[i] / 1e6:.2f} ms")
		for what, value in db.execute("SELECT what, value FROM fidelity WHERE what LIKE 'client_late%'"):
		    print(f"{what}: {value / 1e6:.2f} ms")
		print(*(text for text, in db.execute("SELECT value FROM meta WHERE key LIKE 'verdict%' ORDER BY key")))
	P
	same "successful requests" "$(sql out/run.db "SELECT count(*) FROM request WHERE outcome = 'ok'")" $(($1 * $2))
}

# registers RATE SERVER CLIENT LINK: a workload for 10 s, with these keys of the server, client and link.
registers() {
	cat >t.yaml <<-Y
		duration: 10s
		nodes: [{name: c}, {name: s, $2}]
		links: [{between: [c, s], $4}]
		clients: [{name: kv, node: c, target: s, rate: $1, model: register, keys: 100, $3}]
	Y
	rm -rf out
	gn run t.yaml -q --no-report -o out "${options[@]}" 2>/dev/null
	echo "## $1 operations a second for 10 s: ${3%%[,:]*}"
	for percent in 50 99; do
		sql out/run.db "SELECT printf('p$percent: %.2f ms', latency_ns / 1e6) FROM request ORDER BY latency_ns
			LIMIT 1 OFFSET $(($1 * percent / 10))"
	done
	same "successful requests" "$(sql out/run.db "SELECT count(*) FROM request WHERE outcome = 'ok'")" $(($1 * 10))
	is_valid "the run" out/run.db
}

if [ "${ONLY:-http}" = http ]; then
	measure 5000 10
	measure 5000 5 stall:1000:50 stall:3000:500
	measure 100 16 stall:1000:50 stall:2000:1000 stall:4000:10000
fi
if [ "${ONLY:-driver}" = driver ]; then
	cp "$top/topo/driver.py" .
	registers 2000 "command: \"exec redis-server --protected-mode no --save ''\", ready: {port: 6379}" \
		'driver: exec python3 driver.py, read: {}, write: {}, cas: {}' 'delay: 1ms'
fi
if [ "${ONLY:-sql}" = sql ]; then
	servers=(/usr/lib/postgresql/*/bin)
	cat >server <<-E
		PATH=${servers[-1]}:\$PATH
		initdb -D /tmp/db -U postgres -A trust --no-sync --no-locale >/dev/null || exit
		echo 'host all all all trust' >/tmp/db/pg_hba.conf
		exec postgres -D /tmp/db -h '*' -k '' -F
	E
	# The link has no delay, because the shaper, the client and 24 busy backends do not fit into two cores.
	# shellcheck disable=SC2016
	registers 5000 'command: exec sh server, ready: {output: ready to accept, timeout: 1m}' \
		'postgres: {connections: 4, setup: "CREATE UNLOGGED TABLE kv (k text PRIMARY KEY, v text)"},
		  read: {sql: SELECT v FROM kv WHERE k = $KEY},
		  write: {sql: "INSERT INTO kv VALUES ($KEY, $VALUE) ON CONFLICT (k) DO UPDATE SET v = $VALUE"},
		  cas: {sql: UPDATE kv SET v = $VALUE WHERE k = $KEY AND v = $OLD}' ''
fi
finish
