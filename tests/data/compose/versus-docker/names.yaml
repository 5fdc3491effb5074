# Host names, container names and domains.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  plain: *probe
  host: {<<: *probe, hostname: alpha}
  dotted: {<<: *probe, hostname: beta.example.test}
  domain: {<<: *probe, hostname: gamma, domainname: example.test, environment: {PROBE: cat /proc/sys/kernel/domainname}}
  named: {<<: *probe, container_name: gnprobe-named}
  Mixed_Case.1: *probe
