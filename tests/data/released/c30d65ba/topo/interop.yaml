# yaml-language-server: $schema=../completions/topology.schema.json
# Fifty GossipSub nodes spread messages of 200 kB over links of 20 Mbit/s. The script interop.py runs a real
# implementation in the same network: any binary that follows libp2p's gossipsub-interop contract.
#   gossipnet sim topo/interop.yaml
#   gossipnet run topo/interop.yaml
#   python3 topo/interop.py BINARY topo/interop.yaml
name: interop
duration: 52s
nodes:
  - {name: node, count: 50, first: 0}
  - {name: internet, kind: switch}
links: [{between: [node, internet], rate: 20mbit, delay: 40ms}]
gossip:
  protocol: gossipsub
  profile: go
  overlay: k-out
  degree: 5
  validation: 5ms
  congestion_control: reno # the only algorithm that every machine allows to programs in a node
# The contract can publish only at whole seconds. The pauses let two cores keep up with fifty real nodes.
events: [{at: 5s, from: random, size: 200000, repeat: 8, every: 6s}]
