# Which election timeout gives etcd the shortest outage when its leader dies?
#   gossipnet study topo/etcd-election.study.yaml        (takes about seven minutes)
topology:
  include: etcd.yaml
  duration: 19s
backend: live
seeds: 5
vary:
  nodes.etcd.environment.ELECTION_MS: [500, 1000, 2000, 4000]
