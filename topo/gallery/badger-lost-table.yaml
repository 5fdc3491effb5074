# yaml-language-server: $schema=../../completions/topology.schema.json
# Badger records a new table in its manifest before the name of that file is durable. After a power loss, it
# cannot open the database, although `SyncWrites` is documented to make writes "survive hard reboots".
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, has badger.patch.
name: badger-lost-table
duration: 8s
network: {}
nodes:
  - name: db
    folder: ../..
    # Deleting empty files avoids another defect, https://github.com/dgraph-io/badger/issues/2207.
    command: |
      find /var/lib -maxdepth 1 -empty \( -name '*.mem' -o -name '*.vlog' \) -delete
      if $FIXED; then exec build/gallery/patched-badger-4.9.6; fi
      exec build/gallery/badger-4.9.6
    environment: {FIXED: false}
    ready: {port: 80}
  - {name: app}
clients:
  - name: write
    node: app
    target: db
    http: {url: "http://$TARGET/", body: $VALUE}
    verify: {http: "http://$TARGET/", expect: '^[\w\n]*$'}
schedule:
  # Each restart flushes the log to a table, whose name the next power loss may or may not keep.
  - {at: 1s, power-off: db, lose: metadata, for: 100ms}
  - {at: 2500ms, power-off: db, lose: metadata, for: 100ms}
  - {at: 4s, power-off: db, lose: metadata, for: 100ms}
  - {at: 5500ms, power-off: db, lose: metadata, for: 100ms}
checks: [{max_lost_writes: 0}]
