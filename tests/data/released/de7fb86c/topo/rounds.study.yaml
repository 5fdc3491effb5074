# Does gossip need log N or log log N rounds? This is a short version of loglog.study.yaml, with one
# protocol: in each round, every node exchanges its events with one random peer.
#   gossipnet study topo/rounds.study.yaml              (takes a few seconds)
topology:
  duration: 20s
  until: informed
  nodes: [{name: n, count: 100}]
  gossip: {clock: rounds, period: 200ms, protocol: push-pull}
  events: [{at: 0s, from: random}]
seeds: 100
vary:
  nodes.n.count: {from: 100, to: 100000, per_decade: 4}
