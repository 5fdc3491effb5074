#!/bin/bash
# SPDX-License-Identifier: MIT
# A seed gives the same rows with both compilers. `make check-sanitizers` runs this test, so $GN is the build
# of clang, and ./gossipnet that of gcc.
. "$(dirname "$0")/lib.sh"
cd "$work" || exit 1
has "the program under test was built by clang" "$(readelf -p .comment "$GN")" 'clang version'

cat >ideal.yaml <<'Y'
duration: 60s
until: informed
nodes: [{name: n, count: 3000}]
gossip: {protocol: push-pull, period: 1s}
network: {delay: 100ms, jitter: 20ms, loss: 5%}
events: [{at: 500ms, from: n7, label: first}, {at: 2s, from: n9, size: 100}]
Y
sed 's/^network:.*/network: {loss: 5%}/; s/period: 1s/period: 1s, clock: rounds/' ideal.yaml >rounds.yaml
# rows PROGRAM ARGUMENT...: a checksum of the simulated rows, except those that depend on the wall clock.
rows() {
	rm -rf out
	"$1" sim -q -o out --seed 5 "${@:2}" || echo "$1 failed"
	sqlite3 out/run.db .dump | grep -vE "'(wall_ns|started_utc)'" | cksum
}
while read -ra arguments; do
	same "gcc and clang: ${arguments[*]}" "$(rows "$top/gossipnet" "${arguments[@]}")" \
		"$(rows "$GN" "${arguments[@]}")"
done <<-EOF
	ideal.yaml
	rounds.yaml --set gossip.protocol=power-law
	ideal.yaml --set gossip.clock=poisson --set log=coverage
	ideal.yaml --set network.duplicate=10% --set network.call_loss=20% --set log=calls
	cloud-regions
EOF
finish
