#!/bin/bash
# SPDX-License-Identifier: MIT
# One LAN of 1000 nodes on this kernel: ready in time, everybody informed, and no ARP, broadcast or
# multicast frame on any switch port during gossip. They find each other. 2500 nodes on one LAN work too, with
# faults and a capture.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

# frames FILE FILTER: how many frames of the capture match.
frames() { tcpdump -nr "$1" "$2" 2>/dev/null | wc -l; }
quiet='not (arp or ip6 or link[10] = 1 or link[10] = 2)'
noise='arp or ip6 or link[10] = 1 or link[10] = 2'

"$GN" run "$top/topo/lan-1000.yaml" -q -o lan --set duration=12s --set until=duration &
pid=$!
wait_for_start $pid
# The capture runs in the namespace that holds the switch: "any" is every port of it.
timeout 20 "$GN" exec lan lan -- timeout 5 tcpdump -i any -y LINUX_SLL2 -B 65536 -s 64 -w cap 2>captured
# A flooded frame counts where it comes in; the copies that leave are "outgoing".
# The same capture does see a broadcast and a resolution when a person makes them.
"$GN" exec lan lan -- tcpdump -U -i any -y LINUX_SLL2 -B 65536 -s 64 -w cap-with-noise 2>listens &
await grep -qs 'listening on' listens
gn exec lan n1 -- ping -b -c 1 -W 1 10.0.3.255 >/dev/null 2>&1
wait $! # it ends with the run
wait $pid
status=$?
carried_out "1000 nodes" $status
db=lan/run.db
if was_busy $db; then ready=30; else ready=10; fi
within "wired and every process ready, s" "$(sql $db "SELECT value / 1e9 FROM meta WHERE key = 'ready_ns'")" 0 $ready
same "informed" "$(sql $db 'SELECT informed FROM spread')" 1000
within "frames seen on the ports" "$(frames cap "$quiet")" 10000 1000000000
same "frames that the capture lost" "$(awk '/dropped by kernel$/ { print $1 }' captured)" 0
same "ARP, broadcast, multicast or IPv6 frames seen" "$(frames cap "$noise")" 0
within "broadcast frames seen when there is one" "$(frames cap-with-noise "$noise")" 1 100

# Nobody knows anybody but n1.
cat > join.yaml <<'Y'
duration: 15s
nodes: [{name: n, count: 1000}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {protocol: memberlist, membership: true, join: n1}
events: []
Y
gn run join.yaml -q -o join
carried_out "1000 members join" $?
same "all know all" "$(sql join/run.db "SELECT count(*) FROM node_stat WHERE key = 'alive_to' AND value = 999")" 1000
same "nothing that they tell is lost" "$(sql join/run.db "SELECT value FROM fidelity WHERE what = 'records_lost'")" 0.0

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
carried_out "2500 nodes on one LAN" $?
same "2500 nodes on one LAN: informed" "$(sql big/run.db 'SELECT informed FROM spread')" 2500
# lost FROM TO: between these seconds, the links with captured packets and the share that was lost.
lost() {
	sql big/run.db "SELECT count(DISTINCT (link - 1) / 2), avg(arrived_ns IS NULL) FROM packet WHERE t_ns BETWEEN $1e9 AND $2e9"
}
same "2500 nodes on one LAN: two that are cut off lose all" "$(lost 1.2 2.9)" '2|1.0'
same "2500 nodes on one LAN: and nothing afterwards" "$(lost 3.2 6)" '2|0.0'

# Each router needs settings of its own, the last as the first.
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
