duration: 3s
nodes:
  - name: n
    count: 2
    command: [/usr/bin/python3, -BS, wall-lease.py]
    environment: {FIXED: "false"}
    ready: {output: "role:"}
    state: {output: 'role: (\w+)', leader: leader}
  - {name: lock, command: [/usr/bin/python3, -BS, wall-lease.py], ready: {port: 7000}}
  - {name: lan, kind: switch}
links: [{between: [n, lan], delay: 1ms}, {between: [lock, lan], delay: 1ms}]
