# yaml-language-server: $schema=../completions/topology.schema.json
# Does PostgreSQL keep its commits when the power fails? It does, unless its syncs are switched off.
# It requires the Debian package postgresql.
#   gossipnet run topo/crash-recovery.yaml
#   gossipnet run topo/crash-recovery.yaml --set nodes.db.environment.FSYNC=off
name: crash-recovery
duration: 10s
network: {delay: 1ms}
nodes:
  - name: db
    command: |
      PATH=$(ls -dv /usr/lib/postgresql/*/bin | tail -n 1):$PATH
      if [ ! -e /var/lib/db ]; then
        initdb -D /var/lib/db -U postgres -A trust --no-locale --no-sync --wal-segsize 1 >/dev/null
        echo 'host all all all trust' >/var/lib/db/pg_hba.conf
      fi
      rm -f /var/lib/db/postmaster.pid
      exec postgres -D /var/lib/db -h '*' -k '' -c fsync=$FSYNC
    environment: {FSYNC: "on"}
    ready: {output: ready to accept connections, timeout: 2m}
  - {name: app}
clients:
  - name: write
    node: app
    target: db
    rate: 50
    postgres: {setup: CREATE TABLE t (v text), connections: 10}
    sql: INSERT INTO t VALUES ($VALUE)
    verify: {sql: SELECT v FROM t}
schedule:
  # The installation and the table are not under test.
  - {node: db, run: sync -f /var/lib}
  - {at: 2s, power-off: db, lose: writes, for: 500ms}
checks: [{max_lost_writes: 0}]
