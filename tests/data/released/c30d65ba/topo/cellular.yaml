# yaml-language-server: $schema=../completions/topology.schema.json
# A download over a cellular link whose capacity varies. The trace is synthetic and repeats every 2 s: 6
# Mbit/s for 800 ms, 1.5 Mbit/s for 500 ms, an outage of 200 ms, and 3 Mbit/s for 500 ms. CoDel keeps the
# queue short, which the table `sample` shows in the latency of the phone's requests. For a comparison with a
# plain queue, add --set links.0.b_to_a.queue=tail-drop.
duration: 10s
nodes:
  - {name: phone, command: gossipnet app caller server interval=50ms timeout=5s}
  - {name: tablet, command: gossipnet app listen tcp port=80}
  - {name: server, command: gossipnet app echo}
  - {name: uploader, command: gossipnet app send tcp tablet port=80 size=1000m timeout=30s, start: 1s}
  - {name: hotspot, kind: switch}
  - {name: internet, kind: switch}
links:
  - between: [hotspot, internet]
    delay: 20ms
    a_to_b: {rate: 2mbit}
    b_to_a: {trace: cellular.trace, queue: codel}
  - {between: [phone, hotspot]}
  - {between: [tablet, hotspot]}
  - {between: [server, internet]}
  - {between: [uploader, internet]}
