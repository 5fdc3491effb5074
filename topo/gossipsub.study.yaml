# GossipSub with large messages: the time to the last node, the duplicates and the bytes for messages of 200
# to 1800 kB, with and without IDONTWANT, and with meshes of 6 and 8 peers. The network is that of blobs.yaml
# with 500 nodes. The sizes are written in bytes, because the suffix k means 1024 and a kB is 1000.
#   gossipnet study topo/gossipsub.study.yaml           (takes about a minute on two cores)
topology: blobs.yaml
seeds: 10
vary:
  nodes.node.count: 500
  events.0.repeat: 1
  duration: 20s
  events.0.size: [200000, 600000, 1000000, 1400000, 1800000]
  gossip.idontwant: [true, false]
series:
  - {label: D 6, set: {gossip.mesh_degree: 6, gossip.mesh_low: 4}}
  - {label: D 8, set: {gossip.mesh_degree: 8, gossip.mesh_low: 6}}
