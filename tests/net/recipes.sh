#!/bin/bash
# SPDX-License-Identifier: MIT
# The recipes in topo/ run real services as an ordinary user. tests/bench/recipes.py measures them in depth.
. "$(dirname "$0")/../lib.sh"
for program in etcd redis-server nats-server mosquitto mosquitto_pub coap-server-notls busybox nc; do
	command -v $program >/dev/null || skip "needs $program"
done
unshare -rn true 2>/dev/null || skip "needs user namespaces"
cd "$work" || exit 1
chmod 777 .
cp -r "$GN" "$top/netem" "$top"/topo/{etcd,redis,nats,iot}.yaml .
ordinary=()
[ "$(id -u)" != 0 ] || ordinary=(setpriv --reuid=65534 --regid=65534 --clear-groups --reset-env)

# recipe NAME OPTION...: the exit status goes to NAME.status.
recipe() {
	"${ordinary[@]}" "./${GN##*/}" run "$1.yaml" -o "$1" "${@:2}" >"$1.said" 2>&1
	echo $? >"$1.status"
}
# The recipes' schedules allow fixed times for recovery. These ones wait for it instead, and then end the run.
until_done=(--set until=done --set duration=10m --set clients.0.verify.timeout=1m)
# failover NAME WRITE: kill the leader, and wait until the shell command WRITE succeeds again.
failover() {
	echo "$2" >"write-$1"
	recipe "$1" "${until_done[@]}" --set "schedule=[{at: 1s, kill: {state: leader, within: 1m}},
		{node: client, run: sh write-$1, within: 2m, timeout: 2m}, {restart: $1}, {sleep: 1s}]"
}
{
	# A second count of Redis's lost writes: the set in the cut-off master, minus the set at the end.
	recipe redis "${until_done[@]}" --set "schedule=[
		{node: r1, run: redis-cli config set cluster-allow-reads-when-down yes},
		{node: r1, run: redis-cli scard 06S | grep -qx '...*', within: 1m},
		{node: r1, run: redis-cli info replication | grep -q state=online, within: 1m},
		{partition: [[r1, client]]},
		{node: r2, run: redis-cli cluster nodes | grep -q 'master.fail ', within: 1m},
		{node: r2, run: redis-cli cluster nodes | grep -v fail | grep -q ' 0-', within: 1m},
		{node: r1, run: redis-cli cluster info | grep -q state:fail, within: 1m},
		{node: r1, run: redis-cli smembers 06S >/tmp/set},
		{heal: true},
		{node: r1, run: redis-cli role | grep -qx connected, within: 1m},
		{node: r2, run: redis-cli -c smembers 06S >/tmp/set}]"
	recipe iot --set duration=8s \
		--set 'schedule=[{at: 1s, down: [paris, frankfurt], for: 1s}, {at: 5s, kill: broker, for: 2s}]'
} &
# shellcheck disable=SC2016
{
	failover etcd 'for n in 1 2; do
		timeout 2 busybox wget -qO- --post-data "{\"key\": \"YQ==\"}" http://etcd$n:2379/v3/kv/put && exit
	done'
	failover nats 'for n in 1 2 3; do
		printf "SUB a 1\r\nPUB log.a a 0\r\n\r\n" | nc -w 1 nats$n 4222 &
	done | grep -qE "\"seq\": ?[1-9]"'
}
wait

for name in etcd redis nats iot; do
	within "$name.yaml has fewer than 40 lines" "$(wc -l <$name.yaml)" 1 39
	has "$name: exit status 0 or 3: $(tail -1 $name.said)" "$(cat $name.status)" '^[03]$'
	check "$name: the timeline" gn plot -q $name
done
# The longest outage after the first fault, in seconds. On a busy machine, the client may already be waiting
# when the fault begins, and the table `impact` then has no figure for the fault.
outage() {
	sql "$1/run.db" 'SELECT max(o.until_ns - max(o.t_ns, f.t_ns)) / 1e9 FROM outage AS o, fault AS f WHERE f.id = 1'
}

has "etcd: the leader is killed" "$(cat etcd.said)" '^ +[0-9.]+ s  kill etcd[1-5] \(leader\).* write '
within "etcd: the outage is an election" "$(outage etcd)" 0.5 120
has "etcd: no write is lost" "$(cat etcd.said)" '^acknowledged writes lost: 0 of [1-9][0-9]+$'
within "redis: writes are lost" "$(sql redis/run.db 'SELECT lost FROM durability')" 1 5000
same "redis: the lost writes are those of a count by hand" \
	"$(sql redis/run.db 'SELECT value FROM lost_write' | sort | md5sum)" \
	"$(comm -23 <(sort redis/nodes/r1/tmp/set) <(sort redis/nodes/r2/tmp/set) | md5sum)"
has "redis: one master too many" "$(cat redis.said)" '^4 leaders instead of 3 at [0-9.]+ s for '
within "nats: the outage is an election" "$(outage nats)" 1 120
has "nats: no write is lost" "$(cat nats.said)" '^acknowledged writes lost: 0 of [1-9]'
same "iot: traffic by protocol" \
	"$(sql iot/run.db "SELECT DISTINCT service FROM traffic WHERE service IN ('MQTT', 'CoAP', 'HTTP') ORDER BY 1" | xargs)" \
	"CoAP HTTP MQTT"
same "iot: a dead broker causes errors only over MQTT" \
	"$(sql iot/run.db 'SELECT DISTINCT name FROM impact JOIN client ON id = client WHERE fault = 2 AND errors > 1')" mqtt
finish
