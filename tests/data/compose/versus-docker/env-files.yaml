# Files of variables, which the key environment overrides.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  one: {<<: *probe, env_file: parts/first.env}
  several:
    <<: *probe
    env_file: [parts/first.env, parts/second.env, {path: parts/missing.env, required: false}]
    environment: {C: own}
