#!/bin/bash
# SPDX-License-Identifier: MIT
# Dependencies, health checks and restart policies together with failures, faults and the end of a run.
# start-order.py tests the order itself.
# shellcheck disable=SC2016 # the program's shell expands these variables
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .

# run NAME [OPTION...]: run the topology on standard input, and set $status and $printed.
run() {
	{ echo 'network: {}' && cat; } >"$1.yaml"
	printed=$(gn run "$1.yaml" --no-report -o "$1" "${@:2}" 2>&1)
	status=$?
}
# health RUN NODE: the history of a node's health.
health() {
	sql "$1/run.db" "SELECT ifnull(value, reason) FROM state JOIN node ON id = node
		WHERE node.name = '$2' AND state.name = 'health' ORDER BY state.rowid" | xargs
}
# started NODE: an SQL expression for the time of a node's first start.
started() { echo "(SELECT value FROM node_stat JOIN node ON id = node WHERE name = '$1' AND key = 'started_ns')"; }

# ---- a dependency that fails ends the startup ----

while IFS='|' read -r name condition keys cause; do
	run "$name" <<-E
		nodes:
		  - {name: db, $keys}
		  - {name: api, command: sleep 999, depends_on: {db: $condition}}
	E
	same "$name: exit status" "$status" 1
	has "$name: one line names both nodes" "$(grep 'node api' <<<"$printed" | paste -s)" \
		"^gossipnet: node api cannot start, because its dependency failed: node db: the program $cause\$"
done <<'E'
exits|completed|command: echo oops; exit 3|terminated with status 3; last output: oops
gives-up|completed|command: exit 3, restart: on-failure, max_restarts: 2|terminated with status 3 after its last restart .*
hangs|completed|command: sleep 999, ready: {timeout: 50ms}|did not complete within 50ms .*
deaf|healthy|command: sleep 999, ready: {port: 1, timeout: 50ms}|did not become ready within .*: nothing listens on port 1
sick|healthy|command: sleep 999, healthcheck: {command: echo no; exit 2, interval: 10ms}|is unhealthy \(exit status 2: no\)
slow|healthy|command: sleep 999, healthcheck: {command: sleep 999, interval: 10ms, timeout: 10ms}|is unhealthy \(it timed out\)
leaves|healthy|command: exit 0, expect: no failure, healthcheck: {command: exit 1}|exited before it became healthy.*
quits|healthy|command: until test -e /tmp/2; do sleep .01; done, expect: no failure, healthcheck: {command: test -e /tmp/1 && touch /tmp/2; touch /tmp/1; echo no; exit 2}|exited before it became healthy: the health check failed \(exit status 2: no\)
E

# ---- a startup that succeeds despite obstacles ----

cat >obstacles.txt <<'E'
until: done
nodes:
  - name: slow # neither the many extra probes nor ready.timeout use up its retries
    command: touch /tmp/n; until test $(wc -l </tmp/n) -ge 3; do sleep 0.1; done; touch /tmp/up; exec sleep 999
    healthcheck: {command: echo >>/tmp/n; test -e /tmp/up, retries: 1, interval: 60m}
    ready: {timeout: 1ms}
  - name: flaky # it crashes twice, as if its peers were not up yet
    command: echo >>/tmp/n; test $(wc -l </tmp/n) = 3 || exit 1; touch /tmp/up; exec sleep 999
    healthcheck: {command: [test, -e, /tmp/up]}
    restart: on-failure
    max_restarts: 2
    expect: no failure
  - {name: broken, command: echo oops; exit 1}
  - name: lonely
    command: sleep 999
    healthcheck: {command: exit 1, retries: 1, start_period: 10ms, start_interval: 10ms}
  - name: api
    command: trap 'echo stopped; kill -9 $!; exit' WINCH; sleep 999 & echo up; wait
    ready: {output: up}
    stop: {signal: SIGWINCH, patience: 100s}
    depends_on: {slow: healthy, flaky: healthy, broken: {condition: completed, required: false}}
E
obstacles() {
	completed "$1" "$status"
	has "$1: an optional dependency may fail" "$printed" \
		'warning: node api does not wait .*: node broken: .*status 1; last output: oops'
	has "$1: so may a health check that no node needs" "$printed" \
		'warning: the run begins although .*: node lonely: the program is unhealthy'
	has "$1: stop signal" "$(cat "$1/nodes/api/output")" '^stopped$'
	same "$1: health" "$(health "$1" slow)" "starting healthy"
	same "$1: health across restarts" "$(health "$1" flaky)" \
		"starting stopped starting stopped starting healthy"
	same "$1: the dependent follows both" "$(sql "$1/run.db" "SELECT count(*) FROM state
		WHERE value = 'healthy' AND t_ns < $(started api)")" 2
}
run obstacles <obstacles.txt
obstacles obstacles

