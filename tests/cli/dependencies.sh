#!/bin/bash
# SPDX-License-Identifier: MIT
# The plan of `depends_on`, `healthcheck`, `max_restarts` and `stop.signal`, and their errors.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

cat >good.yaml <<'E'
network: {}
nodes:
  - {name: web, command: a, depends_on: {db: healthy, job: {condition: completed, required: false}}}
  - {name: db, count: 2, command: a, ready: {port: 1}, start: {at: 1s, every: 2s}}
  - {name: job, command: a, depends_on: db1, ready: {timeout: 60m}}
  - {name: cron, command: a, depends_on: [web, job], start: 0s, healthcheck: {command: a}}
schedule: [{at: 5s, kill: {state: unhealthy}}]
E
plan=$(gn plan good.yaml)
same "plan prints the dependencies" "$(grep ^dependency <<<"$plan")" "dependency web on db: healthy
dependency web on job: completed, not required
dependency job on db1: started
dependency cron on web: started
dependency cron on job: started"
has "a program inherits the delay of its last dependency" "$plan" ' 3s.* web\b'
has "or of the member that it names" "$plan" ' 1s.* job\b'

for signal in TERM SIGQUIT sigwinch 3 SIGRTMIN+3 RTMAX-1 PWR; do
	echo "{network: {}, nodes: [{name: a, count: 2, command: a, stop: {signal: $signal, patience: 5m}}]}" >s.yaml
	check "the stop signal $signal" gn validate s.yaml
done

# Each line has the keys of the nodes a and b, and the one error that they cause.
while IFS='|' read -r a b error; do
	printf '%s\n' 'network: {}' 'nodes:' "  - {name: a, command: x, $a}" "  - {name: b, $b}" \
		'  - {name: c, command: x, depends_on: a}' >bad.yaml
	printed=$(gn validate bad.yaml 2>&1)
	has "$a / $b" "$(grep -c '^bad.yaml:[0-9]' <<<"$printed") $printed" "^1 bad.yaml:$error"
done <<'E'
depends_on: a|command: x|3:39: .*cycle: a -> a;
depends_on: [b]|command: x, depends_on: c|5:39: .*cycle: a -> b -> c -> a;
depends_on: {bb: started}|command: x|3:40: .*unknown node or group "bb"
depends_on: [b]|count: 2|3:40: .*b runs no program
depends_on: {b: healthy}|command: x|3:40: .*a waits for b to be healthy, which has no health check
depends_on: {b: healthy}|command: x, healthcheck: false|3:40: .*no health check
depends_on: {b: service_healthy}|command: x|3:43: .*healthy
depends_on: {b: {condition: started, restart: true}}|command: x|3:64: .*unknown key "restart"
depends_on: [{b: started}]|command: x|3:40: .*must be a list of names, or a map
depends_on: {b: completed}|command: x, expect: running|3:40: .*b cannot complete
depends_on: b|command: x, ready: {timeout: 1s}|4:34: .*"ready" needs exactly one
|depends_on: a|4:15: .*applies only to a node that runs a program
healthcheck: {retries: 2}|count: 2|3:40: .*needs the key "command"
healthcheck: {command: x}, state: {name: health, output: x}|count: 2|3:61: .*choose another name
max_restarts: 2|count: 2|3:27: .*needs a restart policy
stop: {signal: SIGFOO}|count: 2|3:42: .*unknown signal "SIGFOO"
stop: {signal: 65}|count: 2|3:42: .*unknown signal
stop: {signal: RTMIN+40}|count: 2|3:42: .*unknown signal
E
finish
