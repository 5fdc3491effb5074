#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests what is peculiar to the userspace shaper: bypassed links and their diversion, the carrier, merged TCP
# segments, several threads, forged frames, and how a run ends when the shaper is overloaded or dies.
# tests/run: alone
. "$(dirname "$0")/../lib.sh"
need_root
for program in ping nc tcpdump; do command -v $program >/dev/null || skip "needs $program"; done
cd "$work" || exit 1
run=user-shaper-$$
trap 'kill "${pid:-}" 2>/dev/null; wait; rm -rf "$work"' EXIT

# start RESULT ARGUMENTS...: start a run in the background, and set $pid and $shaper.
start() {
	"$GN" run net.yaml --shaper user -o "$@" >"$1.out" 2>&1 &
	pid=$!
	wait_for_start $pid
	shaper=$(pgrep -P $pid -x 'link shaper')
}
stop() { kill $pid && wait $pid; }
in_node() { gn exec $run "$1" -- sh -c "$2"; }
# least_rtt FROM TO: print the shortest of five round trips in ms. Other load can only lengthen it.
least_rtt() { in_node "$1" "ping -qc5 -i.05 -W1 $2" | awk -F'[ /]' '/^rtt/ { print $7 }'; }
measure() { sql "$1/run.db" "SELECT ${3:-value} FROM fidelity WHERE what = 'shaper_$2'"; }
# transfer FROM TO: send the file `data` over TCP, and print the checksum of what arrives.
transfer() {
	in_node "$2" 'timeout 60 nc -l 9000 | cksum' &
	await shows :9000 in_node "$2" 'ss -ltn'
	in_node "$1" "timeout 60 nc -N $2 9000 <$work/data"
	wait $!
}

cat >net.yaml <<Y
name: $run
duration: 120s
lan: direct
nodes: [{name: a}, {name: b}, {name: c}, {name: d}, {name: far}, {name: lan, kind: switch}, {name: r, kind: router}]
links:
- {between: [a, lan], delay: 2ms}
- {between: [b, lan], delay: 3ms}
- {between: [c, lan]}
- {between: [d, lan]}
- {between: [r, lan], delay: 1ms}
- {between: [r, far], delay: 1ms, loss: 0.2%, duplicate: 1%}
gossip: {on: [a, b]}
Y
head -c 3000000 /dev/urandom >data

echo "# four threads"
GOSSIPNET_SHAPER_THREADS=4 start first
same "threads" "$(find "/proc/$shaper/task" -mindepth 1 -maxdepth 1 | wc -l)" 5
same "no thread has a capability" "$(cat "/proc/$shaper"/task/*/status | awk '/^CapPrm/ { print $2 + 0 }' | uniq)" 0
lasts "round trip through a switch, ms" "$(least_rtt a b)" 10 11
lasts "round trip through a router, ms" "$(least_rtt a far)" 8 9
for to in b c far; do
	same "a TCP stream to $to arrives intact" "$(transfer a $to)" "$(cksum <data)"
done

echo "# bypassed links"
kill -STOP "$shaper"
lasts "unshaped links work while the shaper is suspended, ms" "$(least_rtt c d)" 0 1
same "shaped links do not" "$(in_node a 'ping -c1 -W.2 b' | grep -c 'bytes from')" 0
sleep 1
kill -CONT "$shaper"
gn set $run c-lan delay=7ms
lasts "an unshaped link can be shaped, ms" "$(least_rtt c d)" 14 15
gn fault $run down d-lan >/dev/null
same "an unshaped link can be taken down" "$(least_rtt c d)" ''
gn fault $run up d-lan >/dev/null
same "no packet is forwarded twice" "$(in_node c 'ping -c5 -i.05 d' | grep -c 'bytes from')" 5

echo "# carrier"
in_node r 'ip link set eth1 down'
check "the other end loses its carrier" await shows NO-CARRIER in_node far 'ip link show eth0'
in_node r 'ip link set eth1 up'
check "and gets it back" await shows LOWER_UP in_node far 'ip link show eth0'

echo "# forged frames"
in_node a 'ip link set eth0 mtu 9000' && gn exec $run a -- python3 - <<'P'
import random, socket
random.seed(1)
s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
s.bind(("eth0", 0))
for size in list(range(14, 100)) * 5 + [1514, 1518, 9000]:
    kind = random.choice([b"\x08\x00\x45", b"\x86\xdd", b"\x81\x00\x00\x07\x08\x00", b""])
    to = random.choice([b"\x02\x00\xff\xff\xff\xff", b"\xff" * 6, random.randbytes(6)])
    s.send((to + b"\x02\x00" + random.randbytes(4) + kind + random.randbytes(size))[:size])
P
lasts "the shaper survives them, ms" "$(least_rtt a b)" 10 11
stop
same "the oversized frame is counted" "$(measure first missed)" 1.0
same "the suspension makes the run invalid" "$(measure first lateness_max verdict)" invalid

echo "# an Ethernet, and overload"
start second --set lan=ethernet
same "a TCP stream arrives intact" "$(transfer a b)" "$(cksum <data)"
in_node r "ip link set eth0 address $(in_node b 'cat /sys/class/net/eth0/address')"
has "a switch follows a MAC address to another port" "$(in_node r 'ping -c1 -i.2 -w5 10.0.0.1')" 'bytes from'
in_node r 'ip link set eth0 down'
in_node lan 'timeout 20 tcpdump -nqc1 -i p1 icmp 2>&1' >tcpdump.out &
tcpdump=$!
while kill -0 $tcpdump 2>/dev/null; do in_node a 'ping -c3 -i.05 -W.2 b' >/dev/null; done
has "a user at the switch sees the frames" "$(cat tcpdump.out)" 'ICMP echo'
kill -STOP "$shaper"
gn exec $run a -- python3 -c '
import socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for _ in range(30000):
    s.sendto(b"", ("10.0.0.2", 9))'
kill -CONT "$shaper"
stop
within "the frames that overflow the ring are counted" "$(measure second missed)" 15000 25000
has "the summary names the rate that the shaper managed" "$(cat second.out)" \
	'invalid.*link shaper could not read them \(it managed up to [0-9]+ packets per second'

echo "# no traffic"
printf '%s\n' 'duration: 1s' 'nodes: [{name: a}, {name: b}]' 'links: [{between: [a, b]}]' >idle.yaml
"$GN" run idle.yaml --shaper user -o idle >idle.out 2>&1
same "an idle shaper is not saturated" "$(measure idle saturated)" 0.0

echo "# a deleted interface, and death"
start third
in_node d 'ip link delete eth0'
check "the link can still be taken down" gn fault $run down d-lan
in_node r 'ip link delete eth1'
check "the other end loses its carrier" await shows NO-CARRIER in_node far 'ip link show eth0'
kill -KILL "$shaper"
wait $pid
same "exit status" $? 1
has "message" "$(cat third.out)" 'the link shaper has stopped.*killed by signal 9'
same "the result says that the run failed" "$(sql third/run.db "SELECT value FROM meta WHERE key = 'ended_by'")" failure
finish
