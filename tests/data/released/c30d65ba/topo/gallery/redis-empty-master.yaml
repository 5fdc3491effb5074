# yaml-language-server: $schema=../../completions/topology.schema.json
# A Redis master without persistence restarts empty, and its replicas then discard their copies too.
# Source: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, gives the master a synced
# log.
name: redis-empty-master
duration: 6s
network: {delay: 2ms}
nodes:
  - name: master
    command: |
      if $FIXED; then options='--appendonly yes --appendfsync always'; fi
      # A power loss must neither take the directory nor leave the log torn; see redis-torn-log.yaml.
      mkdir -p /var/lib/appendonlydir && sync /var/lib
      for log in /var/lib/appendonlydir/*.incr.aof; do [ ! -s "$log" ] || echo y | redis-check-aof --fix $log; done
      exec redis-server --dir /var/lib --protected-mode no --save '' --repl-diskless-sync-delay 0 $options
    environment: {FIXED: false}
    ready: {output: Ready to accept connections}
  - name: replica
    count: 2
    depends_on: {master: healthy}
    command: >-
      exec redis-server --protected-mode no --save '' --repl-diskless-load swapdb --replicaof master 6379
    ready: {output: Finished with success}
  - {name: app}
clients:
  - name: set
    node: app
    target: master
    rate: 20
    model: set
    add: {tcp: {port: 6379, send: "SADD $KEY $VALUE\r\n", end: resp}}
    read: {tcp: {port: 6379, send: "SMEMBERS $KEY\r\n", end: resp}}
    final: {replicas: [master, replica]}
schedule: [{at: 2s, kill: master, for: 200ms}]
checks: [{max_lost_writes: 0}]
