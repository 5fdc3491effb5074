#!/bin/bash
# SPDX-License-Identifier: MIT
# In a simulation, a new rate also applies to the packets that are already queued.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# last_arrival EVENTS SCHEDULE [SHARED]: print when the last event arrives, in ms. The link of a has 100
# kbit/s.
last_arrival() {
	cat >t.yaml <<-Y
		duration: 100s
		nodes: [{name: a}, {name: b}, {name: lan, kind: switch, shared: ${3:-false}}, {name: far, kind: switch}]
		links:
		  - {between: [a, lan], delay: 10ms, rate: 100kbit, limit: 1000}
		  - {between: [lan, far]}
		  - {between: [far, b], delay: 20ms}
		gossip: {protocol: flood}
		events: [{at: 100ms, $1}]
		schedule: [$2]
	Y
	rm -rf run
	gn sim -q --no-report -o run t.yaml
	sql run/run.db "SELECT max(t_ns) / 1000000 FROM arrival"
}
rate() { echo "{at: $1, set: [a, lan], rate: $2}"; }
# after_change OLD FACTOR DELAY: when the traffic ends that would end at OLD ms, if the rate changes by FACTOR
# at 1 s, and the rest of the path takes DELAY ms.
after_change() {
	awk -v old="$1" -v f="$2" -v d="$3" 'BEGIN { t = 1000 + d + (old - 1000 - d) / f; print t - 2, t + 2 }'
}

# From a host, the shared queue of a switch follows the delay of the link.
while read -r from shared delay; do
	events="from: $from, size: 1000, repeat: 100, every: 1ms"
	steady=$(last_arrival "$events" "{at: 1s, set: [far, b], loss: 0%}" "$shared")
	within "from $from, shared $shared: the backlog at a steady rate" "$steady" 8000 10000
	for change in 1mbit:10 50kbit:0.5; do
		read -r low high < <(after_change "$steady" "${change#*:}" "$delay")
		within "  and at ${change%:*}" "$(last_arrival "$events" "$(rate 1s "${change%:*}")" "$shared")" "$low" "$high"
	done
done <<'CASES'
a false 30
a true 20
b false 10
b true 10
CASES
events="from: a, size: 1000, repeat: 100, every: 1ms"
within "a second change moves the backlog only once more" \
	"$(last_arrival "$events" "$(rate 1s 200kbit), $(rate 2s 100kbit), {at: 3s, set: [far, b], rate: 1gbit}")" \
	$((steady - 1050)) $((steady - 950))
within "a pair keeps its delay" "$(last_arrival "$events" "{at: 0s, set: [a, b], delay: 500ms}, $(rate 1s 100mbit)")" 1500 1520
same "a packet that has been sent is not affected" "$(last_arrival "from: a, size: 10" "$(rate 109ms 1kbit)")" \
	"$(last_arrival "from: a, size: 10" "$(rate 9s 1kbit)")"
within "a stream recovers at once" "$(last_arrival "from: a, size: 200000" "$(rate 1s 100mbit)")" 1030 1400
finish
