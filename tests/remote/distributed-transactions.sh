#!/bin/bash
# SPDX-License-Identifier: MIT
# The transactions of clients on several machines form one history, although their clocks are hours apart.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
"$top/tests/machines" start good || exit

cp "$top/tests/tools/list_store.py" .
cat >store.yaml <<'EOF'
duration: 6s
network: {delay: 20ms, jitter: 10ms}
nodes:
  - {name: db, machine: m1, command: exec /usr/bin/python3 list_store.py server, environment: {FLUSH: 0},
     ready: {output: listening}}
  - {name: a, machine: m2}
  - {name: b, machine: m3}
clients:
  - {name: c, node: [a, b], target: db, rate: 100, keys: 3, model: list-append,
     driver: /usr/bin/python3 list_store.py driver}
schedule: [{at: 2.4s, kill: db, for: 100ms}]
EOF
# levels FLUSH: print a letter for the outcome of each isolation level, from the weakest on.
levels() {
	"$top/tests/machines" coordinator good "$GN" run store.yaml --on m1,m2,m3 --trust --no-report -q \
		--set "nodes.db.environment.FLUSH=$1" -o "flush-$1" >&2
	sql "flush-$1/run.db" "SELECT group_concat(substr(outcome, 1, 1), '') FROM consistency"
}
same "a sound store keeps every level" "$(levels 1)" hhhhhhhh
has "lost commits rule out the levels with real-time order" "$(levels 0)" '^[hv]{6}vv$'
finish
