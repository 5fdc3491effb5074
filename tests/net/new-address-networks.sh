#!/bin/bash
# SPDX-License-Identifier: MIT
# Containers and nodes on `networks` restart with other addresses, as root and as an ordinary user.
# shellcheck disable=SC2016 # the programs' shells expand these variables
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work"
cd "$work" || exit 1
"$top/tests/tools/make-image.py" --program getent image.tar >/dev/null

# The server listens only at its $IP. The node far is in another region, and apart is on another network.
cat >compose.yaml <<'Y'
services:
  db:
    image: docker-archive:image.tar
    domainname: example.test
    user: app
    init: true
    networks: {back: {ipv4_address: 10.1.0.2, aliases: [store]}}
    ports: ["8080"]
    x-gossipnet: {region: frankfurt, command: 'httpd -f -h /etc -p $IP:8080', ready: {port: 8080}}
  near: &idle
    image: docker-archive:image.tar
    command: sleep 999
    init: true
    networks: [back]
    x-gossipnet: {region: frankfurt}
  far: {<<: *idle, x-gossipnet: {region: zurich}}
  apart: {<<: *idle, networks: [front]}
networks: {back: {ipam: {config: [{subnet: 10.1.0.0/24}]}}, front: {}}
Y
cat >t.yaml <<'Y'
compose: compose.yaml
regions: [frankfurt, zurich]
until: done
nodes: [{name: plain, region: zurich, networks: [back], command: 'echo "at $IP"; sleep 999'}]
clients: [{name: load, node: far, target: db, http: "http://$TARGET_IP:8080/hostname", timeout: 500ms}]
schedule:
  - {node: near, run: 'getent hosts db | grep "^10.1.0.2 "'}
  - {kill: db, for: 200ms, ip: 10.1.0.77}
  - {restart: plain, ip: 10.1.0.99}
  - {node: [near, far, db], run: 'timeout 2 wget -O- 10.1.0.77:8080/hostname', within: 30s}
  - {node: [near, far, db], run: 'wget -O- db:8080/hostname && wget -O- store:8080/hostname'}
  - {node: near, run: 'getent hosts 10.1.0.77 | grep -w db && ping -c1 -W5 plain | grep "from 10.1.0.99"'}
  - {node: db, run: 'test $IP = 10.1.0.77 && getent hosts db.example.test | grep "^10.1.0.77 "'}
  - {node: near, run: ping -c1 -W1 10.1.0.2, expect: fail}
  - {node: apart, run: 'getent hosts db || getent hosts near || ping -c1 -W1 10.1.0.77', expect: fail}
  - {partition: [[db, near], [far]]}
  - {node: far, run: ping -c1 -W1 db, expect: fail}
  - {node: near, run: ping -c1 -W5 db}
  - {heal: true}
  - {power-off: db, for: 200ms, ip: 10.1.0.78, wipe: true}
  - {node: far, run: 'timeout 2 wget -O- 10.1.0.78:8080/hostname', within: 30s}
  - {sleep: 2s}
Y
cat >links.yaml <<'Y'
until: done
nodes:
  - {name: db, image: "docker-archive:image.tar", command: 'httpd -f -h /etc -p $IP:8080', stop: {signal: KILL}}
  - {name: other, image: "docker-archive:image.tar", command: sleep 999, stop: {signal: KILL}}
links: [{between: [db, other], a: {ip: 10.1.0.2/24}}]
schedule:
  - {restart: db, ip: 10.1.0.77}
  - {node: db, run: 'test $IP = 10.1.0.77', within: 30s}
  - {node: [db, other], run: 'timeout 2 wget -O- db:8080/hostname', within: 30s}
Y

# judge WHO RESULT COMMAND...
judge() {
	local who=$1 db=$2/run.db outcomes='SELECT count(*), outcome FROM command GROUP BY 2'
	"${@:3}" run -q --no-report --trust -o "$2" t.yaml
	completed "$who" $?
	same "$who: all commands end as expected" "$(sql "$db" "$outcomes")" "14|passed"
	has "$who: a program without an image gets its address" "$(cat "$2"/nodes/plain/output)" 'at 10.1.0.99'
	same "$who: the client reaches the last address" "$(sql "$db" "SELECT count(*) > 0 FROM request
		WHERE outcome = 'ok' AND t_ns > (SELECT max(t_ns) FROM action)")" 1
	"${@:3}" run -q --no-report --trust -o "$2-links" links.yaml
	same "$who: a container on a link changes its address" "$? $(sql "$2-links/run.db" "$outcomes")" "0 3|passed"
}
judge root root gn
judge "an ordinary user" "$work/home-0/user" as_user 0 gossipnet

cat >ports.yaml <<'Y'
compose: compose.yaml
regions: [frankfurt, zurich]
duration: 2m
ports_from: far
schedule: [{restart: db, ip: 10.1.0.77}]
Y
"$GN" run --no-report --trust -o ports ports.yaml >log 2>&1 &
run=$!
wait_for_start $run
await shows '^10.1.0.77 ' gn exec ports near -- getent hosts db
port=$(sed -n 's/.*published 127.0.0.1:\([0-9]*\) .*/\1/p' log)
check "a published port follows" await shows db curl -sm2 --noproxy '*' "127.0.0.1:$port/hostname"
kill $run
wait $run
finish
