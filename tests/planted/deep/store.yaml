# A replicated store with eight planted bugs, each of which needs several steps or a rare state.
# Build it here with `cc -O2 -o store *.c`, and select a bug with `--set nodes.db.environment.BUG=NAME`.
# NAME.yaml explains that bug, and has a schedule that shows it with some seeds.
#
# The bugs in the file held-out are kept for evaluating a search. If you tune one, read neither their
# topologies nor store.c.
duration: 15s
network: {delay: 1ms}
nodes:
  - name: db
    count: 3
    command: exec ./store
    environment: {BUG: none}
    ready: {output: listening on port}
    state: {output: 'became (leader|follower|candidate)'}
  - {name: client}
clients:
  - name: values
    node: client
    target: db
    rate: 10
    model: set
    add: {tcp: {port: 7000, send: "add $VALUE\n", end: 'ok\n'}, expect: ^ok}
    read:
      tcp: {port: 7000, send: "read\n", end: '(^|\n)ok\n'}
      expect: 'ok\n'
      value: {pattern: '\+(\w+)'}
checks:
  - {max_lost_writes: 0}
  - {converged: true}
  - {max_anomalies: 0, kind: duplicated}
  - {eventually: served}
  - {eventually: agreed}
