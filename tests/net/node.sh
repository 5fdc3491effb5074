#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Black-box tests of gossip processes: their privileges, their termination when the parent dies, their logs,
# and their handling of malformed datagrams. The test uses the loopback interface of a new network namespace.
[ "$(id -u)" != 0 ] || [ "${1:-}" = inside ] || exec unshare --net "$0" inside
. "$(dirname "$0")/../lib.sh"
need_root
# The path of a copy tells this test's processes from others.
pair=$work/node_pair
cp "$tools/node_pair" "$pair"
chmod 755 "$work"
ip link set lo up
for i in 1 2 3 4 5 9; do ip address add "10.0.0.$i/32" dev lo; done

status() { awk -v key="$1:" '$1 == key { print $2 }' "/proc/$2/status"; }
pids() { awk '$1 == "pid" { print $3 }' "$work/out"; }
started() { await grep -qs '^go' "$work/out"; }
# start ARGUMENTS...: run node_pair in the background as $parent, after clearing the previous output.
start() {
	: >"$work/out"
	"$pair" "$@" >"$work/out" &
	parent=$!
}
counter() { awk -v name="$1" '$1 == "counter" && $3 == name { n += $4 } END { print n + 0 }' "$work/out"; }
count() { grep -cE "$1" "$work/out"; }

# A sanitized build keeps standard error open for its reports.
stderr=2
! grep -q __asan_init "$pair" || stderr=

# The privileges and resources that a gossip process retains.
exec 7</dev/null
setpriv --groups 1,2,3 "$pair" 3 50 2 3 >"$work/out" </dev/zero 2> >(cat >&2) &
parent=$!
exec 7<&-
check "three nodes start" started
kill -STOP "$parent" # keep the nodes alive while the test inspects them
member=0
for pid in $(pids); do
	for set in CapInh CapPrm CapEff CapBnd CapAmb; do
		same "node $member: $set is empty" "$(status "$set" "$pid")" 0000000000000000
	done
	same "node $member: no new privileges" "$(status NoNewPrivs "$pid")" 1
	same "node $member: unique user ID" "$(awk '/^Uid:/ { print $2, $3, $4, $5 }' "/proc/$pid/status")" \
		"$(printf '%d %d %d %d' $((0x70000000 + member)) $((0x70000000 + member)) $((0x70000000 + member)) $((0x70000000 + member)))"
	same "node $member: unique group ID" "$(status Gid "$pid")" $((0x70000000 + member))
	same "node $member: no supplementary groups" "$(awk '/^Groups:/ { print NF - 1 }' "/proc/$pid/status")" 0
	same "node $member: process name" "$(cat "/proc/$pid/comm")" "pair$((member + 1))"
	same "node $member: working directory is /" "$(readlink "/proc/$pid/cwd")" /
	# Expect descriptors 0 to 2, the gossip socket, the socket for programs, the signalfd and the epoll instance.
	same "node $member: open descriptors" "$(find "/proc/$pid/fd" -type l | wc -l)" 7
	same "node $member: standard streams are not inherited" \
		"$(for fd in 0 1 $stderr; do readlink "/proc/$pid/fd/$fd"; done | sort -u)" /dev/null
	same "node $member: limits on core dumps, processes and descriptors" \
		"$(awk '/^Max (core|processes|open)/ { print $(NF - 1) }' "/proc/$pid/limits" | xargs)" "0 0 3"
	same "node $member: one writable and one read-only shared mapping" \
		"$(awk '/memfd:gossipnet/ { print $2 }' "/proc/$pid/maps" | sort | xargs)" "r--s rw-s"
	member=$((member + 1))
done
victim=$(pids | head -1)
check "send SIGINT to a node, which must ignore it" kill -INT "$victim"
kill -CONT "$parent"
wait "$parent"
same "all nodes exit with status 0 on SIGTERM" "$(count '^exit [0-2] 0 $')" 3
same "every event is logged as new once at each node" "$(count '^arrival [0-2] [0-2] [-0-2] [0-9]+ 1 ')" 9
same "the origin logs its event with hop 0 and no sender" "$(count '^arrival ([0-2]) \1 - 0 1 0$')" 3
same "a node never chooses itself as a peer" "$(count '^call ([0-2]) [0-9]+ \1$')" 0
same "every exchange is logged" "$(count '^call ')" "$(counter calls)"
same "nothing was malformed" "$(counter malformed)" 0
same "nothing was lost" "$(counter log_dropped)$(counter socket_drops)$(counter send_errors)" 000
same "all sent datagrams were received" "$(counter datagrams_received)" "$(counter datagrams_sent)"
calls() { grep '^call ' "$1" | awk '$3 < 20'; }
calls "$work/out" >"$work/first"
"$pair" 3 50 2 3 >"$work/out"
same "the same seed chooses the same peers" "$(calls "$work/out" | cmp - "$work/first" && wc -l <"$work/first")" 60

# No gossip process survives when its parent is killed.
for when in 0 0.02 0.1 0.5; do
	start 5 20 300
	[ "$when" = 0 ] || started
	[ "$when" = 0 ] || before=$(pgrep -fc "^$pair ")
	sleep "$when"
	kill -9 "$parent"
	wait "$parent" 2>/dev/null
	[ "$when" = 0 ] || same "killed after $when s: nodes before" "$before" 6
	check "killed after $when s: no node is left" await prints 0 pgrep -fc "^$pair "
