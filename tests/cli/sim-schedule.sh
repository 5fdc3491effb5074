#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet sim with a schedule of faults and link changes: on links, on an ideal network, and with clock:
# rounds.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# simulate DIRECTORY ARGS...: run a simulation quietly; it must succeed.
simulate() {
	local directory=$1
	shift
	gn sim -q -o "$directory" "$@" || not_ok "sim $*: exit status $?"
}
db() { sql "$1/run.db" "$2"; }
rows() { sqlite3 "$1/run.db" .dump | grep -vE "'(wall_ns|started_utc)'"; }
# scenario FILE CLOCK NETWORK SCHEDULE...: write a topology with 60 nodes and one event per second.
scenario() {
	local file=$1 clock=$2 network=$3
	shift 3
	cat >"$file" <<-Y
		duration: 12s
		log: calls
		nodes: [{name: n, count: 60}$([ "$network" = links ] && echo ', {name: lan, kind: switch}')]
		$(if [ "$network" = links ]; then echo "links: [{between: [n, lan], delay: 20ms, jitter: 5ms, loss: 10%}]"; else echo "network: {$network}"; fi)
		gossip: {protocol: push-pull, period: 200ms, clock: $clock, on: [n]}
		events: [{at: 500ms, from: n1, repeat: 11, every: 1s}]
		schedule:
	Y
	printf '  - {%s}\n' "$@" >>"$file"
}
left=$(printf ', n%d' $(seq 2 30))

for clock in periodic poisson rounds; do
	for network in links "delay: 40ms, jitter: 10ms, loss: 10%"; do
		# With clock: rounds, delivery is instant.
		[ $clock = rounds ] && network="loss: 10%"
		name="$clock, ${network%%:*}"
		rm -rf run again
		scenario file.yaml $clock "$network" "at: 2s, partition: [[n1$left]], for: 5s" "at: 2s, kill: n33, for: 1s" \
			"at: 3s, pause: [n5, n6], for: 3s" "at: 4s, leave: n8" "at: 4s, drop-next: 7, node: n9" "at: 5s, kill: n7" \
			"at: 8s, cpu: 10%, node: n9"
		simulate run file.yaml
		simulate again file.yaml
		check "$name: deterministic" cmp <(rows run) <(rows again)

		# The partition separates n1 to n30 from the other nodes from 2 s to 7 s. During that time,
		# even a datagram that was sent earlier may arrive only within its own part.
		across="(a.node <= 30) <> (a.via <= 30) AND a.via IS NOT NULL"
		same "$name: nothing crosses the partition" "$(db run "SELECT count(*) FROM arrival AS a WHERE $across
			AND (a.t_ns BETWEEN 2000000000 AND 6999999999 OR a.sent_ns BETWEEN 2000000000 AND 6999999999)")" 0
		check "$name: traffic crosses before and after the partition" [ "$(db run "SELECT min(n) FROM (SELECT count(*) AS n FROM arrival AS a
			WHERE $across GROUP BY a.t_ns > 4000000000)")" -gt 10 ]
		same "$name: during the partition, an event reaches one part" "$(db run "SELECT sum(node <= 30), sum(node > 30) FROM arrival
			WHERE event = 3 AND first AND t_ns < 7000000000 AND node NOT IN (5, 6, 7, 8)")" "26|0"
		same "$name: after the partition, an event reaches all running nodes" "$(db run "SELECT count(*), sum(node IN (7, 8)) FROM arrival
			WHERE event = 8 AND first")" "58|0"
		check "$name: drops are counted" [ "$(db run "SELECT value FROM meta WHERE key = 'partition_drops'")" -gt 100 ]

		same "$name: dead nodes receive nothing" "$(db run "SELECT count(*) FROM arrival WHERE
			(node = 33 AND t_ns BETWEEN 2000000000 AND 2999999999) OR (node = 7 AND t_ns >= 5000000000)
			OR (node = 8 AND t_ns >= 4000000001)")" 0
		same "$name: dead nodes send nothing" "$(db run "SELECT count(*) FROM arrival WHERE
			(via = 33 AND sent_ns BETWEEN 2000000000 AND 2999999999) OR (via = 7 AND sent_ns >= 5000000000)
			OR (via = 8 AND sent_ns >= 4000000001)")" 0
		same "$name: a leaving node makes a last exchange" "$(db run "SELECT max(t_ns) FROM call WHERE node = 8")" 4000000000
		same "$name: arrivals after a restart are not first arrivals" "$(db run "SELECT count(*), sum(first) FROM arrival
			WHERE node = 33 AND event = 1 AND t_ns > 3000000000 GROUP BY first")" "$(db run "SELECT count(*), 0 FROM arrival
			WHERE node = 33 AND event = 1 AND t_ns > 3000000000")"
		same "$name: paused nodes neither receive nor send" "$(db run "SELECT count(*) FROM arrival WHERE
			(node IN (5, 6) AND t_ns BETWEEN 3000000000 AND 5999999999) OR
			(via IN (5, 6) AND sent_ns BETWEEN 3000000000 AND 5999999999)")" 0
		check "$name: resumed nodes receive their buffered datagrams" [ "$(db run "SELECT count(*) FROM arrival
			WHERE node IN (5, 6) AND t_ns = 6000000000")" -gt 0 ]
		same "$name: resumed nodes catch up" "$(db run "SELECT count(DISTINCT event) FROM arrival
			WHERE node = 5 AND t_ns BETWEEN 6000000000 AND 7000000000 AND event IN (3, 4, 5)")" 3
		same "$name: drop-next drops the given number of datagrams" "$(db run "SELECT group_concat(value) FROM node_stat
			WHERE key = 'ignored' AND value > 0")" 7
		same "$name: the log" "$(db run "SELECT t_ns / 1000000, what, target, detail FROM action WHERE what <> 'publish'")" \
			"2000|partition||[[n1$left]]
