# yaml-language-server: $schema=../../completions/topology.schema.json
# A Redis master that is cut off keeps acknowledging writes while Sentinel promotes a replica. It discards
# them when it returns.
# Source: https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, waits for both replicas after
# each write.
name: redis-sentinel
duration: 10s
network: {delay: 2ms}
nodes:
  - {name: app, environment: {FIXED: false}}
  # Each server syncs every write and repairs a torn log, so that only replication can lose a write.
  - name: redis
    count: 3
    command: |
      cd /var/lib
      if [ ! -e redis.conf ]; then
        first=${GROUP_IPS%% *}
        printf '%s\n' 'protected-mode no' 'appendonly yes' 'appendfsync always' \
          'repl-diskless-sync-delay 0' >redis.conf
        [ $IP = $first ] || echo "replicaof $first 6379" >>redis.conf
        printf 'sentinel %s\n' "monitor m $first 6379 2" 'down-after-milliseconds m 500' \
          'failover-timeout m 1000' >sentinel.conf
        sync redis.conf sentinel.conf .
      fi
      for log in appendonlydir/*.incr.aof; do echo y | redis-check-aof --fix $log >/dev/null 2>&1; done
      redis-server sentinel.conf --sentinel &
      until redis-cli -p 26379 sentinel debug info-period 300 publish-period 200 tilt-period 500
      do sleep 0.05; done
      exec redis-server redis.conf
    ready: {command: "redis-cli -p 26379 info sentinel | grep -q 'status=ok.*slaves=2,sentinels=3'"}
    # Each line of the log starts with the process ID and the role.
    state: {output: '^\d+:([MS]) ', rename: {M: leader, S: follower}}
clients:
  - {name: write, node: app, target: redis, driver: /usr/bin/python3 drivers.py redis-add, model: set, add: {}}
  - name: read
    node: app
    target: redis
    rate: 2
    model: set
    read: {tcp: {port: 6379, send: "SMEMBERS $KEY\r\n", end: resp}}
schedule: [{at: 2s, cut: [{state: leader}, redis], for: 3s}]
checks: [{max_lost_writes: 0}]
