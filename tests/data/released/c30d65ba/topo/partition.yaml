# yaml-language-server: $schema=../completions/topology.schema.json
# A cluster falls into two halves during a five-second network partition. An event that is published during
# the partition reaches only one half at first, and reaches the other half as soon as the partition heals.
# `gossipnet plot` shows this delay as a step in the curve.
duration: 12s
nodes:
  - {name: a, count: 30}
  - {name: b, count: 30}
  - {name: lan, kind: switch}
links:
  - {between: [a, lan], delay: 5ms}
  - {between: [b, lan], delay: 5ms}
gossip: {protocol: push-pull, period: 200ms}
events:
  - {at: 1s, from: a1, label: before}
  - {at: 4s, from: a1, label: during}
schedule:
  - {at: 3s, partition: [[a], [b]], for: 5s}
