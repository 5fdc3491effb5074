#!/bin/bash
# SPDX-License-Identifier: MIT
# The check `eventually` in live runs: gossip processes, programs, states and clients.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .

start() { gn run "$1.yaml" -o "$1" --no-report >"$1.said" 2>&1 & }
reason() { sql "$1/run.db" "SELECT ifnull(reason, 'passed') FROM grade WHERE id = $2"; }

cat >flood.yaml <<'Y'
nodes: [{name: n, count: 5}]
network: {delay: 1ms}
gossip: {protocol: flood}
duration: 4s
until: duration
events: [{at: 500ms, from: n1}]
schedule: [{at: 100ms, kill: n2}, {at: 100ms, pause: n3}, {at: 2s, kill: n4, for: 500ms}]
checks: [{eventually: informed}]
Y
# After a restart, "hung" never becomes ready, and "late" takes longer than its ready.timeout.
cat >ready.yaml <<'Y'
nodes:
  - {name: fine, command: echo up; exec sleep 999, ready: {output: up}}
  - {name: hung, command: mkdir /tmp/ran && echo up; exec sleep 999, ready: {output: up, timeout: 3s}}
  - {name: slow, command: mkdir /tmp/ran || sleep 2; echo up; exec sleep 999, ready: {output: up}}
  - {name: late, command: mkdir /tmp/ran || sleep 3; echo up; touch /tmp/up; exec sleep 999,
     ready: {output: up, timeout: 2s}}
  - {name: sick, command: exec sleep 999, healthcheck: {command: test ! -e /tmp/sick, interval: 100ms, retries: 1}}
  - {name: rare, command: exec sleep 999, healthcheck: {command: test ! -e /tmp/sick, start_period: 1h},
     ready: {timeout: 3s}}
network: {}
until: done
checks: [{eventually: ready}]
Y
# readiness NAME SCHEDULE
readiness() {
	gn run ready.yaml --set "schedule=[$2, {sleep: 1s}]" -o "$1" --no-report >"$1.said" 2>&1 &
}
readiness recovered "{node: late, run: rm /tmp/up}, {restart: [fine, late]}, {kill: hung},
	{node: late, run: test -e /tmp/up, within: 1m}"
readiness hung '{restart: hung}'
readiness slow '{restart: slow}'
readiness sick '{node: sick, run: touch /tmp/sick}'
readiness rare '{node: rare, run: touch /tmp/sick}, {restart: rare}'
wait
same "the run waits for a program that is still starting" "$(reason slow 1)" passed
same "a program is ready again, even after its time limit" "$(reason recovered 1)" passed
same "a program hangs after its restart" "$(reason hung 1)" "the program of hung is not ready"
same "a program has become unhealthy" "$(reason sick 1)" "the program of sick is not ready"
has "a program is within its start period" "$(reason rare 1)" '^cannot be judged: the health check of rare'

cat >swim.yaml <<'Y'
nodes: [{name: n, count: 4}]
network: {delay: 1ms}
gossip: {protocol: swim, period: 100ms}
duration: 4s
until: duration
schedule: [{at: 200ms, kill: n2}, {at: 200ms, kill: n3, for: 500ms}]
checks: [{eventually: agreed}]
Y
# After its restart, p2 prints neither the event nor its state "once" again.
cat >programs.yaml <<'Y'
nodes:
  - name: p
    count: 2
    command: >-
      echo same=1; echo own=$NAME; if [ ! -e /tmp/ran ]; then touch /tmp/ran; echo once=1; echo ready;
      until [ -e /tmp/go ]; do sleep 0.05; done; echo got event-1; touch /tmp/said;
      else echo ready; touch /tmp/again; fi; sleep 999
    ready: {output: ready}
    informed: {output: got $EVENT}
    state:
      - {name: same, output: 'same=(.*)'}
      - {name: own, output: 'own=(.*)'}
      - {name: once, output: 'once=(.*)'}
      - {name: role, output: 'same=(.*)', leader: "1"}
      - {name: absent, output: 'absent=(.*)'}
  - {name: c}
network: {delay: 1ms}
until: done
events: [{at: 0s, from: p1, command: touch /tmp/published}]
schedule:
  - {node: p1, run: test -e /tmp/published, within: 1m}
  - {node: p, run: touch /tmp/go; test -e /tmp/said, within: 1m}
  - {sleep: 500ms}
  - {kill: p2}
  - {restart: p2}
  - {node: p2, run: test -e /tmp/again, within: 1m}
  - {sleep: 3s} # the time that the checks allow for recovery
clients:
  - {name: back, node: c, every: 200ms, timeout: 2s, command: "! mkdir /tmp/1 && ! mkdir /tmp/2"}
  - {name: broken, node: c, every: 200ms, timeout: 2s, command: mkdir /tmp/3}
checks:
  - {eventually: informed}
  - {eventually: agreed, state: same}
  - {eventually: agreed, state: own}
  - {eventually: agreed, state: once}
  - {eventually: agreed, state: absent}
  - {eventually: served, client: back}
  - {eventually: served}
  - {eventually: agreed, state: role}
Y
# These programs have no files. After its restart, p2 reports the event again, and p3 has no time for that.
cat >forgetful.yaml <<'Y'
nodes:
  - {name: p, count: 3, command: sleep 1; echo got event-1; sleep 99, informed: {output: got $EVENT}}
network: {delay: 1ms}
duration: 5s
until: duration
events: [{at: 0s, from: p1, command: "true"}]
schedule: [{at: 2s, kill: p2, for: 200ms}, {at: 2s, kill: p3, for: 2500ms}]
checks: [{eventually: informed}]
Y
# From the fault on, n1 answers no poll, and so may disagree.
cat >hanging.yaml <<'Y'
nodes:
  - name: n
    count: 2
    command: sleep 99
    state: {command: 'echo a; [ ! -e /tmp/hang ] || sleep 99', every: 50ms, timeout: 60s}
network: {delay: 1ms}
until: done
schedule:
  - {sleep: 2s}
  - {node: n1, run: touch /tmp/hang}
  - {cut: [n1, n2], for: 100ms}
  - {sleep: 3s}
checks: [{eventually: agreed}, {agree_within: 2s}]
Y
start hanging
start forgetful
start flood
start swim
start programs
wait

same "a restarted gossip process must receive the event again" "$(reason flood 1)" \
	"event 1 (from n1) did not reach n4"
same "so must a program without files" "$(reason forgetful 1)" "event 1 (from p1) did not reach p3"
same "a restarted program with a file need not report the event again" "$(reason programs 1)" passed
same "the members agree after a failure and a restart" "$(reason swim 1)" passed
same "equal states agree" "$(reason programs 2)" passed
same "different states" "$(reason programs 3)" 'own is "p1" at p1, but "p2" at p2'
same "a state that is unknown since a restart" "$(reason programs 4)" \
	"cannot be judged: p2 has not shown its once since it started"
same "a state without a value" "$(reason programs 5)" "cannot be judged: the state absent never had a value"
same "an outage that ends" "$(reason programs 6)" passed
has "an outage that stays open" "$(reason programs 7)" '^no request of the client broken succeeded after'
same "two leaders" "$(reason programs 8)" "role: the number of leaders is 2 instead of 1"
has "a poll that hangs shows no agreement" "$(reason hanging 1)" '^cannot be judged: a poll of n1 went unanswered'
has "nor the time that it took" "$(reason hanging 2)" '^cannot be judged: the polls left n1 unobserved'
finish
