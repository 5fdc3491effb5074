# yaml-language-server: $schema=../completions/topology.schema.json
# Are the transactions of etcd strictly serializable, even while its leader is cut off or killed?
# It requires the program etcd (Debian package: etcd-server).
#   gossipnet run topo/etcd-transactions.yaml
#   gossipnet hunt topo/etcd-transactions.yaml --set 'schedule=[]'
duration: 20s
network: {delay: 1ms}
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
  - {name: app, count: 3}
clients:
  - name: app
    node: app
    target: etcd
    spread: true
    rate: 20
    keys: 15
    model: list-append
    driver: /usr/bin/python3 transactions.py etcd
schedule:
  - {at: 3s, cut: [{state: leader}, etcd], for: 4s}
  - {at: 12s, kill: {state: leader, within: 3s}, for: 3s}
checks: [{isolation: strict-serializable}]
