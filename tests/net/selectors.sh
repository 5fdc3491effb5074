#!/bin/bash
# SPDX-License-Identifier: MIT
# Selectors in a live run: by state, in commands, while waiting, by hand, and when nothing matches.
. "$(dirname "$0")/../lib.sh"
need_live
chmod 755 "$work"
cd "$work" || exit 1

# A node is a follower until the file /tmp/lead appears in it.
cat >cluster.yaml <<'Y'
nodes:
  - name: db
    count: 5
    command: |
      rm -f /tmp/lead; echo now follower
      until [ -e /tmp/lead ]; do sleep 0.1; done
      echo now leader; exec sleep 999
    ready: {output: follower}
    state: {output: 'now (\w+)'}
  - {name: lan, kind: switch}
links: [{between: [db, lan], delay: 1ms}]
Y
cat >chosen.yaml <<'Y'
include: cluster.yaml
schedule:
  - {at: 0s, partition: {minority: db, state: follower, within: 60s}, for: 1ms}
  - {sleep: 5ms}
  - {pause: {state: leader, within: 60s}, for: 100ms}
  - {sleep: 200ms}
  - {node: db1, run: "true"}
  - {node: {state: leader, within: 60s}, run: hostname}
  - {node: [db1, {state: follower, count: 4, within: 60s}], run: hostname}
  - {down: [{state: follower, count: all}, lan], for: 10ms}
  - {sleep: 20ms}
  - {partition: {minority: db, state: follower}, for: 10ms}
  - {kill: {state: leader}, for: 100ms}
  - {at: 1s, node: db4, run: touch /tmp/lead}
  - {at: 500ms, signal: WINCH, node: db1}
Y
timeout 100 "$GN" run chosen.yaml -q -o chosen
completed "a run with selectors" $?
db=chosen/run.db
same "the leader is paused, and killed" \
	"$(sql $db "SELECT title, until_ns > t_ns FROM fault WHERE what IN ('pause', 'kill')" | xargs)" \
	"pause db4 (leader)|1 kill db4 (leader)|1"
same "for restarts the chosen node" "$(sql $db "SELECT target, detail FROM action WHERE what = 'restart'")" \
	"db4|by selector"
same "within waits for the state, and the following command waits with it" \
	"$(sql $db "SELECT (SELECT t_ns FROM fault WHERE what = 'pause') > 1e9,
		(SELECT t_ns FROM command WHERE id = 1) > (SELECT until_ns FROM fault WHERE what = 'pause')")" "1|1"
same "an entry with a time of its own does not wait" \
	"$(sql $db "SELECT what FROM fault WHERE what IN ('signal', 'pause') ORDER BY id" | xargs)" "signal pause"
same "commands run in the chosen nodes only" \
	"$(sql $db "SELECT id || ':' || rtrim(output, char(10)) FROM command WHERE id IN (2, 3) ORDER BY 1" | xargs)" \
	"2:db4 3:db1 3:db2 3:db3 3:db5"
same "all followers" "$(sql $db "SELECT title FROM fault WHERE what = 'down'")" \
	"down db1, db2, db3, db5 - lan (follower)"
same "a minority of followers has two of five nodes, and not the leader" \
	"$(sql $db "SELECT count(*), sum(node = 4), chosen FROM fault_node WHERE side = 1
		AND fault = (SELECT max(id) FROM fault WHERE what = 'partition')")" "2|0|minority, follower"

