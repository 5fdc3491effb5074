# yaml-language-server: $schema=../../completions/topology.schema.json
# A member of etcd that catches up from a snapshot sends old events to its watchers again.
# Source: https://github.com/etcd-io/etcd/issues/15271
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, runs a corrected version.
name: etcd-watch
duration: 9s
network: {delay: 2ms}
nodes:
  - name: etcd
    count: 3
    folder: ../..
    command: |
      if $FIXED; then version=3.5.13; else version=3.5.4; fi
      exec build/gallery/etcd-$version -log-entries 10
    environment: {FIXED: false}
    ready: {output: serving client traffic}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
  - {name: app, count: 3}
clients:
  - name: write
    node: app1
    target: etcd
    rate: 20
    timeout: 500ms
    model: set
    add: {http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$KEY", "value": "$VALUE"}'}}
  # Each node watches another member. A read returns all values that its watch has delivered.
  - name: watch
    node: app
    target: etcd
    spread: true
    rate: 2
    driver: /usr/bin/python3 drivers.py etcd-watch
    model: set
    read: {}
schedule: [{at: 2s, cut: [{state: leader, within: 1s}, etcd], for: 3s}]
checks: [{max_anomalies: 0, kind: duplicated}]
