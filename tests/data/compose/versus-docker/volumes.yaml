# Named, shared and anonymous volumes, and what they receive from the image.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  writer:
    <<: *probe
    volumes: ["shared:/shared", /anonymous]
    environment: {PROBE: echo written >/shared/file; echo own >/anonymous/file, EXIT: 0}
  reader:
    <<: *probe
    depends_on: {writer: {condition: service_completed_successfully}}
    volumes:
      - shared:/shared:ro
      - /anonymous
      - filled:/seed
      - {type: volume, source: empty, target: /home, volume: {nocopy: true}}
    environment: {PROBE: cat /shared/file; ls /anonymous /seed /home}
volumes: {shared: null, filled: null, empty: null}
