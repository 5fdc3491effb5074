# PostgreSQL with a streaming replica, for the test suites in this directory; see docs/test-suites.md.
#   gossipnet run compose.yaml --regions frankfurt,tokyo --free-ports -- pytest
name: postgres

x-server: &server
  image: ${POSTGRES_IMAGE:-postgres:17}
  user: postgres
  entrypoint: [sh, -ec]
  environment: {PGDATA: /tmp/data}
  tmpfs: [/tmp]
  stop_signal: SIGQUIT  # the data is discarded, so the primary need not wait for its replica
  stop_grace_period: 1m
  healthcheck:
    test: [CMD, pg_isready, -h, 127.0.0.1]
    interval: 2s
    start_period: 2m
    start_interval: 100ms

services:
  primary:
    <<: *server
    command:
      - |
        if [ ! -d $$PGDATA ]; then
          initdb --auth=trust --no-sync
          printf 'host %s all all trust\n' all replication >>$$PGDATA/pg_hba.conf
        fi
        exec postgres -h '*'
    ports: ["5432:5432"]
  replica:
    <<: *server
    command:
      - |
        [ -d $$PGDATA ] || pg_basebackup -h primary -D $$PGDATA -R -X fetch -c fast -Z server-gzip:1
        exec postgres -h '*'
    depends_on:
      primary: {condition: service_healthy}
    ports: ["5433:5432"]
