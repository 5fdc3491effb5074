#!/bin/bash
# SPDX-License-Identifier: MIT
# Overlapping partitions, cuts, and delay and loss between two hosts in live runs: random schedules against
# the model that tests/cli/cuts.py holds the simulator to, the verdict, IPv6, and faults by hand.
# tests/run: light
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 777 .
install -m 755 "$GN" gossipnet
model() { python3 -B "$top/tests/reachability.py" "$@"; }
measure() { sql "$1/run.db" "SELECT verdict FROM fidelity WHERE what = '$2'"; }
as_user() { setsid -w setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent "$@"; }
[ "$(id -u)" = 0 ] || as_user() { "$@"; }

# compare NETWORK SEED COMMAND...: run a random schedule with COMMAND, and compare all pairs with the model.
compare() {
	model topology "$1" "$2" 12 >"$1.yaml"
	"${@:3}" "$1.yaml" -q -o "$1" 2>"$1.log"
	completed "$1" $?
	same "$1: reachability and delays" "$(model check "$1" "$2" 12 "$1/run.db")" "as in the model"
	timing within "$1: delays beyond the tolerance, ms" "$(model lateness "$1" "$2" 12 "$1/run.db")" 0 0
	same "$1: no datagram counts as early" "$(measure "$1" delay_early | grep -vx valid)" ""
	timing within "$1: the median delay error, ms" \
		"$(sql "$1/run.db" "SELECT total(value) / 1e6 FROM fidelity WHERE what = 'delay_error_median'")" -1 1
}
seed=${GN_SEED:-1}
compare routed "$seed" gn run --shaper user
compare ethernet $((seed + 1)) as_user ./gossipnet run --shaper user
compare network $((seed + 2)) gn run

# ---- the verdict ----

cat >lossy.yaml <<'Y'
duration: 2s
nodes: [{name: n, count: 3}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 10ms}]
gossip: {protocol: flood}
events: [{at: 200ms, from: n1, every: 2ms, repeat: 400}]
schedule: [{at: 0s, set: [n1, n2], loss: 50%}, {at: 0s, set: [n1, n3], delay: 5ms, jitter: 2ms}]
Y
gn run lossy.yaml -q -o lossy 2>lossy.log
completed "a pair with loss" $?
within "half of its datagrams arrive" \
	"$(sql lossy/run.db "SELECT count(*) FROM arrival WHERE hop = 1 AND node = 2")" 150 250
for what in loss_deviation lost_elsewhere delay_early; do
	same "$what is valid" "$(measure lossy $what)" valid
done
has "netem refuses a pair" "$(gn run lossy.yaml --shaper netem 2>&1)" 'netem does not support "set" between hosts'

# ---- by hand, with IPv6 ----

run=cuts$$
cat >hand.yaml <<Y
name: $run
duration: 600s
nodes: [{name: a}, {name: b}, {name: c}, {name: lan, kind: switch}]
links:
  - {between: [a, lan], a: {ip: [10.0.0.1/24, "fd00::1/64"]}}
  - {between: [b, lan], a: {ip: [10.0.0.2/24, "fd00::2/64"]}}
  - {between: [c, lan], a: {ip: [10.0.0.3/24, "fd00::3/64"]}}
Y
received() { gn exec "$run" "$1" -- cat /proc/net/snmp6 | awk '/^Udp6NoPorts/ { print $2 }'; }
# passes TO FROM ADDRESS: whether a datagram arrives. A later ping from c shows when it would have.
passes() {
	local before
	before=$(received "$1")
	gn exec "$run" "$2" -- bash -c "echo >/dev/udp/$3/9"
	gn exec "$run" c -- ping -c1 -W30 "$3" >/dev/null
	[ "$(received "$1")" -gt "$before" ] && echo yes || echo no
}
both_ways() { echo "$(passes b a fd00::2) $(passes a b fd00::1)"; }
round_trip() { gn exec "$run" a -- ping -c2 -i0.2 -W30 "$1" | awk -F'[ /]' '/^rtt/ { printf "%d\n", $7 }'; }
start() {
	"$GN" run hand.yaml -q --shaper "$1" -o "hand-$1" 2>"hand-$1.log" &
	main=$!
	wait_for_start $main
	for address in fd00::2 fd00::3; do round_trip $address >/dev/null; done # neighbor discovery
}
cut_by_hand() {
	gn fault -q "$run" cut a b one_way=true
	check "$1: a cut in one direction" await prints "no yes" both_ways
	gn fault -q "$run" partition a,c b,c
	same "$1: a bridge" "$(both_ways)" "no no"
	gn fault -q "$run" heal
	check "$1: heal ends both" await prints "yes yes" both_ways
}
start user
cut_by_hand user
gn set -q "$run" a-b delay=40ms
lasts "a pair's round trip, ms" "$(round_trip fd00::2)" 80 84
other=$(round_trip fd00::3)
within "another pair is not affected, ms" "$other" 0 79
lasts "its round trip, ms" "$other" 0 4
has "a cut takes two sets" "$(gn fault "$run" cut a 2>&1)" 'cut takes two comma-separated sets'
kill $main
wait $main
same "the sides of the faults" "$(sql hand-user/run.db "SELECT what, until_ns IS NULL, (SELECT group_concat(name ||
	coalesce(side, ''), ' ') FROM fault_node JOIN node ON node.id = node WHERE fault = fault.id) FROM fault")" \
	$'cut|0|a1 b2\npartition|0|a1 b2 c1 c2\nset|1|a b'

# The report blames a manual cut for an event that it held up, and not for one after its end.
cat >blame.yaml <<Y
name: $run
duration: 600s
nodes: [{name: n, count: 2}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 1ms}]
gossip: {period: 20ms}
events: []
Y
arrived() { await prints "$1" peek blame/run.db "SELECT count(*) FROM arrival WHERE first AND hop"; }
"$GN" run blame.yaml -q -o blame 2>blame.log &
main=$!
wait_for_start $main
gn fault -q "$run" cut n1 n2
gn publish -q "$run" n1 held
await prints 1 peek blame/run.db "SELECT count(*) FROM event"
sleep 0.5
gn fault -q "$run" heal
arrived 1
gn publish -q "$run" n1 free
arrived 2
kill $main
wait $main
same "the report blames the cut for the first event only" \
	"$(page_data blame/report.html '{p["event"] for p in d["paths"] if "a cut separated" in str(p)}')" "{1}"

need_netem
compare lan-netem $((seed + 3)) gn run --shaper netem
start netem
cut_by_hand netem
has "netem refuses a pair by hand" "$(gn set "$run" a-b delay=1ms 2>&1)" 'start the run with --shaper user'
kill $main
wait $main
finish
