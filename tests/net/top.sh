#!/bin/bash
# SPDX-License-Identifier: MIT
# Test `gossipnet top` on a running network: its output in a terminal and in a pipe, and its key bindings.
. "$(dirname "$0")/../lib.sh"
need_guest
cd "$work" || exit 1
export SHELL=/bin/bash

# at_terminal FILE COLUMNS COMMAND: run COMMAND in a pseudoterminal, with keystrokes from standard input. Save
# its output in FILE, and the terminal settings before and after it in FILE.before and FILE.after.
at_terminal() {
	TERM=xterm script -qec "stty rows 14 cols $2; stty -a >$1.before; $3; echo \$? >$1.status; stty -a >$1.after" \
		/dev/null >"$1"
}
# press FILE [PATTERN KEYS]...: type each KEYS once FILE matches PATTERN, then wait for the command to exit.
press() {
	local file=$1
	shift
	while [ $# -gt 0 ]; do
		await grep -qsazE "$1" "$file"
		printf '%b' "$2"
		shift 2
	done
	await test -s "$file.after"
}
# end_when_shown FILE PID-FILE: send SIGTERM to that process once top has drawn its screen.
end_when_shown() {
	await grep -qsa 'q quit' "$1"
	kill "$(cat "$2")"
	press "$1"
}
is_as_before() { # DESCRIPTION FILE
	same "$1: the terminal settings are restored" "$(diff "$2.before" "$2.after")" ""
	same "$1: the primary screen is restored" "$(grep -ao $'\e\\[?1049[hl]' "$2" | tr -d $'\e\n')" '[?1049h[?1049l'
}

kinds=(uml)
[ "$(id -u)" != 0 ] || kinds=(host uml)
for kind in "${kinds[@]}"; do
	run=top-$kind-$$
	cat >"$kind.yaml" <<-Y
		name: $run
		duration: 10m
		nodes: [{name: n, count: 5}, {name: lan, kind: switch}]
		links: [{between: [n, lan]}]
		gossip: {on: [n], protocol: push, period: 100ms, spare_events: 5, forget: never}
		events: [{at: 100ms, from: n1}, {at: 9m, from: n1}]
	Y
	"$GN" run --kernel "$kind" "$kind.yaml" >"$kind.out" 2>&1 &
	main=$!
	echo $main >main
	rm -f keys* signal* ends*
	wait_for_start $main
	gn publish "$run" n2 $'\e[31m\xe2\x80\xaered' >/dev/null
	await prints 10 peek "results/$run/latest/run.db" 'SELECT sum(informed) FROM spread'
	gn top "$run" >plain
	has "$kind: in a pipe" "$(head -1 plain)" "^$run, [0-9.]+ s: 5 alive, 0 paused, 0 gone; 2 of 2 events complete\$"
	has "$kind: control characters in a label are replaced" "$(sed -n 3p plain)" '^event 3 \[#{20}\] 5 of 5  \?\[31m\?+red$'
	same "$kind: a line for each node" "$(awk '/^n[0-9]/ { printf "%s %s %s %s;", $1, $2, $3, $4 }' plain)" \
		"n1 alive 2 0;n2 alive 2 0;n3 alive 2 0;n4 alive 2 0;n5 alive 2 0;"
	timing within "$kind: datagrams per second with a period of 100 ms" "$(awk '/^n3/ { print $5 }' plain)" 8 12

	press keys 'q quit' /other 'filter: other_' '\e' 'other_.*q quit' '/n3\rp' \
		'pause n3\?' y '1 paused' k 'kill n3\?' nq | at_terminal keys 80 "$GN top $run"
	is_as_before "$kind: after q" keys
	has "$kind: a filtered node is paused after confirmation" "$(tr -d $'\e' <keys)" 'pause n3: done, [0-9.]+ s after'
	same "$kind: no other node is paused, and a declined kill has no effect" "$(gn top "$run" | awk '/^n[0-9]/ { printf "%s ", $2 }')" \
		"alive alive paused alive alive "
	same "$kind: no line is wider than the terminal" \
		"$(sed 's/\x1b\[H/\n/g' keys | sed 's/\x1b\[[?0-9;]*[A-Za-z]//g; s/\r//g' | awk 'length > 80' | head -1)" ""

	end_when_shown signal pid | at_terminal signal 200 "sh -c 'echo \$\$ >pid; exec $GN top $run'"
	is_as_before "$kind: after a signal" signal
	end_when_shown ends main | at_terminal ends 200 "$GN top $run"
	is_as_before "$kind: after the run's end" ends
	has "$kind: the end of the run is reported" "$(tail -3 ends)" "$run has ended; its results are in "
	wait "$main"
done
finish
