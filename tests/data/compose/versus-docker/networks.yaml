# Several networks: a name resolves only on a shared one.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  proxy: {<<: *probe, networks: [front]}
  app: {<<: *probe, networks: {front: {aliases: [www]}, back: {aliases: [api, shared]}}}
  db: {<<: *probe, networks: {back: {aliases: [pg, shared]}}}
  other: *probe
networks:
  front:
  back: {name: gnprobe-back, internal: true}
