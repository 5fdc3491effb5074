# yaml-language-server: $schema=../completions/topology.schema.json
# A driver tests a service through the user's own client code. Here, driver.py reads and writes registers in
# Redis, which is paused for two seconds.
# It requires the programs redis-server and python3 (Debian packages of the same names).
#   gossipnet run topo/driver.yaml
# With the driver in Go:
#   go build -C topo driver.go && gossipnet run topo/driver.yaml --set clients.kv.driver=./driver
name: driver
duration: 8s
network: {delay: 5ms}
nodes:
  - {name: redis, command: "exec redis-server --protected-mode no --dir /tmp --save ''", ready: {port: 6379}}
  - {name: app, count: 2}
clients:
  - name: kv
    node: app
    target: redis
    rate: 100
    driver: python3 driver.py
    model: register
    read: {}
    write: {}
    cas: {}
schedule:
  - {at: 3s, pause: redis, for: 2s}
