# Three members of etcd with default timeouts, and five writes a second. The leader dies once.
name: etcd
duration: 120s
nodes:
  - name: etcd
    count: 3
    command: >-
      exec etcd --name $NAME --data-dir /var/lib/etcd --pre-vote
      --listen-peer-urls http://$IP:2380 --initial-advertise-peer-urls http://$IP:2380
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$IP:2379
    environment: {ETCD_INITIAL_CLUSTER: {each: "$NAME=http://$IP:2380", join: ","}}
    ready: {output: ready to serve client requests}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
  - {name: client}
  - {name: lan, kind: switch}
links:
  - {between: [etcd, lan], delay: 1ms}
  - {between: [client, lan], delay: 1ms}
clients:
  - name: write
    node: client
    target: etcd
    rate: 5
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$VALUE"}'}
schedule: [{at: 2s, kill: {state: leader}, for: 6s}]
