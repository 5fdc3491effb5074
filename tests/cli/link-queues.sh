#!/bin/bash
# SPDX-License-Identifier: MIT
# The link keys trace, queue and slot in plans, errors, simulations and results.
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

mkdir sub
echo 10 >ten
echo 50 >sub/fifty
printf 'down: {trace: fifty, queue: codel}\nrate: 1mbit\n' >sub/cell.yaml

# pair KEYS [LINE...]: write a topology of two hosts whose link has these keys.
pair() {
	printf '%s\n' 'nodes: [{name: a}, {name: b}]' "links: [{between: [a, b], $1}]" "${@:2}" >t.yaml
}
# planned KEYS: print the settings of both directions.
planned() {
	pair "$1"
	gn plan t.yaml 2>&1 | sed -nE "s|$work/||; s/^link 0 .* -> [^ ]+ ([0-9.]+ )?//p" | paste -sd '|'
}
# refuses DESCRIPTION PATTERN: t.yaml has exactly one error.
refuses() {
	local said
	said=$(gn validate t.yaml 2>&1)
	has "refused: $1" "$? $(wc -l <<<"$said") $said" "^2 1 $2"
}

# ---- plans ----
TEN='trace ten \(mean 1.2mbit, repeats after 10ms\)'
FIFTY='trace sub/fifty \(mean 0.24mbit, repeats after 50ms\)'
has "the default limit follows the mean rate" "$(planned 'trace: ten, delay: 42ms')" "$TEN limit 1150\|.*$TEN"
has "a direction's trace replaces the link's rate" "$(planned 'rate: 1mbit, b_to_a: {trace: ten}')" \
	"rate 1mbit limit 1000\|[^|]*$TEN limit"
has "a direction's rate replaces the link's trace" "$(planned 'trace: ten, b_to_a: {rate: 1mbit}')" \
	"$TEN limit 1000\|[^t]*rate 1mbit limit"
has "none removes a trace" "$(planned 'trace: ten, a_to_b: {trace: none}')" "unshaped\|.*$TEN"
has "a profile's trace is beside the profile" "$(planned 'profile: sub/cell.yaml')" \
	"rate 1mbit limit 1000\|.*$FIFTY queue codel target 5ms interval 100ms limit"
has "a link's trace replaces a profile's rate" "$(planned 'profile: lte, trace: ten')" "$TEN limit.*$TEN limit"
has "a link's rate replaces a profile's trace" "$(planned 'profile: sub/cell.yaml, rate: 2mbit')" \
	'\|[^t]*rate 2mbit queue codel'
has "CoDel's parameters" "$(planned 'rate: 1mbit, ecn: true, queue: {kind: codel, target: 9ms, interval: 1s}')" \
	'ecn rate 1mbit queue codel target 9ms interval 1s'

# ---- errors ----
bad_trace() {
	printf '%b' "$2" >bad
	pair 'trace: bad'
	refuses "$1" "$3"
}
bad_trace "an empty trace" '\n' 'bad:1:1: the trace is empty; write'
bad_trace "a trace of zeros" '0\n0\n' 'bad:2:1: the trace ends at time 0'
bad_trace "a decreasing time" '1\n5\n\n4\n' 'bad:4:1: the time 4 is earlier than the previous time, 5; sort'
bad_trace "a fraction" '1\n2.5\n' 'bad:2:1: "2.5" is not a time of a Mahimahi trace; write'
bad_trace "two columns" '1 1500\n' 'bad:1:1: "1 1500" is not a time'
bad_trace "a Unix time" '1700000000000000000000\n' 'bad:1:1: the time 17[0]+ is later than 7 days; count'
bad_trace "a binary file" '\x1f\x8b\x08\x00\x01' 'bad:1:1: the trace is not a text file.*unpack'
truncate -s 65M bad
refuses "a large file" 't.yaml:2:34: file "bad" is larger than the limit'
echo 'trace: ten' >sub/missing.yaml
while IFS='|' read -r keys message; do
	pair "$keys"
	refuses "$keys" "[a-z/]+.yaml:[0-9:]+ $message"
