# yaml-language-server: $schema=../completions/topology.schema.json
# DHCP and DNS on a small LAN. Two PCs get their address, gateway and name server from the router by DHCP,
# and then resolve each other and a server by name. The DHCP exchange is captured in packets.pcapng, before
# time zero of the run.
name: lab-dhcp
nodes:
  - {name: pc1}
  - {name: pc2}
  - {name: lan, kind: switch}
  - {name: router, kind: router, dns: true}
  - {name: server, nameserver: 10.0.2.1}
links:
  - {between: [pc1, lan], a: {ip: dhcp}}
  - {between: [pc2, lan], a: {ip: dhcp}}
  - between: [router, lan]
    a:
      ip: 10.0.1.1/24
      dhcp: {first: 10.0.1.100, last: 10.0.1.199, gateway: 10.0.1.1, dns: 10.0.1.1, lease: 60m}
  - {between: [router, server], a: {ip: 10.0.2.1/24}, b: {ip: 10.0.2.2/24}}
capture: {}
schedule:
  - {run: ip address show eth0, node: pc1, expect: {output: 10.0.1.100/24}}
  - {run: ip route, node: pc1, expect: {output: default via 10.0.1.1}}
  - {run: cat /etc/resolv.conf, node: pc1, expect: {output: nameserver 10.0.1.1}}
  - {run: ping -c 1 server, node: pc1}
  - {run: ping -c 1 pc2, node: server, expect: {output: 10.0.1.101}}
  - {run: getent hosts 10.0.1.100, node: pc2, expect: {output: pc1}}
  - {run: getent hosts nobody, node: pc1, expect: fail}
