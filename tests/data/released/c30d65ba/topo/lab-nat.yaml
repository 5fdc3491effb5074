# yaml-language-server: $schema=../completions/topology.schema.json
# NAT, port forwarding and a firewall on a home router. Two hosts share the router's public address. From
# outside, only the web server on h2 is reachable, through a forwarded port. The router drops all telnet
# traffic. The commands in the schedule require busybox.
#
#   h1 --+
#        home -- router ------------ server
#   h2 --+       203.0.113.1         203.0.113.80
nodes:
  - {name: h, count: 2}
  - {name: home, kind: switch}
  - {name: router, kind: router, drop: [23/tcp]}
  - {name: server}
links:
  - {between: [h1, home], a: {ip: 192.168.1.11/24}}
  - {between: [h2, home], a: {ip: 192.168.1.12/24}}
  - {between: [router, home], a: {ip: 192.168.1.1/24}}
  - between: [router, server]
    a:
      name: wan
      ip: 203.0.113.1/24
      masquerade: true
      forward: [{port: 8080/tcp, to: "192.168.1.12:80"}]
    b: {ip: 203.0.113.80/24}
schedule:
  # Both hosts connect to the server. Because of NAT, the server logs the router's public address twice.
  - {node: server, run: gossipnet app listen tcp port=9 >/tmp/log, background: true, ready: {port: 9}}
  - {node: h, run: gossipnet app send tcp server port=9 size=1000}
  - {node: server, run: grep -c 'from 203.0.113.1 ' /tmp/log, expect: {output: "2"}, within: 10s}

  # The server can reach h2 through the forwarded port, but not at its private address.
  - {node: h2, run: echo hello from h2 >/tmp/index.html}
  - {node: h2, run: busybox httpd -f -h /tmp, background: true, ready: {port: 80}}
  - {node: server, run: "busybox wget -Y off -qO- http://203.0.113.1:8080/", expect: {output: hello from h2}}
  - {node: server, run: ping -c 1 -W 1 192.168.1.12, expect: fail}

  # The server also listens on the telnet port, 23, but the router drops packets to that port.
  - {node: server, run: gossipnet app listen tcp port=23, background: true, ready: {port: 23}}
  - {node: h1, run: gossipnet app send tcp server port=23 size=1 timeout=1s, expect: fail}
