name: Demo
services:
  a:
    build: ./a
    command: run "x y" ${N:-1} $$B ${C+${D?e}}
    environment: [A=1, B]
    ports: [80, "[::1]:81-82:81-82/udp"]
    volumes: [/x, "v:/v:nocopy", "./b:/b:ro,z"]
    devices: ["/dev/a:/dev/b:r"]
    extra_hosts: ["h:10.0.0.1"]
    healthcheck: {test: exit 0, interval: 1m1.5s}
    links: ["b:c"]
    secrets: [s]
    shm_size: 1.5g
  b: {image: b, network_mode: "service:c", dns: ""}
  c: {image: c, ulimits: {nofile: 0x10}, deploy: {replicas: 2}}
volumes: {v: {external: {name: w}}}
secrets: {s: {environment: S}}
