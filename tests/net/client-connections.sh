#!/bin/bash
# SPDX-License-Identifier: MIT
# Clients neither cause nor hide failures: dead idle connections, DNS, IPv6, and requests without a body.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
command -v dnsmasq >/dev/null || skip "needs the package dnsmasq-base"
cd "$work" || exit 1
chmod 755 .
install -m 755 "$GN" "$tools/stalling_server" .

# of RUN CLIENT COLUMNS [CONDITION]: select from the requests of a client.
of() { sql "$1/run.db" "SELECT $3 FROM request JOIN client ON id = client WHERE name = '$2' AND ${4:-1}" | xargs; }
server='command: exec ./stalling_server 80, ready: {port: 80}'

# The pause leaves each client with 50 connections, which the power loss breaks without a packet.
cat >pool.yaml <<Y
duration: 3s
network: {delay: 1ms}
nodes: [{name: s, $server}, {name: steady, $server}, {name: c}]
clients:
  - {name: tcp, node: c, target: s, rate: 50, timeout: 60s, tcp: {port: 80, send: "echo a\n"}}
  - {name: http, node: c, rate: 50, timeout: 60s, http: "http://s/echo/a"}
  - {name: rare, node: c, every: 1400ms, timeout: 60s, http: "http://steady/connections", expect: ^1$}
schedule: [{at: 100ms, pause: s, for: 1s}, {at: 1500ms, power-off: s, for: 100ms}]
Y

cat >dns.yaml <<Y
duration: 3s
nodes:
  - {name: s, $server}
  - {name: ns, dns: true}
  - {name: c, nameserver: 10.0.1.53}
  - {name: lan, kind: switch}
links: [{between: [ns, lan], a: {ip: 10.0.1.53/24}}, {between: [s, lan]}, {between: [c, lan]}]
clients:
  - {name: http, node: c, http: "http://s/close"}
  - {name: tcp, node: c, target: s, rate: 200, tcp: {port: 80}}
  - {name: udp, node: c, target: s, udp: {port: 80, send: echo a}}
  - {name: open, node: c, target: s, every: 500ms, timeout: 60s, tcp: {port: 80, send: "echo a\n"}}
schedule: [{at: 700ms, down: [ns, lan], for: 1300ms}]
Y

cat >ipv6.yaml <<'Y'
duration: 500ms
nodes:
  - {name: s, command: exec ./stalling_server 80, environment: {ONLY_IPV6: "1"}, ready: {port: 80}}
  - {name: both, command: exec ./stalling_server 80, environment: {ONLY_IPV6: "1"}, ready: {port: 80}}
  - {name: c}
links:
  - {between: [c, s], a: {ip: "fd00:1::1/64"}, b: {ip: "fd00:1::2/64"}}
  - {between: [c, both], a: {ip: [10.0.2.1/24, "fd00:2::1/64"]}, b: {ip: [10.0.2.2/24, "fd00:2::2/64"]}}
clients:
  - {name: tcp, node: c, target: s, timeout: 60s, tcp: {port: 80}}
  - {name: udp, node: c, target: s, timeout: 60s, udp: {port: 80, send: echo a}}
  - {name: second, node: c, target: both, timeout: 60s, tcp: {port: 80, send: "echo a\n"}}
  - {name: address, node: c, target: s, timeout: 60s, http: "http://$TARGET_IP:80/echo/a"}
  - {name: post, node: c, timeout: 60s, http: {url: "http://s/request", method: POST}, expect: 'Content-Length: 0\r'}
  - {name: put, node: c, timeout: 60s, http: {url: "http://s/request", method: PUT, headers: {content-length: 0}},
     expect: '(?is)^(?!(.*content-length){2})'}
  - {name: get, node: c, timeout: 60s, http: "http://s/request", expect: '(?s)^(?!.*Content-Length)'}
Y

cat >setup.yaml <<Y
duration: 2s
network: {delay: 20ms}
nodes: [{name: s, $server}, {name: c}]
clients:
  - {name: http, node: c, every: 1s, timeout: 60s, http: "http://s/echo/a"}
  - {name: tcp, node: c, target: s, every: 1s, timeout: 60s, tcp: {port: 80, send: "echo a\n"}}
  - {name: udp, node: c, target: s, every: 1s, timeout: 60s, udp: {port: 80, send: echo a}}
  - {name: closed, node: c, target: s, every: 1s, timeout: 60s, tcp: {port: 81}}
Y

for name in pool dns ipv6 setup; do
	gn run $name.yaml -q --no-report -o $name 2>/dev/null &
	runs+=($!)
done
for name in pool dns ipv6 setup; do
	wait "${runs[0]}"
	completed $name $?
	runs=("${runs[@]:1}")
done

for kind in tcp http; do
	noticed=$(of pool $kind 'min(t_ns + latency_ns)' "outcome = 'reset'")
	check "$kind: a request on a dead connection fails" test -n "$noticed"
	within "$kind: later requests that the other dead connections cost" \
		"$(of pool $kind 'count(*)' "outcome = 'reset' AND t_ns > ${noticed:-0}")" 0 2
done
same "a client with a long interval keeps its connection" "$(of pool rare outcome)" "ok ok ok"

for kind in http tcp udp; do
	same "$kind: a name with a TTL of 0 is not cached" \
		"$(of dns $kind "DISTINCT outcome = 'ok'" 't_ns BETWEEN 1.2e9 AND 1.4e9')" 0
	same "$kind: unanswered lookups hold up no later request" \
		"$(of dns $kind "max(outcome = 'ok')" 't_ns > 2e9')" 1
done
same "an open connection needs no name server" "$(of dns open 'DISTINCT outcome')" ok

for name in tcp udp address; do
	same "$name: a server that has only IPv6" "$(of ipv6 $name 'DISTINCT outcome')" ok
done
same "TCP tries each address of a name" "$(of ipv6 second 'DISTINCT outcome')" ok
same "an empty POST has a length" "$(of ipv6 post 'DISTINCT outcome')" ok
same "a length from the file is not repeated" "$(of ipv6 put 'DISTINCT outcome')" ok
same "a GET has no length" "$(of ipv6 get 'DISTINCT outcome')" ok

for kind in http tcp; do
	same "$kind: a handshake takes one round trip of the latency, and a reused connection has none" \
		"$(of setup $kind "ifnull(connect_ns BETWEEN 40e6 AND latency_ns - 40e6, 'none')" '1 ORDER BY t_ns')" "1 none"
done
same "a datagram has no handshake" "$(of setup udp 'count(*), count(connect_ns)')" '2|0'
same "nor has a refused connection" "$(of setup closed 'count(*), count(connect_ns)')" '2|0'
finish
