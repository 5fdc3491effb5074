# Do live runs and simulations agree? This study runs push-pull gossip among 10 to 300 hosts on one LAN, both
# live and in the simulator. It is a smaller and faster version of loglog-live.study.yaml, whose comments
# explain the settings. Its 180 live runs take about 8 seconds each, and need an idle machine.
#   gossipnet study topo/live-vs-sim.study.yaml
backend: both
topology:
  duration: 60s
  until: informed
  log: first
  nodes: [{name: n, count: 10}, {name: lan, kind: switch}]
  links: [{between: [n, lan], delay: 75ms}]
  gossip: {on: [n], protocol: push-pull, period: 300ms, clock: poisson}
  events:
    - {at: 300ms, from: n1, repeat: 13, every: 390ms}
    - {at: 300ms, from: n2, repeat: 13, every: 390ms}
    - {at: 300ms, from: n3, repeat: 13, every: 390ms}
    - {at: 300ms, from: n4, repeat: 13, every: 390ms}
    - {at: 300ms, from: n5, repeat: 13, every: 390ms}
    - {at: 300ms, from: n6, repeat: 13, every: 390ms}
    - {at: 300ms, from: n7, repeat: 13, every: 390ms}
    - {at: 300ms, from: n8, repeat: 13, every: 390ms}
    - {at: 300ms, from: n9, repeat: 13, every: 390ms}
    - {at: 300ms, from: n10, repeat: 13, every: 390ms}
seeds: 30
vary:
  nodes.n.count: [10, 20, 40, 80, 150, 300]
