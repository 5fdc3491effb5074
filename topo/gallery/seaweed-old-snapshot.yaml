# yaml-language-server: $schema=../../completions/topology.schema.json
# A follower of seaweedfs/raft installs an old snapshot from a deposed leader, but keeps its commit index. It
# silently loses the commands since that snapshot, although the README promises a consistent state.
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, has seaweed.patch.
name: seaweed-old-snapshot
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
  - {at: 1s, kill: raft3, for: 5600ms}
  # After a timeout of 5 s, the leader has begun to offer the snapshot. The offer arrives after the pause.
  - {at: 6500ms, pause: raft1, for: 3s}
checks: [{converged: true}]
