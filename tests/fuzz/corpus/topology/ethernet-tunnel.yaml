routing: manual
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
  # VXLAN takes 50 bytes of each packet.
  - {between: [left, r1], a: {ip: 192.168.0.1/24}, b: {name: lan}, mtu: 1450}
  - {between: [right, r2], a: {ip: 192.168.0.2/24}, b: {name: lan}, mtu: 1450}
