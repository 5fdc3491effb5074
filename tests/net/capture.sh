#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Tests the `capture:` key: Wireshark can read the delivered and the lost packets of a run, and their numbers
# match the shaper's counters.
. "$(dirname "$0")/../lib.sh"
need_root
command -v tshark >/dev/null || skip "needs tshark"

# read_packets RESULT ARGUMENTS...: print the captured packets of a result with tshark.
read_packets() {
	local file=$1/packets.pcapng
	shift
	tshark -n -r "$file" "$@" 2>/dev/null
}
# A summary can take several lines if a dissector mistakes the payload for its protocol, so print numbers.
counted() { read_packets "$@" -T fields -e frame.number | wc -l; }

echo "# links that lose, delay and duplicate"
cat >"$work/shaped.yaml" <<'Y'
duration: 4s
capture: true
nodes: [{name: n, count: 3}, {name: lan, kind: switch}, {name: r, kind: router}, {name: far}]
links:
- {between: [n, lan], delay: 10ms, jitter: 3ms, loss: 10%}
- {between: [lan, r], delay: 5ms, duplicate: 20%}
- {between: [r, far], rate: 2mbit, limit: 3}
gossip: {fanout: 3, period: 50ms, protocol: push}
events: [{from: n1, at: 100ms, label: "<b>=1+1", size: 900}]
Y
capture_shaped() { # SHAPER
	rm -rf "$work/shaped"
	gn run "$work/shaped.yaml" --shaper "$1" -q -o "$work/shaped"
	completed "--shaper $1" $?
	db=$work/shaped/run.db
	same "directions whose counts differ from link_stat" "$(sql "$db" "
		WITH k AS (SELECT link, max(value) FILTER (WHERE key = 'packets') AS came,
				max(value) FILTER (WHERE key = 'dropped') AS lost FROM link_stat GROUP BY link),
			p AS (SELECT link, sum(arrived_ns IS NOT NULL) AS came, sum(arrived_ns IS NULL) AS lost
				FROM packet GROUP BY link)
		SELECT group_concat(k.link || ': ' || k.came || ' ' || k.lost || ' here ' || p.came || ' ' || p.lost, '; ')
		FROM k JOIN p USING (link) JOIN link ON link.id = k.link
		WHERE k.lost != p.lost OR (link.duplicate = 0 AND k.came != p.came)")" ""
	copies=$(read_packets "$work/shaped" -Y 'frame.interface_name == "lan:port3"' -T fields -e frame.comment |
		sed -E 's/.*came out of the link ([0-9]+) times.*/\1/; s/.*came out.*/1/; s/.*lost.*/0/' | awk '{ n += $1 } END { print n }')
	same "copies on the link that duplicates" "$copies" "$(sql "$db" "SELECT value FROM link_stat JOIN link ON id = link
		WHERE duplicate > 0 AND key = 'packets' AND src = (SELECT id FROM node WHERE name = 'lan')")"
	same "the file and the table have the same number of packets" "$(counted "$work/shaped")" "$(sql "$db" 'SELECT count(*) FROM packet')"
	same "lost packets, as Wireshark finds them" "$(counted "$work/shaped" -Y 'frame.verdict.ebpf_tc == 2')" \
		"$(sql "$db" 'SELECT count(*) FROM packet WHERE arrived_ns IS NULL')"
	lasts "minimum delay from n1 to the switch, ms" "$(sql "$db" 'SELECT min(arrived_ns - t_ns) / 1e6 FROM packet WHERE link = 1')" 7 9
	same "packets before the run's time 0" "$(sql "$db" 'SELECT count(*) FROM packet WHERE t_ns < 0')" 0
	has "the description of a packet" "$(sql "$db" "SELECT DISTINCT what FROM packet WHERE what LIKE '%event%'")" \
		'^gossip call: event 1 \(<b>=1\+1\)$'
}
capture_shaped user

