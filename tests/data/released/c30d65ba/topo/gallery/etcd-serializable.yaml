# yaml-language-server: $schema=../../completions/topology.schema.json
# A member of etcd that is cut off answers serializable reads with old data.
# Source: https://etcd.io/docs/v3.5/learning/api_guarantees/
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, uses linearizable reads.
name: etcd-serializable
duration: 8s
network: {delay: 2ms}
nodes:
  - {name: app, count: 3, environment: {FIXED: false}}
  - name: etcd
    count: 3
    folder: ../..
    command: exec build/gallery/etcd-3.5.13
    ready: {output: serving client traffic}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
clients:
  - name: write
    node: app1
    target: etcd
    timeout: 300ms
    model: register
    keys: 1
    write: {http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$KEY", "value": "$VALUE"}'}}
  - name: read
    node: app
    target: etcd
    spread: true
    rate: 4
    driver: /usr/bin/python3 drivers.py etcd-read
    model: register
    keys: 1
    read: {}
schedule: [{at: 1s, cut: [{state: follower}, etcd], for: 3s}]
# Even without a fault, a follower lags by a few milliseconds.
checks: [{max_staleness: 1s}]
