nodes: [{name: n, count: 5}, {name: s, kind: switch}]
links: [{between: [n, s]}]
schedule:
  - {at: 1s, kill: [n1, {random: n, count: 2}], for: 1s, every: 2s}
  - {partition: [[{majority: n}], {minority: [n1, n2, n3]}]}
  - {set: [{minority: n}, s], delay: 1ms}
