#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Scheduled and manual faults and changes. With the argument "netem", test the link faults with that shaper.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

# when DB WHAT TARGET [DETAIL]: print the time of an action in ns.
when() { sql "$1" "SELECT t_ns FROM action WHERE what = '$2' AND target = '$3' AND detail LIKE '${4:-%}' LIMIT 1"; }
# Print the median lateness of these actions in ms, or -1 if one was early or is missing. The median tolerates
# a brief stall of a shared machine.
lateness() { # DB WHAT:TARGET=NS...
	local db=$1 pair at
	shift
	for pair; do
		at=$(when "$db" "$(cut -d: -f1 <<<"$pair")" "$(sed 's/[^:]*://; s/=.*//' <<<"$pair")")
		awk -v t="${at:-0}" -v want="${pair##*=}" 'BEGIN { print (t - want) / 1e6 }'
	done | sort -g | awk '{ late[NR] = $1 } END { print late[1] < 0 ? -1 : late[int((NR + 1) / 2)] }'
}

# Count the arrivals at nodes that were dead or paused at the time.
ghosts() {
	sql "$1" "
	WITH life AS (SELECT n.id AS node, a.t_ns AS t, a.what IN ('restart', 'resume') AS up
		FROM action a JOIN node n ON n.name = a.target
		WHERE a.what IN ('kill', 'leave', 'restart', 'pause', 'resume') AND a.detail NOT LIKE '%no effect%')
	SELECT count(*) FROM arrival r WHERE r.via IS NOT NULL AND
		(SELECT up FROM life WHERE life.node = r.node AND life.t <= r.t_ns ORDER BY life.t DESC LIMIT 1) = 0"
}

groups() { find /sys/fs/cgroup -name "gossipnet-$main-*" 2>/dev/null | wc -l; }

# ---- link faults ----

cat >links.yaml <<'Y'
include: partition.yaml
name: links
duration: 10m
schedule:
  - {at: 500ms, set: [a1, lan], loss: 30%, for: 1s}
  - {at: 9s, down: [b, lan], for: 500ms}
  - {at: 10s, kill: a2}
  - {at: 10s, cpu: 30%, node: a3}
Y
cp "$top/topo/partition.yaml" .
listed() { for _ in $(seq 300); do gn ls | grep -q "^$1 " && return; sleep 0.1; done; false; }

link_faults() { # SHAPER
	echo "# --shaper $1"
	rm -rf links
	"$GN" run -q --shaper "$1" -o links links.yaml >links.log 2>&1 &
	main=$!
	if listed links; then ok "links.yaml runs"; else not_ok "links.yaml runs: $(cat links.log)" && finish; fi

	wait_for_start $main
	out=$(gn set links a5-lan delay=25ms)
	has "a manual change" "$out" '^done, [0-9.]+ s after'
	if [ "$1" = netem ]; then
		has "the qdisc has the new delay" "$(gn exec links a5 -- tc qdisc show dev eth0)" 'netem .*delay 25ms'
	else
		lasts "the link has the new delay, ms" "$(gn probe links a5 a6 --count 3 --interval 1ms |
			sed -n 's/^one-way delay.* min \([0-9.]*\).*/\1/p')" 30 40
	fi
	gn set -q links a6-lan delay=25ms for=1s
	out=$(gn set links a5-lan loss=101% 2>&1)
	same "an invalid value: status" $? 2
	has "an invalid value" "$out" 'loss must be from 0% to 100%, not 101%'
	out=$(gn fault links partition a1,stranger a2 2>&1)
	same "an unknown node: status" $? 2
	has "an unknown node" "$out" 'unknown node or group "stranger"'
	out=$(gn set links a5-b5 rate=1mbit 2>&1)
	same "no such link: status" $? 2
	has "no such link" "$out" 'there is no link between a5 and b5'
	gn fault links kill b7 for=500ms >/dev/null
	same "a manual kill: status" $? 0
	db=links/run.db
	await prints 3 peek $db "SELECT count(*) FROM action WHERE what = 'cpu' OR
		detail LIKE '%by hand' AND what IN ('reset', 'restart')"
	await prints 60 peek $db "SELECT count(*) FROM arrival WHERE first AND event = 2"
	kill $main
	wait $main
	same "links: it runs until it is stopped" "$(sql $db "SELECT value FROM meta WHERE key = 'ended_by'")" interrupt

	lasts "actions: late by ms" "$(lateness $db "set:a1 - lan=500000000" "reset:a1 - lan=1500000000" partition:=3000000000 \
		heal:=8000000000 "down:b - lan=9000000000" "up:b - lan=9500000000" kill:a2=10000000000)" 0 20
	cross="FROM arrival r JOIN node n ON n.id = r.node JOIN node s ON s.id = r.via WHERE n.grp <> s.grp"
	same "datagrams that crossed the partition" "$(sql $db "SELECT count(*) $cross
		AND r.sent_ns > $(when $db partition '') AND r.t_ns < $(when $db heal '')")" 0
	within "datagrams that the partition dropped" "$(sql $db "SELECT value FROM meta WHERE key = 'partition_drops'")" 100 100000
	within "the event crosses to the other half after the partition heals" "$(sql $db "SELECT count(*) $cross AND r.first AND r.event = 2
		AND r.t_ns > $(when $db heal '')")" 1 30
	same "the event reaches every node of the other half" "$(sql $db "SELECT count(DISTINCT r.node) FROM arrival r JOIN node n ON n.id = r.node
		WHERE n.grp = 'b' AND event = 2")" 30
	same "datagrams from or to b while its links are down" "$(sql $db "SELECT count(*) FROM arrival r JOIN node n ON n.id = r.node
		JOIN node s ON s.id = r.via WHERE (n.grp = 'b' OR s.grp = 'b')
		AND r.sent_ns > $(when $db down 'b - lan') AND r.t_ns < $(when $db up 'b - lan')")" 0
	same "arrivals at dead nodes" "$(ghosts $db)" 0
	has "the manual kill is recorded" "$(sql $db "SELECT what, target, detail FROM action WHERE detail LIKE '%by hand'")" \
		'^kill\|b7\|by hand$'
	same "manual actions with for= are undone automatically" "$(sql $db "SELECT count(*) FROM action WHERE detail LIKE '%by hand' AND what IN ('reset', 'restart')")" 2
}
if [ "${1:-}" = netem ]; then
	need_netem
	link_faults netem
	finish
