# shellcheck shell=bash disable=SC2154 # tests/lib.sh sets $top
# SPDX-License-Identifier: MIT
# The cases that tests/net/clock-waits.sh and tests/virtual/clock-waits.sh share. Source this file in $work.
cc -D_GNU_SOURCE -pthread -o dynamic "$top/tests/static/deadlines.c" || exit 1
cc -D_GNU_SOURCE -pthread -static -o static "$top/tests/static/deadlines.c" || exit 1

# Every wait begins at 400 ms and is meant to last 2000 ms. The columns are the node; the length in ms that
# Linux gives a wait for the wall clock; whether a step cancels a timerfd; and the entries of the schedule.
table='none     2000 no
forward         500 yes at: 900ms, clock: +1h
nearer         1400 yes at: 900ms, clock: +600ms
back           3000 yes at: 900ms, clock: -1s
undone         2600 yes at: 900ms, clock: -1h, for: 2100ms
ahead-ends     3000 yes at: 100ms, clock: +1s, for: 800ms
behind-ends     500 yes at: 100ms, clock: -1h, for: 800ms
fast           1000 no  at: 900ms, clock: 0s, drift: 200%
slow           3000 no  at: 900ms, clock: 0s, drift: -40%
resumed        3000 any at: 700ms, pause: NODE, for: 100ms; at: 1100ms, clock: -1s
paused         3000 any at: 860ms, pause: NODE, for: 60ms; at: 900ms, clock: -1s
guarded        3000 yes at: 100ms, disk: slow, sync_delay: 1ms; at: 700ms, clock: -2s; at: 900ms, clock: +1s'

# schedule_of NODE ENTRIES
schedule_of() {
	local entry
	echo "  - {at: 400ms, signal: USR2, node: $1}"
	while read -rd ';' entry; do
		[[ $entry = *NODE* ]] || entry+=", node: NODE"
		echo "  - {${entry/NODE/$1}}"
	done <<<"${2:+$2;}"
}

# waits_topology KEYS: print a topology with a node for each row. KEYS include the command.
waits_topology() {
	local node entries
	printf '%s\n' 'duration: 4500ms' 'network: {delay: 1ms}' nodes:
	while read -r node _; do
		echo "  - {name: $node, $1, ready: {output: ready, timeout: 20s}, expect: exit 0}"
	done <<<"$table"
	echo schedule:
	while read -r node _ _ entries; do
		schedule_of "$node" "$entries"
	done <<<"$table"
}

# Print the largest error, and the waits with a wrong result or closer to the length without the fault. A
# pause interrupts epoll_wait() and sigwaitinfo(), and a drift also concerns the monotonic clock.
# shellcheck disable=SC2016
judge='function abs(x) { return x < 0 ? -x : x }
$1 == "timerfd-cancel" && cancels != "no" { if ($2 != "ECANCELED") bad = bad " " $0; next }
{ is_wall = $1 !~ /^(relative|monotonic)/; e = abs($3 - (is_wall ? wanted : 2000)) }
($1 ~ /epoll|sigwait/ && cancels == "any") || (drifts && !is_wall) { next }
$2 != "ETIMEDOUT" || (is_wall ? e > abs($3 - 2000) : $3 < 1999) { bad = bad " " $0 }
e > error { error = e }
END { print error, NR == 27 ? bad : "only " NR " waits have ended" }'

