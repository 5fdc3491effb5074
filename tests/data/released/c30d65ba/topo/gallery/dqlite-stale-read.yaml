# yaml-language-server: $schema=../../completions/topology.schema.json
# A leader of dqlite answers a query without asking the others, so a deposed leader returns old data.
# Source: https://github.com/canonical/go-dqlite/issues/207
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, commits a write before each
# query.
name: dqlite-stale-read
duration: 13s
network: {delay: 2ms}
nodes:
  - name: db
    count: 3
    command: |
      [ $INDEX = 1 ] || join="--join ${GROUP_IPS%% *}:9000"
      exec dqlite-demo --api $IP:8000 --db $IP:9000 --dir /var/lib/dqlite $join
    environment: {FIXED: false}
    ready: {command: "[ $(dqlite -s $IP:9000 demo .cluster | grep -c voter) = 3 ] && nc -z $IP 8000"}
  - {name: app}
clients:
  - name: write
    node: app
    target: db
    timeout: 500ms
    model: register
    keys: 1
    write: {http: {url: "http://$TARGET:8000/$KEY", method: PUT, body: $VALUE}, expect: ^done}
  # dqlite is an embedded database, so each member reads for itself.
  - name: read
    node: db
    rate: 3
    timeout: 500ms
    model: register
    keys: 1
    read:
      command: |
        if $FIXED; then barrier="REPLACE INTO model VALUES ('barrier', random());"; fi
        exec dqlite -s $IP:9000 demo "$barrier SELECT value FROM model WHERE key = '$KEY'"
      expect: '^\w*\n?$'
# The first leader is db1. The pause keeps it from stepping down before the others have replaced it.
schedule:
  - {at: 1s, cut: [db1, db], for: 10s}
  - {at: 1s, pause: db1, for: 8s}
checks: [{linearizable: true}]