fi

# The manual's example schedule must perform the same actions live and in the simulator.
manual_example() {
	awk '/^\.Ed/ { inside = 0 } inside { print > sprintf("example%d", n) } /^\.Bd -literal/ { inside = 1; n++ }' \
		"$top/man/gossipnet-schedule.5"
	example=$(grep -l '^  - {.*flap:' example*) # only the schedule example has a flap entry
	actions() { sql "$1/run.db" "SELECT what || count(*) FROM action GROUP BY what" | xargs; }
	gn run -q -o manual-live "$example"
	completed "the manual's example" $?
	gn sim -q -o manual-sim "$example"
	same "the manual's example: live and simulated actions match" "$(actions manual-live)" "$(actions manual-sim)"
}
in_background manual_example

link_faults user

# ---- node faults, on the host kernel ----

cat >nodes.yaml <<'Y'
name: nodes
duration: 5s
log: calls
nodes: [{name: n, count: 8}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 40ms}
events:
  - {at: 200ms, from: n1, repeat: 8, every: 500ms}
  - {at: 1200ms, from: n3, label: of the dead}
  - {at: 4205ms, from: n6, label: of one that died in its sleep}
schedule:
  - {at: 1s, kill: [n2, n3], for: 1500ms}
  - {at: 1100ms, pause: n4, for: 900ms}
  - {at: 1500ms, restart: n8}
  - {at: 2s, drop-next: 7, node: n6}
  - {at: 2200ms, leave: n5}
  - {at: 2600ms, churn: [n7, n8], every: 150ms, down_for: 200ms, until: 4s}
  - {at: 100ms, cpu: 50%, node: n7, for: 1s}
  - {at: 4200ms, pause: n6}
  - {at: 4500ms, kill: n6}
  - {at: 4510ms, restart: n6}
Y
"$GN" run -q -o nodes nodes.yaml >nodes.log 2>&1 &
main=$!
wait $main
completed "nodes" $?
db=nodes/run.db
lasts "kill, pause, resume, restart, leave: late by ms" "$(lateness $db kill:n2=1000000000 kill:n3=1000000000 \
	pause:n4=1100000000 resume:n4=2000000000 leave:n5=2200000000 restart:n2=2500000000)" 0 20
same "arrivals at nodes that are dead or paused" "$(ghosts $db)" 0
for node in n2 n3 n4; do
	within "$node is back: arrivals after 3 s" "$(sql $db "SELECT count(*) FROM arrival a JOIN node n ON n.id = a.node
		WHERE n.name = '$node' AND t_ns > 3e9")" 5 100000
done
within "arrivals at n5 before it left" "$(sql $db "SELECT count(*) FROM arrival a JOIN node n ON n.id = a.node
	WHERE n.name = 'n5'")" 5 100000
