#!/bin/bash
# SPDX-License-Identifier: MIT
# Measures whether one client sustains 5000 HTTP requests a second, and compares its latency percentiles with
# the true ones. A request that is planned during a stall of the server truly takes until the end of the
# stall, and any other takes the round trip of 2 ms. Arguments are passed to `gossipnet run`.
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

measure 5000 10
measure 5000 5 stall:1000:50 stall:3000:500
measure 100 16 stall:1000:50 stall:2000:1000 stall:4000:10000
finish
