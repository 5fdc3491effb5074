# yaml-language-server: $schema=../completions/topology.schema.json
# Homes and phones on DSL, LTE and cable in three cities. The DSL and LTE subscribers are distributed over
# the cities by population, and ten flats in one building share a cable connection. Because the access links
# differ so much, a host's location and link type determine how late it receives an event.
duration: 30s
until: informed
routes: delay
nodes:
  - {name: home, count: 30}
  - {name: phone, count: 20}
  - {name: flat, count: 10}
  - {name: London, kind: router}
  - {name: Paris, kind: router}
  - {name: Madrid, kind: router}
  # A shared switch: all flats share one upstream rate limit and one downstream rate limit.
  - {name: cable, kind: switch, shared: true}
  # This switch separates the router from the shared switch. A router that was linked directly to the shared
  # switch would also share its rate limits.
  - {name: exchange, kind: switch}
links:
  # Distribute the hosts over the cities by weight, here the population in millions. A link profile's `up`
  # settings apply to traffic from the host, and its `down` settings to traffic to the host.
  - {spread: home, over: {London: 9.6, Paris: 11.2, Madrid: 6.8}, profile: dsl}
  - {spread: phone, over: {London: 9.6, Paris: 11.2, Madrid: 6.8}, profile: lte, loss: 0.5%}
  - {between: [flat, cable], delay: 5ms, a_to_b: {rate: 10mbit}, b_to_a: {rate: 100mbit}}
  - {between: [cable, exchange]}
  - {between: [Madrid, exchange]}
  # One-way delays between the cities: half of the round-trip time in cloud-regions.yaml, or the
  # great-circle distance at 200 km/ms.
  - {between: [London, Madrid], delay: 13.5ms}
  - {between: [London, Paris], delay: 1.7ms}
  - {between: [Paris, Madrid], delay: 5.3ms}
gossip: {protocol: push-pull, fanout: 1, period: 200ms}
events:
  - {at: 1s, from: home1}
