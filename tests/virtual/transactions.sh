#!/bin/bash
# SPDX-License-Identifier: MIT
# Transactions in a hunt, a replay, a retest and a study, with a store that a kill makes forget its commits.
. "$(dirname "$0")/lib"

cp "$top/tests/tools/list_store.py" .
cat >store.yaml <<'EOF'
duration: 6s
network: {delay: 10ms, jitter: 5ms}
nodes:
  - {name: db, command: exec /usr/bin/python3 list_store.py server, environment: {FLUSH: 0}, ready: {output: listening}}
  - {name: app}
clients:
  - {name: c, node: app, target: db, rate: 60, keys: 3, model: list-append, driver: /usr/bin/python3 list_store.py driver}
hunt: {kinds: [kill, delay], max_faults: 3, openings: false}
EOF
echo '{include: store.yaml, checks: [{isolation: strict-serializable}]}' >strict.yaml
summary() { sqlite3 :memory: "SELECT json_extract(CAST(readfile('$1/hunt.json') AS TEXT), '$.$2')"; }
fixed=(--set nodes.db.environment.FLUSH=1)

virtual calm strict.yaml
same "without faults, the strictest level holds" $? 0
replays "the run" calm

gn hunt strict.yaml --virtual-time --findings 1 --runs 20 -o found >found.log 2>&1
same "a hunt finds the lost commits" "$? $(summary found 'findings[0].file')" \
	"3 not-strict-serializable.yaml"
same "it shrinks the schedule to the kill" "$(summary found 'findings[0].faults') $(summary found 'findings[0].kinds')" \
	'1 ["kill"]'
has "the failure recurs" "$(gn replay found/not-strict-serializable --no-report 2>&1)" '^replay: exact'
gn retest found/not-strict-serializable -q >retest.log 2>&1
same "the retest fails" $? 3
check "it passes with the corrected server" gn retest found/not-strict-serializable "${fixed[@]}" -q
gn hunt strict.yaml --virtual-time "${fixed[@]}" --runs 6 -o sound >sound.log 2>&1
same "a hunt does not blame the corrected server" $? 0

cat >flush.study.yaml <<'EOF'
topology: {include: store.yaml, schedule: [{at: 2.4s, kill: db, for: 100ms}]}
backend: live
seeds: 2
vary: {nodes.db.environment.FLUSH: [0, 1]}
EOF
gn study flush.study.yaml --virtual-time -q -o study 2>study.log
same "a study counts the anomalies of each run" "$? $(sql study/study.db "SELECT value > 0 FROM metric
	WHERE key = 'not_strict_serializable' ORDER BY 1" | xargs)" "0 0 0 1 1"
finish
