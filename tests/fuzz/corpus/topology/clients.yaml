duration: 9s
nodes:
  - {name: db, count: 3, command: serve, environment: {PEERS: {each: "$NAME=$IP", join: ","}}}
  - {name: c}
network: {delay: 1ms}
port_names: {2380: raft}
clients:
  - name: put
    node: c
    target: [db1, db2]
    rate: 10
    timeout: 1s
    http: {url: "http://$TARGET:80/", method: PUT, body: $VALUE, headers: {Accept: text/plain}, status: 200}
    verify: {http: "http://$TARGET_IP/$VALUE"}
  - {name: ping, node: c, target: db, every: 100ms, tcp: {port: 6379, send: "PING\r\n", end: resp}, expect: ^.PONG}
  - {name: echo, node: db, target: db1, rate: 1, udp: {port: 7, send: x}, start: 1s, until: 5s, stall: 2s}
  - {name: shell, node: c, rate: 1, command: date}
checks:
  - {client: put, max_outage: 200ms, hint: too slow}
  - {max_downtime: 1s}
  - {max_error_rate: 1%}
  - {max_latency: 3ms, percentile: 50}
  - {max_lost_writes: 0}
