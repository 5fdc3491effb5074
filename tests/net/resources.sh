#!/bin/bash
# SPDX-License-Identifier: MIT
# The tables resource and traffic agree with what the nodes read in /proc and with a packet capture: as root,
# as an ordinary user and in the guest kernel, on direct and Ethernet LANs, and across faults.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1
chmod 777 .
install -m 755 "$GN" gossipnet
run() { timeout 200 "${as[@]}" ./gossipnet run "$1.yaml" --no-report -o "$2" "${@:3}" >"$2.out" 2>&1; }
q() { sql "$out/run.db" "$1"; }
id_of() { echo "(SELECT id FROM node WHERE name = '$1')"; }
last() { echo "(SELECT $2 FROM resource WHERE node = $(id_of "$1") ORDER BY t_ns DESC LIMIT 1)"; }
said() { echo "(SELECT sum(substr(line, ${#2} + 2)) FROM output WHERE node = $(id_of "$1") AND line LIKE '$2 %')"; }
agree() { within "$out: $1" "$(q "SELECT 1.0 * $2 / $3")" 0.95 1.05; }
flows() {
	q "SELECT DISTINCT a.name, b.name, protocol, port, service FROM traffic JOIN node a ON a.id = src
	   LEFT JOIN node b ON b.id = dst WHERE $1 ORDER BY 1, 2, 3, 4" | xargs
}
as=()

# ---- keys ----

bad() { echo "{nodes: [{name: n, count: 2}], $1}" >bad.yaml && gn validate bad.yaml 2>&1; }
has "a port is needed" "$(bad 'port_names: {raft: 2380}')" 'bad.yaml:1:45: .*"raft" is not a port'
has "a port has 16 bits" "$(bad 'port_names: {65536: x}')" 'is not a port'
has "a port has one name" "$(bad 'port_names: {80: a, 80/udp: b}')" 'port 80 has two names'
has "a short interval" "$(bad 'resource_interval: 1ms')" 'the shortest interval is 100ms'
has "names without traffic" "$(bad 'resource_interval: 0s, port_names: {80: a}')" 'has no effect'

# ---- probes ----

# The second poll is nearly always running, and is killed together with its child.
cat >probes.yaml <<'Y'
duration: 1500ms
resource_interval: 200ms
network: {}
nodes:
  - name: idle
    command: exec sleep 999
    state:
      - {name: quick, command: "/usr/bin/python3 -c 'print(1)'", every: 200ms, timeout: 60s}
      - {name: hangs, command: "/usr/bin/python3 -c 'import time; time.sleep(9)'; echo", every: 10ms, timeout: 400ms}
  - name: probed
    command: exec sleep 999
    healthcheck: {command: "/usr/bin/python3 -c pass", interval: 200ms}
Y
out=probes
run probes probes
completed probes $?
within "polls and health checks are not the program's CPU time, in ms" "$(q 'SELECT max(cpu_ns) / 1e6 FROM resource')" 0 20
within "nor its memory, in MB" "$(q 'SELECT max(memory_bytes) / 1e6 FROM resource WHERE t_ns > 1e9')" 0.1 4

# ---- programs that measure themselves ----

cat >server.py <<'P'
import select, socket
tcp = socket.create_server(("::", 45000), family=socket.AF_INET6, dualstack_ipv6=True)
udp = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
udp.bind(("::", 5683))
print("up", flush=True)
while True:
    if udp in select.select([tcp, udp], [], [])[0]:
        udp.sendto(*udp.recvfrom(9999))
        continue
    with tcp.accept()[0] as c:
        while c.recv(65536):
            pass
P
cat >client.py <<'P'
import socket, sys
for host in sys.argv[1:]:
    for _ in range(10):
        with socket.create_connection((host, 45000)) as c:
            c.sendall(bytes(20000))
            c.shutdown(socket.SHUT_WR)
            c.recv(1)
        with socket.socket(c.family, socket.SOCK_DGRAM) as u:
            u.sendto(bytes(4000), (host, 5683))  # in three fragments
            u.recv(9999)
P
# Work is done in a thread, in children that have exited, and in a child of a thread that stays.
cat >worker.py <<'P'
import mmap, os, signal, socket, threading, time
def burn(seconds):
    end = time.thread_time() + seconds
    while time.thread_time() < end:
        sum(range(20000))
def report():
    t, status = os.times(), open("/proc/self/status").read().split()
    cpu, rss = time.process_time() + t.children_user + t.children_system, status[status.index("VmRSS:") + 1]
    os.write(1, f"cpu {int(1e9 * cpu)}\nrss {1024 * int(rss)}\n".encode())
def fork_child():
    burn(0.3)
    if not os.fork():
        burn(0.3)
        report()
        os.write(done[1], b".")
    signal.pause()
for _ in range(3):
    if not os.fork():
        burn(0.1)
        os._exit(0)
    os.wait()
