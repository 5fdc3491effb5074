# yaml-language-server: $schema=../completions/topology.schema.json
# A Redis Cluster of three masters and three replicas for a hunt: which faults lose acknowledged writes?
# It requires the programs redis-server and redis-cli (Debian package: redis-server).
#   gossipnet hunt topo/redis-cluster.yaml
name: redis-cluster
duration: 15s
nodes:
  - name: r
    count: 6
    # The files in /var/lib survive a restart, so r1 creates the cluster only once. With a validity factor
    # of 0, a replica may take over however long it has been without its master.
    command: |
      if [ $NAME = r1 ] && [ ! -e /var/lib/formed ]; then
        until redis-cli --cluster create $(printf '%s:6379 ' $GROUP_IPS) --cluster-replicas 1 --cluster-yes
        do sleep 0.2; done >/dev/null && touch /var/lib/formed &
      else touch /var/lib/formed; fi
      exec redis-server --dir /var/lib --save '' --appendonly yes --protected-mode no \
        --repl-diskless-sync-delay 0 --repl-ping-replica-period 1 \
        --cluster-enabled yes --cluster-node-timeout 1000 --cluster-replica-validity-factor 0
    ready:
      command: >-
        test -e /var/lib/formed && redis-cli cluster info | grep -q state:ok &&
        redis-cli info replication | grep -qE 'state=online|link_status:up'
    # Each line of the log starts with the process ID and the role.
    state: {output: '^\d+:([MS]) ', rename: {M: leader, S: replica}, leaders: 3}
  - {name: client}
  - {name: lan, kind: switch}
links:
  - {between: [r, lan], delay: 2ms}
  - {between: [client, lan], delay: 2ms}
clients:
  # The key 06S belongs to hash slot 0, which r1 serves at first. Other nodes answer with an error, and the
  # client then tries the next one.
  - name: write
    node: client
    target: r
    rate: 20
    timeout: 500ms
    tcp: {port: 6379, send: "SADD 06S $VALUE\r\n", end: resp}
    expect: '^:1'
    verify: {tcp: {port: 6379, send: "SMEMBERS 06S\r\n", end: resp}}
checks: [{max_lost_writes: 0}]
