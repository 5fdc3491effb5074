# yaml-language-server: $schema=../completions/topology.schema.json
# A Redis Cluster loses acknowledged writes. A partition leaves a client alone with the master of its key,
# which keeps accepting writes until the node timeout, while the other nodes promote a replica.
# It requires the programs redis-server and redis-cli (Debian package: redis-server).
#   gossipnet run topo/redis.yaml
#   gossipnet run topo/redis.yaml --set nodes.r.count=30 --set nodes.r.state.leaders=15
name: redis
duration: 25s
regions: [frankfurt, dublin, washington]
nodes:
  - name: r
    count: 6
    region: [frankfurt, dublin, washington]
    command: |
      if [ $NAME = r1 ]; then
        until redis-cli --cluster create $(printf '%s:6379 ' $GROUP_IPS) --cluster-replicas 1 --cluster-yes
        do sleep 1; done && touch /tmp/formed &
      else touch /tmp/formed; fi
      exec redis-server --dir /var/lib --save '' --protected-mode no --repl-diskless-sync-delay 0 \
        --cluster-enabled yes --cluster-node-timeout 3000
    ready: {command: test -e /tmp/formed && redis-cli cluster info | grep -q state:ok, timeout: 120s}
    # Each line of the log starts with the process ID and the role.
    state: {output: '^\d+:([MS]) ', rename: {M: leader, S: replica}, leaders: 3}
  - {name: client, region: frankfurt}
clients:
  # The key 06S belongs to hash slot 0, which r1 serves at first. Other nodes answer with an error, and the
  # client then tries the next one.
  - name: write
    node: client
    target: r
    rate: 50
    tcp: {port: 6379, send: "SADD 06S $VALUE\r\n", end: resp}
    expect: '^:1'
    verify: {command: redis-cli -c -h $TARGET SMEMBERS 06S}
schedule:
  - {at: 5s, partition: [[r1, client]], for: 10s}
