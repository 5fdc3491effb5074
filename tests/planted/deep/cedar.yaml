# The last term of an empty log is 0, instead of the snapshot's. A node that restarts just after a compaction
# votes for a candidate that lacks committed entries.
# Symptom: acknowledged index
include: store.yaml
schedule:
  - {at: 0s, kill: [db2, db3], for: 250ms} # makes db1 the first leader
  - {at: 2s, kill: db3}
  - {when: {output: compacted log, node: db2}, kill: db2, for: 200ms}
  - {kill: db1, for: 3s}
  - {restart: db3}
