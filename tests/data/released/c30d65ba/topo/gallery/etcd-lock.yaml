# yaml-language-server: $schema=../../completions/topology.schema.json
# A lock in etcd expires while its holder is paused. The holder then overwrites the updates of its successors.
# Source: https://jepsen.io/analyses/etcd-3.4.3
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, writes in a transaction that
# checks the lock.
name: etcd-lock
duration: 10s
network: {delay: 2ms}
nodes:
  - name: worker
    count: 2
    command: exec /usr/bin/python3 lock_worker.py
    environment: {FIXED: false}
    ready: {port: 7000}
  - name: etcd
    folder: ../..
    command: exec build/gallery/etcd-3.5.13
    ready: {output: serving client traffic}
  - {name: app, count: 2}
clients:
  - name: append
    node: app
    target: worker
    spread: true
    rate: 1
    tcp: {port: 7000, send: "$VALUE\n"}
    expect: '^ok\n'
    verify: {http: {url: "http://etcd:2379/v3/kv/range", body: '{"key": "list"}'}}
schedule: [{at: 1s, when: {output: holding the lock}, pause: {triggered: true}, for: 4300ms}]
checks: [{max_lost_writes: 0}]
