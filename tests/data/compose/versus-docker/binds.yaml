# Bind mounts of the project's files, and tmpfs.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  app:
    <<: *probe
    volumes:
      - ./parts/site:/site:ro
      - ./parts/app.conf:/etc/app/app.conf
      - ./created:/created
      - {type: bind, source: parts, target: /site2/, read_only: true}
      - {type: tmpfs, target: /long, tmpfs: {size: 2m}}
    tmpfs: [/run, "/short:size=1m,mode=700"]
    environment:
      PROBE: cat /site/index.html /etc/app/app.conf; stat -f -c '%n %b' /long /short; stat -c %a /short
