# Profiles.
# options: --profile debug
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  always: *probe
  debugger: {<<: *probe, profiles: [debug, tools]}
  backup: {<<: *probe, profiles: [tools]}
  optional: {<<: *probe, depends_on: {backup: {condition: service_started, required: false}}}
