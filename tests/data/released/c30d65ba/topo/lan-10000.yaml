# yaml-language-server: $schema=../completions/topology.schema.json
# 10,000 hosts on one switch. Each host runs a gossip process that contacts one peer per second. The run
# requires root and 5 GiB of memory, and takes half a minute on two cores.
duration: 60s
until: informed
nodes:
  - {name: n, count: 10000}
  - {name: lan, kind: switch}
links:
  - {between: [n, lan]}
gossip: {protocol: push-pull, period: 1s}
events:
  - {at: 1s, from: n1}
