duration: 3s
nodes:
  - name: n
    count: 2
    command: [/usr/bin/python3, -BS, early-ack.py]
    environment: {FIXED: "false"}
    ready: {port: 7000}
  - {name: client}
  - {name: lan, kind: switch}
links: [{between: [n, lan], delay: 1ms}, {between: [client, lan], delay: 1ms}]
clients:
  - name: put
    node: client
    target: n1
    rate: 50
    timeout: 300ms
    udp: {port: 7000, send: put $VALUE}
    expect: ^ok
    verify: {udp: {host: n2, port: 7000, send: get $VALUE}, expect: ^value}
checks: [{max_lost_writes: 0}]
