# yaml-language-server: $schema=../completions/topology.schema.json
# Two VLANs across two switches. The router r is attached by a trunk and routes between the VLANs.
#
#   red1  --+          trunk          +-- red2     VLAN 10, 10.0.10.0/24
#           s1 ===================== s2
#   blue1 --+ \\                      +-- blue2    VLAN 20, 10.0.20.0/24
#              r                      +-- stray    VLAN 20, with an additional address from VLAN 10's subnet
capture: true
nodes:
  - {name: red, count: 2}
  - {name: blue, count: 2}
  - {name: stray}
  - {name: s, count: 2, kind: switch}
  - name: r
    kind: router
    interfaces:
      - {name: eth0.10, parent: eth0, vlan: 10, ip: 10.0.10.254/24}
      - {name: eth0.20, parent: eth0, vlan: 20, ip: 10.0.20.254/24}
links:
  - {between: [red1, s1], a: {ip: 10.0.10.1/24}, b: {vlan: 10}}
  - {between: [red2, s2], a: {ip: 10.0.10.2/24}, b: {vlan: 10}}
  - {between: [blue1, s1], a: {ip: 10.0.20.1/24}, b: {vlan: 20}}
  - {between: [blue2, s2], a: {ip: 10.0.20.2/24}, b: {vlan: 20}}
  - {between: [stray, s2], a: {ip: [10.0.20.9/24, 10.0.10.9/24]}, b: {vlan: 20}}
  - {between: [s1, s2], a: {trunk: [10, 20]}, b: {trunk: [10, 20]}}
  - {between: [r, s1], b: {trunk: [10, 20]}}
schedule:
  - {node: red1, run: ping -c 1 red2, expect: {output: ttl=64}}     # same VLAN: not routed
  - {node: red1, run: ping -c 1 blue2, expect: {output: ttl=63}}    # different VLAN: routed by r
  - {node: stray, run: ping -c 1 blue1}
  - {node: stray, run: ping -c 1 -W 1 red2, expect: fail}           # ARP requests do not cross VLANs
