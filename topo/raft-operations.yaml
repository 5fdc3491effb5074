# yaml-language-server: $schema=../completions/topology.schema.json
# The maintenance of hashicorp/raft as faults: a member loses its vote, the leader hands over, and a snapshot
# truncates the log. It requires curl, and `make gallery` in the source tree, which builds gallery/raft.go.
#   gossipnet run topo/raft-operations.yaml
name: raft-operations
duration: 15s
network: {delay: 2ms}
nodes:
  - name: raft
    count: 3
    folder: ..
    command: exec build/gallery/raft-1.7.3
    ready: {port: 80}
    state: {output: 'entering (leader|follower|candidate) state'}
  - {name: app}
# Only the leader accepts a change, so the commands ask each member in turn.
operations:
  - name: demote
    node: raft
    run: for n in $GROUP_IPS; do curl -fsS -m 1 -d id=$IP $n/demote && break; done
    undo: for n in $GROUP_IPS; do curl -fsS -m 1 -d id=$IP $n/promote && break; done
  - name: transfer # to this node
    node: raft
    run: for n in $GROUP_IPS; do curl -fsS -m 1 -d id=$IP $n/transfer && break; done
  - {name: snapshot, node: raft, run: curl -fsS -X POST $IP/snapshot}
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
schedule:
  - {at: 1s, operation: demote, node: {state: leader}, for: 3s}
  - {at: 6s, operation: transfer, node: {state: follower}}
  # The follower misses more entries than a snapshot leaves in the log.
  - {at: 8s, kill: {state: follower}, for: 2s}
  - {at: 8s, load: 500%, for: 1s}
  - {at: 9500ms, operation: snapshot, node: {state: leader}}
checks: [{max_lost_writes: 0}, {converged: true}, {eventually: served}]
