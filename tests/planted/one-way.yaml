duration: 30s
nodes: [{name: n, count: 6}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 5ms}]
gossip: {protocol: ./one-way.so, period: 200ms}
events: [{at: 500ms, from: random, repeat: 12, every: 1537ms}]
