#!/bin/bash
# SPDX-License-Identifier: MIT
# In each kind of topology, clients reach a server by its further names, and record it as their target.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .
install -m 755 "$tools/stalling_server" .

server='command: exec ./stalling_server 80, ready: {port: 80}'
lan='links: [{between: [s, lan]}, {between: [twin, lan]}, {between: [c, lan]}]'
# names RUN SECTION [NODE]
names() {
	cat >"$1.yaml" <<-Y
		duration: 500ms
		$2
		nodes: [{name: s, hostname: box, domainname: example.test, aliases: shop.test, $server,
		    state: {http: "http://shop.test/echo/up", every: 50ms, timeout: 60s}},
		  {name: twin, count: 2, aliases: [both.test, t\$INDEX.test], $server}, {name: c, hosts: {db.test: s}}, ${3:-}]
		clients:
		  - {name: alias, $k, http: "http://SHOP.test/put/\$VALUE", verify: {http: "http://box/all"}}
		  - {name: hostname, $k, tcp: {host: box, port: 80}}
		  - {name: hosts, $k, udp: {host: db.test, port: 80, send: echo a}}
		  - {name: member, $k, http: "http://t2.test/echo/a"}
		  - {name: shared, $k, http: "http://both.test/echo/a"}
		  - {name: set, $k, model: set, add: {http: "http://t1.test/put/\$VALUE"}, final: {timeout: 1ms},
		     read: {http: "http://t1.test/all", value: {pattern: 'gn\w+'}, expect: ''}}
	Y
	gn run "$1.yaml" -q --no-report -o "$1" 2>/dev/null
	completed "$1" $?
	same "$1: the targets" "$(sql "$1/run.db" "SELECT DISTINCT client.name || ':' || outcome || ':' || ifnull(node.name, '-')
		FROM request JOIN client ON client.id = client LEFT JOIN node ON node.id = target ORDER BY 1" | xargs)" \
		'alias:ok:s hostname:ok:s hosts:ok:s member:ok:twin2 set:ok:twin1 shared:ok:-'
	same "$1: the read-back" "$(sql "$1/run.db" 'SELECT lost FROM durability')" 0
	same "$1: the state" "$(sql "$1/run.db" "SELECT count(*) FROM state WHERE value = 'up'")" 1
}
k='node: c, timeout: 60s'
in_background names mesh 'network: {delay: 1ms}'
in_background names switched "$lan" '{name: lan, kind: switch}'
in_background names ethernet "$lan"$'\nlan: ethernet' '{name: lan, kind: switch}'
in_background names networks 'networks: [default]'
finish
