# yaml-language-server: $schema=../../completions/topology.schema.json
# MariaDB's manual has recommended innodb_flush_log_at_trx_commit=0 for Galera, because a server can recover
# from another one. If all of them lose power, none has the commits of the last second.
# Source: https://mariadb.com/kb/en/configuring-mariadb-galera-cluster/
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, syncs every commit.
name: galera-lazy-flush
duration: 25s
network: {delay: 1ms}
nodes:
  - name: db
    count: 3
    folder: ..
    command: |
      if $FIXED; then flush=1; else flush=0; fi
      exec /usr/bin/python3 galera-server.py --innodb-flush-log-at-trx-commit=$flush
    environment: {FIXED: false}
    restart: on-failure
    ready: {output: 'Synchronized with group, ready for connections', timeout: 5m}
  - {name: app}
clients:
  - name: write
    node: app
    target: db
    rate: 100
    driver: /usr/bin/python3 ../galera.py
    verify: {driver: all, timeout: 20s}
schedule: [{at: 2500ms, power-off: db, lose: writes, for: 200ms}]
checks: [{max_lost_writes: 0}]
