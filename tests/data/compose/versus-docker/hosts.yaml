# Links, extra hosts, ports, and a service without a network.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  db: {<<: *probe, expose: [5432], ports: ["127.0.0.1::5432", {target: 53, protocol: udp, host_ip: 127.0.0.1}]}
  app: {<<: *probe, links: ["db:database"], extra_hosts: ["legacy:192.0.2.1", "legacy:192.0.2.2"]}
  map: {<<: *probe, extra_hosts: {legacy: 192.0.2.3}}
  offline: {<<: *probe, network_mode: none}