2000|kill|n33|
3000|restart|n33|
3000|pause|n5|
3000|pause|n6|
4000|leave|n8|
4000|drop-next|n9|7
5000|kill|n7|
6000|resume|n5|
6000|resume|n6|
7000|heal||
8000|cpu|n9|10%; no effect in virtual time"
		[ $clock = rounds ] && break
	done
done

# From 2 s to 4 s, the link of n2 is down, the link of n3 loses all packets, and the link of n4 is slower.
scenario links.yaml periodic links "at: 2s, down: [n2, lan], for: 2s" "at: 2s, set: [n3, lan], loss: 100%, for: 2s" \
	"at: 2s, set: [n4, lan], delay: 300ms, jitter: 0ms, for: 2s"
simulate links links.yaml
same "a link that is down carries nothing" "$(db links "SELECT count(*) FROM arrival WHERE
	(node = 2 AND t_ns BETWEEN 2000000000 AND 4000000000) OR (via = 2 AND t_ns BETWEEN 2050000000 AND 4000000000)")" 0
same "a link with 100% loss delivers only packets already in flight" "$(db links "SELECT count(*) FROM arrival WHERE
	(node = 3 AND sent_ns BETWEEN 2000000000 AND 3950000000) OR (via = 3 AND sent_ns BETWEEN 2000000000 AND 3999999999)")" 0
within "the changed delay plus the other link's 20 ms" "$(db links "SELECT avg(t_ns - sent_ns) / 1e6 FROM arrival WHERE
	via = 4 AND sent_ns BETWEEN 2000000000 AND 3900000000")" 314 326
within "the original delay is restored" "$(db links "SELECT avg(t_ns - sent_ns) / 1e6 FROM arrival WHERE node = 4 AND sent_ns > 4000000000")" 38 42
check "all nodes are informed at the end" [ "$(db links "SELECT min(informed) FROM spread WHERE event < 11")" = 60 ]

# until: informed counts only running nodes, and only the events that they received since their last restart.
# An event whose origin is dead is not published.
scenario ends.yaml periodic "delay: 10ms" "at: 1s, kill: [n7, n8]" "at: 1600ms, kill: n1, for: 1500ms" "at: 3100ms, kill: n1" \
	"at: 4s, pause: n7" "at: 4s, resume: n9" "at: 4s, restart: n9"
simulate ends ends.yaml --set until=informed
same "actions without effect are marked" "$(db ends "SELECT group_concat(what || ' ' || target || ': ' || detail, '|') FROM action WHERE t_ns = 4000000000")" \
	"pause n7: no effect: another fault lasts|resume n9: no effect: it does not sleep|restart n9: no effect: it runs"
same "unpublished events are logged" "$(db ends "SELECT t_ns / 1000000, what, target, detail FROM action WHERE what = 'unpublished' LIMIT 1")" \
	"2500|unpublished|n1|event 3; its origin is dead"
