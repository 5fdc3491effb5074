# SPDX-License-Identifier: MIT
# The run that each new kernel must repeat. It has a program that prints what the machine could influence, a
# time namespace, a restart, and gossip over links with random delays and losses.
duration: 3s
nodes:
  - name: program
    command: ./proof && exec sleep 9
    user: root # nobody else may enter the directory of the proof
    ready: {output: ^varies threads}
    monotonic_offset: 1000s
  - {name: n, count: 5}
  - {name: lan, kind: switch}
links:
  - {between: [program, lan]}
  - {between: [n, lan], delay: 10ms, jitter: 5ms, loss: 5%}
gossip: {on: [n], protocol: push-pull, period: 100ms}
events: [{at: 100ms, from: n1}]
schedule: [{at: 1s, kill: program, for: 500ms}]
checks: [{eventually: informed}, {eventually: ready}]
