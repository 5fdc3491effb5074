# yaml-language-server: $schema=../completions/topology.schema.json
# Failure detection after a crash, a pause and a network partition. The summary of the run shows how quickly
# the other members detected each outage. `gossipnet members failures --at 12s` shows which members were
# considered alive or dead at that time, and `gossipnet plot failures --members` plots the detection.
duration: 70s
nodes:
  - {name: n, count: 10}
  - {name: lan, kind: switch}
links:
  - {between: [n, lan], delay: 5ms}
gossip: {protocol: memberlist, membership: true}
events: []
schedule:
  - {at: 5s, kill: n7, for: 15s}
  - {at: 8s, pause: n3, for: 5s}
  - {at: 25s, partition: [[n1, n2, n3]], for: 15s}