done, server = os.pipe(), socket.socket()
memory = mmap.mmap(-1, 40 << 20, mmap.MAP_PRIVATE | mmap.MAP_POPULATE)
threading.Thread(target=fork_child).start()
os.read(done[0], 1)
report()
server.bind(("", 80))
server.listen()
signal.pause()
P
cat >common.yaml <<'Y'
until: done
duration: 150s
resource_interval: 200ms
capture: {nodes: client, bytes: 100}
port_names: {45000/tcp: =upload}
Y
cat >direct.yaml <<'Y'
include: common.yaml
lan: direct
nodes:
  - {name: server, command: [/usr/bin/python3, -S, server.py], ready: {output: up}}
  - {name: worker, command: [/usr/bin/python3, -S, worker.py], start: 500ms}
  - {name: client}
  - {name: r, kind: router}
  - {name: lan, kind: switch}
links: [{between: [client, r], delay: 1ms}, {between: [r, lan]}, {between: [server, lan]}, {between: [worker, lan]}]
schedule:
  - {at: 1s, node: worker, run: "until grep -q ':0050 ' /proc/net/tcp; do sleep 0.5; done", timeout: 100s}
  - {node: client, run: /usr/bin/python3 -S client.py server, timeout: 100s}
  - {node: client, run: "sleep 0.2; awk '/eth0/ { print $10 }' /proc/net/dev"}
  - {node: client, run: "awk '/eth0/ { print $2 }' /proc/net/dev"}
Y
captured() { echo "(SELECT sum(size) FROM packet WHERE src = $(id_of "$1") AND t_ns >= 0)"; }
counted() { echo "(SELECT sum(bytes) FROM traffic WHERE src = $(id_of "$1"))"; }

check_direct() {
	out=$1
	run direct "$@"
	completed "$out" $?
	agree "CPU time, against the program's own" "$(last worker cpu_ns)" "$(said worker cpu)"
	agree "memory, against /proc" "$(last worker memory_bytes)" "$(said worker rss)"
	agree "sent, against /proc" "$(last client sent_bytes)" "(SELECT output FROM command WHERE id = 3)"
	agree "received, against /proc" "$(last client received_bytes)" "(SELECT output FROM command WHERE id = 4)"
	agree "sent, against the capture" "$(last client sent_bytes)" "$(captured client)"
	agree "received, against the capture" "$(last client received_bytes)" "$(captured server)"
	agree "traffic, against the capture" "$(counted client)" "$(captured client)"
	agree "replies, against the capture" "$(counted server)" "$(captured server)"
	same "$out: flows" "$(flows 1)" "client|server|tcp|45000|=upload client|server|udp|5683|CoAP \
server|client|tcp|45000|=upload server|client|udp|5683|CoAP"
	same "$out: samples from time zero to the end, of all but the switch" "$(q "SELECT min(t_ns),
		max(t_ns) - (SELECT value FROM meta WHERE key = 'ended_ns') BETWEEN 0 AND 1e9,
		count(*) / count(DISTINCT t_ns), sum(cpu_ns + sent_bytes) FILTER (WHERE NOT t_ns) FROM resource")" "0|1|4|0"
	has "$out: the summary has the groups" "$(cat "$out.out")" '^worker +1 +[0-9.]+ % +[0-9.]+ MB +0 B +0 B$'
	has "$out: and the services" "$(cat "$out.out")" '^traffic: =upload [0-9.]+ kB, CoAP [0-9.]+ kB$'
}
as=(setsid -w setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent)
check_direct rootless
as=()

gn export rootless -q -o tables
check "the export has the resources" [ -s tables/resource.csv ]
has "an exported name is not a formula" "$(cat tables/traffic.csv)" ",45000,'=upload,"

# ---- an Ethernet LAN with IPv6, and a port scan ----

cat >scan.py <<'P'
import socket
address = socket.gethostbyname("server")
for port in range(10000, 11000):
    with socket.socket() as s:
        s.connect_ex((address, port))
P
cat >ethernet.yaml <<'Y'
include: common.yaml
resource_interval: 1000s
lan: ethernet
nodes:
  - {name: server, command: [/usr/bin/python3, -S, server.py], ready: {output: up}}
  - {name: client}
  - {name: scanner}
  - {name: lan, kind: switch}
links:
  - {between: [server, lan], a: {ip: [10.0.0.1/24, "fd00::1/64"]}}
  - {between: [client, lan], a: {ip: "fd00::2/64"}}
  - {between: [scanner, lan], a: {ip: 10.0.0.3/24}}
schedule:
  - {at: 1s, node: client, run: /usr/bin/python3 -S client.py fd00::1, timeout: 100s}
  - {node: scanner, run: /usr/bin/python3 -S scan.py, timeout: 100s}
Y
out=ethernet
run ethernet $out
completed $out $?
same "IPv6 flows" "$(flows "protocol IN ('tcp', 'udp') AND a.name = 'client'")" \
	"client|server|tcp|45000|=upload client|server|udp|5683|CoAP"
same "ARP" "$(flows "protocol = 'arp' AND (a.name, dst NOTNULL) IN (VALUES ('scanner', 0), ('server', 1))")" \
	"scanner||arp|| server|scanner|arp||"
agree "traffic, against the interface" "$(counted client)" "$(last client sent_bytes)"
same "a scan takes few rows and loses no packet" "$(q "SELECT count(*), sum(packets) >= 1000 FROM traffic
	WHERE src = $(id_of scanner) AND protocol = 'tcp'")" "33|1"
