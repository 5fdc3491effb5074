nodes:
  - {name: a, count: 2}
  - {name: b, count: 2}
  - {name: r, count: 2, kind: router}
  - {name: west, kind: switch}
  - {name: east, kind: switch}
links:
  - {between: [r1, west], a: {ip: [10.0.1.1/24, "2001:db8:1::1/64"]}}
  - {between: [r2, east], a: {ip: [10.0.2.1/24, "2001:db8:2::1/64"]}}
  - {between: [r1, r2]}
  - {between: [a, west]}
  - {between: [b, east]}
