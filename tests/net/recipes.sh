#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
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
# A second count of Redis's lost writes: the set in the cut-off master, minus the set at the end.
recipe redis \
	--set 'schedule.1={at: 1s, node: r1, run: redis-cli config set cluster-allow-reads-when-down yes}' \
	--set 'schedule.2={at: 13s, node: r1, run: redis-cli smembers 06S >/tmp/set}' \
	--set 'schedule.3={at: 22s, node: r2, run: redis-cli -c smembers 06S >/tmp/set}' &
recipe etcd &
wait
recipe nats &
recipe iot &
wait

for name in etcd redis nats iot; do
	within "$name.yaml has fewer than 40 lines" "$(wc -l <$name.yaml)" 1 39
	timing has "$name: exit status 0 or 3: $(tail -1 $name.said)" "$(cat $name.status)" '^[03]$'
	timing check "$name: the timeline" gn plot -q $name
done
# The outage in seconds that the first fault caused.
outage() { sql "$1/run.db" 'SELECT outage_ns / 1e9 FROM impact ORDER BY fault LIMIT 1'; }

timing has "etcd: the leader is killed" "$(cat etcd.said)" '^  5\.0 s  kill etcd[1-5] \(leader\), [0-9.]+ s +write '
timing within "etcd: the outage is an election" "$(outage etcd)" 0.5 10
timing has "etcd: no write is lost" "$(cat etcd.said)" '^acknowledged writes lost: 0 of [0-9]{3}$'
timing within "redis: writes are lost" "$(sql redis/run.db 'SELECT lost FROM durability')" 50 500
timing same "redis: the lost writes are those of a count by hand" \
	"$(sql redis/run.db 'SELECT value FROM lost_write' | sort | md5sum)" \
	"$(comm -23 <(sort redis/nodes/r1/tmp/set) <(sort redis/nodes/r2/tmp/set) | md5sum)"
timing has "redis: one master too many" "$(cat redis.said)" '^4 leaders instead of 3 at [0-9.]+ s for '
timing within "nats: the outage is an election" "$(outage nats)" 1 18
timing same "iot: traffic by protocol" \
	"$(sql iot/run.db "SELECT DISTINCT service FROM traffic WHERE service IN ('MQTT', 'CoAP', 'HTTP') ORDER BY 1" | xargs)" \
	"CoAP HTTP MQTT"
timing same "iot: a dead broker causes errors only over MQTT" \
	"$(sql iot/run.db 'SELECT DISTINCT name FROM impact JOIN client ON id = client WHERE fault = 2 AND errors > 1')" mqtt
finish
