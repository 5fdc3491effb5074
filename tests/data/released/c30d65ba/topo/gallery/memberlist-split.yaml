# yaml-language-server: $schema=../../completions/topology.schema.json
# The sides of a long partition forget each other, and hashicorp/memberlist never reunites them.
# Source: https://github.com/hashicorp/memberlist/issues/222
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, joins missing peers again.
name: memberlist-split
duration: 10s
network: {delay: 2ms}
nodes:
  - name: member
    count: 3
    folder: ../..
    command: exec build/gallery/memberlist-0.5.1 -rejoin=$FIXED
    environment: {FIXED: false}
    ready: {output: 'members: member1 member2 member3'}
    state: {name: members, output: 'members: (.*)'}
schedule: [{at: 500ms, partition: [[member3]], for: 6s}]
checks: [{eventually: agreed}]
