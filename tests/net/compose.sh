#!/bin/bash
# SPDX-License-Identifier: MIT
# Runs of Compose files: how they end, what needs trust, studies and an ordinary user.
# compose-as-docker.py tests what the services see.
# shellcheck disable=SC2016
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work" && mkdir -m 777 "$work/shop" && cd "$work/shop" || exit 1
export XDG_CACHE_HOME=$work/cache
/usr/bin/python3 "$top/tests/tools/make-image.py" --program getent --program dnsmasq image.tar >/dev/null
echo "IMAGE=docker-archive:$PWD/image.tar" >.env
ended_by() { sql "$1/run.db" "SELECT value FROM meta WHERE key = 'ended_by'"; }

cat >compose.yaml <<'EOF'
services:
  server:
    image: $IMAGE
    init: true
    command: httpd -f -h /site
    volumes: [".:/site"]
    healthcheck: {test: "wget -qO- localhost/.env", interval: 100ms, timeout: 1m, retries: 1000}
  job:
    image: $IMAGE
    command: wget -qO- shop-server-1/.env
    depends_on: {server: {condition: service_healthy}}
EOF
"$GN" run compose.yaml --regions frankfurt,zurich --no-report -o up >log 2>&1 &
run=$!
await shows ^IMAGE= cat up/nodes/job/output
await shows 'Ctrl-C; their output is in up/nodes/' cat log
has "the run says where the services are" "$(cat log)" '^region zurich: job$'
kill -TERM $run
wait $run
completed "a signal is the regular end" $?
same "the result is complete, without events" "$(ended_by up) $(sql up/run.db 'SELECT count(*) FROM event')" "done 0"
has "the stored topology needs trust for the project's directory" \
	"$(gn run up/topology.yaml --set duration=1s -o no 2>&1)" 'add --trust'

cat >jobs.yaml <<'EOF'
services:
  job: {image: $IMAGE, command: [sh, -c, "echo ran $$CODE; exit $$CODE"], environment: [CODE=0], mem_limit: 64m, cpus: 2}
EOF
gn run -q --no-report jobs.yaml -o jobs
completed "a project of jobs ends by itself" $?
gn run -q --no-report jobs/topology.yaml -o again --set nodes.job.environment.CODE=4 2>log
same "the stored topology runs again, and a failed service fails the run" "$? $(cat again/nodes/job/output)" "1 ran 4"
as_user 65536 gossipnet run --no-report jobs.yaml -o user >log 2>&1
completed "an ordinary user" $?
has "runs without cgroups, with a warning" "$(cat log)" 'run without their memory limits'

same "which it did not reach" "$(sql user/run.db 'SELECT kind FROM gap WHERE hides NOT NULL')" ''
echo 'services: {big: {image: $IMAGE, command: [sh, -c, "a=$$(seq 2000000); while :; do :; done"], mem_limit: 8m, cpus: 0.01}}' >big.yaml
as_user 65536 gossipnet run --no-report big.yaml -o big -- sleep 4 >log 2>&1
same "a test does not pass beside a container that exceeds them" \
	"$? $(sql big/run.db "SELECT subject FROM gap WHERE kind = 'unenforced limit' ORDER BY 1" | xargs)" \
	'1 the cpu limit of big the memory limit of big'

cat >failing.yaml <<'EOF'
services:
  db: {image: $IMAGE, command: sleep 999}
  extra: {image: $IMAGE, command: "false", healthcheck: {test: "false", interval: 1m}}
  tolerated: {extends: extra, x-gossipnet: {expect: any}}
  loop: {image: $IMAGE, command: "false", restart: always, healthcheck: {test: "false", interval: 300ms}}
x-gossipnet: {until: done, duration: 10m, schedule: [{node: db, run: "true"}]}
EOF
gn run --no-report failing.yaml -o failing >log 2>&1
same "a service that fails during the startup fails the run at its end" \
	"$? $(sql failing/run.db 'SELECT outcome FROM command')" "1 passed"
has "... and is named" "$(cat log)" '^The run failed: node extra: the program terminated with status 1'
has "a crash loop does not hold up time zero" "$(cat log)" 'node loop: the program (keeps restarting|is unhealthy)'

cat >data.yaml <<'EOF'
services:
  job:
    image: $IMAGE
    command: [sh, -c, "echo ran; touch /own; fallocate -l 60000000 /data/file; exit $$CODE"]
    environment: [CODE=0]
    volumes: ["data:/data"]
volumes: {data: {}}
EOF
has "a failed run keeps its data, and gives the size" \
	"$(gn run --no-report data.yaml -o kept --keep-data failed --set nodes.job.environment.CODE=1 2>&1)" \
	'^node data: 6[0-9] MB in kept$'
as_user 65536 gossipnet run -q --no-report data.yaml -o gone --keep-data never
same "without its data, a result still has the output" "$(echo gone/[nv]*/* gone/nodes/job/*)" \
	"gone/nodes/job gone/nodes/job/output"

cat >dns.yaml <<'EOF'
services:
  names:
    image: $IMAGE
    init: true
    command: dnsmasq -d -R -h -z -a 172.30.0.53 --host-record=web.corp.test,192.0.2.7
    networks: {default: {ipv4_address: 172.30.0.53}}
    healthcheck: {test: "netstat -lun | grep 172.30.0.53:53", interval: 100ms, timeout: 1m, retries: 1000}
  asker:
    image: $IMAGE
    dns: 172.30.0.53
    dns_search: corp.test
    command: getent ahostsv4 web names
    depends_on: {names: {condition: service_healthy}}
networks: {default: {ipam: {config: [{subnet: 172.30.0.0/24}]}}}
EOF
printf 'compose: dns.yaml\nuntil: done\nnodes: [{name: asker, expect: exit 0}]\n' >experiment.yaml
gn run -q --no-report experiment.yaml -o asked
completed "a topology that names a project" $?
same "a service can be another's name server" "$(cut -d ' ' -f 1 asked/nodes/asker/output | uniq | xargs)" \
	"192.0.2.7 172.30.0.53"

cat >study.yaml <<'EOF'
topology: jobs.yaml
backend: live
seeds: 1
vary: {nodes.job.count: [1, 2]}
EOF
gn study -q study.yaml -o studied
completed "a study of a Compose file" $?
finish
