#!/bin/bash
# SPDX-License-Identifier: MIT
# A replay recognizes its original's failure, continues differently, and finds when the failure was decided.
. "$(dirname "$0")/lib"

again() { gn replay "$@" -q --no-report 2>/dev/null; }
inevitable_ms() { sed -n 's/^inevitable: from \([0-9]*\)\.\([0-9]*\) s.*/\1\2/p' <<<"$1"; }

pair 'exec sh program' >program.yaml
echo 'sleep 1; echo "entry 17 is missing"; exit 1' >program
virtual broken program.yaml
# recurrence DESCRIPTION PROGRAM FIRST-LINE
recurrence() {
	echo "$2" >program
	same "$1" "$(gn replay broken --no-report 2>/dev/null | sed -n 1p)" "failure: $3"
}
recurrence "other numbers, and more output" 'sleep 0.5; echo "entry 4 is missing"; echo bye; exit 1' \
	'the same failure recurred'
recurrence "a longer message" 'sleep 1; echo "ERROR entry 17 is missing (size 0)"; exit 1' 'the same failure recurred'
recurrence "another message" 'echo "entry 17 is missing"; sleep 1; echo "syntax error"; exit 1' \
	'did NOT recur, but the replay has another one'
recurrence "another status" 'sleep 1; echo "entry 17 is missing"; exit 2' \
	'did NOT recur, but the replay has another one'
recurrence "a corrected program" 'exec sleep 9' 'did NOT recur'
has "a changed program cannot be bisected" "$(gn replay broken --bisect 2>&1)" 'needs an exact replay'
echo 'echo up; sleep 9' >program
virtual started program.yaml --set 'nodes.a.ready={output: up}'
echo 'exit 1' >program
has "a program that no longer starts" "$(again started | xargs)" '^failure: UNKNOWN.* changed: .*program'
echo 'sleep 1; exit 1' >program
virtual silent program.yaml
has "a silent crash at the same time" "$(again silent)" '^failure: the same'
mkdir original copy && cp program program.yaml original && echo 'sleep 0.5; exit 1' >copy/program
virtual outside original/program.yaml
has "one at another time, in the copy in which the user works" "$(cd copy && again ../outside)" '^failure: POSSIBLY'

# The second of three faults leaves a file that makes the program fail much later.
cat >stale.yaml <<'EOF'
duration: 9s
nodes:
  - {name: a, command: 'mkdir /var/lib/lock && exec sleep 99; sleep 4; echo stale lock; exit 1'}
  - {name: b, command: 'while sleep 1; do od -An -N8 -tx8 /dev/urandom; done'}
links: [{between: [a, b], delay: 1ms}]
schedule:
  - {at: 1s, pause: a, for: 1s}
  - {at: 3s, kill: a, for: 500ms}
  - {when: {output: '.', node: b}, at: 5s, pause: a, for: 100ms}
EOF
virtual stale stale.yaml
actions() { sql stale/replay/run.db 'SELECT what FROM action' | xargs; }
has "without an unrelated fault" "$(again stale --without 1)" '^failure: the same'
same "neither its start nor its end is executed" "$(actions)" 'omitted kill restart pause resume'
has "without the cause" "$(again stale --without 2)" '^failure: did NOT recur$'
has "a continuation is no original" "$(gn replay stale/replay 2>&1)" 'is a continuation'
again stale --from 1500ms --without all >/dev/null
same "a fault that has begun still ends" "$(actions)" 'pause resume omitted omitted'
has "a fault that is over" "$(again stale --from 4s --without 2)" '^omitted: nothing'
has "an unknown entry" "$(gn replay stale --without 4 2>&1)" 'positions of faults'

has "another seed" "$(again stale --from 4500ms --seed 1 -o first)" '^replay: branched'
same "only the later random numbers change" "$(output first | grep '^ ' | grep -cxF "$(output stale)")" 4
again stale --from 4500ms --seed 1 -o second >/dev/null
same "a continuation repeats" "$(sql second/run.db .dump)" "$(sql first/run.db .dump)"

found=$(again stale --bisect --runs 2)
within "a fault makes the failure inevitable (ms)" "$(inevitable_ms "$found")" 3000 3120
has "that fault is named" "$found" 'the fault at 3.000 s: kill'

# The program fails three seconds after it has drawn the number that is in the file.
# shellcheck disable=SC2016
pair 'sleep 2; n=$(od -An -N8 -tx8 /dev/urandom); echo $n; sleep 3; ! grep -q $n unlucky && sleep 9' 6s >luck.yaml
touch unlucky
virtual lucky luck.yaml
output lucky >unlucky
has "a new failure" "$(again lucky)" '^failure: NEW'
virtual luck luck.yaml
within "a coincidence makes it inevitable (ms)" "$(inevitable_ms "$(again luck --bisect --runs 2)")" 1950 2150

cat >outage.yaml <<'EOF'
duration: 6s
nodes: [{name: a, command: exec /usr/bin/python3 -m http.server -d /var/lib 80, ready: {port: 80}}, {name: b}]
links: [{between: [a, b], delay: 1ms}]
clients: [{name: get, node: b, target: a, rate: 10, http: "http://$TARGET/"}]
schedule: [{at: 1s, pause: a, for: 200ms}, {at: 2s, kill: a, for: 2s}]
checks: [{max_outage: 1s}]
EOF
virtual outage outage.yaml
has "a failed check recurs" "$(again outage)" '^failure: the same'
has "it passes without its cause" "$(again outage --without 2)" '^failure: did NOT recur$'
has "the moment of its witness" "$(again outage --at failure --in b)" '^time: (1\.9|2\.0)'

cat >lost.yaml <<'EOF'
duration: 3s
nodes: [{name: a, command: exec redis-server --protected-mode no --save '', ready: {port: 6379}}, {name: b}]
links: [{between: [a, b], delay: 1ms}]
clients:
  - {name: add, node: b, target: a, rate: 3, command: redis-cli -h $TARGET sadd all $VALUE,
     verify: {command: redis-cli -h $TARGET smembers all}}
schedule: [{at: 2s, kill: a, for: 100ms}]
checks: [{max_lost_writes: 0}]
EOF
command -v redis-server >/dev/null || skip "needs redis-server"
virtual lost lost.yaml
has "a cause after its witness" "$(again lost --bisect --runs 2)" 'the fault at 2.000 s: kill'
finish
