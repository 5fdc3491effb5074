#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests that the samples recorded by each built-in workload (gossipnet app) match the configured network.
. "$(dirname "$0")/../lib.sh"
need_root
mkdir "$work/apps"
chmod 755 "$work" "$work/apps"
cd "$work/apps" || exit 1
# sample NODE NAME EXPRESSION: evaluate an SQL aggregate over the samples called NAME of a node.
sample() { sql all/run.db "SELECT $3 FROM sample JOIN node ON node = id WHERE node.name = '$1' AND sample.name = '$2'"; }

cat >all.yaml <<'Y'
duration: 10s
nodes:
  - {name: server, count: 2, command: gossipnet app echo}
  - {name: caller, command: gossipnet app caller server interval=20ms}
  - {name: reader, command: gossipnet app reader server1 interval=100ms size=50k}
  - {name: lonely, command: gossipnet app caller caller interval=100ms timeout=100ms}
  - {name: refused, command: gossipnet app reader caller interval=100ms}
  - {name: sink, command: gossipnet app sink}
  - {name: stream, command: gossipnet app stream sink rate=1mbit size=1000 duration=4s, start: 1s, expect: exit 0}
  - {name: cpu, command: gossipnet app cpu load=20%}
  - {name: lan, kind: switch}
links:
  - {between: [server, lan], delay: 5ms}
  - {between: [caller, lan]}
  - {between: [reader, lan], rate: 10mbit}
  - {between: [lonely, lan]}
  - {between: [refused, lan]}
  - {between: [sink, lan]}
  - {between: [stream, lan], loss: 10%}
  - {between: [cpu, lan]}
Y
output=$(gn run -o all all.yaml 2>&1)
completed "all apps" $?
within "calls are answered" "$(sample caller latency 'count(*)')" 100 650
timing within "calls in 10 s, 20 ms apart" "$(sample caller latency 'count(*)')" 350 650
lasts "their latency: twice 5 ms, ms" "$(sample caller latency 'min(value) * 1000')" 10 13
same "both servers answer" "$(sql all/run.db "SELECT count(*) FROM node_stat JOIN node ON node = id
	WHERE key = 'packets_sent' AND value > 100 AND name LIKE 'server_'")" 2
lasts "50 kB there and back at 10 Mbit/s, ms" "$(sample reader latency 'min(value) * 1000')" 50 150
within "unanswered requests time out" "$(sample lonely timeout 'count(*)')" 20 150
timing within "timeouts in 10 s" "$(sample lonely timeout 'count(*)')" 50 150
within "refused connections are errors" "$(sample refused error 'count(*)')" 20 101
timing within "errors in 10 s" "$(sample refused error 'count(*)')" 80 101
streamed=$(sql all/run.db "SELECT sum(value) FROM sample WHERE name IN ('received', 'lost')")
within "a stream loses one datagram in ten" "$(sample sink received "1.0 * sum(value) / $streamed")" 0.8 0.98
within "received and lost datagrams" "$streamed" 250 500
timing within "they add up to the 500 of 4 s" "$streamed" 490 500
within "at most about a fifth of a CPU" "$(sample cpu cpu 'avg(value)')" 0.01 0.25
timing within "CPU seconds per second" "$(sample cpu cpu 'avg(value)')" 0.1 0.25
has "the summary shows the samples" "$output" '^caller, latency: [0-9]+ values, median 0\.0[1-9]'
has "the HTML report shows the samples" "$(page_data all/report.html 'd["headline"]')" "'caller, latency: [0-9]+ values"

has "an unknown app" "$(gn app eco 2>&1)" 'unknown app eco; expected one of echo, reader, '
has "a value out of range" "$(gn app cpu load=200% 2>&1)" 'load must be from 0.0001% to 100%, not "200%"'
same "outside a node, samples are printed" "$(timeout 2 "$GN" app cpu load=1% duration=1500ms | cut -c 1-5)" "cpu 0"
finish
