regions: [frankfurt, tokyo]
networks:
  front: {ipv6: true, mtu: 1400}
  back: {subnet: [172.28.0.0/16, "fd00:1::/64"], gateway: 172.28.0.254, ip_range: 172.28.5.0/24, reserved: 172.28.5.1, internal: true}
nodes:
  - {name: web, count: 3, networks: [front, back], hostname: w$INDEX.example, aliases: [www]}
  - {name: db, networks: {back: {address: 172.28.0.5, aliases: [pg], priority: 1, mac: "02:00:00:00:00:01"}}, hosts: {x: [10.0.0.1]}}
  - {name: plain}
links: [{between: [web, tokyo], label: back, delay: 1ms}]
