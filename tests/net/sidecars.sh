#!/bin/bash
# SPDX-License-Identifier: MIT
# Sidecars share the network and the network faults of their host, in Compose files and in topologies.
# shellcheck source=tests/lib.sh disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work" && mkdir -m 777 "$work/shop" && cd "$work/shop" || exit 1
export XDG_CACHE_HOME=$work/cache
/usr/bin/python3 "$top/tests/tools/make-image.py" --program getent image.tar >/dev/null
# passes DESCRIPTION DIRECTORY COMMAND...: the run completes, and all its commands pass.
passes() {
	"${@:3}" -q --no-report -o "$2"
	completed "$1" $?
	same "... with all its commands" \
		"$(sql "$2/run.db" "SELECT text, output FROM command WHERE outcome != 'passed'" 2>&1)" ""
}

cat >compose.yaml <<'EOF'
x-base: &base {image: "docker-archive:image.tar", command: sleep 999}
services:
  agent: {<<: *base, network_mode: "service:proxy"}
  app: {<<: *base, hostname: front, command: "httpd -f -h /etc -p 127.0.0.1:81"}
  proxy: {<<: *base, network_mode: "service:app", command: httpd -f -h /etc}
  visitor: *base
x-gossipnet:
  duration: 10m
  until: done
  schedule:
    - {node: agent, run: "wget -qO- 127.0.0.1:81/hostname && test -e /sys/class/net/eth0", within: 1m}
    - &served {node: visitor, run: wget -qO- app/hostname | grep -x front, within: 1m}
    - {node: visitor, run: getent hosts proxy, expect: fail}
    - {node: proxy, run: "set -- $$(getent hosts visitor); getent hosts $$1 | grep visitor.shop_default"}
    - {kill: app}
    - *served
    - {partition: [[agent]]}
    - {node: visitor, run: wget -qO- app/hostname, timeout: 300ms, expect: fail}
    - {heal: true}
    - *served
    - {power-off: proxy}
    - {node: visitor, run: wget -qO- app/hostname, timeout: 300ms, expect: fail}
    - {power-on: app}
    - *served
EOF
passes "a Compose project" root gn run compose.yaml
same "a loss of power hits the host first, and all its sidecars" \
	"$(sql root/run.db "SELECT target FROM action WHERE what = 'power-off' ORDER BY rowid" | xargs)" "app agent proxy"
passes "an ordinary user, with regions" user as_user 65536 gossipnet run compose.yaml --regions frankfurt,zurich
same "sidecars are in the region of their host" \
	"$(sql user/run.db "SELECT name FROM node WHERE region = 'frankfurt' AND kind = 'host'" | xargs)" "agent app proxy"

cat >pairs.yaml <<'EOF'
network: {delay: 1ms}
duration: 10m
until: done
nodes:
  - {name: side, count: 2, sidecar_of: n, command: "exec busybox httpd -f -h /etc -p $IP:80"}
  - {name: n, count: 2}
schedule:
  - {node: side1, run: busybox wget -qO- n2/hostname | grep -x n2, within: 1m}
  - {power-off: side2, lose: writes}
  - {power-on: n2}
  - {node: n1, run: busybox wget -qO- n2/hostname, within: 1m}
  - {set: [side1, side2], loss: 100%}
  - {node: n1, run: busybox wget -qO- n2/hostname, timeout: 300ms, expect: fail}
EOF
passes "groups of plain programs are paired" pairs gn run pairs.yaml

while IFS='|' read -r keys rest message; do
	echo "{nodes: [{name: a}, {name: n, count: 2}, {name: s, $keys}], $rest}" >bad.yaml
	has "refused: $message" "$(gn plan bad.yaml 2>&1)" "^bad.yaml:1:[0-9]+: .*$message"
done <<'EOF'
sidecar_of: a|network: {}|must be a host with a "command"
sidecar_of: s, command: x|network: {}|form a cycle
sidecar_of: n, command: x|network: {}|n has 2 nodes
sidecar_of: a, command: x, ports: [80]|network: {}|cannot have the key "ports"
sidecar_of: a, command: x|links: [{between: [s, n]}]|has no links of its own
sidecar_of: a, command: x|network: {}, schedule: [{cut: [a, s]}]|separates nothing
sidecar_of: a, command: x|network: {}, gossip: {on: [s, n]}|cannot gossip
EOF
finish
