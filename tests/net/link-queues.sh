#!/bin/bash
# SPDX-License-Identifier: MIT
# Traces, CoDel and slots in the userspace shaper, compared with the simulator and under TCP.
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work"
cd "$work" || exit 1

# ---- departure times, live and simulated ----
# Each event is published 150 ms or more before the trace or the slot lets it pass.
printf '%s\n' 300 300 500 1000 >bursts
echo 700 >late
cat >times.yaml <<'Y'
duration: 3500ms
nodes: [{name: a}, {name: traced}, {name: slotted}, {name: changed}]
links:
  - {between: [a, traced], delay: 10ms, a_to_b: {trace: bursts}}
  - {between: [a, slotted], slot: {delay: 150ms, packets: 2}}
  - {between: [a, changed], delay: 1ms}
schedule: [{at: 2s, set: [a, changed], a_to_b: {trace: late}}]
gossip: {protocol: flood, overlay: neighbours}
events: [{at: 1050ms, from: a, size: 1000, repeat: 5, every: 1ms}, {at: 2550ms, from: a, size: 1000}]
Y
has "plan names the reason for the shaper" "$(gn plan times.yaml 2>&1)" 'netem does not support the link key "trace"'
said=$(gn run --shaper netem -o refused times.yaml 2>&1)
has "--shaper netem is refused" "$? $said" '^2 .*netem does not support the link key "trace"; use --shaper auto'
gn sim -q --no-report -o simulated times.yaml
gn run -q --no-report -o live times.yaml
completed "the comparison" $?
# A gossip process that is late sends its newest event first, so arrivals are paired by their order.
ranked='node, t_ns, row_number() OVER (PARTITION BY node ORDER BY t_ns) AS place'
for node in traced slotted changed; do
	IFS='|' read -r arrivals earliest difference <<<"$(sql live/run.db "ATTACH 'simulated/run.db' AS sim;
		SELECT count(*), min(l.t_ns - s.t_ns) / 1e6, max(abs(l.t_ns - s.t_ns)) / 1e6
		FROM (SELECT $ranked FROM main.arrival WHERE first) l
		JOIN (SELECT $ranked FROM sim.arrival WHERE first) s USING (place, node)
		JOIN node ON id = node WHERE name = '$node'")"
	same "$node: arrivals" "$arrivals" 6
	within "$node: none is earlier than in the simulator, ms" "$earliest" -25 3500
	timing within "$node: largest difference from the simulator, ms" "$difference" 0 25
done

# ---- throughput and queueing delay ----
# bottleneck NAME KEYS [SYSCTL]: a TCP download and a latency probe that cross a link with these keys.
bottleneck() {
	nodes+="
  - {name: $1-sender, command: gossipnet app send tcp $1-receiver port=80 size=1000m timeout=60s, start: 300ms,
     sysctl: {net.ipv4.tcp_ecn: 1}}
  - {name: $1-receiver, command: gossipnet app listen tcp port=80}
  - {name: $1-probe, command: gossipnet app caller $1-echo interval=20ms timeout=5s}
  - {name: $1-echo, command: gossipnet app echo}
  - {name: $1-near, kind: switch}
  - {name: $1-far, kind: switch}"
	links+="
  - {between: [$1-near, $1-far], delay: 5ms, rate: 10mbit, limit: 300, $2}
  - {between: [$1-sender, $1-near]}
  - {between: [$1-probe, $1-near]}
  - {between: [$1-receiver, $1-far]}
  - {between: [$1-echo, $1-far]}"
}
nodes='' links=''
bottleneck fifo 'queue: tail-drop'
bottleneck codel 'queue: codel'
bottleneck ecn 'queue: codel, ecn: true'
printf '%s\n' 1 1 2 10 >mean400 # opportunities per second
echo 5 >mean200
cat >load.yaml <<Y
until: done
schedule: [{at: 7s, node: sink1, run: "until [ -e /tmp/set ]; do sleep 0.05; done", timeout: 2m}]
nodes: $nodes
  - {name: source, count: 2, command: gossipnet app stream sink\$INDEX rate=6mbit size=1472}
  - {name: sink, count: 2, command: gossipnet app sink}
links: $links
  - {between: [source1, sink1], a_to_b: {trace: mean400, limit: 20}}
  - {between: [source2, sink2], rate: 1mbit, limit: 20}
Y
"$GN" run -q --no-report -o load load.yaml &
run=$!
wait_for_start $run
check "a trace is set by hand" gn set "$work/load" source2-sink2 trace=mean200
has "a bad trace is refused by hand" "$(gn set "$work/load" source2-sink2 trace=load.yaml 2>&1)" \
	'is not a time of a Mahimahi'
gn exec "$work/load" sink1 -- touch /tmp/set
wait $run
completed "the run with load" $?
# mean NODE SAMPLE: the mean of the samples after the first 4 s.
mean() { sql load/run.db "SELECT avg(value) FROM sample JOIN node ON id = node
	WHERE node.name = '$1' AND sample.name = '$2' AND t_ns > 4e9"; }
# counter NAME KEY: a counter of the bottleneck.
counter() { sql load/run.db "SELECT value FROM link_stat JOIN link ON link = link.id JOIN node s ON s.id = src
	JOIN node d ON d.id = dst WHERE s.name = '$1-near' AND d.name = '$1-far' AND key = '$2'"; }
within "a trace limits the datagrams per second" "$(mean sink1 received)" 100 450
within "so does one that was set by hand" "$(mean sink2 received)" 100 300
timing within "full-size datagrams per second through a trace" "$(mean sink1 received)" 392 408
timing within "and through the trace that was set by hand, per second" "$(mean sink2 received)" 196 204
timing within "round trip beside TCP with tail drop, s" "$(mean fifo-probe latency)" 0.1 0.4
for name in codel ecn; do
	timing within "round trip beside TCP with $name, s" "$(mean $name-probe latency)" 0.01 0.03
	timing within "packets per 7 s with $name" \
		"$(sql load/run.db "SELECT $(counter $name packets) * 7e9 / value FROM meta WHERE key = 'ended_ns'")" 4500 6500
done
within "CoDel's drops" "$(counter codel dropped)" 10 500
within "with ECN, only the probe's datagrams are dropped" "$(counter ecn dropped)" 0 "$(($(counter codel dropped) / 2))"
finish
