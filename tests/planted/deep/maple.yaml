# A snapshot from the leader is renamed without a sync. A power loss before the next compaction destroys it.
# Symptom: corrupt snapshot
include: store.yaml
schedule:
  - {at: 0s, kill: [db2, db3], for: 250ms} # makes db1 the first leader
  - {at: 1s, kill: db3, for: 5s}
  - {at: 5s, when: {output: installed snapshot, node: db3}, sleep: 1s}
  - {power-off: db3, lose: writes, for: 500ms}
