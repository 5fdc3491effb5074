#!/bin/bash
# SPDX-License-Identifier: MIT
# What lifecycle.sh cannot show with programs of the machine: the health check and the stop signal of an
# image, and the restarts of a container.
# shellcheck disable=SC2016 # the program's shell expands these variables
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .

"$top/tests/tools/make-image.py" --cmd 'sleep 999' plain.tar >/dev/null
"$top/tests/tools/make-image.py" --cmd 'sleep 999' --stop-signal SIGUSR1 --health-cmd 'test -e /up' \
	--health-interval 600 --health-retries 1 checked.tar >/dev/null
cat >t.yaml <<'E'
network: {}
until: done
nodes:
  - name: db # it has the image's probe and stop signal
    image: docker-archive:checked.tar
    healthcheck: {interval: 200ms, retries: 1000}
    command:
      - sh
      - -c
      - |
        trap 'sleep 0.1; echo main; exit' USR1
        sh -c 'trap "echo child" USR1; touch /up; sleep 999 & wait' &
        wait
    stop: {patience: 100s}
  - name: sick
    image: docker-archive:checked.tar
    healthcheck: {start_period: 10ms, start_interval: 10ms}
    stop: {signal: KILL}
  - {name: unchecked, image: "docker-archive:checked.tar", healthcheck: false, stop: {signal: 9}}
  - name: job # it succeeds at the fourth attempt
    image: docker-archive:plain.tar
    command: [sh, -c, 'echo attempt | tee -a /attempts; test $(wc -l </attempts) = 4']
    restart: on-failure
    depends_on: {db: healthy}
  - {name: api, image: "docker-archive:plain.tar", stop: {signal: KILL}, depends_on: {job: completed}}
E
cases() {
	completed "$1" "$2"
	same "$1: health" "$(sql "$1/run.db" "SELECT node.name || ':' || value FROM state JOIN node ON id = node
		ORDER BY id, t_ns" | xargs)" "db:starting db:healthy sick:starting sick:unhealthy"
	same "$1: order" "$(sql "$1/run.db" "SELECT name || ':' || key FROM node_stat JOIN node ON id = node
		WHERE name IN ('db', 'job', 'api') AND key IN ('started_ns', 'ready_ns') ORDER BY value" | xargs)" \
		"db:started_ns db:ready_ns job:started_ns job:ready_ns api:started_ns api:ready_ns"
	same "$1: a container that another node waits for gets no early probe" "$(sql "$1/run.db" "SELECT
		max(earliest_ns) - min(t_ns) >= 200e6 FROM state JOIN node ON id = node WHERE node.name = 'db'")" 1
	same "$1: only the main process gets the stop signal" "$(cat "$1/nodes/db/output")" main
	same "$1: restarts keep the files, and back off" "$(sql "$1/run.db" "SELECT count(*),
		max(t_ns) - min(t_ns) >= 700e6 FROM output WHERE line = 'attempt'")" "4|1"
}
gn run t.yaml --no-report -o root >&2
cases root $?
as_user 65536 gossipnet run t.yaml --no-report -o home-65536/user >&2
cases home-65536/user $?

sed 's/job: completed/job: healthy/' t.yaml >bad.yaml
has "an image without a health check cannot be healthy" "$(gn run bad.yaml -o bad 2>&1)" \
	'^gossipnet: api waits for job to be healthy, which has no health check'
finish
