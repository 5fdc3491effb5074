duration: 6s
network: {delay: 1ms}
nodes:
  - name: n
    count: 3
    command: [/usr/bin/python3, -BS, store.py]
    environment: {FIXED: "false", BUG: stale-read, SCALE: 1}
    ready: {output: "role:"}
    state: {output: 'role: (leader|follower|candidate)'}
  - {name: client}
clients:
  - name: put
    node: client
    target: n
    rate: 5
    timeout: 300ms
    model: register
    keys: 3
    write: {udp: {port: 7000, send: put $KEY $VALUE}, expect: ^done, failed: ^refused}
  - name: get
    node: client
    target: n
    rate: 5
    timeout: 300ms
    model: register
    keys: 3
    read: {udp: {port: 7000, send: get $KEY}, expect: ^value, value: {pattern: 'value=(\w*)'}}
checks: [{linearizable: true}]
