duration: 9s
nodes: [{name: n, count: 4}, {name: s, kind: switch}]
links: [{between: [n, s], delay: 1ms}]
schedule:
  - {at: 1s, partition: [[n1, n2], [n2, n3]], for: 2s}
  - {at: 2s, cut: [n1, [n2, n4]], one_way: true}
  - {at: 2s, cut: [{random: n}, n], for: 1s, every: 2s, repeat: 2}
  - {at: 3s, set: [n1, n3], delay: 9ms, jitter: 1ms, a_to_b: {loss: 1%}, for: 1s}
  - {at: 8s, heal: true}