same "a node has only one first arrival per event, even across restarts" \
	"$(sql $db "SELECT count(*) FROM (SELECT 1 FROM arrival WHERE first GROUP BY event, node HAVING count(*) > 1)")" 0
within "n2 receives event 1 again after its restart: arrivals" \
	"$(sql $db "SELECT count(*) FROM arrival a JOIN node n ON n.id = a.node
	WHERE n.name = 'n2' AND event = 1 AND t_ns > 2.5e9")" 1 100000
lasts "n5 starts a last exchange when it leaves, ms" "$(sql $db "SELECT max(t_ns) / 1e6 FROM call c
	JOIN node n ON n.id = c.node WHERE n.name = 'n5'")" 2200 2220
same "events of dead nodes are recorded as unpublished" "$(sql $db "SELECT what, target, detail FROM action WHERE what = 'unpublished'
	ORDER BY t_ns")" "unpublished|n3|event 4: of the dead; its origin is dead
unpublished|n6|event 10: of one that died in its sleep; its origin is dead"
same "unpublished events are not in the event table" "$(sql $db "SELECT count(*) FROM event WHERE label LIKE 'of %'")" 0
same "restart of a running node" "$(sql $db "SELECT detail FROM action WHERE what = 'restart' AND t_ns < 1.9e9")" \
	"no effect: it runs"
same "restart of a node that was killed while paused" "$(sql $db "SELECT detail FROM action
	WHERE what = 'restart' AND target = 'n6'")" ""
same "datagrams that n6 ignored" "$(sql $db "SELECT value FROM node_stat s JOIN node n ON n.id = s.node
	WHERE n.name = 'n6' AND key = 'ignored'")" 7
within "churn: nodes killed" "$(sql $db "SELECT count(*) FROM action WHERE what = 'kill' AND detail = 'churn'")" 2 30
same "churn matches the plan" "$(gn plan nodes.yaml | grep -c 'kill n[78]: churn')" \
	"$(sql $db "SELECT count(*) FROM action WHERE what = 'kill' AND detail LIKE 'churn%'")"
same "no cgroup is left" "$(groups)" 0

# ---- until: informed counts only running nodes, in their current generation ----

cat >informed.yaml <<'Y'
duration: 20s
until: informed
nodes: [{name: n, count: 5}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 40ms}
events: [{at: 1s, from: n1}, {at: 1s, from: n2}]
schedule:
  - {at: 500ms, kill: [n2, n3]}
Y
"$GN" run -q -o informed informed.yaml >/dev/null 2>&1
completed "informed" $?
same "until: informed ignores dead nodes" "$(sql informed/run.db "SELECT value FROM meta WHERE key = 'ended_by'")" informed

# ---- kill -9 of the run ----

cat >killed.yaml <<'Y'
name: killed
duration: 1m
nodes: [{name: victim, count: 4}, {name: lan, kind: switch}]
links: [{between: [victim, lan]}]
schedule:
  - {at: 0s, memory: 64m, node: victim1}
  - {at: 0s, cpu: 3%, node: [victim1, victim2]}
  - {at: 100ms, pause: [victim2, victim3]}
  - {at: 100ms, kill: victim1}
  - {at: 200ms, restart: victim1}
Y
"$GN" run -q -o killed killed.yaml >/dev/null 2>&1 &
main=$!
await prints 1 peek killed/run.db "SELECT count(*) FROM action WHERE what = 'restart'"
await prints 1 pgrep -c -P $main -x victim1
within "cgroups during the run" "$(groups)" 1 2
# The kernel charges a cgroup only for memory that is allocated inside it. A process that joined the cgroup
# after its initialization would show no usage.
taken() {
	find /sys/fs/cgroup -path "*/gossipnet-$main-*/node.victim1/*" \
		\( -name memory.current -o -name memory.usage_in_bytes \) -exec cat {} + 2>/dev/null
}
within "memory of a process that was started after its limit was set" "$(taken)" 4096 67108864
mapfile -t family < <(descendants $main)
same "processes of the nodes with limits" "$(ps -o comm= -p "${family[*]}" | grep -cx 'victim[12]')" 2
within "processes of the other nodes" "$(ps -o comm= -p "${family[*]}" | grep -cxE 'victim[34]|gossip')" 1 2
kill -9 $main
wait $main 2>/dev/null
for _ in $(seq 100); do [ "$(groups)$(still_run "${family[@]}")" != 0 ] || break; sleep 0.05; done
same "after kill -9: no cgroup or paused node is left" "$(groups)$(still_run "${family[@]}")" 0

# Check which nodes are informed at the end, under random kills, leaves and restarts.
"$top/tests/cli/informed.py" --live -n 4 || bad=1
finish