same "the end" "$(db ends "SELECT value FROM meta WHERE key = 'ended_by'")" informed
same "published events" "$(db ends "SELECT group_concat(id) FROM event")" "1,2"
same "the last event reaches all running nodes" "$(db ends "SELECT count(*) FROM arrival WHERE event = 2 AND first")" 58

# n1 is paused for ten rounds, during which its event is due. When it resumes, it makes up the missed rounds,
# four per step. From the second step on, the exchanges carry the event.
sleeper() { # CLOCK NETWORK
	scenario sleeper.yaml "$1" "$2" "at: 1s, pause: n1, for: 2s"
	sed -i 's/^events:.*/events: [{at: 2s, from: n1}]/' sleeper.yaml
	rm -rf sleeper
	simulate sleeper sleeper.yaml
}
for network in "delay: 0ms" "delay: 40ms"; do
	for clock in periodic poisson; do
		sleeper $clock "$network"
		calls=$(db sleeper "SELECT count(*) FROM call WHERE node = 1 AND t_ns BETWEEN 3000000000 AND 3000001000")
		within "$clock, $network: rounds that a resumed node makes up" "$calls" 6 18
		same "$clock, $network: exchanges that carry the event" "$(db sleeper "SELECT count(*) FROM arrival
			WHERE via = 1 AND sent_ns BETWEEN 3000000000 AND 3000001000")" $((calls - 4))
	done
done
# With clock: rounds, a paused node skips the rounds from 1 s to 2.8 s, which are 10 of 60.
sleeper rounds "loss: 0%"
same "rounds: a paused node skips rounds, and has one exchange in each other round" "$(db sleeper "SELECT count(*),
	count(DISTINCT t_ns), sum(t_ns BETWEEN 1000000000 AND 2999999999) FROM call WHERE node = 1")" "50|50|0"

# A restart resets the drop-next counter.
scenario deaf.yaml periodic "delay: 10ms" "at: 1s, drop-next: 1000000, node: n9" "at: 2s, kill: n9, for: 1s"
simulate deaf deaf.yaml
same "a restarted node receives all events despite drop-next" "$(db deaf "SELECT count(DISTINCT event) FROM arrival WHERE node = 9
	AND t_ns > 3000000000")" 11

# A schedule without effect changes no result, so the loop over rounds and the event queue must agree.
scenario idle.yaml rounds "loss: 0%" "at: 1s, cpu: 50%, node: n1"
sed '/^schedule:/,$d' idle.yaml >none.yaml
simulate idle idle.yaml
simulate none none.yaml
same "rounds with and without the queue" "$(db idle "SELECT event, informed, t_ns FROM coverage")" \
	"$(db none "SELECT event, informed, t_ns FROM coverage")"
totals="SELECT key, value FROM meta WHERE key IN ('datagrams', 'bytes', 'calls', 'largest_fan_out', 'largest_in_degree') ORDER BY key"
same "and their totals" "$(db idle "$totals")" "$(db none "$totals")"
same "all totals were compared, and the fan-out per round is 1" "$(db none "$totals" | grep -c .) $(db none "$totals" |
	grep fan_out)" "5 largest_fan_out|1"
same "rounds: an action at the start of a round" "$(db idle "SELECT t_ns FROM action WHERE what = 'cpu'")" 1000000000
scenario between.yaml rounds "loss: 0%" "at: 1001ms, kill: n9"
simulate between between.yaml
same "rounds: an action between two rounds waits for the next one" "$(db between "SELECT t_ns FROM action WHERE what = 'kill'")" 1200000000

# A paused node that is told to leave, once or twice, leaves when it resumes, unless it was killed meanwhile.
for again in leave kill; do
	scenario asleep.yaml periodic "delay: 5ms" "at: 1s, pause: n9" "at: 1500ms, leave: n9" "at: 1600ms, $again: n9" "at: 2s, resume: n9"
	simulate "asleep-$again" asleep.yaml
done
last="SELECT max(t_ns) / 100000000 FROM call AS c JOIN node AS n ON n.id = c.node WHERE n.name = 'n9'"
same "a node told twice to leave makes its last exchange when it resumes" "$(db asleep-leave "$last")" 20
check "a node killed while paused makes no more exchanges" [ "$(db asleep-kill "$last")" -lt 10 ]
finish
