# yaml-language-server: $schema=../completions/topology.schema.json
# An unmodified program for Maelstrom's broadcast exercise. The program runs on 25 nodes that form a 5 x 5
# overlay grid, with 100 ms of delay between any two nodes. The run measures how many messages each
# broadcast value costs and how long it takes to reach all nodes. To test your own program, change
# `command`.
duration: 15s
until: informed
nodes:
  - {name: n, count: 25, command: python3 broadcast.py, speaks: maelstrom, ready: {timeout: 3m}}
  - {name: lan, kind: switch}
links: [{between: [n, lan], delay: 50ms}]
gossip: {overlay: grid, rows: 5}
events: [{at: 1s, from: random, repeat: 10, every: 1s}]
