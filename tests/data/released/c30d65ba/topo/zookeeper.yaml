# yaml-language-server: $schema=../completions/topology.schema.json
# Three ZooKeeper servers, tested through the client library Kazoo. Are reads current when a follower is cut
# off? They are if a sync precedes each one. Without it, the follower returns old data for three seconds.
# It requires the Debian packages zookeeper and python3-kazoo.
#   gossipnet run topo/zookeeper.yaml
#   gossipnet run topo/zookeeper.yaml --set 'clients.reader.driver=/usr/bin/python3 zookeeper.py --no-sync'
name: zookeeper
duration: 25s
network: {delay: 5ms}
nodes:
  - name: zk
    count: 3
    command: |
      mkdir -p /var/lib/zk && echo $INDEX >/var/lib/zk/myid
      printf '%s\n' dataDir=/var/lib/zk clientPort=2181 tickTime=500 initLimit=20 syncLimit=6 \
        admin.enableServer=false $SERVERS >/tmp/zoo.cfg
      exec java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
        -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
        org.apache.zookeeper.server.quorum.QuorumPeerMain /tmp/zoo.cfg
    environment: {SERVERS: {each: "server.$INDEX=$IP:2888:3888", join: " "}}
    ready: {output: 'Peer state changed: \w+ - broadcast', timeout: 2m}
    state:
      output: 'Peer state changed: (leading|following|looking)'
      rename: {leading: leader, following: follower}
  - {name: app, count: 3}
clients:
  - name: reader
    node: app
    target: zk
    spread: true
    rate: 20
    driver: /usr/bin/python3 zookeeper.py
    model: register
    keys: 5
    read: {}
  - name: writer
    node: app
    target: zk
    spread: true
    rate: 10
    driver: /usr/bin/python3 zookeeper.py
    model: register
    keys: 5
    write: {}
schedule:
  # The clients still reach all servers.
  - {at: 5s, cut: [{state: follower}, zk], for: 10s}
checks: [{linearizable: true}, {converged: true}]