echo "# the dissector"
# Run tshark as the user nobody, because Wireshark does not run Lua scripts as root.
mkdir -m 755 "$work/seen" && chmod 755 "$work"
cp "$top/wireshark/gossipnet.lua" "$work/shaped/packets.pcapng" "$work/seen" && chmod 644 "$work"/seen/*
dissect() {
	HOME=/nonexistent setpriv --reuid=65534 --regid=65534 --clear-groups \
		tshark -n -X "lua_script:$work/seen/gossipnet.lua" -r "$work/seen/packets.pcapng" "$@" 2>&1
}
same "datagrams that carry the event" "$(dissect -Y 'gossipnet.event == 1 && gossipnet.origin.name == "n1"' | wc -l)" \
	"$(sql "$db" "SELECT count(*) FROM packet WHERE what LIKE '%: event 1 %'")"
same "gossip datagrams" "$(dissect -Y gossipnet.kind | wc -l)" "$(sql "$db" "SELECT count(*) FROM packet WHERE what LIKE 'gossip%'")"
same "lost packets according to the dissector" "$(dissect -Y gossipnet.lost==1 | wc -l)" \
	"$(sql "$db" 'SELECT count(*) FROM packet WHERE arrived_ns IS NULL')"
same "packets that the dissector cannot parse" "$(dissect -Y 'gossipnet.malformed || _ws.lua.error || _ws.malformed' | wc -l)" 0

echo "# a partition, and a filter, on this kernel"
cat >"$work/parted.yaml" <<'Y'
duration: 2s
capture: {nodes: n1, filter: udp and src n1}
nodes: [{name: n, count: 2}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 20ms}
schedule: [{at: 500ms, partition: [n1, n2], for: 1s}]
Y
for shaper in user netem; do
	rm -rf "$work/parted"
	gn run "$work/parted.yaml" --kernel host --shaper $shaper -q -o "$work/parted"
	completed "parted, --shaper $shaper" $?
	db=$work/parted/run.db
	same "senders that the filter lets pass" "$(read_packets "$work/parted" -T fields -e ip.src | sort -u)" \
		"$(sql "$db" "SELECT ip FROM node WHERE name = 'n1'")"
	same "packets are lost exactly during the partition" "$(sql "$db" "SELECT count(*) FROM packet
		WHERE (arrived_ns IS NULL) != (t_ns BETWEEN (SELECT t_ns FROM action WHERE what = 'partition')
			AND (SELECT t_ns FROM action WHERE what = 'heal'))")" 0
	within "lost to the partition" "$(counted "$work/parted" -Y 'frame.verdict.ebpf_tc == 2')" 30 60
done

echo "# limits"
gn run "$work/parted.yaml" --kernel host -q -o "$work/limits" --set 'capture={packets: 10, bytes: 60}' 2>"$work/stderr"
completed "limited" $?
same "packets" "$(counted "$work/limits")" 10
same "bytes of each" "$(read_packets "$work/limits" -T fields -e frame.cap_len | sort -u)" 60
has "omitted packets are reported" "$(cat "$work/stderr")" '[0-9]+ packets were not captured because the limit of 10 packets was reached'

echo "# TCP"
cat >"$work/tcp.yaml" <<'Y'
duration: 3s
capture: true
nodes:
- {name: server, command: gossipnet app echo}
- {name: client, command: gossipnet app reader server interval=100ms size=60000b}
- {name: r, kind: router}
links: [{between: [server, r], delay: 1ms}, {between: [client, r], delay: 1ms}]
Y
capture_tcp() { # SHAPER
	rm -rf "$work/tcp"
	PATH=$top:$PATH gn run "$work/tcp.yaml" --shaper "$1" -q -o "$work/tcp"
	completed "a connection, --shaper $1" $?
	same "a shaped link sees no packet larger than one frame" "$(sql "$work/tcp/run.db" 'SELECT max(size) FROM packet')" 1514
}
capture_tcp user

echo "# 20,000 packets a second"
cat >"$work/fast.yaml" <<'Y'
duration: 4s
capture: {links: [a, lan], filter: udp}
nodes:
- {name: a, command: gossipnet app stream b rate=10240kbit size=64 duration=30s}
- {name: b, command: gossipnet app sink}
- {name: lan, kind: switch}
links: [{between: [a, lan]}, {between: [b, lan]}]
Y
PATH=$top:$PATH gn run "$work/fast.yaml" --kernel host -q -o "$work/fast" 2>"$work/stderr"
completed "fast" $?
db=$work/fast/run.db
captured=$(sql "$db" "SELECT value FROM meta WHERE key = 'packets_captured'")
missing=$(sql "$db" "SELECT value FROM meta WHERE key = 'packets_left_out'")
received=$(sql "$db" "SELECT CAST(sum(value) AS INTEGER) FROM sample WHERE name = 'received'")
within "packets" "$captured" 20000 100000
check "captured ($captured) and reported as missing ($missing) are no fewer than received ($received)" \
	[ $((captured + missing)) -ge "$received" ]
same "packets of the file" "$(counted "$work/fast")" "$captured"
same "omitted packets are reported" "$(grep -c 'were not captured' "$work/stderr")" "$((missing > 0))"

echo "# shaped links with netem"
need_netem
capture_shaped netem
capture_tcp netem
finish
