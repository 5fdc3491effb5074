# yaml-language-server: $schema=../completions/topology.schema.json
# A NATS JetStream stream with three replicas. How long can a publisher not write when the leader dies?
# It requires the programs nats-server and nc (Debian packages: nats-server, netcat-openbsd).
name: nats
duration: 25s
regions: [frankfurt, london, madrid]
nodes:
  - name: nats
    count: 3
    command: >-
      exec /usr/sbin/nats-server -n $NAME -m 8222 -js -sd /var/lib/nats
      --cluster_name demo --cluster nats://$IP:6222 --routes $ROUTES
    environment:
      ROUTES: {each: "nats://$IP:6222", join: ","}
      STREAM: '{"name": "log", "subjects": ["log.*"], "num_replicas": 3}'
    # A server is ready once it can create the stream, or finds that the stream exists.
    ready:
      command: >-
        printf 'SUB %s 1\r\nPUB $JS.API.STREAM.CREATE.log %s %d\r\n%s\r\n' $NAME $NAME ${#STREAM} "$STREAM" |
        nc -w 1 localhost 4222 | grep -q '"leader"'
    # The stream's leader is the server that does not list the leader among the other replicas.
    state: {http: "http://localhost:8222/jsz?streams=1", as: leader, otherwise: follower,
            match: '"stream_detail"[^]]*?"leader": "(\w+)",\s*"replicas"(?![^]]*("\1"|name unknown))'}
  - {name: client, region: frankfurt}
clients:
  - name: publish
    node: client
    target: nats
    rate: 20
    tcp: {port: 4222, send: "SUB $VALUE $VALUE\r\nPUB log.$VALUE $VALUE 0\r\n\r\n"}
    expect: '"seq": ?[1-9]'
    verify:
      tcp:
        port: 4222
        send: "SUB r 1\r\nPUB $JS.API.STREAM.INFO.log r 23\r\n{\"subjects_filter\":\">\"}\r\n"
        end: 'stream_info_response.*\n'
      expect: '"subjects":\{'
schedule: [{at: 5s, kill: {state: leader}, for: 12s}]
checks: [{max_lost_writes: 0}]
