# yaml-language-server: $schema=../completions/topology.schema.json
# A first example with 50 hosts on one LAN. Each host's link to the switch has 10 ms of delay (+/- 2 ms,
# uniformly distributed) and 1% loss, so the delay between two hosts is 20 ms. After one second, n1
# publishes an event, which reaches all hosts in less than a second.
name: quickstart            # the name of the result directory
seed: 1                     # random seed for topology generators, the protocol, the schedule and netem
duration: 10s               # the maximum duration of the run
until: informed             # end the run as soon as every event has reached every running node
nodes:
  - {name: n, count: 50}    # a group of nodes, n1 to n50; `kind` can be host (default), switch or router
  - {name: lan, kind: switch}
links:
  # One link from each node of the group n to the switch. The settings apply to each direction.
  - {between: [n, lan], delay: 10ms, jitter: 2ms, loss: 1%}
gossip:
  on: [n]                   # the hosts that run the gossip process; the default is all hosts
  protocol: push-pull       # for example push, pull or push-pull
  fanout: 1
  period: 200ms
  overlay: full             # which nodes can be peers, for example full, neighbours, ring or k-regular
events:
  - {at: 1s, from: n1}      # add `repeat` and `every` for several events, or `size` for a payload
