# yaml-language-server: $schema=../../completions/topology.schema.json
# After a follower's disk has stalled, a leader of hashicorp/raft sends it heartbeats, but never another
# entry.
# Source: https://github.com/hashicorp/raft/issues/612, explained in
# https://github.com/grafana/pyroscope/pull/5518
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, turns pipelining off.
name: raft-pipeline
duration: 9s
network: {delay: 2ms}
nodes:
  - name: raft
    count: 3
    folder: ../..
    command: |
      if $FIXED; then options='-in-flight 1'; fi
      exec build/gallery/raft-1.7.3 $options
    environment: {FIXED: false}
    ready: {port: 80}
    state: {output: 'entering (leader|follower|candidate) state'}
  - {name: app}
clients:
  - name: list
    node: app
    target: raft
    rate: 20
    model: set
    add: {http: {url: "http://$TARGET/", body: $VALUE}}
    read: {http: "http://$TARGET/", expect: '^[\w\n]*$'}
    # A leader waits for up to 10 s before it retries a follower that has failed.
    final: {timeout: 12s}
# The deadlock depends on a race, so the stall recurs.
schedule:
  - {at: 500ms, disk: slow, sync_delay: 1s, node: {state: follower, within: 1s}, for: 800ms,
     every: 1500ms, repeat: 4}
checks: [{converged: true}]
