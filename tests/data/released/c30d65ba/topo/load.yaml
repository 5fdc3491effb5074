# yaml-language-server: $schema=../completions/topology.schema.json
# Request latency on a congested link. Three clients send requests to two servers across a slow link. For 5
# s, an additional stream sends more traffic than the link can carry. The table `sample` in the result
# database contains the latency of each request, which shows the effect of the congestion.
duration: 15s
nodes:
  - {name: server, count: 2, command: gossipnet app echo}
  - {name: client, count: 3, command: gossipnet app caller server interval=50ms}
  - {name: sink, command: gossipnet app sink port=7001}
  - {name: source, command: gossipnet app stream sink port=7001 rate=12mbit size=1000 duration=5s, start: 5s, expect: exit 0}
  - {name: near, kind: switch}
  - {name: far, kind: switch}
links:
  - {between: [client, near]}
  - {between: [source, near]}
  - {between: [near, far], rate: 10mbit, delay: 5ms, limit: 50}
  - {between: [server, far]}
  - {between: [sink, far]}
