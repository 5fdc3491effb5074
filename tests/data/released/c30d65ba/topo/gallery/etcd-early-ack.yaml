# yaml-language-server: $schema=../../completions/topology.schema.json
# A cluster of one etcd member acknowledges a write before that write is in its log.
# Source: https://github.com/etcd-io/etcd/issues/14370
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, runs a corrected version.
name: etcd-early-ack
duration: 6s
network: {delay: 2ms}
nodes:
  - name: etcd
    folder: ../..
    command: |
      if $FIXED; then version=3.5.13; else version=3.5.4; fi
      exec build/gallery/etcd-$version
    environment: {FIXED: false}
    ready: {output: serving client traffic}
  - {name: app}
clients:
  - name: write
    node: app
    target: etcd
    rate: 20
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$VALUE"}'}
    verify: {http: {url: "http://$TARGET:2379/v3/kv/range", body: '{"key": "AA==", "range_end": "AA=="}'}}
schedule:
  - {at: 1s, disk: slow, sync_delay: 300ms, path: wal, node: etcd, for: 2s}
  - {at: 2s, when: {acknowledged: write}, power-off: etcd, lose: writes, for: 500ms}
checks: [{max_lost_writes: 0}]
