services:
  app:
    command: [overridden]
    environment: {B: override, C: override, GONE: !reset null}
    volumes: ["./parts/site:/data:ro"]
  added: {image: $PROBE_IMAGE, pull_policy: never}
