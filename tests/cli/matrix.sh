#!/bin/bash
# SPDX-License-Identifier: MIT
# The matrix of a topology without links: its rules, latency tables, and `set` between two hosts, in the
# plan and in the simulator. tests/net/matrix.sh has the live runs.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# topology LINE...: write t.yaml, which has the groups eu and us with three hosts each, and the host x.
topology() {
	printf '%s\n' 'nodes: [{name: eu, count: 3}, {name: us, count: 3}, {name: x}]' "$@" >t.yaml
}
paths() { gn plan "${1:-t.yaml}" | sed -n 's/^path //p'; }
# simulate DIRECTORY: simulate t.yaml with enough events to use every path.
simulate() {
	gn sim t.yaml -q --no-report -o "$1" --set duration=20s --set gossip.period=50ms \
		--set 'events=[{at: 100ms, from: random, repeat: 190, every: 100ms}]' || not_ok "sim: exit status $?"
}
# delays DIRECTORY FROM TO [CONDITION]: the distinct delays in ms between the hosts that two patterns match.
delays() {
	sql "$1/run.db" "SELECT group_concat(d, ' ') FROM (SELECT DISTINCT (t_ns - sent_ns) / 1000000 AS d FROM arrival
		JOIN node AS a ON a.id = via JOIN node AS b ON b.id = node
		WHERE a.name GLOB '$2' AND b.name GLOB '$3' AND ${4:-1} ORDER BY 1)"
}
# refused PATTERN LINE...
refused() {
	topology "${@:2}"
	has "refused: $2" "$(gn validate t.yaml 2>&1)" "^t.yaml:[0-9]+:[0-9]+: $1"
}

topology 'network: {delay: 1ms, loss: 1%, matrix: {eu1: {us: 7ms}, us: {eu: 42ms, us: {loss: 0%}}, eu: {us: {delay: 40ms, jitter: 2ms}}}}'
same "a host overrides its group, and a written direction an implied one, key by key" "$(paths | sed 's/ (may reorder)//')" "\
eu1 -> us1..us3 delay 7ms jitter 2ms loss 1%
eu2..eu3 -> us1..us3 delay 40ms jitter 2ms loss 1%
us1..us3 -> eu1 delay 7ms jitter 2ms loss 1%
us1..us3 -> eu2..eu3 delay 42ms jitter 2ms loss 1%
us1..us3 -> us1..us3 delay 1ms"

topology 'network: {delay: 1ms, matrix: {eu: {us: 40ms, x: {loss: 100%}}, us: {eu: 30ms}}}' \
	'schedule: [{at: 5s, for: 5s, set: [eu1, us2], delay: 9ms}, {at: 12s, for: 4s, set: [us, x], b_to_a: {delay: 5ms}},' \
	'  {at: 17s, set: network, delay: 3ms}]'
simulate run
early='sent_ns < 5e9'
same "delays of the pairs" "$(for pair in 'eu* us*' 'us* eu*' 'eu* eu*' 'x us*'; do
	delays run "${pair% *}" "${pair#* }" "$early"
done | xargs)" "40 30 1 1"
same "loss of a pair" "$(delays run 'eu*' x)$(delays run x 'eu*')" ""
during='sent_ns BETWEEN 5e9 AND 9.99e9'
same "set changes two hosts alone" "$(delays run eu1 us2 "$during") $(delays run us2 eu1 "$during") \
$(delays run eu1 'us[13]' "$during") $(delays run 'eu[23]' us2 "$during")" "9 9 40 40"
same "set ends" "$(delays run eu1 us2 'sent_ns BETWEEN 10e9 AND 16.9e9')" 40
during='sent_ns BETWEEN 12e9 AND 15.9e9'
same "set changes one direction" "$(delays run x 'us*' "$during") $(delays run 'us*' x "$during")" "5 1"
same "set: network changes all pairs" "$(delays run '*' '*' 'sent_ns > 17e9')" 3
same "meta has the range" "$(sql run/run.db "SELECT value FROM meta WHERE key GLOB 'matrix_m??_delay_ns' ORDER BY 1" | xargs)" \
	"1000000 40000000"

