#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# Tests that the emulated network matches the topology file: the one-way delay is accurate to 0.3 ms, even for
# the first datagram between two nodes, and the loss is within 4 standard errors.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

cat > delay.yaml <<'Y'
name: delay
duration: 12s
nodes:
  - {name: n, count: 200}
  - {name: lan, kind: switch}
links:
  - {between: [n, lan], delay: 10ms}
gossip: {protocol: push, period: 200ms}
events:
  - {at: 200ms, from: n1, repeat: 5, every: 1s}
Y
gn run delay.yaml -q
completed "delay" $?
db=results/delay/latest/run.db
rows="FROM arrival WHERE via IS NOT NULL"
n=$(sql $db "SELECT count(*) $rows")
within "arrivals to measure" "$n" 20000 10000000
# The 10th percentile of the delay hardly depends on machine load, so its excess over 20 ms is the emulator's
# own overhead. A timestamp taken when the sender starts to build the datagram would add 0.15 ms.
tenth() { sql $db "WITH d AS (SELECT t_ns - sent_ns AS d $1 ORDER BY 1) SELECT d / 1e6 FROM d LIMIT 1 OFFSET (SELECT count(*) FROM d) / 10"; }
lasts "10th percentile of the one-way delay over two links of 10 ms, in ms" "$(tenth "$rows")" 20 20.18
median() { sql $db "WITH d AS (SELECT t_ns - sent_ns AS d $1 ORDER BY 1) SELECT d / 1e6 FROM d LIMIT 1 OFFSET (SELECT count(*) FROM d) / 2"; }
lasts "median one-way delay over two links of 10 ms, in ms" "$(median "$rows")" 19.7 20.3
same "no datagram is faster than its path" "$(sql $db "SELECT count(*) $rows AND t_ns - sent_ns < 19900000")" 0
# Only datagrams that carry an event are recorded, so a pair's first arrival is not always its first datagram.
# It is for the peers that a node first selects after the first event has spread.
first=$(median "FROM (SELECT *, row_number() OVER (PARTITION BY via, node ORDER BY sent_ns) AS k FROM arrival WHERE via IS NOT NULL) WHERE k = 1")
later=$(median "FROM (SELECT *, row_number() OVER (PARTITION BY via, node ORDER BY sent_ns) AS k FROM arrival WHERE via IS NOT NULL) WHERE k > 1")
timing within "the first arrival of a pair is not slower than later ones, difference in ms" "$(awk "BEGIN { print $first - $later }")" -0.3 0.3

# Between nodes that do not gossip, the ping is the very first packet. No address resolution is needed, so the
# first round trip takes as long as the later ones. ARP over these links would add 80 ms.
cat > first.yaml <<'Y'
name: first
duration: 60s
nodes:
  - {name: n, count: 40}
  - {name: lan, kind: switch}
links:
  - {between: [n, lan], delay: 10ms}
gossip: {on: [n1, n2], period: 10s}
Y
"$GN" run first.yaml -q -o first &
pid=$!
wait_for_node first n3
# Without a deadline, ping waits only two round-trip times for its last reply. With one, it may send more
# requests. The inner expansions are for the shell inside the node.
# shellcheck disable=SC2016
pings=$(gn exec first n3 -- sh -c 'for i in $(seq 4 40); do ping -n -c 3 -w 30 -i 0.2 n$i & done; wait' |
	sed -n 's/.*icmp_seq=\([123]\) .*time=\([0-9.]*\) ms/\1 \2/p')
kill -TERM $pid
wait $pid
same "37 pairs answered 3 times" "$(wc -l <<<"$pings")" 111
ping_median() { awk -v k="$1" '$1 == k { print $2 }' <<<"$pings" | sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }
lasts "the first round trip of a pair, median in ms" "$(ping_median 1)" 40 42.5
timing within "first minus third round trip, ms" "$(awk "BEGIN { print $(ping_median 1) - $(ping_median 3) }")" -1.5 1.5

# Configure loss only in the sender's direction, so that the loss of a whole path equals the configured value.
for percent in 1 5 20; do
	cat > loss-$percent.yaml <<Y
name: loss-$percent
duration: 11s
nodes:
  - {name: n, count: 100}
  - {name: lan, kind: switch}
links:
  - {between: [n, lan], a_to_b: {loss: $percent%}}
gossip: {protocol: push, period: 100ms, fanout: 2}
events:
  - {at: 100ms, from: n1}
Y
	gn run loss-$percent.yaml -q &
	runs[percent]=$!
done
for percent in 1 5 20; do
	wait "${runs[percent]}"
	completed "$percent % loss" $?
	read -r sent got < <(sql "results/loss-$percent/latest/run.db" "SELECT
		(SELECT sum(value) FROM node_stat WHERE key = 'datagrams_sent'),
		(SELECT sum(value) FROM node_stat WHERE key IN ('datagrams_received', 'socket_drops'))" | tr '|' ' ')
	within "$percent % loss: datagrams" "$sent" 5000 10000000
	timing within "$percent % loss: datagrams in 11 s" "$sent" 20000 10000000
	within "$percent % loss: deviation in standard errors" "$(awk -v s="$sent" -v g="$got" -v p="$percent" \
		'BEGIN { p /= 100; print ((s - g) / s - p) / sqrt(p * (1 - p) / s) }')" -4 4
done
finish
