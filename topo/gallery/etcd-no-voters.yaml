# yaml-language-server: $schema=../../completions/topology.schema.json
# etcd is killed after it has created its log, but before it has saved the initial members there. It then
# restarts with an empty configuration, and never elects a leader.
# Source: https://github.com/etcd-io/etcd/issues/2877
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, discards the files of a
# member that has never served a client.
name: etcd-no-voters
duration: 8s
network: {delay: 2ms}
nodes:
  - name: etcd
    folder: ../..
    command: |
      # A member records its URL for clients before it serves any.
      if $FIXED && ! grep -qrs :2379 /var/lib/etcd; then rm -rf /var/lib/etcd; fi
      exec build/gallery/etcd-3.5.13
    environment: {FIXED: false}
    # The first start is under test, so it belongs to the run.
    start: 50ms
    ready: {output: serving client traffic}
  - {name: app}
clients:
  - name: write
    node: app
    target: etcd
    rate: 20
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$VALUE"}'}
schedule: [{at: 0s, when: {write: member/wal}, kill: etcd, for: 100ms}]
checks: [{eventually: served}]
