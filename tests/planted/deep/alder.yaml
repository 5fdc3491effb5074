# The leader takes a request for an earlier chunk of a snapshot for a reordered message. A follower that
# restarts during the transfer therefore never catches up.
# Symptom: ^failed +the replicas converge
include: store.yaml
schedule:
  - {at: 0s, kill: [db2, db3], for: 250ms} # makes db1 the first leader
  - {at: 1s, kill: db3, for: 5s}
  - {at: 5s, when: {output: receiving snapshot, node: db3}, sleep: 500us}
  - {kill: db3, for: 200ms}
