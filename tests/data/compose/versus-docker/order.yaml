# Dependencies with all three conditions. Each service lists what was finished before it started.
x-probe: &probe {image: $PROBE_IMAGE, pull_policy: never}
services:
  last:
    <<: *probe
    depends_on: {job: {condition: service_completed_successfully}, app: {condition: service_started}}
    volumes: ["state:/state"]
    environment: {PROBE: ls /state}
  job:
    <<: *probe
    depends_on: {db: {condition: service_healthy}}
    volumes: ["state:/state"]
    environment: {PROBE: ls /state; sleep 0.2; touch /state/job, EXIT: 0}
  app: {<<: *probe, depends_on: [db]}
  db:
    <<: *probe
    restart: unless-stopped
    volumes: ["state:/state"]
    environment: {PROBE: sleep 0.2; touch /state/db}
    healthcheck: {test: test -e /state/db, interval: 100ms, timeout: 1m, retries: 1000}
volumes: {state: null}
