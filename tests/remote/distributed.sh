#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone (it needs valid verdicts)
# A run on several machines gives one result on one clock, and says when the real network has distorted it.
# The machines' clocks are hours apart, and the paths between them have a delay of 2 ms and an MTU of 1280.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
"$top/tests/machines" start good || exit
"$top/tests/machines" start lossy --count 2 --loss 5 || exit
# coordinate MACHINES NAME ARGUMENT...: run NAME.yaml; the messages go to NAME.said, and the status follows.
coordinate() {
	"$top/tests/machines" coordinator "$1" "$GN" run "$2.yaml" -o "$2" --no-report "${@:3}" >"$2.said" 2>&1
	echo "status $?" >>"$2.said"
}
fidelity() { sql "$1/run.db" "SELECT $3 FROM fidelity WHERE what = '$2'"; }

# ---- delays and clocks

pair() {
	cat <<-EOF
		duration: 2s
		nodes: [{name: a, machine: m1}, {name: b, machine: m2}]
		links: [{between: [a, b], delay: $1}]
		gossip: {protocol: push-pull, period: 20ms}
		events: [{at: 100ms, from: random, every: 30ms, repeat: 50}]
	EOF
}
pair 20ms | sed 's/period: 20ms/period: 200ms/' >far.yaml && pair 1ms >near.yaml && pair 20ms >lost.yaml
coordinate good far --on m1,m2
has "20 ms: the run ends regularly" "$(tail -1 far.said)" "^status [03]$"
same "20 ms: both nodes get every event" "$(sql far/run.db 'SELECT sum(first) FROM arrival')" 100
delays="SELECT (t_ns - sent_ns) / 1e6 AS ms FROM arrival WHERE via IS NOT NULL"
for node in 1 2; do
	timing within "20 ms: the median delay to node $node" "$(sql far/run.db "$delays AND node = $node ORDER BY ms
		LIMIT 1 OFFSET 10")" 19.7 20.3
done
within "20 ms: no delay is too short" "$(sql far/run.db "SELECT min(ms) FROM ($delays)")" 15 1000
same "the machine of each node" "$(sql far/run.db 'SELECT group_concat(n.name || m.name) FROM node n
	JOIN machine m ON m.id = n.machine')" am1,bm2
same "the clock of m2, which is 6 hours ahead, is measured before, during and after the run" \
	"$(sql far/run.db "SELECT min(t_ns) < 0, count(*) > 2,
	max(t_ns) > (SELECT value FROM meta WHERE key = 'ended_ns'), min(abs(offset_ns - 6 * 3600e9) <= error_ns)
	FROM clock WHERE machine = 2")" "1|1|1|1"
timing within "the error bound covers the one-way delay, ms" "$(fidelity far clock_error 'value / 1e6')" 2 5
same "the load of each machine" \
	"$(sql far/run.db "SELECT count(*) FROM machine_stat WHERE key = 'cpu_saturated'")" 2
is_valid "20 ms" far/run.db

coordinate good near --on m1,m2 &
coordinate lossy lost --on m1,m2
wait $!
has "1 ms: a warning before the start" "$(sed '/^running/q' near.said)" \
	"warning: the path from machine m. to m. takes [2-9]\.[0-9]+ ms, but link [ab] - [ab] has a delay of only 1 ms"
has "1 ms: the verdict" "$(fidelity near tunnel_excess verdict)" "^(suspect|invalid)$"
same "1 ms: no message is faster than its link, or refused for its times" \
	"$(sql near/run.db "SELECT count(*) > 0, min(ms) >= 1 FROM ($delays)") $(fidelity near records_lost value)" \
	"1|1 0.0"
same "1 ms: the frames count as late" "$(sql near/run.db 'SELECT min(late > frames / 2) FROM tunnel')" 1
within "a path that loses 5 %: the measure" "$(fidelity lost tunnel_lost value)" 0.001 0.15
has "a path that loses 5 %: the verdict names it" "$(sql lost/run.db "SELECT value FROM meta
	WHERE key = 'verdict_reason'")" "the real network lost .* \([0-9]+ of [0-9]+ from machine m. to m.\)"

# ---- protocols, programs and clients

