# yaml-language-server: $schema=../completions/topology.schema.json
# Three etcd members for a hunt: can a fault that spares the leader and its majority force an election?
# It requires the program etcd (Debian package: etcd-server).
#   gossipnet hunt topo/etcd-rejoin.yaml
#   gossipnet hunt topo/etcd-rejoin.yaml --set nodes.etcd.environment.PRE_VOTE=true
name: etcd-rejoin
duration: 15s
nodes:
  - name: etcd
    count: 3
    command: >-
      exec etcd --name $NAME --data-dir /var/lib/etcd --pre-vote=$PRE_VOTE
      --heartbeat-interval 50 --election-timeout 500
      --listen-peer-urls http://$IP:2380 --initial-advertise-peer-urls http://$IP:2380
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$IP:2379
    environment: {PRE_VOTE: false, ETCD_INITIAL_CLUSTER: {each: "$NAME=http://$IP:2380", join: ","}}
    ready: {output: ready to serve client requests}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
  - {name: client}
  - {name: lan, kind: switch}
links:
  - {between: [etcd, lan], delay: 2ms}
  - {between: [client, lan], delay: 2ms}
clients:
  - name: write
    node: client
    target: etcd
    rate: 10
    timeout: 500ms
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$VALUE"}'}
    verify: {http: {url: "http://$TARGET:2379/v3/kv/range", body: '{"key": "AA==", "range_end": "AA=="}'}}
checks: [{max_needless_elections: 0}, {max_lost_writes: 0}]
