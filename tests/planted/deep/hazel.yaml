# A compaction shortens the log before it saves the snapshot. A node that dies in between cannot start again.
# Symptom: log has a gap
include: store.yaml
schedule:
  - {at: 1s, when: {write: snapshot.tmp}, kill: {triggered: true}, for: 500ms}
