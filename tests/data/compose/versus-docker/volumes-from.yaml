# Volumes of another service.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  data:
    <<: *probe
    volumes: [/anonymous, "./parts/site:/site"]
    environment: {PROBE: echo written >/anonymous/file, EXIT: 0}
  user:
    <<: *probe
    depends_on: {data: {condition: service_completed_successfully}}
    volumes_from: [data]
    environment: {PROBE: cat /anonymous/file}
