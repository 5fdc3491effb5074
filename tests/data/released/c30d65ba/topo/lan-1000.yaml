# yaml-language-server: $schema=../completions/topology.schema.json
# 1000 hosts on one switch. The links are not shaped, so only the machine limits their speed. Push-pull gossip
# reaches all hosts in about ten gossip periods.
duration: 20s
until: informed
nodes:
  - {name: n, count: 1000}
  - {name: lan, kind: switch}
links:
  - {between: [n, lan]}
gossip: {protocol: push-pull, fanout: 1, period: 200ms}
events:
  - {at: 1s, from: n1}
