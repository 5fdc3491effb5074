#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone (its guest with 500 switches loses datagrams at the end of the run if it is delayed)
# Build networks with netem in the guest kernel (User-Mode Linux). Check the measured delay, loss, duplication
# and rate, and that reading the qdiscs back detects a mismatch. The cases are in tests/tools/network_test.c.
. "$(dirname "$0")/../lib.sh"
need_guest

cases_in_guest "sch_netem veth bridge nf_tables" \
	"$tools/network_test" lan tree routed faults missing delay loss duplicate rate verify shaped_faults refused shaped

# With this many links, the kernel defers bringing some of them up, and the filters of large networks apply.
cat >"$work/switches.yaml" <<'Y'
duration: 1s
nodes: [{name: n, count: 3}, {name: s, count: 500, kind: switch}, {name: lan, kind: switch},
        {name: far, count: 3}, {name: cable, kind: switch, shared: true}]
links: [{between: [n, lan], delay: 5ms}, {between: [s, lan]},
        {between: [far, cable], rate: 1mbit}, {between: [cable, lan], delay: 2ms}]
gossip: {period: 50ms}
events: [{at: 0s, from: n1}]
Y
gn run "$work/switches.yaml" -q --kernel uml -o "$work/switches"
same "500 switches: nothing is lost at the start" \
	"$(sql "$work/switches/run.db" "SELECT value FROM fidelity WHERE what = 'lost_elsewhere'")" 0.0
finish
