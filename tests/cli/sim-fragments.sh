#!/bin/bash
# SPDX-License-Identifier: MIT
# IP fragmentation in the simulator: loss per fragment, header overhead, reassembly, path MTU discovery
# through routers, drops at switches, and the captured frames.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# simulate NAME NODES LINKS EVENTS [LINE]: flood EVENTS events of 1024 bytes from a to b.
simulate() {
	cat >"$1.yaml" <<-Y
		duration: 30s
		nodes: [{name: a}, {name: b}, $2]
		links: [$3]
		gossip: {protocol: flood}
		events: [{at: 1s, from: a, size: 1024, repeat: $4, every: 20ms}]
		${5:-}
	Y
	gn sim "$1.yaml" --no-report -o "$1" >/dev/null 2>"$1.said"
}
arrivals() { sql "$1/run.db" "SELECT ${2:-count(*)} FROM arrival WHERE node = 2"; }
meta() { sql "$1/run.db" "SELECT value FROM meta WHERE key = '$2'"; }
sizes() { sql "$1/run.db" 'SELECT size FROM packet' | xargs; }

# The bounds are four standard deviations of the binomial distribution.
simulate two '' '{between: [a, b], mtu: 576, loss: 30%}' 1000
within "both of two fragments arrive with probability 0.49" "$(arrivals two)" 427 553
simulate four '{name: s, kind: switch, mtu: 300}' '{between: [a, s], loss: 30%}, {between: [s, b]}' 1000
within "a node's mtu: all of four fragments arrive with probability 0.24" "$(arrivals four)" 186 294
simulate fits '' '{between: [a, b], mtu: 1200, loss: 30%, delay: 5ms, jitter: 2ms}' 100
simulate plain '' '{between: [a, b], loss: 30%, delay: 5ms, jitter: 2ms}' 100
same "datagrams that fit are unaffected" "$(arrivals fits 'group_concat(t_ns)')" "$(arrivals plain 'group_concat(t_ns)')"

simulate whole '' '{between: [a, b], rate: 8mbit}' 1
simulate split '' '{between: [a, b], rate: 8mbit, mtu: 576}' 1
same "a second fragment adds 34 bytes of headers, ns" $(($(arrivals split t_ns) - $(arrivals whole t_ns))) 34000
simulate mixed '' '{between: [a, b], mtu: 576, delay: 50ms, jitter: 49ms, duplicate: 30%}' 100
same "reordered and duplicated fragments are reassembled" "$(arrivals mixed 'count(DISTINCT event)')" 100
simulate queue '' '{between: [a, b], mtu: 576, delay: 1ms, limit: 1}' 5
same "each fragment takes a place in the queue" "$(arrivals queue) $(meta queue queue_drops)" "0 5"
simulate paused '' '{between: [a, b], mtu: 576}' 5 'schedule: [{at: 0s, pause: b, for: 2s}]'
same "a paused node receives whole datagrams" "$(arrivals paused)" 5

narrow='{between: [a, r], delay: 1ms}, {between: [r, b], mtu: 576}'
simulate switch '{name: r, kind: switch}' "$narrow" 5
same "a switch drops oversized frames" "$(arrivals switch) $(meta switch mtu_drops)" "0 5"
has "a warning names the drops" "$(cat switch.said)" '5 packets were dropped for exceeding the MTU'
simulate router '{name: r, kind: router}' "$narrow" 5
same "a router drops one datagram, and the sender learns the path MTU" \
	"$(arrivals router) $(meta router mtu_drops)" "4 1"
simulate hole '{name: r, kind: router}' "${narrow/delay: 1ms/b_to_a: {loss: 100%\}}" 5
same "without the ICMP error, the sender never learns it" "$(arrivals hole)" 0
simulate cut '{name: r, kind: router}' "$narrow" 5 'schedule: [{at: 0s, partition: [[a, b]]}]'
same "a partition blocks the ICMP error" "$(arrivals cut)" 0

simulate again '{name: r, kind: router}' '{between: [a, r], mtu: 800}, {between: [r, b], mtu: 576}' 1 'capture: true'
same "a router splits a fragment further" "$(arrivals again) $(meta again mtu_drops)" "1 "
has "the frames of both links" "$(sizes again)" '^810 586 258 (3[0-9]+) \1$'
simulate icmp '{name: r, kind: router}' "$narrow" 2 'capture: {nodes: a}'
has "the datagram, the ICMP error and two fragments" "$(sizes icmp)" '^1[0-9]{3} 590 586 5[0-9]{2}$'
finish
