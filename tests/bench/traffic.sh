#!/bin/bash
# SPDX-License-Identifier: MIT
# Check the capacity of live runs on this machine: the datagram rate and the arrival rate.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

cat >push.yaml <<'Y'
duration: 10s
nodes: [{name: n, count: 1000}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {protocol: push, period: 50ms}
events: [{at: 0s, from: n1, size: 0}]
Y
at_rest() { "$top/build/plain/tests/bench/floor" clean >/dev/null; }
total() { echo "(SELECT total(value) FROM node_stat WHERE key = '$1')"; }
verdict() { sql "$1/run.db" "SELECT group_concat(value, ': ') FROM meta WHERE key LIKE 'verdict%'"; }
# Print the arrivals per second from 2 s on, when all nodes are informed.
a_second() { sql "$1/run.db" 'SELECT count(*) / 8 FROM arrival WHERE t_ns BETWEEN 2e9 AND 10e9'; }

at_rest
gn run push.yaml -q --no-report -o datagrams
within "1000 nodes: datagrams a second" "$(a_second datagrams)" 19900 20100
within "1000 nodes: delivered, %" \
	"$(sql datagrams/run.db "SELECT 100 * $(total datagrams_received) / $(total datagrams_sent)")" 99.99 100
within "1000 nodes: one way, 99th percentile, ms" "$(sql datagrams/run.db 'SELECT (t_ns - sent_ns) / 1e6 FROM arrival
	WHERE hop > 0 ORDER BY 1 DESC LIMIT 1 OFFSET (SELECT count(*) / 100 FROM arrival)')" 0 2
echo "# $(verdict datagrams)"

at_rest
sed -e 's/count: 1000/count: 200/' -e 's/size: 0/size: 0, repeat: 260, every: 1ms/' push.yaml >arrivals.yaml
gn run arrivals.yaml -q --no-report -o arrivals
within "arrivals a second, from the nodes into run.db" "$(a_second arrivals)" 1000000 1e9
same "arrivals lost" "$(sql arrivals/run.db "SELECT $(total log_dropped)")" 0.0
echo "# $(verdict arrivals)"
finish
