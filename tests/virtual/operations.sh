#!/bin/bash
# SPDX-License-Identifier: MIT
# The user's operations are faults that last until their undo has succeeded.
. "$(dirname "$0")/lib"

cat >t.yaml <<'EOF'
duration: 10s
network: {delay: 1ms}
nodes:
  - {name: n, count: 2, command: echo up; sleep $((2 * INDEX)); echo awake; exec sleep 999, ready: {output: up}}
  - {name: other}
operations:
  - {name: mark, node: n, run: touch /var/lib/x; echo marked $NAME, undo: rm /var/lib/x}
  - {name: hang, node: n, run: sleep 99, undo: echo undone, timeout: 3s}
  - {name: stuck, node: n, run: "true", undo: echo no quorum; false}
  - {name: once, node: [n1, other], run: sleep 1}
  - {name: typo, node: n, run: absent-program}
checks: [{eventually: ready}]
EOF
# perform NAME ENTRIES OPTION...: print the exit status, and when each operation began and ended.
perform() {
	virtual "$1" t.yaml --set "schedule=[$2]" "${@:3}"
	echo $? "$(sql "$1/run.db" "SELECT printf('%.0f-%.0f', t_ns / 1e9, until_ns / 1e9) FROM fault
		WHERE what = 'operation'" | xargs)"
}
gaps() { sql "$1/run.db" 'SELECT entry, kind FROM gap WHERE entry'; }
failed_undo() { sql "$1/run.db" "SELECT value FROM meta WHERE key = 'failed_undo'"; }

same "with and without an undo" "$(perform plain '{at: 1s, operation: mark, node: n, for: 2s},
	{at: 2s, operation: once, node: [n1, other], every: 3s, repeat: 2}')" '0 1-3 2-3 5-6'
has "the output is kept" "$(output plain)" '^marked n2$'
same "no command and no gap" "$(sql plain/run.db 'SELECT * FROM command')$(gaps plain)" ''
replays "an operation" plain
same "a trigger" "$(perform when '{at: 3s, when: {output: awake}, operation: mark, node: {triggered: true},
	for: 1s}')" '0 4-5'
same "the undo outlasts a power loss" "$(perform off '{at: 1s, operation: mark, node: n1, for: 2s},
	{at: 2s, power-off: n1, for: 2800ms}')" '0 1-5'
has "the undo waits for a run that times out" "$(perform hang '{at: 1s, operation: hang, node: n1, for: 1s}')" ' 1-4$'
same "which is a gap, and no failure" "$(gaps hang) $(sql hang/run.db 'SELECT outcome FROM grade')$(failed_undo hang)" \
	'1|failed operation unjudged'
same "an operation in progress is not begun again" "$(perform twice '{at: 1s, operation: mark, node: n1, for: 4s},
	{at: 2s, operation: mark, node: n, for: 1s}')" '0 1-5 2-3'
stuck='{at: 1s, operation: stuck, node: n1, for: 4s}'
same "a failing undo" "$(perform stuck "$stuck")" '1 1-0'
has "has a reason" "$(failed_undo stuck)" 'undo of stuck in n1, due at 5.00 s.*status 1 \(no quorum\)'
same "and is repeated" "$(output stuck | grep -c '^no quorum')" 10
perform waits '{at: 1s, operation: hang, node: n1, for: 1s}' --set until=done >/dev/null
within "until: done waits for the undo" "$(sql waits/run.db "SELECT value / 1e9 FROM meta WHERE key = 'ended_ns'")" 4 4.5
has "a missing program" "$(perform typo '{at: 1s, operation: typo, node: n1}')$(<typo.log)" \
	'yaml:[0-9]+:[0-9]+: cannot execute this command in n1.*absent-program'

refuses() { has "refuses $1" "$(gn validate t.yaml --set "schedule=[$1]" "${@:3}" 2>&1)" "$2"; }
refuses '{operation: mark, node: n1}' 'add the key "for"'
refuses '{operation: once, node: n1, for: 1s}' 'remove the key "for"'
refuses '{operation: once, node: n}' 'not declared for n2'
refuses '{operation: what, node: n1}' 'unknown operation'
refuses '' 'two operations' --set operations.1.name=mark
refuses '{operation: a, node: n1}' '"run"' --set 'operations=[{name: a}, 3, {node: n, run: ""}]'
finish
