# yaml-language-server: $schema=../../completions/topology.schema.json
# A leader of etcd whose disk stalls does not notice that it has been replaced, and revokes a lease that its
# successor keeps renewing.
# Source: https://github.com/etcd-io/etcd/issues/15247
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, runs a corrected version.
name: etcd-lease
duration: 9s
network: {delay: 2ms}
nodes:
  - name: etcd
    count: 3
    folder: ../..
    command: |
      if $FIXED; then version=3.5.13; else version=3.5.4; fi
      exec build/gallery/etcd-$version
    environment: {FIXED: false}
    ready: {output: serving client traffic}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
  - {name: app, command: exec /usr/bin/python3 lease_holder.py etcd1 etcd2 etcd3, depends_on: {etcd: healthy}}
clients:
  - {name: renew, node: app, api: true, rate: 5}
  - name: write
    node: app
    target: etcd
    rate: 5
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "load"}'}
schedule: [{at: 1500ms, disk: slow, sync_delay: 4s, node: {state: leader, within: 1s}, for: 4s}]
