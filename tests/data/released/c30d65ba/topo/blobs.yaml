# yaml-language-server: $schema=../completions/topology.schema.json
# GossipSub spreads large messages over thin links. 1500 nodes have access links of 40 to 200 Mbit/s, and
# each message has 1 MB. A node sends several copies at once through its uplink, so a hop takes much longer
# than the delay of its path, and most copies arrive as duplicates.
#   gossipnet sim blobs
#   gossipnet sim blobs --set nodes.node.count=300 --set events.0.size=128k --set gossip.idontwant=false
#
# The network and the parameters are those of Vac Research, "Scaling libp2p GossipSub for Large Messages",
# 12 Aug 2025, scenario 2. The delays are from the topology generator of vacp2p/dst-gossipsub-test-node.
duration: 40s
until: duration             # duplicates still arrive after the last node is informed
nodes:
  - name: node
    count: 1500
    first: 0
    classes:                # of equal size, unless a class has a weight
      - {name: slowest, rate: 40mbit, region: a}
      - {name: slow, rate: 80mbit, region: b}
      - {name: medium, rate: 120mbit, region: c}
      - {name: fast, rate: 160mbit, region: d}
      - {name: fastest, rate: 200mbit, region: e}
regions:
  names: [a, b, c, d, e]
  matrix:                   # one-way delays between two nodes
    a: {a: 76ms, b: 112ms, c: 94ms, d: 76ms, e: 58ms}
    b: {b: 72ms, c: 94ms, d: 76ms, e: 58ms}
    c: {c: 54ms, d: 76ms, e: 58ms}
    d: {d: 40ms, e: 58ms}
    e: {e: 40ms}
schedule:
  # The link of each node has half of its region's delay, so more than 76 ms within a would not leave 58 ms
  # between a and e. This entry sets the published delay for the paths within a instead.
  # The report shows it as a fault that lasts for the whole run.
  - {at: 0s, set: [slowest, slowest], delay: 90ms}
gossip:
  protocol: gossipsub
  overlay: k-out            # each node dials five others
  degree: 5
  mesh_degree: 8
  mesh_low: 6
  mesh_high: 12
  gossip_factor: 0.05
  flood_publish: false
events:
  - {at: 5s, from: random, size: 1000000, repeat: 3, every: 10s}
