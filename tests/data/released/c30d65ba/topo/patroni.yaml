# yaml-language-server: $schema=../completions/topology.schema.json
# PostgreSQL with Patroni in three regions. Which commits are lost when the primary is cut off?
# With asynchronous replication, the check for lost writes fails. In strict synchronous mode, it passes.
# It requires the Debian packages postgresql, patroni, python3-etcd and etcd-server.
#   gossipnet run topo/patroni.yaml
#   gossipnet run topo/patroni.yaml --set nodes.db.environment.SYNCHRONOUS=true
name: patroni
duration: 55s
# Each region gets one etcd member and one database server. The first has the primary and the clients.
regions: [frankfurt, dublin, washington]
nodes:
  - name: etcd
    count: 3
    command: >-
      exec etcd --name $NAME --data-dir /var/lib/etcd
      --listen-peer-urls http://$IP:2380 --initial-advertise-peer-urls http://$IP:2380
      --listen-client-urls http://$IP:2379 --advertise-client-urls http://$IP:2379
    environment: {ETCD_INITIAL_CLUSTER: {each: "$NAME=http://$IP:2380", join: ","}}
    ready: {output: ready to serve client requests}
  - name: db
    count: 3
    depends_on: {etcd: healthy}
    # Only db1 has the section bootstrap, so it becomes the first primary.
    command: |
      cat >/tmp/patroni.yml <<END
      scope: db
      name: $NAME
      etcd3: {hosts: "$ETCD"}
      restapi: {listen: "$IP:8008", connect_address: "$IP:8008"}
      postgresql:
        listen: $IP:5432
        connect_address: $IP:5432
        bin_dir: $(ls -dv /usr/lib/postgresql/*/bin | tail -n 1)
        data_dir: /var/lib/db
        authentication: {superuser: {username: postgres}, replication: {username: replicator}}
        pg_hba: ["host all,replication all all trust"]
        parameters: {unix_socket_directories: /tmp, wal_sender_timeout: 10s}
        basebackup: {checkpoint: fast}
        use_pg_rewind: true
      END
      [ $INDEX != 1 ] || cat >>/tmp/patroni.yml <<END
      bootstrap:
        initdb: [no-locale, no-sync, wal-segsize: "1"]
        dcs: {ttl: 20, loop_wait: 2, retry_timeout: 5,
              synchronous_mode: $SYNCHRONOUS, synchronous_mode_strict: $SYNCHRONOUS}
      END
      exec patroni /tmp/patroni.yml
    environment: {SYNCHRONOUS: false, ETCD: {each: "$IP:2379", join: ",", of: etcd}}
    ready: {output: no action. I am, timeout: 3m}
    state:
      output: (?:ready to accept|received \w+) (connections|read-only|shutdown)
      rename: {connections: leader, read-only: standby}
  - {name: app}
clients:
  - name: write
    node: app
    target: db
    rate: 100
    timeout: 3s
    model: set
    postgres: {setup: CREATE TABLE t (v text), connections: 80}
    add: {sql: INSERT INTO t VALUES ($VALUE)}
  - name: read
    node: app
    target: db
    rate: 1
    timeout: 3s
    model: set
    read: {sql: SELECT v FROM t}
    final: {timeout: 1m}
schedule:
  # The clients still reach all servers.
  - {at: 10s, cut: [{state: leader}, [db, etcd]], for: 30s}
checks: [{max_lost_writes: 0}, {converged: true}, {eventually: served}]
