# Entrypoints and commands, as lists and as strings.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  image: *probe
  list: {<<: *probe, command: [one, "two words", "", "$$HOME", "*"]}
  string: {<<: *probe, command: one 'two words' "a \"b\"" $$HOME}
  entrypoint: {<<: *probe, entrypoint: /probe other}
  both: {<<: *probe, entrypoint: [/probe, other], command: [last]}
  cleared: {<<: *probe, entrypoint: [], command: [/probe, alone]}
  lines:
    <<: *probe
    command:
      - |
        first
        second
