#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: deterministic
# Packet capture in a simulation. The frames must be well formed and be lost where a live network would lose
# them, and capturing must not change the result.
. "$(dirname "$0")/../lib.sh"
command -v tshark >/dev/null || skip "needs tshark"
cat >"$work/net.yaml" <<'Y'
duration: 4s
nodes: [{name: n, count: 4}, {name: lan, kind: switch}, {name: r, kind: router}, {name: far}]
links:
- {between: [n, lan], delay: 10ms, jitter: 3ms, loss: 10%}
- {between: [lan, r], delay: 5ms}
- {between: [r, far], rate: 100kbit, limit: 5}
gossip: {fanout: 2, period: 50ms, protocol: push}
events: [{size: 500, repeat: 3, every: 100ms}]
schedule: [{at: 1s, partition: [[n1, n2], [n3, n4]], for: 1s}, {at: 3s, down: [n1, lan], for: 500ms}]
Y
gn sim "$work/net.yaml" -q -o "$work/without"
gn sim "$work/net.yaml" -q -o "$work/with" --set capture=true
gn sim "$work/net.yaml" -q -o "$work/again" --set capture=true
db=$work/with/run.db
for table in arrival node_stat; do
	same "table $table is the same as without capture" "$(sql "$db" "SELECT * FROM $table" | md5sum)" "$(sql "$work/without/run.db" "SELECT * FROM $table" | md5sum)"
done
check "the same seed, the same packets" cmp "$work/with/packets.pcapng" "$work/again/packets.pcapng"
counted() {
	tshark -n -r "$work/with/packets.pcapng" -o ip.check_checksum:TRUE "$@" -T fields -e frame.number 2>/dev/null | wc -l
}
same "the capture file and the table have the same number of packets" "$(counted)" "$(sql "$db" 'SELECT count(*) FROM packet')"
same "malformed frames and bad checksums" "$(counted -Y '_ws.malformed || ip.checksum.status == 0')" 0
same "datagrams on their first links" "$(sql "$db" "SELECT count(*) FROM packet JOIN link ON link.id = packet.link
	WHERE packet.src = link.src")" "$(sql "$db" "SELECT value FROM meta WHERE key = 'datagrams'")"
# Some packets are still in flight at the end of the run, most of them in the queue of the slow link.
within "packets that did not arrive, beyond those that the simulator counts as lost" "$(sql "$db" "SELECT
	(SELECT count(*) FROM packet WHERE arrived_ns IS NULL) - (SELECT sum(value) FROM meta
		WHERE key IN ('lost', 'queue_drops', 'partition_drops', 'down_drops'))")" 0 25
same "frames between the parts of a partition that arrived" "$(sql "$db" "SELECT count(*) FROM packet JOIN node a ON a.id = src
	JOIN node b ON b.id = dst WHERE t_ns BETWEEN 1e9 AND 2e9 - 1 AND arrived_ns NOTNULL
	AND (a.name IN ('n1', 'n2') AND b.name IN ('n3', 'n4') OR a.name IN ('n3', 'n4') AND b.name IN ('n1', 'n2'))")" 0
has "a network without links" "$(printf 'capture: true\nnodes: [{name: n, count: 9}]\n' >"$work/ideal.yaml" &&
	gn validate "$work/ideal.yaml" 2>&1)" 'cannot capture packets in a topology without links'
finish
