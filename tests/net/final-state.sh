#!/bin/bash
# SPDX-License-Identifier: MIT
# A run records what its checks need to know about its end: closed ports, unfinished faults, and its own
# failures. tests/cli/checks.py has the rules that use those records.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .

# judged NAME PATTERN [ARGUMENTS] <TOPOLOGY: compare the outcome and the reason of the only check.
judged() {
	cat >"$1.yaml"
	gn run "$1.yaml" -q --no-report -o "$1" "${@:3}" >&2
	has "$1" "$(sql "$1/run.db" 'SELECT outcome, reason FROM grade')" "$2"
}
# server KEYS [KEYS OF THE NODE]: print a topology whose program outlives its listener.
server() {
	echo "{network: {}, $1, nodes: [{name: c},
	       {name: n, command: 'busybox httpd -f -p 80; exec sleep 999', ready: {port: 80}, ${2:-}}]}"
}

ready='duration: 1s, checks: [{eventually: ready}]'
judged open-port ^passed < <(server "$ready")
judged closed-port '^failed.*no longer listens on port 80' \
	< <(server "$ready, schedule: [{at: 0s, signal: KILL, process: busybox, node: n}]")

served='duration: 3s, checks: [{eventually: served}],
  clients: [{name: w, node: c, target: n, tcp: {port: 80}}]'
judged unfinished-kill '^unjudged.*ended during kill' \
	< <(server "$served, schedule: [{at: 1s, kill: n, for: 5s}]")
judged permanent-kill 'no request .* succeeded after' < <(server "$served, schedule: [{at: 1s, kill: n}]")

agreed='duration: 1s, checks: [{eventually: agreed}]'
state='command: echo a, otherwise: none, match'
judged no-match '^unjudged.*no reply matches' < <(server "$agreed" "state: {$state: b}")
judged match ^passed < <(server "$agreed" "state: {$state: a}")

# The forwarder of this run is a child of one of the test command's ancestors.
cat >end-forwarder <<'S'
pid=$$
until forwarder=$(pgrep -P $pid -x port-forwarder); do
	pid=$(($(ps -o ppid= $pid)))
	[ $pid -gt 1 ] || exit 1
done
kill -KILL $forwarder
until ps -o stat= $forwarder | grep -q Z; do sleep 0.1; done
S
cat >connect.py <<'P'
import os, resource, socket
resource.setrlimit(resource.RLIMIT_NOFILE, (8192, 8192))
port = int(os.environ["GOSSIPNET_PORT_N_81"])
held = [socket.create_connection(("127.0.0.1", port)) for _ in range(4097)]
held[-1].recv(1)
P
ports() { server 'duration: 30s' 'ports: 80'; }
judged forwarder ^failed -- false < <(ports)
judged dead-forwarder '^unjudged.*forwarder died' -- sh end-forwarder < <(ports)
judged full-forwarder '^unjudged.*above their limit' -- python3 connect.py <<'Y'
duration: 30s
network: {}
nodes:
  - name: n
    command: python3 -c 'import socket, time; s = socket.create_server(("", 81)); time.sleep(999)'
    ready: {port: 81}
    ports: 81
Y

# uplinks NAME COMMAND: run the command while an uplink is down, and print the number of gaps about routes.
uplinks() {
	cat >"$1.yaml" <<-Y
		until: done
		nodes: [{name: a, multihomed: true, command: sleep 999, user: root}, {name: r, kind: router},
		  {name: b}]
		links: [{between: [a, r], label: x}, {between: [a, r], label: y}, {between: [r, b]}]
		schedule: [{node: a, run: ip link set eth0 down; $2; ip link set eth0 up; sleep 0.5}]
	Y
	gn run "$1.yaml" -q --no-report --trust -o "$1" >&2
	sql "$1/run.db" "SELECT count(*) FROM gap WHERE kind = 'unrestored routes'"
}
same "restored routes" "$(uplinks restored true)" 0
same "unrestored routes" "$(uplinks unrestored 'ip address flush eth0')" 1
finish
