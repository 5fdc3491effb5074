# yaml-language-server: $schema=../completions/topology.schema.json
# Three data centers and a network partition. Washington, Frankfurt and Tokyo have eight hosts each, and
# Tokyo is cut off for three seconds. An event that is published during the partition reaches the other two
# data centers in about a second, and reaches Tokyo soon after the partition heals.
#
# Each link's delay is half of the average round-trip time between the two IBM Cloud regions, 28 Sep 2024 -
# 27 Oct 2024. Source: IBM Cloud documentation, "Network latency" (repository ibm-cloud-docs/vpc,
# _include-segments/network-latency.md).
duration: 20s
until: informed
nodes:
  - {name: us, count: 8}
  - {name: eu, count: 8}
  - {name: jp, count: 8}
  - {name: Washington, kind: router}
  - {name: Frankfurt, kind: router}
  - {name: Tokyo, kind: router}
links:
  - {between: [us, Washington]}
  - {between: [eu, Frankfurt]}
  - {between: [jp, Tokyo]}
  - {between: [Washington, Frankfurt], delay: 45.5ms}
  - {between: [Washington, Tokyo], delay: 84ms}
  - {between: [Frankfurt, Tokyo], delay: 115.5ms}
gossip: {protocol: push-pull, period: 200ms}
events:
  - {at: 1s, from: us1, label: whole}
  - {at: 4s, from: us1, label: cut}
schedule:
  - {at: 3s, partition: [[jp]], for: 3s}
