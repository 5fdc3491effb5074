# Three servers of Redis, each beside a Sentinel with default timeouts, and five writes a second. The master
# dies once.
name: sentinel
duration: 120s
nodes:
  - name: redis
    count: 3
    command: |
      cd /var/lib
      first=${GROUP_IPS%% *}
      [ -e sentinel.conf ] || echo "sentinel monitor m $first 6379 2" >sentinel.conf
      redis-server sentinel.conf --sentinel &
      exec redis-server --protected-mode no --save '' $([ $IP = $first ] || echo --replicaof $first 6379)
    ready: {output: '\+slave slave', timeout: 1m}
    state: {output: '^\d+:([MS]) ', rename: {M: leader, S: follower}}
  - {name: client}
  - {name: lan, kind: switch}
links:
  - {between: [redis, lan], delay: 1ms}
  - {between: [client, lan], delay: 1ms}
clients:
  - name: write
    node: client
    target: redis
    rate: 5
    tcp: {port: 6379, send: "SADD set $VALUE\r\n", end: resp}
    expect: '^:1'
schedule: [{at: 5s, kill: {state: leader}, for: 40s}]