# The plugin fails unless its own time is close to the send time in its peers' datagrams.
cat >clock.c <<'EOF'
#include <gossipnet/protocol.h>
#include <stdlib.h>
#include <string.h>
static void sizes(const struct gn_cluster *c, struct gn_sizes *ret) { ret->head = 8; }
static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	uint64_t theirs = in->now;

	if (in->type == GN_DATAGRAM)
		memcpy(&theirs, in->data, 8);
	if (llabs((long long)(in->now - theirs)) > 60000000000)
		abort();
	if (in->type == GN_TIMER)
		out->send(out->host, (in->self + 1) % c->members, (const uint8_t *)&in->now, 8);
	if (in->type != GN_DATAGRAM)
		*deadline = in->now + c->period;
	return 0;
}
const struct gn_protocol gossipnet_protocol = { .abi = GN_PROTOCOL_ABI, .name = "clock", .help = "compares clocks",
	.sizes = sizes, .step = step };
EOF
cc -shared -fPIC -I"$top/include" -o clock.so clock.c || exit 1
cat >clock.yaml <<'EOF'
duration: 500ms
nodes: [{name: n, count: 3}]
network: {delay: 10ms}
gossip: {protocol: ./clock.so, period: 50ms}
EOF
cat >streams.yaml <<'EOF'
until: informed
duration: 30s
nodes: [{name: n, count: 6}, {name: s, kind: switch}]
links: [{between: [n, s], delay: 5ms}]
gossip: {protocol: flood}
events: [{at: 100ms, from: n1, size: 1m}]
EOF
cat >service.yaml <<'EOF'
duration: 2s
nodes:
  - {name: server, machine: m1, command: gossipnet app echo port=7000, ready: {port: 7000}}
  - {name: user, machine: m2}
  - name: writer
    machine: m3
    command: echo hello; echo kept >/tmp/note; ln -s note /tmp/link; ln -s /no/such /tmp/dangling; truncate -s 10G /tmp/sparse; echo end >>/tmp/sparse; sleep 60
links: [{between: [user, server], delay: 10ms}, {between: [writer, server], delay: 10ms}]
clients: [{name: echo, node: user, target: server, rate: 20, timeout: 200ms, tcp: {port: 7000, send: "x\n"}}]
schedule: [{at: 1s, kill: server}]
EOF
cat >broken.yaml <<'EOF'
nodes:
  - {name: a, machine: m1, command: sleep 60}
  - {name: b, machine: m2, command: echo no such setting; exit 4, ready: {output: never}}
links: [{between: [a, b], delay: 10ms}]
EOF
cat >crash.yaml <<'EOF'
duration: 2s
nodes: [{name: a, machine: m1, command: sleep 60}, {name: b, machine: m2, command: sleep 1; exit 4}]
links: [{between: [a, b], delay: 10ms}]
EOF
cat >packets.yaml <<'EOF'
duration: 1500ms
nodes:
  - {name: a, machine: m1}
  - {name: r, kind: router, machine: m2}
  - {name: b, machine: m3}
  - {name: c, machine: m1}
links:
  - {between: [a, r], delay: 10ms}
  - {between: [r, b], delay: 20ms}
  - {between: [c, r], delay: 10ms, loss: 100%}
gossip: {protocol: push-pull, period: 50ms}
events: [{at: 100ms, from: a}]
capture: true
checks:
  - {node: a, reaches: b, path: [r]}
  - {node: b, reaches: a, path: [c]}
  - {node: b, reaches: c, timeout: 1s}
  - {node: b, has_address: 10.0.0.0/8}
EOF
# The read returns so many scattered values that its row needs several messages.
cat >set.yaml <<'EOF'
duration: 300ms
nodes: [{name: a, machine: m1}, {name: b, machine: m2}]
links: [{between: [a, b], delay: 10ms}]
clients:
  - {name: reads, node: b, model: set, every: 1s, timeout: 60s, final: {timeout: 1ms},
     read: {command: seq -f gn0009x%09g 0 2 19998, expect: gn}}
  - {name: adds, node: a, model: set, every: 1s, timeout: 2s, add: {command: "sleep 9 # $VALUE"}}
EOF
runs=()
for name in clock streams service broken crash packets set; do
	coordinate good $name --on m1,m2,m3 --trust &
	runs+=($!)
done
wait "${runs[@]}"
same "protocols on different machines share a clock" "$(sql clock/run.db "SELECT value FROM meta
	WHERE key = 'ended_by'; SELECT min(value) > 0 FROM node_stat WHERE key = 'datagrams_received'")" $'duration\n1'
same "a megabyte crosses over TCP, with plausible send times" "$(sql streams/run.db "SELECT sum(first),
	min(t_ns - sent_ns) > 5e6, max(t_ns - sent_ns) < 30e9 FROM arrival WHERE via IS NOT NULL")" "5|1|1"
lasts "a client's latency, ms" "$(sql service/run.db "SELECT min(latency_ns) / 1e6 FROM request
	WHERE outcome = 'ok'")" 20 42
