# yaml-language-server: $schema=../completions/topology.schema.json
# OSPF rerouting around a failed link. Three routers in a triangle learn their routes by OSPF, and switch to
# the detour when the direct link fails. This example requires the package frr.
name: lab-ospf
routing: ospf
nodes:
  - {name: h1}
  - {name: h2}
  - {name: r1, kind: router}
  - {name: r2, kind: router}
  - {name: r3, kind: router}
links:
  - {between: [r1, h1], a: {ip: 10.0.1.1/24}, b: {ip: 10.0.1.2/24}}
  - {between: [r2, h2], a: {ip: 10.0.2.1/24}, b: {ip: 10.0.2.2/24}}
  - {between: [r1, r2], a: {ip: 10.0.12.1/24}, b: {ip: 10.0.12.2/24}}
  - {between: [r1, r3], a: {ip: 10.0.13.1/24}, b: {ip: 10.0.13.3/24}}
  - {between: [r2, r3], a: {ip: 10.0.23.2/24}, b: {ip: 10.0.23.3/24}}
schedule:
  # Each router decrements the initial TTL of 64, so the TTL of the reply shows the length of the route.
  - {run: ping -c 1 h2, node: h1, expect: {output: ttl=62}}
  # The routers detect a loss of carrier (an unplugged cable) immediately.
  - {down: [r1, r2], carrier: true}
  - {run: ping -c 1 -W 0.2 h2, node: h1, expect: {output: ttl=61}, within: 15s}
  - {up: [r1, r2]}
  - {run: ping -c 1 -W 0.2 h2, node: h1, expect: {output: ttl=62}, within: 15s}
  # If the link drops all packets but keeps its carrier, OSPF declares it down after 4 s without a hello
  # packet.
  - {down: [r1, r2]}
  - {run: ping -c 1 -W 0.2 h2, node: h1, expect: {output: ttl=61}, within: 15s}
