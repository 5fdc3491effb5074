strict: false
nodes:
  - {name: h, count: 3, nameserver: 10.0.1.1, drop: [80/tcp, 53]}
  - {name: r, kind: router, dns: true, arp: {10.0.1.9: "02:00:00:00:00:09"}}
  - {name: s, kind: hub}
  - {name: far}
links:
  - {between: [h, s], a: {ip: dhcp, mac: "02:00:00:00:00:01"}}
  - {between: [r, s], a: {ip: 10.0.1.1/24, proxy_arp: true, dhcp: {first: 10.0.1.50, last: 10.0.1.60, dns: none}}}
  - {between: [r, far], a: {masquerade: true, forward: {port: 80/tcp, to: "10.0.1.50:8080"}}}
