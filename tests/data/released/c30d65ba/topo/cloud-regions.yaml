# yaml-language-server: $schema=../completions/topology.schema.json
# Ten cloud regions with measured latencies. Each region has five hosts and one router, and the routers form
# a full mesh. A ping between two regions takes the mean of the round-trip times that were measured from
# each of them. Links within a region are not shaped, so they add only the kernel's own latency.
#
# The delays are based on the average round-trip times between IBM Cloud regions, 28 Sep 2024 - 27 Oct 2024.
# Source: IBM Cloud documentation, "Network latency" (repository ibm-cloud-docs/vpc,
# _include-segments/network-latency.md). Each one-way delay is half of a round-trip time. The two directions
# of a link can differ slightly, because the round trip was measured from both ends.
duration: 20s
until: informed
nodes:
  - {name: dallas, count: 5}
  - {name: toronto, count: 5}
  - {name: washington, count: 5}
  - {name: frankfurt, count: 5}
  - {name: london, count: 5}
  - {name: madrid, count: 5}
  - {name: osaka, count: 5}
  - {name: sydney, count: 5}
  - {name: tokyo, count: 5}
  - {name: saopaulo, count: 5}
  - {name: dallas-router, kind: router}
  - {name: toronto-router, kind: router}
  - {name: washington-router, kind: router}
  - {name: frankfurt-router, kind: router}
  - {name: london-router, kind: router}
  - {name: madrid-router, kind: router}
  - {name: osaka-router, kind: router}
  - {name: sydney-router, kind: router}
  - {name: tokyo-router, kind: router}
  - {name: saopaulo-router, kind: router}
