# yaml-language-server: $schema=../completions/topology.schema.json
# Two dual-stack LANs with IPv4 and IPv6. Only the routers' LAN addresses are set in this file. gossipnet
# assigns the next free addresses to the hosts and computes all routes; `gossipnet plan` shows the result.
#
#   a1, a2 -- west -- r1 ---- r2 -- east -- b1, b2
capture: true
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
schedule:
  - {node: a1, run: "ping -6 -c 1 2001:db8:2::2", expect: {output: ttl=62}}
  - {node: a1, run: ping -4 -c 1 10.0.2.2, expect: {output: ttl=62}}
  - {node: a1, run: ip -6 neighbour, expect: {output: "2001:db8:1::1"}}    # learned by neighbor discovery
