#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests published ports with real clients and servers. The test has a network namespace of its own, so that
# its port numbers are free.
[ "$(id -u)" != 0 ] || [ "${1:-}" = inside ] || exec unshare --net "$0" inside
. "$(dirname "$0")/../lib.sh"
need_root
ip link set lo up
cd "$work" || exit 1
chmod 777 .
install -m 755 "$top/tests/tools/port-peer.py" .
head -c 20M /dev/urandom >bulk
peer() { ./port-peer.py "$@" 2>&1; }
get() { curl -sS --noproxy '*' -m 120 "$@" 2>&1; }
size() { printf 'size\nabc' | nc -N -w 120 "$@"; }
# listeners: print the addresses of all listening sockets.
listeners() { ss -Hlntu | awk '{ print $5 }' | sort -u | xargs; }
# stop PID: interrupt a run.
stop() { kill -TERM "$1" && wait "$1"; }

cat >ports.yaml <<'Y'
duration: 10m
network: {delay: 1ms}
nodes:
  - name: web
    count: 2
    command: echo $NAME >/tmp/name; ln -sf $PWD/bulk /tmp; exec busybox httpd -f -p 80 -h /tmp
    ready: {port: 80, timeout: 5m}
    ports: ["0.0.0.0:8001-8009:80", 80]
  - name: peer
    command: exec ./port-peer.py serve $IP 7000
    ready: {output: listening, timeout: 5m}
    ports: [8001:7000, 8001:7000/udp, "127.0.0.2:9000:7000", 9001:7001]
Y

# ---- as root ----

"$GN" run ports.yaml --no-report -o root >/dev/null 2>messages &
run=$!
wait_for_start $run || finish
has "the run prints the mapping, in which a range skips a port that is in use" "$(xargs <messages)" \
	'published 127.0.0.1:8002 -> web1:80/tcp .*published 127.0.0.1:8003 -> web2:80/tcp'
free=$(gn ls | sed -n 's/^  127.0.0.1:\([0-9]\{5\}\) -> web2:80.tcp$/\1/p')
same "each node of a group, and the free port that ls shows" \
	"$(get 127.0.0.1:{8002,8003,"$free"}/name | xargs)" "web1 web2 web2"
[ ! -e /proc/net/if_inet6 ] || same "IPv6" "$(get '[::1]:8002/name')" web1
same "only loopback addresses" "$(listeners | sed -E 's/(127.0.0.[12]|\[::1\]):[0-9]+ ?//g')" ""
same "a given address, and a client that closes first" "$(size 127.0.0.2 9000)/$(size 127.0.0.1 9000)" 3/
same "a download" "$(get 127.0.0.1:8002/bulk | sha256sum)" "$(sha256sum <bulk)"
same "backpressure in both directions" "$(peer backpressure 8001)" True
same "many connections" "$(peer many 8001)" 300
same "a reset by the server follows its data" "$(peer server_resets 8001)" "(b'sorry', 'reset')"
same "a server that closes first" "$(peer server_closes_first 8001)" "(b'ready', 'end')"
check "still receives data" await grep -qs 'mute saw more and end' root/nodes/peer/output
peer client_resets 8001 >/dev/null
check "a reset by the client" await grep -qs 'wait saw  and reset' root/nodes/peer/output
has "a port without a server" "$(get 127.0.0.1:9001)" '^curl: \((7|55|56)\)'
same "UDP" "$(peer datagrams 8001)" "[0, 1, 1472, 9000, 65507]"
forwarder=$(pgrep -P $run -x port-forwarder)
has "the forwarder has no privileges" "$(grep -E '^(Uid|CapPrm|NoNewPrivs)' "/proc/$forwarder/status" | xargs)" \
	'^Uid: [1-9].* CapPrm: 0+ NoNewPrivs: 1$'
connections() { ss -Htnp state connected | grep -c "pid=$forwarder,"; }
check "it keeps no closed connection" await prints 0 connections

