#!/bin/bash
# SPDX-License-Identifier: MIT
# Members that accept no connections, in the simulator and in the diagnostics.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
cp "$top/tests/data/outbound-only.yaml" t.yaml

same "a member with a peer to dial draws no warning" "$(gn validate t.yaml 2>&1 | grep -c warning)" 0
gn sim -q --no-report -o faults t.yaml
same "every event reaches every member after each fault" \
	"$(sql faults/run.db 'SELECT count(*) FROM (SELECT DISTINCT event, node FROM arrival)')" 48
same "the outbound-only members reach each other only through their peer" \
	"$(sql faults/run.db "SELECT DISTINCT v.name FROM arrival a JOIN node n ON n.id = a.node
		JOIN node v ON v.id = via WHERE n.name GLOB 'home*'")" pub

has "another protocol draws a warning" "$(gn validate t.yaml --set gossip.protocol=flood 2>&1)" \
	't.yaml:6:.*no stream can reach home1, because it drops TCP port 61946; open the port, or use'
sed 's/{name: pub}/{name: pub, drop: [61946]}/' t.yaml >closed.yaml
for overlay in full ring; do
	has "$overlay: a member without a peer to dial draws a warning" \
		"$(gn validate closed.yaml --set gossip.overlay=$overlay 2>&1)" \
		'closed.yaml:5:.*no stream can reach pub, .* has no peer that accepts connections'
done
same "ring: one open peer is enough" "$(gn validate t.yaml --set gossip.overlay=ring 2>&1 | grep -c warning)" 0

cat >nat.yaml <<'Y'
nodes: [{name: pub}, {name: home}, {name: nat, kind: router}]
links:
  - {between: [home, nat]}
  - {between: [nat, pub], a: {masquerade: true}}
gossip: {protocol: gossipsub}
Y
has "a member behind NAT is refused" "$(gn validate nat.yaml 2>&1)" \
	'nat.yaml:1:.*pub and home cannot gossip across NAT; list only'
finish
