# yaml-language-server: $schema=../completions/topology.schema.json
# Gossip among 20 hosts in a line, the slowest topology. Each host gossips only with its direct neighbors,
# so the number of nodes that have received the event grows linearly with time. In the quickstart example,
# it grows exponentially.
duration: 30s
until: informed
generate: {graph: line, nodes: 20, name: n, delay: 5ms}
gossip: {protocol: push-pull, period: 100ms, overlay: neighbours}
events:
  - {at: 500ms, from: n1}
