#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests power-off, power-on and reset-connections from inside the nodes and with a capture: as root, as an
# ordinary user, and in the guest kernel, which lacks SOCK_DESTROY.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 777 .
install -m 755 "$GN" "$top/tests/tools/tcp-peer.py" .
user() { setsid -w setpriv --reuid 65534 --regid 65534 --clear-groups "./${GN##*/}" "$@"; }
said() { sql "$1/run.db" "SELECT output FROM command WHERE text = '$2' ORDER BY id" | xargs; }
unpassed() { sql "$1/run.db" "SELECT text, reason FROM command WHERE outcome != 'passed' ORDER BY id"; }

# ---- connections ----

cat >connections.yaml <<'EOF'
lan: ethernet
until: done
capture: {filter: tcp}
nodes:
  - {name: dies, command: exec ./tcp-peer.py serve, ready: {output: listening}}
  - {name: lives, command: exec ./tcp-peer.py serve, ready: {output: listening}}
  - {name: c, count: 2}
  - {name: lan, kind: switch}
links:
  - {between: [dies, lan], delay: 1ms, a: {ip: [10.0.0.1/24, "fd00::1/64"]}}
  - {between: [lives, lan], a: {ip: 10.0.0.2/24}}
  - {between: [c1, lan], a: {ip: [10.0.0.3/24, "fd00::3/64"]}}
  - {between: [c2, lan], a: {ip: 10.0.0.4/24}}
schedule:
  - node: c1
    run: ./tcp-peer.py hold 10.0.0.1:7002 10.0.0.1:7000 fd00::1:7000 lives:7000 lives:7001
    background: true
    ready: {output: connected}
  - {node: c2, run: ./tcp-peer.py hold lives:7000 lives:7001, background: true, ready: {output: connected}}
  - node: dies
    run: ./tcp-peer.py hold lives:7001 127.0.0.1:7001
    background: true
    ready: {output: connected}
  - {node: dies, run: grep ' 04 ' /proc/net/tcp6, within: 20s}
  - {reset-connections: lives, peer: c1, port: 7000}
  - {reset-connections: c2}
  - {reset-connections: c2}
  - {power-off: dies, for: 300ms}
  - {sleep: 1500ms}
  - node: dies # only listening sockets and loopback connections may be listed
    run: "! grep -Ev ' 0A |0100007F|local' /proc/net/tcp /proc/net/tcp6 && ! pgrep -f 'peer.py [h]old'"
  - {node: dies, run: "grep ':1B5A .* 0A ' /proc/net/tcp6", within: 60s} # port 7002 listens
  - {node: [c1, c2], run: touch /tmp/go}
  - {node: c1, run: grep end /tmp/seen, within: 60s}
  - {node: c2, run: grep end /tmp/seen, within: 60s}
  - {node: c2, run: ./tcp-peer.py hold 10.0.0.1:7000 lives:7000, background: true, ready: {output: connected}}
EOF
connections() {
	local name=$1 db=$1/run.db
	"${@:2}" connections.yaml -q -o "$name"
	completed "$name" $?
	same "$name: the node returns without connections or commands, and listens" "$(unpassed "$name")" ""
	same "$name: an idle peer notices no power loss, and a reset hits only the chosen connections" \
		"$(said "$name" "grep end /tmp/seen")" "idle,reset idle,reset reset idle,answered end reset reset end"
	same "$name: the server sees each reset" "$(grep failed "$name/nodes/lives/output" | sort | xargs)" \
		"failed 7000 failed 7000 failed 7001"
	same "$name: the resets are counted" "$(sql "$db" "SELECT detail FROM action WHERE what LIKE 'reset-%'")" \
		"peer c1, port 7000; 1 reset
2 reset
no effect: it has no such connection"
	same "$name: the capture has packets of the node before the power loss, and none until a peer writes" \
		"$(sql "$db" "SELECT sum(t_ns < off) > 0, sum(t_ns BETWEEN off AND go AND arrived_ns IS NOT NULL)
			FROM packet, (SELECT t_ns AS off FROM action WHERE what = 'power-off'),
			(SELECT min(t_ns) AS go FROM command WHERE text = 'touch /tmp/go') WHERE src = 1")" "1|0"
	same "$name: the faults" "$(sql "$db" "SELECT title, until_ns > t_ns FROM fault" | xargs)" \
		"reset-connections lives: peer c1, port 7000|0 reset-connections c2|0 power-off dies|1"
}
connections root gn run
connections rootless user run

