# yaml-language-server: $schema=../completions/topology.schema.json
# Five etcd members in three regions. What does a client see when the leader dies, or a minority is cut off?
# It requires the program etcd (Debian package: etcd-server).
#   gossipnet run topo/etcd.yaml
name: etcd
duration: 30s
regions: [frankfurt, washington, tokyo]
nodes:
  - name: etcd
    count: 5
    region: {frankfurt: 2, washington: 2, tokyo: 1}
    command: >-
      exec etcd --name $NAME --data-dir /var/lib/etcd --pre-vote --election-timeout $ELECTION_MS
      --listen-peer-urls http://$IP:2380 --initial-advertise-peer-urls http://$IP:2380
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$IP:2379
    environment: {ELECTION_MS: 1000, ETCD_INITIAL_CLUSTER: {each: "$NAME=http://$IP:2380", join: ","}}
    ready: {output: ready to serve client requests}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
  - {name: client, region: frankfurt}
clients:
  - name: write
    node: client
    target: [etcd1, etcd2]
    rate: 20
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$VALUE"}'}
    verify: {http: {url: "http://$TARGET:2379/v3/kv/range", body: '{"key": "AA==", "range_end": "AA=="}'}}
schedule:
  - {at: 5s, kill: {state: leader}, for: 6s}
  - {at: 18s, partition: [{random: [etcd3, etcd4, etcd5], state: follower, count: 2}], for: 6s}
checks: [{max_lost_writes: 0}]