cat >verbs.yaml <<'Y'
include: cluster.yaml
schedule:
  - {node: db3, run: touch /tmp/lead}
  - {node: {state: leader, within: 60s}, run: hostname}
  - {node: {state: follower, count: 4, within: 60s}, run: hostname}
  - {cut: [{state: leader}, db], one_way: true, for: 10ms}
  - {set: [{state: leader}, db1], delay: 5ms, for: 10ms}
  - {reset-connections: {state: leader}, peer: {random: [db1]}}
  - {signal: WINCH, node: {state: leader}}
  - {clock: +5s, node: {state: leader}, for: 10ms}
  - {disk: slow, sync_delay: 1ms, node: {state: leader}, for: 10ms}
  - {sleep: 20ms}
  - {cut: [db1, {state: leader}]}
  - {clock: +1s, node: {state: leader}}
  - {clock: +2s, node: {state: leader}, for: 5ms}
  - {sleep: 10ms}
  - {heal: true}
  - {power-off: {state: leader}}
  - {kill: db1}
  - {power-on: {random: db}}
  - {restart: {random: db}, wipe: true}
  - {leave: {random: [db5]}}
Y
timeout 100 "$GN" run verbs.yaml -q -o verbs
completed "a run with the other verbs" $?
same "each verb takes selectors and has its rows" "$(sql verbs/run.db "SELECT title, CASE WHEN until_ns IS NULL
	THEN 'lasts' WHEN until_ns = t_ns THEN 'instant' ELSE 'ended' END FROM fault ORDER BY id")" \
	"cut db3 | db, one way (leader)|ended
set db3 - db1 (leader): delay 5ms|ended
signal db3 (leader): WINCH|instant
clock db3 (leader): +5s|ended
disk db3 (leader): slow, sync_delay 1ms|ended
cut db1 | db3 (leader)|ended
clock db3 (leader): +1s|lasts
clock db3 (leader): +2s|ended
power-off db3 (leader)|ended
kill db1|ended
restart db1 (random): wipe|instant
leave db5 (random)|lasts"
same "a reset without connections is no fault" \
	"$(sql verbs/run.db "SELECT nodes FROM choice WHERE text LIKE 'reset-connections%'")" "db3; db1"

cat >missed.yaml <<'Y'
include: cluster.yaml
schedule:
  - {kill: {state: leader}}
  - {node: {state: leader, within: 50ms}, run: hostname}
  - {node: db1, run: hostname}
checks: [{node: db1, reaches: db2}]
Y
timeout 100 "$GN" run missed.yaml -q -o missed 2>err
same "a run in which no node matches fails" $? 1
has "with the place and the remedy" "$(cat err)" \
	'missed.yaml:3:5: the entry at 0.000 s was not executed: no node matches \{state: leader\}; .*"within"'
same "the misses are recorded, and the schedule continues" \
	"$(sql missed/run.db "SELECT entry, nodes IS NULL FROM choice WHERE failure LIKE 'no node matches%';
		SELECT count(*) FROM fault; SELECT outcome FROM command ORDER BY id" | xargs)" "1|1 2|1 0 error passed"

echo "{include: cluster.yaml, name: selectors$$, duration: 100s}" >manual.yaml
"$GN" run manual.yaml -q -o manual 2>err &
run=$!
wait_for_start $run
has "by hand, a selector without a match is refused" "$(gn fault selectors$$ kill state:leader 2>&1)" \
	'no node matches \{state: leader\}'
gn exec selectors$$ db2 -- touch /tmp/lead
await prints 2 peek manual/run.db "SELECT node FROM state WHERE value = 'leader'"
has "set names its choice" "$(gn set selectors$$ '{state: leader},lan' delay=5ms)" 'chosen: db2 \(leader\)$'
has "the short form combines keys" "$(gn fault selectors$$ partition minority:db+state:follower)" \
	'chosen: db[1345], db[1345] \(minority, follower\)$'
has "kill names its choice" "$(gn fault selectors$$ kill state:leader)" 'chosen: db2 \(leader\)$'
has "restart finds the stopped node" "$(gn fault selectors$$ restart random:db)" 'chosen: db2 \(random\)$'
gn fault selectors$$ pause random:db for=1ms every=5ms repeat=3 >/dev/null
await prints 3 peek manual/run.db "SELECT count(until_ns) FROM fault WHERE what = 'pause'"
kill -TERM $run
wait $run
same "manual choices are recorded" "$(sql manual/run.db "SELECT count(*), count(entry) FROM choice")" "7|0"
finish
