# yaml-language-server: $schema=../../completions/topology.schema.json
# After a crash between sealing a segment and recording that, hashicorp/raft-wal refuses to append, although
# its README describes the recovery from that crash.
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, has wal.patch.
name: wal-sealed-tail
duration: 6s
network: {}
nodes:
  - name: log
    folder: ../..
    command: |
      if $FIXED; then exec build/gallery/patched-wal-0.4.0; fi
      exec build/gallery/wal-0.4.0
    environment: {FIXED: false}
    ready: {output: opened the log}
schedule:
  - {at: 100ms, when: {write: wal-meta.db}, kill: log, for: 200ms}
checks: [{eventually: ready}]
