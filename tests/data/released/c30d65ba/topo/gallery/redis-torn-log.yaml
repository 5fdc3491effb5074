# yaml-language-server: $schema=../../completions/topology.schema.json
# A power loss leaves zeros in the unsynced end of the append-only file. Redis then refuses to start, despite
# aof-load-truncated.
# Source: https://github.com/redis/redis/issues/5177
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, repairs the file before each
# start.
name: redis-torn-log
duration: 10s
network: {delay: 2ms}
nodes:
  - name: redis
    command: |
      log=/var/lib/appendonlydir/appendonly.aof.1.incr.aof
      if $FIXED && [ -s $log ]; then echo y | redis-check-aof --fix $log; fi
      exec redis-server --dir /var/lib --protected-mode no --save '' --appendonly yes --aof-load-truncated yes
    environment: {FIXED: false}
    ready: {output: Ready to accept connections}
  - {name: app}
clients:
  - name: write
    node: app
    target: redis
    rate: 100
    tcp: {port: 6379, send: "MSET a $VALUE b $VALUE c $VALUE d $VALUE e $VALUE f $VALUE\r\n", end: resp}
# Not every power loss leaves zeros.
schedule: [{at: 700ms, power-off: redis, lose: sectors, for: 50ms, every: 850ms, repeat: 10}]
