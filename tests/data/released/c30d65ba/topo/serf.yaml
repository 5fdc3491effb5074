# yaml-language-server: $schema=../completions/topology.schema.json
# Fifty real Serf agents on one switch. The run measures how long a Serf user event takes to reach them. It
# requires the program serf (Debian package: serf).
#   gossipnet run topo/serf.yaml
#   gossipnet exec serf agent1 -- serf members    (during the run: list the live members)
name: serf
duration: 30s
nodes:
  - name: agent
    count: 50
    command: serf agent -node $NAME -bind $IP -retry-join agent1 -retry-interval 1s
    ready: {output: Join completed}
    informed: {output: "user-event: $EVENT$"}
  - {name: lan, kind: switch}
links: [{between: [agent, lan]}]
events:
  # The agents gossip every 200 ms. An interval of 1037 ms places each event at a different phase of that
  # cycle.
  - {at: 8s, from: agent1, repeat: 20, every: 1037ms, command: serf event -coalesce=false $EVENT}
