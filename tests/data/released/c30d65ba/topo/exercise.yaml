# yaml-language-server: $schema=../completions/topology.schema.json
# A graded VLAN and routing exercise with its solution. See gossipnet-checks(5).
#
# Two departments share a switch and are connected by a router. The hosts ann and bob are in the staff
# network, and eve is a guest. Only the staff may reach the server. `gossipnet grade mine.yaml exercise`
# scores your own network against the checks below, and `gossipnet run exercise` scores the solution in this
# file.
routing: manual
checks:
  - {node: ann, has_address: private, hint: RFC 1918 names three ranges.}
  - {node: ann, same_network: bob, hint: Both need the same prefix.}
  - {node: ann, same_vlan: bob, hint: Look at their ports of the switch.}
  - {node: eve, different_vlan: ann, hint: Guests need a VLAN of their own.}
  - {node: eve, reaches: router, hint: The router needs an interface in each VLAN.}
  - {node: ann, reaches: server, path: [switch, router], points: 3, hint: An answer needs a route too.}
  - {node: eve, does_not_reach: server, points: 2, hint: Which networks does the server have to know?}

nodes:
  - {name: ann, gateway: 192.168.10.1}
  - {name: bob, gateway: 192.168.10.1}
  - {name: eve, gateway: 192.168.20.1}
  - {name: server, routes: [{to: 192.168.10.0/24, via: 203.0.113.1}]}
  - {name: switch, kind: switch}
  - name: router
    kind: router
    interfaces:
      - {name: staff, parent: eth0, vlan: 10, ip: 192.168.10.1/24}
      - {name: guests, parent: eth0, vlan: 20, ip: 192.168.20.1/24}
links:
  - {between: [ann, switch], a: {ip: 192.168.10.2/24}, b: {vlan: 10}}
  - {between: [bob, switch], a: {ip: 192.168.10.3/24}, b: {vlan: 10}}
  - {between: [eve, switch], a: {ip: 192.168.20.2/24}, b: {vlan: 20}}
  - {between: [router, switch], a: {ip: none}, b: {trunk: [10, 20]}}
  - {between: [router, server], a: {ip: 203.0.113.1/24}, b: {ip: 203.0.113.2/24}}
