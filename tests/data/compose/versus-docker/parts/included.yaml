services:
  included: {image: $PROBE_IMAGE, pull_policy: never, env_file: second.env, volumes: ["./site:/site:ro"]}
