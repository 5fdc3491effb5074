#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# The userspace shaper must treat frames as real netem does, and a seed must repeat its losses. This is a
# short subset of tests/bench/versus-netem.py. Its delays vary so much that a few milliseconds of lateness do
# not matter.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1

counted=(gilbert-elliott ecn duplicate corrupt) timed=(table order)
links="${counted[*]} ${timed[*]}"
GN_TOOLS=$tools "$top/tests/bench/versus-netem.py" frames --links "${links// /,}" --seconds 6 --shift 5 \
	--alpha 1e-6 --print-shifts >table
sed 's/^/# /' table
for link in "${counted[@]}"; do
	has "$link: both shapers agree" "$(grep " $link " table)" '^ok'
	check "$link: a wrong value is detected" test "$(grep -E '^\w+ +controls' table | grep -cv "missed:$link")" = 1
done
# The timed links carry too few frames here to reveal their controls reliably.
for link in "${timed[@]}"; do
	allowed=$(sed -n "s/^# shift:$link //p" table)
	within "$link: both shapers agree, apart from lateness in ms" "$allowed" 5 40
	timing within "$link: that lateness, ms" "$allowed" 5 5
done

# losses NAME SEED: write the histogram of the lengths of about 600 loss bursts to NAME.bursts.
losses() {
	"$GN" run lossy.yaml -q --no-report --kernel host --shaper user --seed "$2" --set "name=$1$$" -o "$1" &
	wait_for_node "$1$$" b && gn probe "$1$$" a b --count 3000 --interval 200us --json | grep '"bursts"' >"$1.bursts"
	kill $!
	wait $!
}
cat >lossy.yaml <<'Y'
duration: 5m
until: duration
# ARP and neighbor discovery would take random numbers from the probe.
lan: direct
nodes: [{name: a}, {name: b}]
links: [{between: [a, b], loss: 70%}]
schedule: [{run: ["true"], node: a}]
Y
losses first 7 &
losses again 7 &
losses other 8 &
wait
has "the probe loses bursts of datagrams" "$(cat first.bursts)" '"n": [0-9]{3},'
same "the same seed repeats the losses" "$(cat again.bursts)" "$(cat first.bursts)"
check "another seed gives other losses" test "$(cat other.bursts)" != "$(cat first.bursts)"
finish