outage=$(sql service/run.db 'SELECT max(t_ns) / 1e9 FROM outage')
within "it has an outage after the kill on another machine, s" "$outage" 0.5 1.6
timing within "the outage begins with the kill, s" "$outage" 0.9 1.1
same "the resources of every node" "$(sql service/run.db 'SELECT count(*) FROM resource WHERE t_ns = 0')" 3
same "a program's output" "$(sql service/run.db "SELECT line FROM output WHERE node = 3 AND stream = 'stdout'")" hello
same "a program's files" "$(cat service/nodes/writer/tmp/note; tail -c 4 service/nodes/writer/tmp/sparse)" $'kept\nend'
same "a program's symbolic links" "$(readlink service/nodes/writer/tmp/{link,dangling} | xargs)" "note /no/such"
within "a sparse file stays sparse" "$(du -k service/nodes/writer/tmp/sparse | cut -f1)" 0 1000
has "a program that fails at startup" "$(tr '\n' ' ' <broken.said)" \
	"last output of node b: +no such setting .*machine m2: node b: .*status 4.* status 1 $"
same "a program that crashes" "$(tail -1 crash.said) $(sql crash/run.db "SELECT value FROM meta
	WHERE key = 'failure'") $(fidelity crash nodes_lost detail)" "status 1 crash b"

same "captured packets are in order, and only those of the lossy link are lost" "$(sql packets/run.db "
	SELECT count(DISTINCT link), min(t_ns > before - 5e6) FROM
		(SELECT link, t_ns, lag(t_ns) OVER (ORDER BY rowid) AS before FROM packet);
	SELECT DISTINCT l.loss, p.arrived_ns IS NULL FROM packet p JOIN link l ON l.id = p.link
		WHERE t_ns < 1e9 ORDER BY 1")" $'6|1\n0.0|0\n1.0|1'
has "checks follow pings across machines" "$(sql packets/run.db "SELECT passed, reason FROM grade" | tr '\n' ' ')" \
	"^1\| 0\|.*travels via r 0\|.*gets only as far as r 1\| $"

same "a workload: each machine completes its part of the history" \
	"$(sql set/run.db 'SELECT sum(complete), max(instances), count(unread) FROM workload')" "2|2|0"
same "a workload: long values arrive whole" "$(sql set/run.db "SELECT DISTINCT json_array_length(value),
	value ->> 9999 FROM operation WHERE function = 'read'")" "10000|gn0009x000019998"
within "a workload: the final reads wait for the timeout of the other machine's client, s" \
	"$(sql set/run.db 'SELECT min(t_ns) / 1e9 FROM operation WHERE final')" 2.2 60

# ---- a disk that stalls

cat >stalled.yaml <<'EOF'
duration: 3s
nodes: [{name: n, count: 2, machine: m1}]
links: [{between: [n1, n2]}]
gossip: {protocol: flood}
events: [{at: 200ms, from: n1, every: 15us, repeat: 150000}]
EOF
"$top/tests/machines" coordinator good "$GN" run stalled.yaml -o stalled --no-report --on m1 >stalled.said 2>&1 &
await grep -q ^running stalled.said
for pid in $("$top/tests/machines" ps good coordinator | cut -d' ' -f2); do
	if readlink "/proc/$pid"/fd/* | grep -q 'stalled/run.db-wal$'; then writer=$pid; fi
done
kill -STOP "$writer"
await grep -q ^stopping stalled.said
same "a stalled disk does not delay the end of the run" $? 0
kill -CONT "$writer"
wait $!
same "it duplicates no record" "$(sql stalled/run.db "SELECT value FROM meta WHERE key = 'ended_by';
	SELECT count(*) FROM arrival WHERE NOT first")" $'duration\n0'
same "the records that it costs are counted" "$(sql stalled/run.db "SELECT
	(SELECT sum(value) FROM node_stat WHERE key = 'informed') - count(*) =
	(SELECT value FROM fidelity WHERE what = 'records_lost') FROM arrival")" 1

# ---- Ctrl-C

pair 20ms | sed 's/^duration.*/duration: 5m/' >long.yaml
"$top/tests/machines" coordinator good "$GN" run long.yaml -o long --no-report --on m1,m2 >long.said 2>&1 &
await prints 1 peek long/run.db 'SELECT count(*) > 0 FROM arrival'
kill -TERM $!
wait $!
same "an interrupted run keeps the records and counters of all machines" "$? $(sql long/run.db "SELECT value FROM meta
	WHERE key = 'ended_by'; SELECT count(*) FROM node_stat WHERE key = 'timers' AND value > 0")" $'1 interrupt\n2'
await prints "" "$top/tests/machines" left good
finish
