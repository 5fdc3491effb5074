# The count of boots reaches the disk only with the next term. A node that restarts twice in one term, and has
# clients both times, reuses IDs, and acknowledges new requests as duplicates.
# Symptom: ^failed +lost writes
include: store.yaml
schedule:
  - {at: 0s, kill: [db1, db2], for: 250ms} # makes db3 the leader
  - {at: 2s, kill: db1, for: 200ms}
  - {at: 3s, cut: [client, [db2, db3]], for: 6s} # moves the client to db1
  - {at: 7s, kill: db1, for: 200ms}
  - {at: 8s, cut: [client, db3], for: 2s}
