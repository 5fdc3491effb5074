# Users, groups and working directories.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  name: {<<: *probe, user: app}
  number: {<<: *probe, user: "1001", working_dir: /home}
  pair: {<<: *probe, user: "app:daemon"}
  unknown: {<<: *probe, user: "4242:4343", working_dir: /not/in/image}
  groups: {<<: *probe, user: other, group_add: [staff, 777]}
