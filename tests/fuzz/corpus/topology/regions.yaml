regions: {names: [frankfurt, a, {name: b, city: oslo}, {name: c, latitude: 3, longitude: -4}], within: 1ms, links: {delay: 9ms, jitter: 1ms}, matrix: {a: {b: 3ms, a: 2ms, c: {delay: 4ms, loss: 1%}}}}
nodes: [{name: n, count: 5, region: {a: 2, b: 1}}, {name: x, region: [a, c]}, {name: y, count: 4}, {name: s, kind: switch, region: a}, {name: p}]
links: [{between: [a, b], rate: 1mbit, a_to_b: {delay: 2ms}}, {between: [p, s]}, {spread: y, over: [a, frankfurt]}]
gossip: {on: [a, b]}
events: [{from: a}]
schedule: [{partition: [a, {random: b}]}, {kill: {random: [a, b]}}, {down: [{random: [a, b]}, c]}, {cut: [a, b]}, {churn: a, every: 1s, down_for: 1s}, {set: [a, b], loss: 1%}]