topology 'network: {delay: 9ms, jitter: 4ms, loss: 9%, duplicate: 9%}'
simulate plain
topology 'network: {delay: 9ms, jitter: 4ms, loss: 9%, duplicate: 9%, matrix: {eu2: {x: 9ms}}}'
simulate uniform
check "a matrix of default values changes nothing" \
	cmp <(sql plain/run.db 'SELECT * FROM arrival') <(sql uniform/run.db 'SELECT * FROM arrival')

# 40,000 members with one event would otherwise take the engine that knows no loss.
echo 'nodes: [{name: a, count: 20000}, {name: b, count: 20000}]
network: {matrix: {a: {b: {loss: 100%}}}}
log: coverage
gossip: {clock: rounds}' >rounds.yaml
gn sim rounds.yaml -q --no-report -o rounds
same "loss of a pair in rounds" "$(sql rounds/run.db 'SELECT max(informed) FROM coverage')" 20000

printf '%s\n' 'RTT in ms' ',EU,US,Asia' 'EU,,80,200' 'US,84,,150' 'Asia,200,150,' >rtt.csv
topology 'network: {matrix: rtt.csv}'
same "a table of round-trip times" "$(paths 2>said)" $'eu1..eu3 -> us1..us3 delay 41ms\nus1..us3 -> eu1..eu3 delay 41ms'
has "hosts that the table lacks" "$(cat said)" 'the hosts that the table lacks: x$'
simulate table 2>/dev/null
printf '%s\n' 'from,to,one-way delay (ms)' 'eu,us,30' 'us,eu,35' 'x,eu,5' 'x,us,6' >rtt.csv
same "the result needs no table" "$(paths table/topology.yaml | tail -1)" 'us1..us3 -> eu1..eu3 delay 41ms'
mv rtt.csv pairs.csv
topology 'network: {matrix: pairs.csv}'
has "a list of one-way delays" "$(paths 2>/dev/null | tr '\n' ' ')" 'us3 delay 30ms .* -> eu1..eu3 delay 35ms'

printf '%s\n' 'a,b,10' 'b,c,20' 'a,c,30' >other.csv
refused 'the table has no time between two .* sites: a, b, c' 'network: {matrix: other.csv}'
refused 'cannot read' 'network: {matrix: missing.csv}'
refused 'unknown node or group "uss"' 'network: {matrix: {eu: {uss: 1ms}}}'
refused '"matrix" must be a map' 'network: {matrix: [1ms]}'
refused 'a row of the matrix must' 'network: {matrix: {eu: 1ms}}'
refused 'a value of the matrix must' 'network: {matrix: {eu: {us: [1ms]}}}'
refused 'unknown key "rate"' 'network: {matrix: {eu: {us: {rate: 1mbit}}}}'
refused 'the path from x to itself' 'network: {matrix: {x: {x: 1ms}}}'
refused 'from eu to us: jitter 5ms exceeds the delay of 2ms' 'network: {delay: 9ms, jitter: 5ms, matrix: {eu: {us: 2ms}}}'
refused 'with "clock: rounds"' 'network: {matrix: {eu: {us: 2ms}}}' 'gossip: {clock: rounds}'
refused 'the path from x to itself' 'schedule: [{at: 1s, set: [x, x], delay: 1ms}]'
refused 'at 1s, set jitter 5ms: jitter 5ms exceeds the delay of 2ms' \
	'schedule: [{at: 1s, set: network, jitter: 5ms}]' 'network: {delay: 9ms, matrix: {eu: {us: 2ms}}}'
refused 'there is no link between eu1 and x, and only delay, .* name the two ends of a link' \
	'schedule: [{at: 1s, set: [eu1, x], rate: 1mbit}]' 'links: [{between: [eu, us]}, {between: [us, x]}]'
topology 'network: {}' 'capture: true'
has "the simulator cannot capture" "$(gn sim t.yaml 2>&1)" 'cannot capture .* use gossipnet run'
finish
