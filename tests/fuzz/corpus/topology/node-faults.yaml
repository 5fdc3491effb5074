duration: 9s
nodes: [{name: n, count: 2, command: serve}, {name: r, kind: router}]
links: [{between: [n, r]}]
schedule:
  - {at: 1s, clock: -3h, drift: 10%, node: n1, for: 1s}
  - {at: 1s, disk: full, node: {random: n}}
  - {at: 2s, disk: slow, sync_delay: 5ms, write_rate: 1mbps, node: n2}
  - {at: 3s, disk: normal, node: n}
  - {at: 3s, power-off: n1, for: 1s, wipe: true}
  - {at: 4s, power-off: r}
  - {at: 5s, power-on: r}
  - {at: 6s, reset-connections: n1, peer: n2, port: 80}
  - {at: 6s, signal: HUP, node: n2}
  - {at: 7s, kill: n2}
  - {at: 8s, restart: n2, wipe: true, expect: crash}
