#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone (it needs valid verdicts)
# Floods large events over live streams while each receiver suffers another fault, as root and as an ordinary
# user. Also runs GossipSub.
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work"
cd "$work" || exit 1

# Event 1 needs 0.7 s on each link, and event 2 waits behind it. The faults strike during that transfer. Event
# 3 comes from a restarted node when they are over. A node without a process then sends an invalid frame.
cat >faults.yaml <<'Y'
until: done
nodes: [{name: hub}, {name: plain}, {name: killed}, {name: paused}, {name: parted}, {name: reset},
        {name: deaf}, {name: leaver}, {name: again}]
links:
  - {between: [hub, plain], delay: 5ms, rate: 4mbit}
  - {between: [hub, killed], delay: 5ms, rate: 4mbit}
  - {between: [hub, paused], delay: 5ms, rate: 4mbit}
  - {between: [hub, parted], delay: 5ms, rate: 4mbit}
  - {between: [hub, reset], delay: 5ms, rate: 4mbit}
  - {between: [hub, deaf], delay: 5ms, rate: 4mbit}
  - {between: [hub, leaver], delay: 5ms, rate: 4mbit}
  - {between: [hub, again], delay: 5ms, rate: 4mbit}
gossip: {protocol: flood, overlay: neighbours}
events:
  - {at: 50ms, from: hub, size: 335000}
  - {at: 150ms, from: hub, size: 10}
  - {at: 3s, from: again, size: 20000}
schedule:
  - {at: 0s, node: deaf, drop-next: 1}
  - {at: 300ms, kill: killed}
  - {at: 300ms, pause: paused, for: 1s}
  - {at: 300ms, partition: [[parted]], for: 200ms}
  - {at: 300ms, reset-connections: reset}
  - {at: 300ms, leave: leaver}
  - {at: 1800ms, kill: again}
  - {at: 2s, restart: [killed, again]}
  - {at: 2100ms, node: leaver, run: "bash -c 'printf %040d 0 >/dev/tcp/hub/61946'"}
  - {at: 4s, node: hub, run: "ss -Hti state established dport = :61946"}
Y

judge() {
	local who=$1 db=$2/run.db
	# of NODE COLUMNS TABLE [CONDITION]
	of() { sql "$db" "SELECT $2 FROM $3 JOIN node n ON n.id = node WHERE n.name = '$1' AND ${4:-1}"; }

	same "$who: a failed stream loses its messages, and the next message opens a new one" \
		"$(sql "$db" "SELECT name, group_concat(event, '') FROM (SELECT * FROM arrival JOIN node ON id = node
			ORDER BY event) GROUP BY name" | xargs)" \
		"again|123 deaf|23 hub|123 killed|3 parted|123 paused|123 plain|123 reset|3"
	lasts "$who: 335 kB at 4 Mbit/s, in ms" \
		"$(of plain '(t_ns - sent_ns) / 1e6' arrival 'event = 1')" 715 760
	timing within "$who: the small event waits in the queue, in ms" \
		"$(of plain 'wait_ns / 1e6' transfer 'event = 2')" 400 620
	lasts "$who: a paused node receives when it resumes, in ms" \
		"$(of paused 't_ns / 1e6' arrival 'event = 1')" 1300 1900
	same "$who: each received copy has a transfer row" \
		"$(sql "$db" "SELECT event, node, t_ns, via, first FROM transfer ORDER BY 1, 2")" \
		"$(sql "$db" "SELECT event, node, t_ns, via, first FROM arrival WHERE via NOT NULL ORDER BY 1, 2")"
	same "$who: the counts span a restart" \
		"$(of again 'sent, sent_bytes / 1000, received, received_bytes / 1000' message_stat)" "1|20|2|335"
	same "$who: the byte totals include the streams" \
		"$(sql "$db" "SELECT sum(value) FROM node_stat WHERE key IN ('bytes_sent', 'bytes_received')")" \
		"$(sql "$db" "SELECT sum(sent_bytes + received_bytes) FROM message_stat")"
	same "$who: the invalid frame is counted" "$(of hub value node_stat "key = 'malformed'")" 1
	same "$who: old and reopened streams use CUBIC" "$(of hub output command | grep -cw cubic)" 6
	is_valid "$who" "$db"
}

gn run -q --no-report -o root faults.yaml
completed "root" $?
judge root root

as_user 0 gossipnet run -q --no-report -o "$work/home-0/user" faults.yaml
completed "an ordinary user" $?
judge "an ordinary user" home-0/user

# b and c get the event from a, and exchange IDONTWANT while they validate it, so neither forwards it.
# The publisher also sends IDONTWANT to both.
cat >gossipsub.yaml <<'Y'
duration: 3s
nodes: [{name: a}, {name: b}, {name: c}]
links:
  - {between: [a, b], delay: 5ms}
  - {between: [a, c], delay: 5ms}
  - {between: [b, c], delay: 5ms}
gossip: {protocol: gossipsub, overlay: neighbours, period: 300ms, validation: 450ms}
events: [{at: 1500ms, from: a, size: 100k}]
Y
gn run -q --no-report -o gossipsub gossipsub.yaml
completed "gossipsub" $?
same "gossipsub: informed" "$(sql gossipsub/run.db 'SELECT informed FROM spread')" 3
same "gossipsub: IDONTWANT prevents both duplicates" \
	"$(sql gossipsub/run.db "SELECT kind, sum(sent), sum(received), sum(duplicates) FROM message_stat
		WHERE kind IN ('message', 'idontwant') GROUP BY kind" | xargs)" "idontwant|4|4|0 message|2|2|0"
same "gossipsub: all messages are well-formed" \
	"$(sql gossipsub/run.db "SELECT total(value) FROM node_stat WHERE key = 'malformed'")" 0.0
same "gossipsub: no message is faster than its link" \
	"$(sql gossipsub/run.db "SELECT value FROM fidelity WHERE what = 'delay_early'")" 0.0
is_valid gossipsub gossipsub/run.db

# With k-out, a node also sends to peers that are not in its own list. Those streams must get CUBIC too.
cat >directed.yaml <<'Y'
until: informed
nodes: [{name: n, count: 6}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {protocol: gossipsub, overlay: k-out, degree: 2, period: 100ms}
events: [{at: 500ms, from: n1, size: 100k}]
Y
gn run -q --no-report -o directed directed.yaml
completed "k-out" $?
same "k-out: informed" "$(sql directed/run.db 'SELECT informed FROM spread')" 6
finish