# ---- overlapping faults, a router, and commands ----

silent='{node: a, run: ping -c 1 -W 0.1 b, expect: fail}'
answers='{node: a, run: ping -c 1 -W 2 b, within: 30s}' # a pending ARP request can still fail
cat >overlap.yaml <<EOF
until: done
nodes:
  - {name: a}
  - {name: b, command: "while :; do date +%N >>/tmp/alive; sleep 0.02; done"}
  - {name: r, kind: router}
links: [{between: [a, r]}, {between: [r, b]}]
schedule:
  - {power-off: r}
  - $silent
  - {power-on: r}
  - $answers
  # Neither up, heal nor restart ends a power loss.
  - {down: [r, b]}
  - {partition: [[a]]}
  - {power-off: b}
  - {up: [r, b]}
  - {heal: true}
  - {restart: b}
  - $silent
  - {node: b, run: "true"}
  # Power-on ends no other fault.
  - {down: [r, b]}
  - {kill: b}
  - {pause: b}
  - {power-on: b}
  - $silent
  - {up: [r, b]}
  - $answers
  - {node: b, run: "rm -f /tmp/alive; sleep 0.2; test ! -e /tmp/alive"}
  - {restart: b}
  - {node: b, run: "rm -f /tmp/alive; sleep 0.4; test ! -e /tmp/alive", within: 20s}
  - {resume: b}
  - {node: b, run: test -e /tmp/alive, within: 20s}
EOF
gn run overlap.yaml -q -o overlap 2>/dev/null
same "overlapping faults; only the command in the node without power does not pass" "$(unpassed overlap)" \
	"true|the command could not be started, because the node has no power"

# ---- gossip, by hand, and in the simulator ----

network=power-loss-$$
cat >gossip.yaml <<EOF
name: $network
duration: 60s
nodes: [{name: n, count: 4}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {protocol: swim, period: 50ms}
EOF
"$GN" run gossip.yaml -q -o manual 2>/dev/null &
run=$!
wait_for_start $run
gn fault "$network" power-off n1 >/dev/null
has "by hand: the node is silent" "$(gn exec "$network" n2 -- ping -q -c 1 -W 0.2 n1)" '1 packets transmitted, 0 received'
gn fault "$network" power-on n1 >/dev/null
check "by hand: the node answers again" await shows ' 1 received' gn exec "$network" n2 -- ping -c 1 -W 2 n1
has "by hand: a switch is refused" "$(gn fault "$network" power-off lan 2>&1)" "only to hosts and routers"
kill $run
wait $run
same "by hand: the ground truth" "$(sql manual/run.db "SELECT state FROM presence WHERE node = 1" | xargs)" \
	"killed up"

for verb in kill power-off; do
	echo "schedule: [{at: 1s, $verb: n1, for: 2s}]" | cat gossip.yaml - >"$verb.yaml"
	gn sim "$verb.yaml" -q -o "$verb"
done
beliefs() { sql "$1/run.db" "SELECT * FROM belief; SELECT * FROM detection" | cksum; }
same "the simulator treats a power loss as a kill" "$(beliefs power-off)" "$(beliefs kill)"
same "the simulated power loss is detected" "$(sql power-off/run.db "SELECT count(*) FROM detection")" 1
cat >router.yaml <<'EOF'
duration: 3s
nodes: [{name: a}, {name: b}, {name: r, kind: router}]
links: [{between: [a, r]}, {between: [r, b]}]
gossip: {protocol: push, period: 100ms}
events: [{at: 500ms, from: a}]
schedule: [{at: 0s, power-off: r, for: 2s}]
EOF
gn sim router.yaml -q -o router
within "a simulated router forwards nothing without power" \
	"$(sql router/run.db "SELECT min(t_ns) / 1e9 FROM arrival WHERE node = 2")" 2 2.2

need_guest
connections guest gn run --kernel uml
finish
