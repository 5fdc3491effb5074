#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone (thousands of nodes use all CPUs)
# Tests large LANs on the host kernel. With 1000 nodes, setup finishes in time, every node is informed, no
# switch port sees an ARP, broadcast or multicast frame during gossip, and members discover each other. A LAN
# of 2500 nodes works too, with faults and a packet capture.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

# frames FILE FILTER: count the captured frames that match the filter.
frames() { tcpdump -nr "$1" "$2" 2>/dev/null | wc -l; }
quiet='not (arp or ip6 or link[10] = 1 or link[10] = 2)'
noise='arp or ip6 or link[10] = 1 or link[10] = 2'

"$GN" run "$top/topo/lan-1000.yaml" -q -o lan --set duration=5m --set until=duration &
pid=$!
wait_for_start $pid
# The capture runs in the switch's namespace, so the interface "any" covers all its ports.
timeout 120 "$GN" exec lan lan -- tcpdump -c 30000 -i any -y LINUX_SLL2 -B 65536 -s 64 -w cap 2>captured
# A flooded frame is counted once, at its ingress port; its copies have the packet type "outgoing".
# As a control, check that the same capture does see a broadcast that is sent deliberately.
"$GN" exec lan lan -- tcpdump -U -i any -y LINUX_SLL2 -B 65536 -s 64 -w cap-with-noise 2>listens &
await grep -qs 'listening on' listens
gn exec lan n1 -- ping -b -c 1 -W 1 10.0.3.255 >/dev/null 2>&1
db=lan/run.db
await shows . tcpdump -nr cap-with-noise "$noise"
await prints 1000 peek $db 'SELECT count(*) FROM arrival WHERE first'
kill $pid
wait # tcpdump exits when the run ends
same "1000 nodes run until they are stopped" "$(sql $db "SELECT value FROM meta WHERE key = 'ended_by'")" interrupt
lasts "wired and every process ready, s" "$(sql $db "SELECT value / 1e9 FROM meta WHERE key = 'ready_ns'")" 0 10
same "informed" "$(sql $db 'SELECT informed FROM spread')" 1000
within "frames seen on the ports" "$(frames cap "$quiet")" 10000 1000000000
same "frames that the capture lost" "$(awk '/dropped by kernel$/ { print $1 }' captured)" 0
same "ARP, broadcast, multicast or IPv6 frames seen" "$(frames cap "$noise")" 0
within "broadcast frames seen when there is one" "$(frames cap-with-noise "$noise")" 1 100

# Initially, each member has only the address of n1.
cat > join.yaml <<'Y'
duration: 10m
nodes: [{name: n, count: 1000}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {protocol: memberlist, membership: true, join: n1}
events: []
Y
"$GN" run join.yaml -q -o join &
pid=$!
wait_for_start $pid
sleep 14 # polling would take the CPU from the members
await prints 1 peek join/run.db 'SELECT max(rowid) >= 999000 FROM belief'
discovered="SELECT min(t_ns) AS t FROM belief WHERE state = 'alive' GROUP BY observer, subject"
check "each of 1000 members discovers all the others" await prints 999000 peek join/run.db "SELECT count(*) FROM ($discovered)"
kill $pid
wait $pid
lasts "the last discovery, s" "$(sql join/run.db "SELECT max(t) / 1e9 FROM ($discovered)")" 0 15
same "no log records are lost" "$(sql join/run.db "SELECT value FROM fidelity WHERE what = 'records_lost'")" 0.0

cat > big.yaml <<'Y'
name: big
duration: 20s
until: informed
nodes: [{name: n, count: 2500}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 1s}
events: [{at: 500ms, from: n1}]
capture: {nodes: [n2000, n2400]}
schedule:
  - {at: 1s, down: [n2000, lan], for: 2s}
  - {at: 1s, partition: [[n2400]], for: 2s}
  - {at: 2s, kill: n2500, for: 1s}
Y
gn run big.yaml -q -o big
completed "2500 nodes on one LAN" $?
same "2500 nodes on one LAN: informed" "$(sql big/run.db 'SELECT informed FROM spread')" 2500
# lost FROM TO: print the number of links with captured packets between these times in seconds, and the
# fraction of those packets that was lost.
lost() {
	sql big/run.db "SELECT count(DISTINCT (link - 1) / 2), avg(arrived_ns IS NULL) FROM packet WHERE t_ns BETWEEN $1 * 1e9 AND $2 * 1e9"
}
# On a busy machine, the faults can be late.
when() { sql big/run.db "SELECT $1 FROM action WHERE what IN ($2)"; }
same "2500 nodes on one LAN: two isolated nodes lose every packet" "$(lost "$(when 'max(t_ns) / 1e9 + 0.2' "'down', 'partition'")" 2.9)" '2|1.0'
same "2500 nodes on one LAN: no loss after the faults" "$(lost "$(when 'max(t_ns) / 1e9 + 0.2' "'up', 'heal'")" 6)" '2|0.0'

# Every router needs its own sysctl settings; check that the last of many routers gets them too.
cat >routers.yaml <<'Y'
duration: 30s
nodes: [{name: r, count: 300, kind: router}, {name: n, count: 2}, {name: lan, kind: switch}]
links: [{between: [r, lan]}, {between: [n, lan]}]
Y
"$GN" run routers.yaml -q -o routers 2>/dev/null &
wait_for_node routers r300
same "the last of 300 routers forwards" "$(gn exec routers r300 -- cat /proc/sys/net/ipv4/ip_forward)" 1
kill $! && wait $!
finish