done

# Send 2000 invalid datagrams of various sizes from an unknown address, from a wrong port, and from a member.
start 3 50 3 3
started
python3 - <<'PYTHON'
import random, socket, struct
random.seed(1)
stranger = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
stranger.bind(("10.0.0.9", 7946))
port = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
port.bind(("10.0.0.2", 1111))
# A well-formed request with an empty digest. It is invalid only because of its source address or port.
good = b"Gn\1\1" + bytes([3, 0, 0, 0]) + bytes(12) + bytes(6)
for i in range(500):
    stranger.sendto(random.randbytes(random.randrange(0, 2000)), ("10.0.0.1", 7946))
    stranger.sendto(good, ("10.0.0.1", 7946))
    port.sendto(good, ("10.0.0.1", 7946))
# Only a raw socket can send from the address and port that a member has bound.
raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
raw.bind(("10.0.0.2", 0))
for i in range(500):
    data = good[:random.randrange(len(good))] if i % 2 else random.randbytes(random.randrange(1401, 1460))
    raw.sendto(struct.pack("!HHHH", 7946, 7946, 8 + len(data), 0) + data, ("10.0.0.1", 0))
PYTHON
wait "$parent"
same "each hostile datagram is counted" "$(counter malformed)" 2000
same "after hostile datagrams: all nodes exit with status 0" "$(count '^exit [0-2] 0 $')" 3
same "after hostile datagrams: all events reach all nodes" "$(count '^arrival [0-2] [0-2] [-0-2] [0-9]+ 1 ')" 9

# A node's timers must keep running while well-formed datagrams arrive faster than it can process them.
cat >"$work/flood.py" <<'PYTHON'
import socket, struct
raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
raw.bind(("10.0.0.2", 0))
good = b"Gn\1\1" + bytes([3, 0, 0, 0]) + bytes(12) + bytes(6)
flood = struct.pack("!HHHH", 7946, 7946, 8 + len(good), 0) + good
while True:
    raw.sendto(flood, ("10.0.0.1", 0))
PYTHON
of_first() { awk -v name="$1" '$1 == "counter" && $2 == 0 && $3 == name { print $4 }' "$work/out"; }
start 3 10 2 3
started
timeout 2 python3 "$work/flood.py"
wait "$parent"
within "under a flood: datagrams are received" "$(of_first datagrams_received)" 1000 100000000
within "under a flood: timers still run" "$(of_first timers)" 50 201
timing within "under a flood: datagrams received in 2 s" "$(of_first datagrams_received)" 20000 100000000
timing within "under a flood: rounds of 10 ms in 2 s" "$(of_first timers)" 190 201

# Root in a user namespace cannot switch to another user and lacks some privileges, but nodes must still run.
: >"$work/out"
# shellcheck disable=SC2016 # expanded inside
unshare --user --map-root-user --net -- sh -c '
	ip link set lo up; for i in 1 2 3; do ip address add "10.0.0.$i/32" dev lo; done
	exec "$1" 3 50 2 3' sh "$pair" >"$work/out" 2>&1 &
parent=$!
started
same "in a user namespace: no capability is left" \
	"$(grep -cE '^Cap(Inh|Prm|Eff|Bnd|Amb):.0{16}$' "/proc/$(pids | head -1)/status")" 5
wait "$parent"
same "in a user namespace: all nodes run" "$(count '^exit [0-2] 0 $')" 3
same "in a user namespace: all events reach all nodes" "$(count '^arrival [0-2] [0-2] [-0-2] [0-9]+ 1 ')" 9

# Without CAP_SETUID or CAP_SETGID, a gossip process would keep running as root, so it must refuse to start.
for capability in setuid setgid; do
	setpriv --bounding-set "-$capability" "$pair" 3 50 1 >"$work/out"
	has "without CAP_${capability^^}: no node starts" "$(cat "$work/out")" \
		"^exit 0 1 cannot switch to (user|group) 1879048192 \(requires CAP_${capability^^}\): Operation not permitted"
	same "without CAP_${capability^^}: all three nodes report the error" "$(count '^exit [0-2] 1 cannot switch to')" 3
done
# If the standard descriptors are closed, the shared memory, the namespace or the pipe may get their numbers.
# The node must not lose these descriptors when it redirects its standard streams.
"$pair" 3 50 1 3 0<&- 2>&- >"$work/out"
same "a parent with closed standard descriptors: all nodes run" "$(count '^exit [0-2] 0 $')" 3
same "a parent with closed standard descriptors: all informed" "$(count '^arrival [0-2] [0-2] [-0-2] [0-9]+ 1 ')" 9

# A startup failure is reported with its cause.
ip address del 10.0.0.3/32 dev lo
"$pair" 3 50 1 >"$work/out"
has "a node that cannot start reports the cause" "$(cat "$work/out")" \
	'^exit 2 1 cannot bind the gossip socket to 10.0.0.3 port 7946: Cannot assign requested address$'
same "the other nodes exit on request, even before the run starts" "$(count '^exit [01] 0 $')" 2
finish
