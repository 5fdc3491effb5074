# yaml-language-server: $schema=../completions/topology.schema.json
# Gossip among 25 hosts in a 5 x 5 grid. This is the network of Maelstrom's broadcast exercise (Gossip
# Glomers 3d): each link has 100 ms of delay, and hosts gossip only with their direct neighbors. The
# opposite corners n1 and n25 are 8 hops apart, so no protocol can deliver an event to all hosts in less
# than 800 ms.
duration: 30s
until: informed
generate: {graph: grid, rows: 5, columns: 5, name: n, delay: 100ms}
gossip: {protocol: push-pull, period: 200ms, overlay: neighbours}
events:
  - {at: 500ms, from: n1}
