# yaml-language-server: $schema=../../completions/topology.schema.json
# NATS JetStream acknowledges a message at once, but by default syncs it only within two minutes.
# Source: https://github.com/nats-io/nats-server/issues/7564
# Run `make gallery` first. The control, `--set nodes.0.environment.FIXED=true`, syncs every message.
name: nats-lazy-sync
duration: 6s
network: {delay: 2ms}
nodes:
  - name: nats
    folder: ../..
    command: |
      if $FIXED; then interval=', sync_interval: always'; fi
      echo "jetstream {store_dir: /var/lib/nats$interval}" >/dev/shm/nats.conf
      exec build/gallery/nats-2.10.22 -c /dev/shm/nats.conf
    environment: {FIXED: false, STREAM: '{"name": "log", "subjects": ["log.*"]}'}
    # The creation of the stream is not under test, so it is synced.
    ready:
      command: >-
        printf 'SUB r 1\r\nPUB $JS.API.STREAM.CREATE.log r %d\r\n%s\r\n' ${#STREAM} "$STREAM" |
        nc -w 1 localhost 4222 | grep -q '"created"' && find /var/lib -exec sync {} +
  - {name: app}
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
      expect: '"subjects":\{'
schedule: [{at: 2s, power-off: nats, lose: writes, for: 200ms}]
checks: [{max_lost_writes: 0}]
