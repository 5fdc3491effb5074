#!/bin/bash
# SPDX-License-Identifier: MIT
# A fault with `port` delays or drops the TCP and UDP traffic of that port, and no other.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .

cat >echo.py <<'EOF'
"""Without arguments, serve. With HOST PORT TIMEOUT, print the number of replies to three probes for each of
the host's address families, and their least and greatest time in ms."""
import socket, sys, threading, time
TCP, UDP = socket.SOCK_STREAM, socket.SOCK_DGRAM
def serve(s):
    while s.type == UDP:
        s.sendto(*s.recvfrom(65000))
    while True:
        s.accept()[0].close()
def probe(family, address, kind, size):
    s = socket.socket(family, kind)
    s.settimeout(float(sys.argv[3]))
    began = time.monotonic()
    try:
        s.connect(address)
        if size:
            s.send(bytes(size))
            s.recv(1)
        times.append(int(1000 * (time.monotonic() - began)))
    except TimeoutError:
        pass
if len(sys.argv) == 1:
    for family in socket.AF_INET, socket.AF_INET6:
        for port in 7000, 7001:
            udp = socket.socket(family, UDP)
            if family == socket.AF_INET6:
                udp.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
            udp.bind(("", port))
            for s in udp, socket.create_server(("", port), family=family):
                threading.Thread(target=serve, args=(s,)).start()
    print("ready", flush=True)
else:
    times = []
    probes = [threading.Thread(target=probe, args=(a[0], a[4], *kind))
              for a in socket.getaddrinfo(sys.argv[1], sys.argv[2], type=TCP)
              for kind in ((TCP, 0), (UDP, 1), (UDP, 4000))]
    [p.start() for p in probes]
    [p.join() for p in probes]
    print(len(times), min(times, default=0), max(times, default=0))
EOF

# try NAME ENDS PROBES ROUND_TRIP_MS TOPOLOGY
try() {
	local name=$1 ends=$2 probes=$3 base=$4 run n least most
	probe() { gn exec "$name" a -- /usr/bin/python3 -S - b "$@" <echo.py; }
	cat >"$name.yaml" <<EOF
duration: 10m
nodes:
  - {name: a, command: exec sleep 999}
  - {name: b, command: /usr/bin/python3 -S echo.py, ready: {output: ready, timeout: 5m}}
$5
schedule:
  - {at: 0s, set: [$ends], port: 7000, delay: 150ms}
  - {node: a, run: touch /tmp/begun}
EOF
	"$GN" run "$name.yaml" -q --no-report -o "$name" &
	run=$!
	await test -e "$name/nodes/a/tmp/begun"
	probe 7000 60 >"$name.slow" &
	read -r n least most <<<"$(probe 7001 60)"
	wait $!
	same "$name: the other port answers" "$n" "$probes"
	lasts "$name: and is not held up, in ms" "$most" "$base" 140
	read -r n least most <"$name.slow"
	same "$name: the delayed port answers" "$n" "$probes"
	lasts "$name: with the delay added once in each direction, in ms" "$least" $((base + 300)) 440

	check "$name: set by hand" gn set "$name" "$ends" port=7000 delay=0s
	check "$name: down by hand" gn fault "$name" down "$ends" port=7001
	same "$name: nothing passes the port" "$(probe 7001 0.2)" "0 0 0"
	read -r n least most <<<"$(probe 7000 60)"
	same "$name: the first port answers" "$n" "$probes"
	lasts "$name: without its delay, in ms" "$most" "$base" 140
	check "$name: up by hand" gn fault "$name" up "$ends" port=7001
	has "$name: the port answers again" "$(probe 7001 60)" "^$probes "
	kill -TERM $run
	wait $run
	same "$name: two faults, which have ended" \
		"$(sql "$name/run.db" 'SELECT count(*), count(until_ns) FROM fault')" "2|2"
}
try link a,b 6 10 "links: [{between: [a, b], delay: 5ms, rate: 100mbit,
  a: {ip: [10.0.0.1/24, 'fd00::1/64']}, b: {ip: [10.0.0.2/24, 'fd00::2/64']}}]"
try hosts a,b 3 20 "  - {name: r, kind: router}
links: [{between: [a, r], delay: 5ms}, {between: [b, r], delay: 5ms}]"
try matrix a,b 3 10 "network: {delay: 5ms}"
try regions x,y 3 10 "networks: [default]
regions: {names: [x, y], matrix: {x: {y: 5ms}}}"

cat >overlap.yaml <<'EOF'
until: done
nodes: [{name: a, command: exec sleep 999}, {name: b}]
links: [{between: [a, b]}]
schedule:
  - {at: 0ms, down: [a, b], port: 1}
  - {at: 10ms, set: [b, a], port: 1, loss: 5%, for: 10ms}
  - {at: 30ms, up: [a, b], port: 2}
  - {at: 40ms, set: [a, b], port: 1, delay: 0s}
  - {at: 50ms, set: [a, b], port: 1, a_to_b: {loss: 0%}}
EOF
gn run overlap.yaml -q --no-report -o overlap
same "a replaced fault returns, and outlasts the settings that do not cover it" \
	"$(sql overlap/run.db "SELECT title GLOB '*100%*', until_ns IS NULL FROM fault ORDER BY id" | xargs)" "1|0 0|0 1|1"

cat >idle.yaml <<'EOF'
until: done
nodes: [{name: a}, {name: b, command: /usr/bin/python3 -S echo.py, ready: {output: ready, timeout: 5m}}]
links: [{between: [a, b]}]
schedule:
  - {set: [a, b], port: 7000, delay: 1ms}
  - {node: a, run: [bash, -c, exec 3<>/dev/tcp/b/7000]}
  - {set: [a, b], port: 7000, delay: 0s}
  - {down: [a, b], port: 7070}
  - {node: a, run: [bash, -c, exec 3<>/dev/tcp/b/7000]}
  - {up: [a, b], port: 7001}
EOF
gn run idle.yaml -q --no-report -o idle 2>/dev/null
same "a mistyped port draws a warning" "$(sql idle/run.db 'SELECT entry, reason FROM no_effect ORDER BY entry' | xargs)" \
	"4|no packet had that port 6|no fault on that port was begun between these ends"

refusal() {
	echo "{nodes: [{name: a}, {name: b}], links: [{between: [a, b]}], gossip: {}, schedule: [{$1}]}" >t.yaml
	gn sim t.yaml 2>&1
}
has "a rate is refused" "$(refusal 'set: [a, b], port: 1, rate: 1mbit')" "one port can get only"
has "a cut names the remedy" "$(refusal 'cut: [a, b], port: 1')" 'use "down"'
has "the simulator refuses a port" "$(refusal 'down: [a, b], port: 1')" "cannot simulate a fault on one port"
finish
