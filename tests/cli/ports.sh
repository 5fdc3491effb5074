#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests how the key `ports:` is planned. tests/net/ports.sh tests the forwarding.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
# mapping NODES: print the published ports of the plan, or the diagnostics.
mapping() {
	printf 'nodes: [%s, {name: s, kind: switch}]\nlinks: [{between: [n, s]}]\n' "$1" >t.yaml
	gn plan -q t.yaml 2>&1 | sed -n 's/^published //p; s/.*t\.yaml:1:[0-9]*: //p' | paste -sd ';'
}
plans() { same "$1" "$(mapping "{name: n, command: date, ports: $1}")" "$2"; }
refuses() { has "$1" "$(mapping "{name: n, command: date, ports: $1}")" "$2"; }

plans 80 "127.0.0.1:any -> n:80/tcp"
plans '[8080:80, "8080:53/UDP", "0:81/tcp"]' \
	"127.0.0.1:8080 -> n:80/tcp;127.0.0.1:8080 -> n:53/udp;127.0.0.1:any -> n:81/tcp"
plans '[7000-7005:80-85, 90-91]' "127.0.0.1:7000-7005 -> n:80-85/tcp;127.0.0.1:any -> n:90-91/tcp"
plans '["127.0.0.2:80:1", "127.0.0.1:80:2", "[::1]:80:3", "127.0.0.3::4"]' \
	"127.0.0.2:80 -> n:1/tcp;127.0.0.1:80 -> n:2/tcp;[::1]:80 -> n:3/tcp;127.0.0.3:any -> n:4/tcp"
plans '["0.0.0.0:80:80", "[::]:80:80"]' "127.0.0.1:80 -> n:80/tcp"
plans 192.0.2.1:80:80 "127.0.0.1:80 -> n:80/tcp"
has "a specific address draws a warning" "$(gn validate t.yaml 2>&1)" 't.yaml:1:.*on 127.0.0.1 and not on 192.0.2.1'
same "each node of a group takes the next ports" "$(mapping "{name: n, count: 2, ports: 7000-7009:80-81}")" \
	"127.0.0.1:7000-7001 -> n1:80-81/tcp;127.0.0.1:7002-7003 -> n2:80-81/tcp"
has "one port for a group" "$(mapping "{name: n, count: 3, ports: 80:80}")" 'needs 3 host ports.* has 1; write a range'
refuses '[80:80, "127.0.0.1:80:81"]' 'host port 80 already leads to port 80 of node n'
refuses 1-4097 'at most 4096 ports'
for wrong in 0 65536 4294967376 80: 5-4 5- -5 1--2 1-2-3 0-5:80 80/sctp 80/ http localhost:80:80 "8 0"; do
	refuses "\"$wrong\"" 'is not a TCP or UDP port to publish'
done
has "a switch" "$(mapping "{name: n}, {name: o, kind: switch, ports: 80}")" 'a switch has no address'
finish
