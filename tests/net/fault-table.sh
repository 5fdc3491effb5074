#!/bin/bash
# SPDX-License-Identifier: MIT
# The tables fault and fault_node: which actions are faults, when each fault ends, and which nodes it hit.
. "$(dirname "$0")/../lib.sh"
need_live

cat >"$work/t.yaml" <<'Y'
duration: 2s
nodes: [{name: n, count: 4}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
schedule:
  - {at: 100ms, kill: n1, for: 100ms}
  - {at: 300ms, kill: [n1, n2]}
  - {at: 350ms, kill: n1}
  - {at: 400ms, restart: n1}
  - {at: 500ms, restart: [n2, n3]}
  - {at: 600ms, partition: [[n1], [n2, n3]]}
  - {at: 700ms, partition: [[n4]], for: 100ms}
  - {at: 900ms, heal: true}
  - {at: 1000ms, set: [n2, lan], delay: 5ms}
  - {at: 1100ms, set: [n2, lan], delay: 1ms}
  - {at: 1200ms, drop-next: 2, node: n3}
  - {at: 1300ms, down: [n4, lan], for: 200ms}
  - {at: 1400ms, down: [n4, lan], for: 200ms}
  - {at: 1700ms, pause: n, for: 100ms}
Y
# An end is given as the action at that time, because a live run is never exactly on time.
faults="WITH a AS (SELECT t_ns, what, target FROM action WHERE what <> 'publish')
	SELECT title || ' / ' || CASE WHEN until_ns IS NULL THEN 'lasts' WHEN until_ns = t_ns THEN 'instant'
		ELSE (SELECT trim(what || ' ' || target) FROM a WHERE a.t_ns = until_ns LIMIT 1) END || ' / ' ||
		(SELECT group_concat(name || coalesce('=' || side, ''), ' ') FROM fault_node JOIN node ON node.id = node
		 WHERE fault = fault.id)
	FROM fault ORDER BY id"
expected='kill n1 / restart n1 / n1
kill n1, n2 / restart n2 / n1 n2
kill n1 / restart n1 / n1
partition n1 | n2, n3 / partition / n1=1 n2=2 n3=2 n4=0
partition n4 / heal / n1=0 n2=0 n3=0 n4=1
partition n1 | n2, n3 / heal / n1=1 n2=2 n3=2 n4=0
set n2 - lan: delay 5ms / set n2 - lan / n2 lan
set n2 - lan: delay 1ms / lasts / n2 lan
drop-next n3: 2 / instant / n3
down n4 - lan / up n4 - lan / n4 lan
down n4 - lan / up n4 - lan / n4 lan
pause n / resume n1 / n1 n2 n3 n4'
gn run "$work/t.yaml" -q -o "$work/live" 2>"$work/err"
completed "the live run" $?
same "the faults of a live run" "$(sql "$work/live/run.db" "$faults")" "$expected"
gn sim "$work/t.yaml" -q -o "$work/sim"
same "the faults of a simulation" "$(sql "$work/sim/run.db" "$faults")" "$expected"

cat >"$work/power.yaml" <<'Y'
duration: 1s
nodes: [{name: n, count: 2}]
schedule: [{at: 100ms, power-off: n1}, {at: 200ms, kill: n1}, {at: 300ms, power-on: n1}]
Y
gn sim "$work/power.yaml" -q -o "$work/power"
same "a kill that outlasts a power loss has a row" "$(sql "$work/power/run.db" "$faults")" \
	$'power-off n1 / power-on n1 / n1\nkill n1 / lasts / n1'

chmod 755 "$work"
cat >"$work/divided.yaml" <<'Y'
duration: 500ms
nodes: [{name: a}, {name: b}, {name: r, kind: router}]
links: [{between: [a, r]}, {between: [b, r]}]
clients: [{name: put, node: a, target: b, rate: 20, timeout: 30s, command: echo $VALUE, verify: {command: "true"}}]
schedule: [{at: 0s, power-off: r}]
Y
gn run "$work/divided.yaml" -q -o "$work/divided" 2>"$work/err"
has "no write counts as lost behind a router without power" \
	"$(sql "$work/divided/run.db" "SELECT lost IS NULL, reason FROM durability")" '^1\|.*"power-off r" still divided'

cat >"$work/exits.yaml" <<'Y'
duration: 100s
nodes: [{name: a, command: "true", expect: exit 0}, {name: b, command: exec sleep 999}]
links: [{between: [a, b]}]
Y
"$GN" run "$work/exits.yaml" --set name=exits$$ -q -o "$work/exits" 2>"$work/err" &
wait_for_start $!
# shellcheck disable=SC2317
restarts() {
	gn fault exits$$ restart a b >/dev/null
	peek "$work/exits/run.db" "SELECT DISTINCT title, until_ns = t_ns FROM fault"
}
check "the restart of a program that has exited is an instantaneous fault" await prints "restart a|1" restarts
kill $!
wait
finish
