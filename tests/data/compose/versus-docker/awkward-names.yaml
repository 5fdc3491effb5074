# Service names that a node cannot have.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  web: {<<: *probe, scale: 2}
  web1: {<<: *probe, depends_on: [web]}
  all: *probe
  network: *probe
  default: *probe
  "7": *probe
  a.service.with.a.name.that.is.longer.than.the.sixty-three.characters.of.a.node: *probe
