# yaml-language-server: $schema=../../completions/topology.schema.json
# Without pre-vote, the default before etcd 3.5, a follower that returns from a partition deposes a healthy
# leader.
# Source: https://github.com/etcd-io/etcd/issues/8499
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, turns pre-vote on.
name: etcd-pre-vote
duration: 8s
network: {delay: 2ms}
nodes:
  - name: etcd
    count: 3
    folder: ../..
    command: exec build/gallery/etcd-3.5.13 -pre-vote=$FIXED
    environment: {FIXED: false}
    ready: {output: serving client traffic}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
  - {name: app}
clients:
  - name: write
    node: app
    target: etcd
    rate: 5
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "load"}'}
schedule: [{at: 1s, partition: {state: follower}, for: 2500ms}]
checks: [{max_needless_elections: 0}]
