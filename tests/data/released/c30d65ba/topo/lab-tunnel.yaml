# yaml-language-server: $schema=../completions/topology.schema.json
# GRE, IPIP and VXLAN tunnels between two sites. The router named internet has no routes to the sites'
# private networks. GRE carries the IP traffic between west and east, IPIP connects the routers r1 and r2,
# and VXLAN bridges left and right into one LAN.
#
#   west --+                        +-- east
#          r1 ---- internet ---- r2
#   left --+                        +-- right
routing: manual
capture: true
nodes:
  - {name: west, gateway: 10.1.0.1}
  - {name: east, gateway: 10.2.0.1}
  - {name: left}
  - {name: right}
  - {name: internet, kind: router}
  - name: r1
    kind: router
    gateway: 192.0.2.254
    routes: [{to: 10.2.0.0/24, via: 172.16.0.2}]
    interfaces:
      - {name: gre1, tunnel: gre, local: 192.0.2.1, remote: 198.51.100.1, ip: 172.16.0.1/30}
      - {name: ipip1, tunnel: ipip, local: 192.0.2.1, remote: 198.51.100.1, ip: 172.16.1.1/30}
      - {name: vx0, tunnel: vxlan, vni: 100, remote: 198.51.100.1}
      - {name: br0, bridge: [lan, vx0], ip: none}
  - name: r2
    kind: router
    gateway: 198.51.100.254
    routes: [{to: 10.1.0.0/24, via: 172.16.0.1}]
    interfaces:
      - {name: gre1, tunnel: gre, local: 198.51.100.1, remote: 192.0.2.1, ip: 172.16.0.2/30}
      - {name: ipip1, tunnel: ipip, local: 198.51.100.1, remote: 192.0.2.1, ip: 172.16.1.2/30}
      - {name: vx0, tunnel: vxlan, vni: 100, remote: 192.0.2.1}
      - {name: br0, bridge: [lan, vx0], ip: none}
links:
  - {between: [r1, internet], a: {ip: 192.0.2.1/24}, b: {ip: 192.0.2.254/24}}
  - {between: [r2, internet], a: {ip: 198.51.100.1/24}, b: {ip: 198.51.100.254/24}}
  - {between: [west, r1], a: {ip: 10.1.0.2/24}, b: {ip: 10.1.0.1/24}}
  - {between: [east, r2], a: {ip: 10.2.0.2/24}, b: {ip: 10.2.0.1/24}}
  # VXLAN encapsulation adds 50 bytes to each packet, so these links have a reduced MTU.
  - {between: [left, r1], a: {ip: 192.168.0.1/24}, b: {name: lan}, mtu: 1450}
  - {between: [right, r2], a: {ip: 192.168.0.2/24}, b: {name: lan}, mtu: 1450}
schedule:
  # Only r1 and r2 decrement the TTL, because the tunnel hides the router between them.
  - {node: west, run: ping -c 1 east, expect: {output: ttl=62}}
  - {node: r1, run: ping -c 1 172.16.1.2, expect: {output: ttl=64}}
  - {node: left, run: ping -c 1 -s 1422 right, expect: {output: ttl=64}}
  - {node: internet, run: ping -c 1 east, expect: fail}
