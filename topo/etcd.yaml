# Five etcd members in three regions. What does a client see when the leader dies, or a minority is cut off?
# It requires the program etcd (Debian package: etcd-server).
#   gossipnet run topo/etcd.yaml
name: etcd
duration: 30s
nodes:
  - name: etcd
    count: 5
    command: >-
      exec etcd --name $NAME --data-dir /var/lib/etcd --pre-vote --election-timeout $ELECTION_MS
      --listen-peer-urls http://$IP:2380 --initial-advertise-peer-urls http://$IP:2380
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$IP:2379
    environment: {ELECTION_MS: 1000, ETCD_INITIAL_CLUSTER: {each: "$NAME=http://$IP:2380", join: ","}}
    ready: {output: ready to serve client requests}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
  - {name: client}
  - {name: eu, kind: router}
  - {name: us, kind: router}
  - {name: ap, kind: router}
links:
  - {spread: etcd, over: {eu: 2, us: 2, ap: 1}}
  - {between: [client, eu]}
  - {between: [eu, us], delay: 20ms}
  - {between: [us, ap], delay: 40ms}
  - {between: [eu, ap], delay: 80ms}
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