done <<'EOF'
trace: absent|cannot read "absent": No such file
trace: sub|cannot read "sub": not a regular file
trace: [ten]|trace must be the path of a trace file
profile: sub/missing.yaml|cannot read "sub/ten"
trace: ten, rate: 1mbit|"trace" cannot be combined with "rate"
a_to_b: {trace: ten, rate: 1mbit}|"trace" cannot be combined with "rate"
trace: ten, slot: 5ms|"trace" cannot be combined with "slot"
queue: codel, delay: 1ms|"queue: codel" requires "rate" or "trace"
queue: codel, rate: 1mbit, slot: 5ms|"queue: codel" cannot be combined with "slot"
queue: {kind: tail-drop, target: 1ms}|"target" and "interval" are parameters of CoDel
queue: {kind: codel, target: 100ms}|CoDel's target of 100ms is not below its interval of 100ms
queue: 100|unknown queue "100".*the key "limit" sets the length
EOF
pair 'slot: 5ms' 'schedule: [{at: 1s, set: [a, b], trace: ten}]'
refuses "a conflict in the schedule" 't.yaml:3:.* "trace" cannot be combined with "slot"'
pair 'trace: ten' 'gossip: {clock: rounds}'
refuses "synchronous rounds" 't.yaml:2:.*messages arrive instantly'
SHARED='nodes: [{name: n, count: 3}, {name: s, kind: switch, shared: true}]'
printf '%s\n' "$SHARED" 'links: [{between: [n, s], rate: 1mbit, queue: codel}]' >t.yaml
refuses "CoDel on a shared switch" 't.yaml:2:.*"queue: codel" cannot be used on a link that shares'
printf '%s\n' "$SHARED" 'links: [{between: [n, s], rate: 1mbit}]' 'schedule: [{at: 1s, set: [n, s], trace: ten}]' >t.yaml
refuses "a scheduled trace on a shared switch" 't.yaml:3:.*"trace" cannot be used on a link that shares'

# ---- simulations ----
FLOOD='gossip: {protocol: flood}'
# arrivals KEYS [LINE...]: print when b receives events that a publishes every 100 ms from 3 ms on, in ms.
arrivals() {
	pair "$@" "$FLOOD" 'duration: 1s' 'events: [{at: 3ms, from: a, repeat: 3, every: 100ms}]'
	rm -rf out
	gn sim -q --no-report -o out t.yaml
	sql out/run.db "SELECT group_concat(t_ns / 1000000, ' ') FROM arrival WHERE hop = 1"
}
same "a slot follows a longer delay" "$(arrivals 'slot: 5ms, delay: 20ms')" "28 128 228"
same "a slot covers a shorter delay" "$(arrivals 'slot: 20ms, delay: 5ms')" "23 123 223"
same "a trace replaces a rate for a while" \
	"$(arrivals 'rate: 1gbit' 'schedule: [{at: 90ms, set: [a, b], trace: sub/fifty, for: 100ms}]')" "3 150 203"
has "the resolved topology has a scheduled trace's absolute path" "$(cat out/topology.yaml)" "$work/sub/fifty"
same "a trace follows the delay" "$(arrivals 'delay: 20ms, a_to_b: {trace: ten, queue: codel}')" "30 130 230"
same "the table link" "$(sql out/run.db "SELECT ifnull(trace, '-') || ' ' || queue || ' ' ||
	ifnull(codel_target_ns || ' ' || codel_interval_ns, '-') FROM link ORDER BY id" | paste -sd ,)" \
	"ten codel 5000000 100000000,- tail-drop -"
gn plot -q out -o out.svg
has "plots mention the trace" "$(cat out.svg)" 'links with traces'
(cd sub && gn sim -q --no-report -o again ../out/topology.yaml)
same "the resolved topology runs elsewhere" "$(sql sub/again/run.db "SELECT max(t_ns) FROM arrival")" 230000000

cached() {
	rm -rf out
	GOSSIPNET_CACHE_SIZE=100m gn sim -q --no-report -o out t.yaml
	sql out/run.db "SELECT max(t_ns) / 1000000 FROM arrival"
}
same "a result is stored in the cache" "$(cached) $(find cache -name run.db | wc -l)" "230 1"
echo 25 >ten
same "a changed trace is not answered from the cache" "$(cached)" 225

# The events need 1.2 times the link's rate.
overloaded() {
	pair "rate: 1mbit, queue: $1" "$FLOOD" 'duration: 20s' \
		'events: [{at: 0s, from: a, size: 1000, repeat: 2700, every: 7200us}]'
	gn sim -q --no-report -o "$1" t.yaml 2>/dev/null
	sql "$1/run.db" "SELECT avg(t_ns - sent_ns) / 1e6 FROM arrival WHERE hop = 1 AND t_ns > 15e9"
}
within "tail drop lets the queue grow (ms)" "$(overloaded tail-drop)" 2000 4000
within "CoDel keeps it short (ms)" "$(overloaded codel)" 10 80
finish