# ---- faults and health during the run ----

run faults <<'E'
until: done
nodes:
  - name: db
    count: 2
    command: touch /tmp/up; exec sleep 999
    healthcheck: {command: echo >>/tmp/n; test -e /tmp/up, interval: 10ms, retries: 2, start_period: 5m}
  - {name: cache, command: echo up; exec sleep 999, ready: {output: up}}
  - {name: gate, command: until test -e /tmp/open; do sleep 0.02; done, start: 0s}
  - {name: late, command: echo began; exec sleep 999, start: 20ms, depends_on: {cache: healthy}}
  - {name: held, command: echo began; exec sleep 999, depends_on: {gate: completed}}
  - {name: reborn, command: echo began; touch /tmp/began; exec sleep 999, depends_on: {gate: completed}}
  - {name: again, command: echo >>/tmp/n; exec sleep 999, depends_on: {cache: healthy}}
schedule:
  - {at: 10ms, power-off: cache}
  - {at: 30ms, pause: held}
  - {at: 30ms, kill: reborn, for: 10ms}
  - {at: 50ms, node: again, run: test -s /tmp/n, within: 100s}
  - {kill: again, for: 10ms}
  - {node: again, run: test $(wc -l </tmp/n) = 2, within: 100s}
  - {node: db2, run: rm /tmp/up /tmp/n; until test $(cat /tmp/n | wc -l) -gt 4; do sleep 0.02; done}
  - {kill: {state: unhealthy}}
  - {node: gate, run: touch /tmp/open}
  - {node: reborn, run: test -e /tmp/began, within: 100s}
  - {resume: held}
  - {power-on: cache}
E
completed "faults" "$status"
action() { echo "(SELECT min(t_ns) FROM action WHERE what = '$1' AND target = '$2')"; }
holds() { same "$1" "$(sql faults/run.db "SELECT $2")" 1; }
holds "a delayed program waits until its dependency has power again" "$(started late) > $(action power-on cache)"
holds "a paused program starts when it is resumed" "$(started held) > $(action resume held)"
holds "a program that is killed while it waits goes on waiting" \
	"$(started reborn) > (SELECT value FROM node_stat JOIN node ON id = node WHERE name = 'gate' AND key = 'ready_ns')"
same "a selector finds the unhealthy node" "$(health faults db1); $(health faults db2)" \
	"starting healthy; starting healthy unhealthy stopped"
holds "health is neither a role nor a disagreement" \
	"NOT EXISTS (SELECT 1 FROM agreement UNION ALL SELECT 1 FROM leadership)"

run never <<'E'
until: done
nodes:
  - {name: db, command: sleep 999}
  - {name: api, command: sleep 999, start: 10ms, depends_on: db}
schedule: [{at: 0s, kill: db}]
E
has "a program that never starts fails the run" "$status $(grep 'node api' <<<"$printed")" \
	'^1 gossipnet: node api never started: the run ended while it waited for node db to start$'

run batch <<'E'
until: exited
duration: 200s
nodes:
  - {name: a, command: exit 0, expect: no failure, start: 10ms}
  - {name: b, command: sleep 0.2; echo last, expect: no failure, depends_on: {a: completed}}
E
same "a run ends with its last program" "$(sql batch/run.db "SELECT value FROM meta WHERE key = 'ended_by'
	UNION ALL SELECT line FROM output" | xargs)" "done last"

cat >interrupted.yaml <<'E'
network: {}
nodes:
  - {name: job, command: echo working; exec sleep 999}
  - {name: api, command: echo began, depends_on: {job: completed}}
E
env --default-signal=INT "$GN" run interrupted.yaml -o interrupted 2>interrupted.txt &
await shows working cat interrupted/nodes/job/output
kill -INT $!
wait $!
has "Ctrl-C ends the wait" "$(cat interrupted.txt)" 'interrupted during startup'
check "and starts nothing" test ! -s interrupted/nodes/api/output

need_guest
run guest --kernel uml <obstacles.txt
obstacles guest
finish
