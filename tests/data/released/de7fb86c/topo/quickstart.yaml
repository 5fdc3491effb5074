# yaml-language-server: $schema=../completions/topology.schema.json
# A first example with 50 hosts on one LAN. Each host's link to the switch has 10 ms of delay (+/- 2 ms,
# uniformly distributed) and 1% loss, so the delay between two hosts is 20 ms. After one second, n1
# publishes an event, which reaches all hosts in less than a second.
name: quickstart
seed: 1
duration: 10s               # the run lasts at most this long,
until: informed             # and ends when every host has received every event
nodes:
  - {name: n, count: 50}    # the hosts n1 to n50
  - {name: lan, kind: switch}
links:                      # one link per host; the settings apply to each direction
  - {between: [n, lan], delay: 10ms, jitter: 2ms, loss: 1%}
gossip: {on: [n], protocol: push-pull, fanout: 1, period: 200ms, overlay: full}
events:
  - {at: 1s, from: n1}      # n1 publishes an update
