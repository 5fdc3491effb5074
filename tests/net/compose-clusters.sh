#!/bin/bash
# SPDX-License-Identifier: MIT
# etcd, a Redis Cluster and NATS run from Compose files across three regions, without Docker, as an ordinary
# user. The tutorial runs etcd as root. With --all, the other clusters also run as root.
. "$(dirname "$0")/../lib.sh"
need_root
for program in etcd etcdctl redis-server nats-server newuidmap curl; do
	command -v $program >/dev/null || skip "needs $program"
done
cd "$work" || exit 1
chmod 777 .
cp -r "$top"/topo/compose/* . && mkdir nats && cp "$top/tests/data/nats-compose.yaml" nats/compose.yaml
export DOCKER_HOST=unix://$work/none ETCD_PORT=0
image() { "$top/tests/tools/make-image.py" "${@:2}" "$1.tar" >/dev/null; }
image etcd --program etcd --program etcdctl
image redis --program redis-server --program redis-cli --user app --dir /data=1000:1000 --workdir /data --volume /data
image nats --program nats-server --entrypoint nats-server
export ETCD_IMAGE=docker-archive:$work/etcd.tar REDIS_IMAGE=docker-archive:$work/redis.tar
export NATS_IMAGE=docker-archive:$work/nats.tar

# cluster USER NAME SCHEDULE: run a cluster until its schedule is done.
cluster() {
	local as=(as_user 65536 gossipnet)
	[ "$1" = user ] || as=("$GN")
	"${as[@]}" run "$2/compose.yaml" --regions frankfurt,washington,tokyo -o "$2-$1" \
		--no-report --set until=done --set duration=10m --set "schedule=$3" >"$2-$1.said" 2>&1
	completed "$2 as $1: $(tail -1 "$2-$1.said")" $?
	same "$2 as $1: regions" "$(sql "$2-$1/run.db" 'SELECT count(DISTINCT region) FROM node')" 3
}
patient='within: 2m, timeout: 2m'
clusters() {
	cluster "$1" etcd "[{node: etcd1, run: etcdctl put a b, $patient}, {kill: etcd1}, {restart: etcd1},
		{partition: [tokyo]}, {node: etcd1, run: etcdctl get a | grep -qx b, $patient}]" &
	# The key a belongs to redis3, in Tokyo.
	cluster "$1" redis "[{node: redis1, run: redis-cli -c set a b | grep -q OK, $patient},
		{node: redis3, run: redis-cli info replication | grep -q state=online, $patient},
		{node: redis3, run: 'printf \"set a c\\nwait 1 0\\n\" | redis-cli', $patient},
		{partition: [tokyo]}, {node: redis1, run: timeout 2 redis-cli -c get a | grep -qx c, $patient}]" &
	# A message from Tokyo reaches a subscriber in Frankfurt.
	cluster "$1" nats "[{node: nats1, $patient, run: '(echo SUB a 1; sleep 1;
		(echo PUB a 2; printf \"hi\\r\\n\"; sleep 1) | nc nats3 4222 >&2) | nc nats1 4222 | grep -q ^hi'}]"
	wait
}

env -u ETCD_IMAGE -u ETCD_PORT "$top/tests/net/tutorials.sh" "$top/docs/tutorials/compose.md" >tutorial 2>&1 &
tutorial=$!
as_user 65536 true # creates the user's files before the parallel runs need them
(clusters user && { [ "${1:-}" != --all ] || clusters root; }) | tee cases
wait $tutorial && ! grep -q '^not ok' cases || bad=1
cat tutorial
finish
