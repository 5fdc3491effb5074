# A second file that is merged into the first.
# options: -f parts/override.yaml
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  app:
    <<: *probe
    command: [first, file]
    environment: {A: first, B: first, GONE: first}
    volumes: [/data, /kept]
