#!/bin/bash
# SPDX-License-Identifier: MIT
# The simulator fragments as Linux does: with different MTUs behind a router and a switch, a live run and a
# simulation carry frames of the same sizes on every link, and inform the same nodes.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

# The IP packets have 1088 bytes. The path to c is narrower than the smallest path MTU that Linux learns, and
# the link to b3 is too narrow by less than a VLAN tag.
cat >mtu.yaml <<'Y'
duration: 2s
nodes: [{name: a}, {name: b, count: 4}, {name: c, mtu: 300}, {name: r, kind: router}, {name: s, kind: switch}]
links:
  - {between: [a, r], mtu: 1200}
  - {between: [r, b1], mtu: 576}
  - {between: [r, c]}
  - {between: [r, s]}
  - {between: [s, b2]}
  - {between: [s, b3], mtu: 1084}
  - {between: [s, b4], mtu: 1083}
gossip: {protocol: flood, overlay: file, file: ./star}
events: [{at: 100ms, from: a, size: 1024, repeat: 3, every: 500ms}]
capture: {filter: ip}
Y
printf 'a %s\n' b1 b2 b3 b4 c >star
gn sim mtu.yaml -q --no-report -o sim
gn run mtu.yaml -q --no-report -o live
completed "the live run" $?
arrivals() { sql "$1/run.db" 'SELECT node, count(*) FROM arrival GROUP BY 1' | xargs; }
frames() { sql "$1/run.db" 'SELECT link, size, count(*) FROM packet GROUP BY 1, 2' | xargs; }
same "simulated arrivals" "$(arrivals sim)" "1|3 2|2 3|3 4|3 6|2"
same "live arrivals" "$(arrivals live)" "$(arrivals sim)"
same "frames by link and size" "$(frames live)" "$(frames sim)"
has "the verdict names the MTU" "$(sql live/run.db "SELECT detail FROM fidelity WHERE what = 'lost_elsewhere'")" \
	'MTU of 300 bytes between r and c$'
finish
