# yaml-language-server: $schema=../../completions/topology.schema.json
# A candidate of seaweedfs/raft ignores snapshots, and its pre-votes fail while there is a leader. A server
# that needs a snapshot after a partition therefore does not rejoin.
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, has seaweed.patch.
name: seaweed-stuck-candidate
duration: 12s
network: {delay: 2ms}
nodes:
  - name: raft
    count: 3
    folder: ../..
    command: |
      if $FIXED; then exec build/gallery/patched-seaweed-1.2.4; fi
      exec build/gallery/seaweed-1.2.4
    environment: {FIXED: false}
    ready: {port: 80}
    state: {output: 'became (leader|follower|candidate|snapshotting)'}
  - {name: app}
clients:
  - name: list
    node: app
    target: {among: raft, state: leader}
    rate: 20
    model: set
    add: {http: {url: "http://$TARGET/", body: $VALUE}}
    read: {http: "http://$TARGET/", expect: '^[\w\n]*$'}
schedule:
  # The leader compacts its log at 400 entries, so the absent follower needs a snapshot.
  - {at: 1s, load: 700%, for: 4s}
  - {at: 1s, kill: raft3, for: 5500ms}
  # The restarted server hears nothing for an election timeout.
  - {at: 6400ms, partition: [[raft3]], for: 1500ms}
checks: [{converged: true}]