has "the summary says what was merged" "$(cat $out.out)" '19[0-9][0-9] packets lack their port'

# ---- a bulk transfer, of which only a sample is counted ----

cat >bulk.yaml <<'Y'
until: done
duration: 150s
nodes: [{name: server, command: iperf3 -s, ready: {port: 5201}}, {name: client}]
links: [{between: [client, server]}]
schedule: [{node: client, run: iperf3 -n 300M -c server, timeout: 100s}]
Y
out=bulk
run bulk $out
completed $out $?
agree "the estimate, against the interface" "$(counted client)" "$(last client sent_bytes)"
has "the summary says that it is an estimate" "$(cat $out.out)" 'estimated from a random sample'

# ---- faults and gossip processes ----

cat >faults.yaml <<'Y'
duration: 2500ms
lan: direct
resource_interval: 100ms
nodes: [{name: g, count: 3}, {name: busy, command: "while :; do :; done"}, {name: lan, kind: switch}]
links: [{between: [g, lan], loss: 10%}, {between: [busy, lan]}]
gossip: {on: g, period: 20ms}
schedule:
  - {at: 800ms, kill: [g1, busy], for: 800ms}
  - {at: 500ms, down: [g2, lan], carrier: true, for: 500ms}
  - {at: 1200ms, pause: g3, for: 500ms}
Y
out=faults
run faults $out
completed $out $?
same "no counter decreases" "$(q "SELECT count(*) FROM resource a JOIN resource b USING (node) WHERE a.t_ns < b.t_ns
	AND (a.cpu_ns > b.cpu_ns OR a.sent_bytes > b.sent_bytes OR a.received_bytes > b.received_bytes)")" 0
same "killed nodes have no memory, and use CPU time before and after" "$(q "SELECT name FROM resource
	JOIN node ON id = node WHERE NOT memory_bytes AND cpu_ns > 0 AND EXISTS (SELECT 1 FROM resource later
	WHERE later.node = id AND later.cpu_ns > resource.cpu_ns AND later.memory_bytes) GROUP BY 1" | xargs)" "busy g1"
same "gossip is named" "$(q "SELECT DISTINCT protocol, service FROM traffic WHERE port")" "udp|gossip"

# ---- the sampler's privileges and its failure ----

echo "{duration: 200s, nodes: [{name: n, count: 2}], links: [{between: [n1, n2]}], gossip: {period: 1s}}" >long.yaml
start() {
	out=$1
	./gossipnet run long.yaml --no-report -o "$out" >"$out.out" 2>&1 &
	main=$!
	wait_for_start $main
	sampler=$(pgrep -P $main -x usage-sampler)
}
stop() { kill -TERM $main && wait $main; }
meta() { q "SELECT value FROM meta WHERE key = '$1'"; }
status() { awk -v key="$1:" '$1 == key { print $2 }' "/proc/$sampler/status"; }
anonymous_shared() { awk '$2 == "rw-s" && $6 == "/dev/zero" { print $5 }' "/proc/$1/maps"; }

start killed
same "the sampler has its own user and no privileges" "$(status Uid) $(status CapPrm) $(status NoNewPrivs)" \
	"$((0x7ffdfffd)) 0000000000000000 1"
same "it holds no namespace or file of the run" \
	"$(find "/proc/$sampler/fd" -type l ! -name 2 ! -lname 'socket:*' ! -lname '/proc/*' -printf '%l\n' 2>/dev/null)" ""
shared_with() { anonymous_shared "$1" | grep -cxFf <(anonymous_shared "$sampler"); }
writer=$(pgrep -P $main -x 'run.db writer')
same "a later child of the main process does not inherit its rows" $(($(shared_with $main) - $(shared_with "$writer"))) 1
kill -KILL "$sampler"
await shows ^Z ps -o stat= "$sampler"
stop
has "a run without programs reports the sampler's death" "$(cat "$out.out")" 'warning: resources and traffic are incomplete.* died'
has "and so does its result" "$(meta resource_warning)" 'incomplete.* died'

start stopped
kill -STOP "$sampler"
await shows ^T ps -o stat= "$sampler"
began=$SECONDS
stop
lasts "an interrupt does not wait for a stopped sampler, s" $((SECONDS - began)) 0 3
same "and the result is completed" "$(meta ended_by) $(meta resource_warning | grep -c incomplete)" "interrupt 1"
check "the stopped sampler is gone" [ ! -e "/proc/$sampler" ]

# ---- netem ----

check_direct guest --kernel uml --shaper netem
echo "{duration: 500ms, generate: {graph: ring, nodes: 34, delay: 1ms}, gossip: {overlay: neighbours}}" >ring.yaml
out=ring
run ring $out --shaper netem
completed $out $?
has "the result names the limit with netem" "$(q "SELECT value FROM meta WHERE key = 'traffic_warning'")" \
	'the traffic that 4 interfaces sent was not recorded'
same "a gossip run has no section in its summary" "$(grep -cE '^(resources|traffic)' $out.out)" 0
finish
