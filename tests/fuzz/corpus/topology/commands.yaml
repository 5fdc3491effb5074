nodes: [{name: h, count: 3}, {name: s, kind: switch}]
links: [{between: [h, s]}]
schedule:
  - {run: python3 -m http.server 80, node: h2, background: true, ready: {port: 80}, expect: {output: GET}}
  - {run: curl -sS http://h2/, node: h1, expect: {output: a.yaml}}
  - {run: ping -c 1 h2, node: h}
  - {run: [ping, "-6", -c, "1", "::1"], node: h1}
  - {run: traceroute h2 && traceroute -I h2; id; gossipnet --version, node: h1}
  - {down: [h1, s], for: 1s}
  - {run: ping -c 1 -W 0.2 h2, node: h1, expect: fail}
  - {run: ping -c 1 -W 0.2 h2, node: h1, within: 3s}
  - {run: nosuch, node: h1, expect: fail}
  - {run: "yes", node: h1, timeout: 200ms}
  - {run: sleep 100, node: s, background: true}
  - {sleep: 200ms}
