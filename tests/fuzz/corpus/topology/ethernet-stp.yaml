nodes:
  - {name: h, count: 2}
  - {name: s1, kind: switch}
  - {name: s2, kind: switch, priority: 4096}
  - {name: s3, kind: switch}
  - {name: s4, kind: switch}
links:
  - {between: [h1, s1]}
  - {between: [h2, s2]}
  - {between: [s1, s2]}
  - {between: [s2, s3]}
  - {between: [s3, s4]}
  - {between: [s4, s1]}