has "a second run is refused in one line" "$(gn run ports.yaml -o second 2>&1 | paste -sd '|')" \
	"^[^|]*node peer: cannot publish port 7000 on this machine's TCP port 8001: .*in use; stop [^|]*$"
check "and leaves no result" test ! -e second

gn fault root pause peer >/dev/null
size 127.0.0.1 8001 >answer &
gn fault root resume peer >/dev/null
wait $!
same "a connection waits for a paused node" "$(cat answer)" 3
for verbs in "kill restart" "power-off power-on"; do
	peer hold 8001 >"held $verbs" &
	await grep -qs ready "held $verbs"
	gn fault root "${verbs% *}" peer >/dev/null
	wait $!
	same "${verbs% *} closes the connections" "$(xargs <"held $verbs")" "ready True"
	echo lost | nc -u -q 0 127.0.0.1 8001
	gn fault root "${verbs#* }" peer >/dev/null
	check "${verbs#* } brings the port back" await prints 3 size 127.0.0.1 8001
done
same "also for UDP" "$(peer datagrams 8001)" "[0, 1, 1472, 9000, 65507]"
gn fault root partition peer >/dev/null
same "a partition has no effect" "$(size 127.0.0.1 8001)" 3
stop $run
same "the ports close with the run" "$(listeners)" ""
check "the download is not recorded as traffic" \
	test "$(sql root/run.db 'SELECT total(bytes) < 1e6 FROM traffic')" = 1

# ---- as an ordinary user, on the same ports at once ----

exec_as_user 0 gossipnet run ports.yaml -q --kernel host -o user &
run=$!
wait_for_start $run || finish
same "rootless" "$(get 127.0.0.1:8003/name) $(peer datagrams 8001)" "web2 [0, 1, 1472, 9000, 65507]"

cat >short.yaml <<'Y'
duration: 100ms
network: {delay: 1ms}
nodes: [{name: n, count: 2, ports: 8002-8003:80}]
events: [{at: 0s, from: n1}]
Y
echo "{topology: short.yaml, backend: live, seeds: 1, vary: {network.delay: [1ms, 2ms]}}" >short.study.yaml
printed=$(gn study short.study.yaml -o study 2>&1)
same "a study says once that it publishes nothing, and does not collide" \
	"$(grep -c 'publishes no ports' <<<"$printed") $(grep -c 'cannot publish' <<<"$printed")" "1 0"

{ kill -KILL $run && wait $run; } 2>/dev/null
check "the ports close after SIGKILL" await prints "" listeners
has "a privileged port" "$(as_user 0 gossipnet run short.yaml --set nodes.n.ports=80-81:80 -o low 2>&1)" \
	"only root may listen on this machine's port 80, so port 80 is published on port [0-9]{4,} instead"

# ---- addresses that are not in the plan ----

cat >ipv6.yaml <<'Y'
duration: 10m
nodes:
  - {name: a, command: "exec ./port-peer.py serve fd00::1 7000", ready: {output: listening}, ports: 8001:7000}
  - {name: b}
links: [{between: [a, b], a: {ip: "fd00::1/64"}, b: {ip: "fd00::2/64"}}]
Y
"$GN" run ipv6.yaml -q --no-report -o ipv6 2>/dev/null &
run=$!
wait_for_start $run || finish
same "a node that has only IPv6" "$(size 127.0.0.1 8001)" 3
stop $run
echo "{duration: 1ms, nodes: [{name: a, networks: [], ports: 80}, {name: b}]}" >isolated.yaml
has "a node without an address" "$(gn run isolated.yaml --no-report -o isolated 2>&1)" 'node a is on no network'

need_guest
# The warning precedes the boot, which the test need not wait for.
"$GN" run ipv6.yaml --kernel uml --no-report -o guest >warned 2>&1 &
check "the guest kernel" await grep -qs 'the key "ports" has no effect in the guest kernel' warned
stop $!
finish
