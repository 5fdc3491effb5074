# The recovery ignores a torn record, but appends behind it. Another restart before the next compaction
# loses all later entries. Only some power losses tear the record, so there are several.
# Symptom: has matched index
include: store.yaml
schedule:
  - {at: 0s, kill: [db2, db3], for: 250ms} # makes db1 the first leader
  - {at: 1s, when: {sync: log, node: db3}, power-off: db3, lose: sectors, for: 200ms, every: 1s, repeat: 7}
  - {at: 8s, kill: db3, for: 200ms}
