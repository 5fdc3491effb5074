# yaml-language-server: $schema=../completions/topology.schema.json
# A rolling upgrade of etcd from 3.5.4 to 3.5.13, with the leader last. What does a client see at each step?
# It requires both versions, which `make gallery` builds in the source tree.
#   gossipnet run topo/etcd-upgrade.yaml
name: etcd-upgrade
duration: 20s
network: {delay: 2ms}
nodes:
  - name: etcd
    count: 3
    folder: ..
    command: exec build/gallery/etcd-3.5.4
    ready: {output: serving client traffic}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
  - {name: client}
clients:
  - name: write
    node: client
    target: {state: leader} # a client of a follower also loses one request when that follower stops
    rate: 50
    stall: 200ms # a shorter pause without an error is no outage
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$VALUE"}'}
    verify: {http: {url: "http://$TARGET:2379/v3/kv/range", body: '{"key": "AA==", "range_end": "AA=="}'}}
schedule:
  - {at: 2s, roll: [{state: follower, count: all}, etcd], command: exec build/gallery/etcd-3.5.13, settle: 3s}
checks: [{max_lost_writes: 0}]
