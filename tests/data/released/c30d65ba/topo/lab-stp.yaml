# yaml-language-server: $schema=../completions/topology.schema.json
# Spanning Tree Protocol (STP) in a ring of four switches. STP blocks one link to break the loop, and
# unblocks it when a cable is unplugged. To use RSTP, which requires Open vSwitch, add --set
# nodes.s2.stp=rstp
#
#   h1 -- s1 ---- s2 -- h2      s2 has the lowest priority value, so it is the root bridge
#         |        |
#         s4 ---- s3
capture: true
nodes:
  - {name: h, count: 2}
  - {name: s1, kind: switch}
  - {name: s2, kind: switch, priority: 4096}
  - {name: s3, kind: switch}
  - {name: s4, kind: switch}
links:
  - {between: [h1, s1]}
  - {between: [h2, s2]}
  - {between: [s1, s2]}
  - {between: [s2, s3]}
  - {between: [s3, s4]}
  - {between: [s4, s1]}
schedule:
  - {node: h1, run: ping -c 1 h2}
  - {down: [s1, s2], carrier: true}
  - {node: h1, run: ping -c 1 -W 0.2 h2, within: 20s}
