# Discarded proposals still count as pending. A node that has lost enough of them as an isolated leader drops
# all proposals when it leads again.
# Symptom: ^failed .* succeed again
include: store.yaml
schedule:
  - {at: 0s, kill: [db2, db3], for: 250ms} # makes db1 the first leader
  - {at: 1s, cut: [db1, [db2, db3]], for: 2s}
  - {at: 3500ms, kill: [db2, db3], for: 250ms}
  - {at: 5s, cut: [db1, [db2, db3]], for: 2s}
  - {at: 7500ms, kill: [db2, db3], for: 250ms}
