# Subnets and fixed addresses.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  first: {<<: *probe, networks: {fixed: {ipv4_address: 172.29.77.10}}}
  second:
    <<: *probe
    networks: {fixed: {ipv4_address: 172.29.77.20}}
    environment: {PROBE: "ip route | grep default | cut -d ' ' -f 1-3"}
  automatic: {<<: *probe, networks: [fixed]}
networks:
  fixed:
    driver: bridge
    ipam: {config: [{subnet: 172.29.77.0/24, gateway: 172.29.77.254, ip_range: 172.29.77.128/26}]}
