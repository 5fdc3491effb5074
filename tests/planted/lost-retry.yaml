duration: 3s
nodes:
  - name: n
    count: 2
    command: [/usr/bin/python3, -BS, lost-retry.py]
    environment: {FIXED: "false"}
    ready: {port: 7000}
  - {name: client}
  - {name: lan, kind: switch}
links: [{between: [n, lan], delay: 1ms}, {between: [client, lan], delay: 1ms}]
clients:
  - name: call
    node: client
    target: n1
    rate: 20
    timeout: 300ms
    udp: {port: 7000, send: call $VALUE}
    expect: ^done
