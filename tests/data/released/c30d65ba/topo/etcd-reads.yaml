# yaml-language-server: $schema=../completions/topology.schema.json
# Does a member of etcd that is cut off return old data? Default reads stay linearizable. Serializable reads
# are answered locally, and become as stale as the cut is long.
# It requires the program etcd (Debian package: etcd-server).
#   gossipnet run topo/etcd-reads.yaml
name: etcd-reads
duration: 20s
network: {delay: 5ms}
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
# With "spread", each of the three nodes begins at another member.
clients:
  - name: default
    node: app
    target: etcd
    spread: true
    rate: 20
    model: register
    keys: 5
    history: default
    read:
      http: {url: "http://$TARGET:2379/v3/kv/range", body: '{"key": "$KEY"}'}
      expect: '"header"'
      value: {json: /kvs/0/value}
    write:
      http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$KEY", "value": "$VALUE"}'}
    cas:
      http:
        url: http://$TARGET:2379/v3/kv/txn
        body: >-
          {"compare": [{"key": "$KEY", "target": "VALUE", "value": "$OLD"}],
           "success": [{"requestPut": {"key": "$KEY", "value": "$VALUE"}}]}
      expect: '"succeeded":true'
      rejected: '^\{"header"'
  # A failed write would move a client away from the member that is cut off, so this client only reads.
  - name: serializable
    node: app
    target: etcd
    spread: true
    rate: 20
    model: register
    keys: 5
    history: serializable
    read:
      http: {url: "http://$TARGET:2379/v3/kv/range", body: '{"key": "$KEY", "serializable": true}'}
      expect: '"header"'
      value: {json: /kvs/0/value}
  - name: writer
    node: app1
    target: etcd
    rate: 50
    timeout: 250ms
    model: register
    keys: 5
    history: serializable
    write:
      http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$KEY", "value": "$VALUE"}'}
schedule:
  # The clients still reach all members.
  - {at: 3s, cut: [{state: follower}, etcd], for: 10s}
checks:
  - {client: default, linearizable: true}
  - {client: serializable, max_staleness: 16s}
  - {converged: true}
