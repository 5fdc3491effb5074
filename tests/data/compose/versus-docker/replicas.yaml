# Replicas, whose service name resolves to all of them.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  web: {<<: *probe, deploy: {replicas: 3}}
  worker: {<<: *probe, scale: 2, hostname: shared}
  single: {<<: *probe, deploy: {replicas: 1}}
  absent: {<<: *probe, deploy: {replicas: 0}}
