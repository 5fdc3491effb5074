# yaml-language-server: $schema=../../../completions/topology.schema.json
# How long can a client not write when the leader of the cluster in compose.yaml dies?
#   gossipnet run topo/compose/etcd/outage.yaml
name: etcd-outage
compose: compose.yaml
regions: [frankfurt, washington, tokyo]
duration: 12s
nodes:
  - {name: etcd1, state: {name: role, output: 'became (leader|follower|candidate) at term'}}
  - {name: etcd2, state: {name: role, output: 'became (leader|follower|candidate) at term'}}
  - {name: etcd3, state: {name: role, output: 'became (leader|follower|candidate) at term'}}
  - {name: client, region: frankfurt}
clients:
  - name: write
    node: client
    target: [etcd1, etcd2, etcd3]
    rate: 20
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$VALUE"}'}
    verify: {http: {url: "http://$TARGET:2379/v3/kv/range", body: '{"key": "AA==", "range_end": "AA=="}'}}
schedule:
  - {at: 2s, kill: {state: leader}, for: 6s}
checks: [{max_lost_writes: 0}]
