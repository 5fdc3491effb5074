duration: 30s
nodes: [{name: n, count: 5}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 5ms}]
gossip: {protocol: ./late-goodbye.so, period: 200ms}
events: [{at: 500ms, from: random, repeat: 12, every: 1537ms}]
