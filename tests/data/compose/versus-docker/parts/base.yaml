services:
  base:
    image: $PROBE_IMAGE
    pull_policy: never
    user: app
    environment: {KEPT: base, REPLACED: base}
    volumes: ["./site:/site:ro"]
