# A follower does not check the term of a message from its current leader. If a deposed leader is elected
# again, its delayed entries from the earlier term overwrite committed ones.
# Symptom: conflicts with the log
include: store.yaml
schedule:
  - {at: 0s, kill: [db2, db3], for: 250ms} # makes db1 the first leader
  - {at: 1s, set: [db1, db2], a_to_b: {delay: 2s}, for: 700ms}
  - {at: 1s, cut: [db1, db3], for: 700ms}
  - {at: 2s, kill: [db2, db3], for: 250ms}