# compare_waits DESCRIPTION RESULT TOLERANCE_MS: compare such a run with the table.
compare_waits() {
	local node wanted cancels rows error=0
	while read -r node wanted cancels _; do
		rows=$(sql "$2/run.db" "SELECT line FROM output JOIN node ON node.id = node
			WHERE name = '$node' AND line NOT IN ('ready', 'exited')")
		read -r error problems <<<"$(awk -v wanted="$wanted" -v cancels="$cancels" -v error="$error" \
			-v drifts="$(grep -c "^$node .*drift" <<<"$table")" "$judge" <<<"$rows")"
		same "$1, $node: the waits that do not end as on Linux" "$problems" ''
	done <<<"$table"
	timing within "$1: the largest difference from the table, ms" "$error" 0 "$3"
	same "$1: the programs exit" "$(cat "$2"/nodes/*/output | grep -cx exited)" 12
	same "$1: no wait is a gap" "$(missed_waits "$2")" ''
}

# corner_topology KEYS: print a topology with the waits that the tracer cannot reach, and similar ones.
corner_topology() {
	local node ready="ready: {output: ready, timeout: 20s}"
	local waits=(polled-cancel timer-with-timeout renumbered-timerfd deleted-timer closed-timerfd
		relative-epoll replaced-timerfd)
	printf '%s\n' 'duration: 2500ms' 'network: {delay: 1ms}' nodes:
	for node in "${waits[@]}"; do
		echo "  - {name: $node, command: [./dynamic, 1500, $node], $1, $ready, expect: exit 0}"
	done
	echo "  - {name: killed, command: [./dynamic, 1500], $1, $ready}"
	echo "  - {name: wake, command: [./dynamic, wake], $1}"
	echo schedule:
	for node in "${waits[@]}" killed; do
		echo "  - {at: 100ms, signal: USR2, node: $node}"
		echo "  - {at: 700ms, clock: +1h, node: $node}"
	done
	echo '  - {at: 600ms, kill: killed, for: 50ms}'
	echo '  - {at: 10ms, clock: -1s, for: 5ms, every: 10ms, node: wake}'
}

lines_of() { xargs <"$1/nodes/$2/output"; }

# compare_corners DESCRIPTION TRACER_RESULT LIBRARY_RESULT
compare_corners() {
	same "$1: a wait that the tracer misses is a gap, and no other" "$(missed_waits "$2")" \
		'polled-cancel renumbered-timerfd replaced-timerfd timer-with-timeout'
	same "$1: likewise for the library" "$(missed_waits "$3")" renumbered-timerfd
	has "$1: the library cancels a timerfd that is polled" "$(lines_of "$3" polled-cancel)" ECANCELED
	has "$1: but not its successor" "$(lines_of "$3" replaced-timerfd)" ETIMEDOUT
	has "$1: the tracer loses no wake-up" "$(lines_of "$2" wake)" '^(passing ?){2,}$'
	has "$1: nor does the library" "$(lines_of "$3" wake)" '^(passing ?){2,}$'
}

# Timers that are shared or paused. The columns are the node; its wait of 2000 ms; the length on Linux; the
# mechanisms that record a gap instead; and the entries of the schedule.
back='at: 900ms, clock: -1s' pause='at: 700ms, pause: NODE, for'
timers="dup shared-dup        3000 tracer,library $back
reuse       shared-reuse      3000 tracer,library $back
fork-close  shared-fork-close 3000 tracer,library $back
exit        shared-exit       3000 tracer,library $back
cancel      shared-cancel      500 tracer,library $back
exec        shared-exec       3000 library        $back
fork        shared-fork       3000 -              $back
twice       shared-twice      3000 -              $back
before      shared-dup        2000 -              at: 100ms, clock: -1s
fd-expires  timerfd           3000 library        $pause: 2s; $back
expires     timer             3000 library        $pause: 2s; $back
unseen      timer              900 library        $pause: 600ms; at: 900ms, clock: +1h, for: 200ms
fd-later    timerfd           3000 -              $pause: 500ms; $back
later       timer             3000 -              $pause: 500ms; $back
forward     timer             2300 -              $pause: 2s; at: 900ms, clock: +1h
undone      timer             2300 -              $pause: 2s; $back, for: 200ms
overtaken   timerfd           3000 -              $back; at: 900ms, pause: NODE, for: 1800ms
closed      closed-timerfd    2300 -              $pause: 2s; $back
no-timer    sem               3000 -              $pause: 2s; $back"

# timers_topology PROGRAM KEYS
timers_topology() {
	local node wait entries
	printf '%s\n' 'duration: 4500ms' 'network: {delay: 1ms}' nodes:
	while read -r node wait _; do
		echo "  - {name: $node, command: [$1, 2000, $wait], $2, expect: exit 0,"
		echo "     ready: {output: ready, timeout: 20s}}"
	done <<<"$timers"
	echo schedule:
	while read -r node _ _ _ entries; do
		schedule_of "$node" "$entries"
	done <<<"$timers"
}

# compare_timers MECHANISM RESULT TOLERANCE_MS
compare_timers() {
	local node wanted gaps length
	same "$2: the timers that are gaps" "$(missed_waits "$2")" \
		"$(awk -v way="$1" '$4 ~ way { print $1 }' <<<"$timers" | sort | xargs)"
	while read -r node _ wanted gaps _; do
		[[ $gaps = *$1* ]] && continue
		read -r _ _ _ length _ <<<"$(lines_of "$2" "$node")"
		timing within "$2, $node: the length, ms" "${length:-0}" $((wanted - $3)) $((wanted + $3))
	done <<<"$timers"
}

missed_waits() {
	sql "$1/run.db" "SELECT subject FROM gap WHERE kind IN ('missed wait', 'periodic timer')" |
		sort | xargs
}