links:
  - {between: [dallas, dallas-router]}
  - {between: [toronto, toronto-router]}
  - {between: [washington, washington-router]}
  - {between: [frankfurt, frankfurt-router]}
  - {between: [london, london-router]}
  - {between: [madrid, madrid-router]}
  - {between: [osaka, osaka-router]}
  - {between: [sydney, sydney-router]}
  - {between: [tokyo, tokyo-router]}
  - {between: [saopaulo, saopaulo-router]}
  - {between: [dallas-router, toronto-router], a_to_b: {delay: 17ms}, b_to_a: {delay: 17ms}}
  - {between: [dallas-router, washington-router], a_to_b: {delay: 15.5ms}, b_to_a: {delay: 15.5ms}}
  - {between: [dallas-router, frankfurt-router], a_to_b: {delay: 61.5ms}, b_to_a: {delay: 61.5ms}}
  - {between: [dallas-router, london-router], a_to_b: {delay: 56.5ms}, b_to_a: {delay: 57ms}}
  - {between: [dallas-router, madrid-router], a_to_b: {delay: 59.5ms}, b_to_a: {delay: 61ms}}
  - {between: [dallas-router, osaka-router], a_to_b: {delay: 75ms}, b_to_a: {delay: 75ms}}
  - {between: [dallas-router, sydney-router], a_to_b: {delay: 92.5ms}, b_to_a: {delay: 92ms}}
  - {between: [dallas-router, tokyo-router], a_to_b: {delay: 70.5ms}, b_to_a: {delay: 71.5ms}}
  - {between: [dallas-router, saopaulo-router], a_to_b: {delay: 72ms}, b_to_a: {delay: 72ms}}
  - {between: [toronto-router, washington-router], a_to_b: {delay: 9.5ms}, b_to_a: {delay: 9.5ms}}
  - {between: [toronto-router, frankfurt-router], a_to_b: {delay: 46.5ms}, b_to_a: {delay: 46ms}}
  - {between: [toronto-router, london-router], a_to_b: {delay: 42ms}, b_to_a: {delay: 42ms}}
  - {between: [toronto-router, madrid-router], a_to_b: {delay: 54ms}, b_to_a: {delay: 53ms}}
  - {between: [toronto-router, osaka-router], a_to_b: {delay: 84.5ms}, b_to_a: {delay: 85.5ms}}
  - {between: [toronto-router, sydney-router], a_to_b: {delay: 107ms}, b_to_a: {delay: 107ms}}
  - {between: [toronto-router, tokyo-router], a_to_b: {delay: 81ms}, b_to_a: {delay: 82ms}}
  - {between: [toronto-router, saopaulo-router], a_to_b: {delay: 65.5ms}, b_to_a: {delay: 65.5ms}}
  - {between: [washington-router, frankfurt-router], a_to_b: {delay: 45ms}, b_to_a: {delay: 46ms}}
  - {between: [washington-router, london-router], a_to_b: {delay: 38ms}, b_to_a: {delay: 38ms}}
  - {between: [washington-router, madrid-router], a_to_b: {delay: 44.5ms}, b_to_a: {delay: 44ms}}
  - {between: [washington-router, osaka-router], a_to_b: {delay: 87.5ms}, b_to_a: {delay: 88ms}}
  - {between: [washington-router, sydney-router], a_to_b: {delay: 106.5ms}, b_to_a: {delay: 107ms}}
  - {between: [washington-router, tokyo-router], a_to_b: {delay: 84.5ms}, b_to_a: {delay: 83.5ms}}
  - {between: [washington-router, saopaulo-router], a_to_b: {delay: 59.5ms}, b_to_a: {delay: 59.5ms}}
  - {between: [frankfurt-router, london-router], a_to_b: {delay: 6.5ms}, b_to_a: {delay: 6.5ms}}
  - {between: [frankfurt-router, madrid-router], a_to_b: {delay: 14.5ms}, b_to_a: {delay: 14.5ms}}
  - {between: [frankfurt-router, osaka-router], a_to_b: {delay: 116ms}, b_to_a: {delay: 117ms}}
  - {between: [frankfurt-router, sydney-router], a_to_b: {delay: 125ms}, b_to_a: {delay: 125ms}}
  - {between: [frankfurt-router, tokyo-router], a_to_b: {delay: 115.5ms}, b_to_a: {delay: 115.5ms}}
  - {between: [frankfurt-router, saopaulo-router], a_to_b: {delay: 98.5ms}, b_to_a: {delay: 99ms}}
  - {between: [london-router, madrid-router], a_to_b: {delay: 13.5ms}, b_to_a: {delay: 13.5ms}}
  - {between: [london-router, osaka-router], a_to_b: {delay: 122ms}, b_to_a: {delay: 122.5ms}}
  - {between: [london-router, sydney-router], a_to_b: {delay: 130.5ms}, b_to_a: {delay: 130.5ms}}
  - {between: [london-router, tokyo-router], a_to_b: {delay: 121ms}, b_to_a: {delay: 121.5ms}}
  - {between: [london-router, saopaulo-router], a_to_b: {delay: 94ms}, b_to_a: {delay: 94ms}}
  - {between: [madrid-router, osaka-router], a_to_b: {delay: 129.5ms}, b_to_a: {delay: 129.5ms}}
  - {between: [madrid-router, sydney-router], a_to_b: {delay: 137.5ms}, b_to_a: {delay: 137.5ms}}
  - {between: [madrid-router, tokyo-router], a_to_b: {delay: 127.5ms}, b_to_a: {delay: 128.5ms}}
  - {between: [madrid-router, saopaulo-router], a_to_b: {delay: 103.5ms}, b_to_a: {delay: 103ms}}
  - {between: [osaka-router, sydney-router], a_to_b: {delay: 61ms}, b_to_a: {delay: 61ms}}
  - {between: [osaka-router, tokyo-router], a_to_b: {delay: 4.5ms}, b_to_a: {delay: 4.5ms}}
  - {between: [osaka-router, saopaulo-router], a_to_b: {delay: 146ms}, b_to_a: {delay: 145.5ms}}
  - {between: [sydney-router, tokyo-router], a_to_b: {delay: 57.5ms}, b_to_a: {delay: 57.5ms}}
  - {between: [sydney-router, saopaulo-router], a_to_b: {delay: 164ms}, b_to_a: {delay: 163.5ms}}
  - {between: [tokyo-router, saopaulo-router], a_to_b: {delay: 143.5ms}, b_to_a: {delay: 143.5ms}}
gossip: {protocol: push-pull, fanout: 1, period: 200ms}
events:
  - {at: 1s, from: dallas1}
