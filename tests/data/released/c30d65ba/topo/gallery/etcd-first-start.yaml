# yaml-language-server: $schema=../../completions/topology.schema.json
# A power loss tears the write with which etcd creates its database. The member then never starts again.
# Source: https://github.com/etcd-io/etcd/issues/16596
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, discards the files of a
# member that has never served a client.
name: etcd-first-start
duration: 11s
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
# Not every power loss tears the write, so the member is installed afresh several times.
schedule:
  - {at: 0s, when: {sync: snap/db}, power-off: etcd, lose: sectors, for: 50ms, every: 800ms, repeat: 10}
  - {at: 750ms, kill: etcd, wipe: true, for: 100ms, every: 800ms, repeat: 9}
checks: [{eventually: served}]
