# Services that come from other services and files.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  child:
    extends: {file: parts/base.yaml, service: base}
    environment: {REPLACED: child, PROBE: cat /site/index.html}
  grandchild: {extends: child, command: [own]}
  sibling: {<<: *probe, depends_on: [included]}
include: [parts/included.yaml]
