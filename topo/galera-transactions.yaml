# yaml-language-server: $schema=../completions/topology.schema.json
# Which isolation level does MariaDB give, alone and in a Galera Cluster? docs/transactions.md has the answers.
# It requires the Debian packages mariadb-server, galera-4, rsync and python3-pymysql.
#   gossipnet run topo/galera-transactions.yaml
#   gossipnet run topo/galera-transactions.yaml --set nodes.db.count=1 --set clients.app.isolation=serializable
duration: 15s
network: {delay: 1ms}
nodes:
  - name: db
    count: 3
    command: exec /usr/bin/python3 galera-server.py
    ready: {output: 'Synchronized with group, ready for connections', timeout: 5m}
  - {name: app, count: 3}
clients:
  - name: app
    node: app
    target: db
    spread: true
    rate: 30
    keys: 15
    isolation: repeatable-read
    driver: /usr/bin/python3 transactions.py mariadb
checks: [{isolation: snapshot-isolation}]
