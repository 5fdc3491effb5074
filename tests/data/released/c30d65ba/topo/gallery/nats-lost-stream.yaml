# yaml-language-server: $schema=../../completions/topology.schema.json
# If all servers of NATS JetStream are killed, they delete the newest stream after their restart, although
# they have synced every write.
# Source: https://github.com/nats-io/nats-server/pull/5946; https://github.com/nats-io/nats-server/issues/6888
# reports the same symptom.
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, runs a corrected version.
name: nats-lost-stream
duration: 12s
network: {delay: 2ms}
nodes:
  - name: nats
    count: 3
    folder: ../..
    # Only the debug log reports the deletion. If the servers of 2.10.23 start at the same instant, their
    # cluster often fails to form.
    command: |
      if $FIXED; then version=2.10.23; else version=2.10.22; fi
      echo 'jetstream {store_dir: /var/lib/nats, sync_interval: always}' >/dev/shm/nats.conf
      sleep 0.$((3 * INDEX - 3))
      exec build/gallery/nats-$version -c /dev/shm/nats.conf -D -n $NAME \
        --cluster_name gallery --cluster nats://$IP:6222 --routes $ROUTES
    environment: {FIXED: false, ROUTES: {each: "nats://$IP:6222", join: ","}}
    ready: {output: Server is ready}
  - name: app
    command: >-
      until printf 'SUB r 1\r\nPUB $JS.API.STREAM.CREATE.log r %d\r\n%s\r\n' ${#STREAM} "$STREAM" |
      nc -w 1 nats1 4222 | grep -o '"leader"'; do sleep 0.1; done
    environment: {STREAM: '{"name": "log", "subjects": ["log.*"], "num_replicas": 3}'}
    ready: {output: leader}
    expect: no failure
clients:
  - name: publish
    node: app
    target: nats
    rate: 20
    tcp: {port: 4222, send: "SUB $VALUE $VALUE\r\nPUB log.$VALUE $VALUE 0\r\n\r\n"}
    expect: '"seq": ?[1-9]'
    verify:
      tcp:
        port: 4222
        send: "SUB r 1\r\nPUB $JS.API.STREAM.INFO.log r 23\r\n{\"subjects_filter\":\">\"}\r\n"
        end: 'stream_info_response.*\n'
      expect: '"subjects":\{|stream not found'
      # The servers elect a leader of the cluster and then one of the stream, in rounds of up to 9 s.
      timeout: 40s
schedule: [{at: 1s, kill: nats, for: 200ms}]
checks: [{max_lost_writes: 0}]
