#!/bin/bash
# SPDX-License-Identifier: MIT
# The key `clients`: its plan, overrides, and the refusal of bad clients with their place.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

topology() {
	printf '%s\n' 'nodes: [{name: s, count: 2, command: sleep 9}, {name: c}, {name: idle, count: 2}, {name: lan, kind: switch}]' \
		'links: [{between: [s, lan]}, {between: [c, lan]}, {between: [idle, lan]}]' 'clients:' "  - {$1}" >t.yaml
}
# refused CLIENT MESSAGE: exactly one error, in the client's line.
refused() {
	topology "$1"
	said=$(gn run t.yaml -o out 2>&1)
	has "refused: $2" "$? $(wc -l <<<"$said") $said" "^2 1 .*t.yaml:4:[0-9]+: .*$2"
}
k='name: k, node: c'
refused "$k" 'needs one of the keys http, tcp, udp, command, driver, sql and api'
refused "$k, http: 'http://s1', command: date" '"http" and "command" exclude each other'
refused "$k, http: 'file:///a'" 'must begin with http:// or https://'
refused "$k, http: 'http://s1/a b'" 'contains white space'
refused "$k, http: 'http:///a'" 'no valid host'
refused "$k, http: 'http://s1:65536/'" 'port must be a number'
refused "$k, http: 'http://s3/'" 'unknown host "s3"'
refused "$k, http: 'http://lan/'" 'lan has no address'
refused "$k, "'http: "http://$SERVER/"' 'unknown variable "\$SERVER"'
refused "$k, "'http: "http://$TARGET/"' 'add the key "target"'
refused "$k, tcp: {port: 1}" 'add the key "target"'
refused "$k, "'target: s, command: "echo ${TARGET}"' 'without braces'
refused "$k, target: s, http: 'http://s1/'" 'does not use the target'
refused "$k, target: s2, http: 'http://s1/'" 'does not use the target'
refused "$k, target: s9, tcp: {port: 1}" 'unknown node "s9"'
refused "$k, target: lan, tcp: {port: 1}" 'lan is a switch'
refused "$k, target: [], command: date" 'target is empty'
refused "$k, http: {url: 'http://s1', status: 2xx}" 'status must be a code'
refused "$k, http: {url: 'http://s1', method: 'GET /'}" 'method must be a word'
refused "$k, "'http: {url: "http://s1", headers: {A: "b\nC: d"}}' 'invalid header field'
refused "$k, command: date, expect: '('" 'expect is not a valid regular expression'
refused "$k, tcp: {host: s1, port: 1, end: '['}" 'end is not a valid regular expression'
refused "$k, "'tcp: {host: s1, port: 1, send: "SET a 1\r\nWAIT 1 0\r\n", end: resp}' 'send has several commands'
refused "$k, tcp: {host: s1, port: 1, send: 'PING\\r\\n', end: resp}" 'ends with a line break'
u="$k, udp: {host: s1, port: 1, send:"
refused "$u {hex: e3 0}}" 'hex must consist of pairs .* not "0"'
refused "$u {hex: e3 \$VALUES}}" 'not "\$VALUES"'
refused "$u {hex: e3 \$KEY}}" 'unknown variable "\$KEY"'
refused "$u {hex: $(printf %0130002d 0)}}" 'send is longer than 65000 bytes'
refused "$u {}}" 'requires the key "hex"'
refused "$u \"\\0\"}" 'NUL; .*\{hex: '
refused "$u !!binary 4wH/}" 'not supported; .*\{hex: '
topology "$u \"é\\x01\"}, expect: \"é\\xE3\""
has "an escape that is two bytes draws a warning" "$(gn validate t.yaml 2>&1 | grep hex)" \
	'^[^;]*t.yaml:4:[0-9]+: .*expect: .* two bytes of UTF-8; .*\{hex: e3 01 ff\}$'
topology "$u \"é\\\\xe3\\x7f\\u00e3\"}, expect: '\\xe3'"
same "other strings draw none" "$(gn validate t.yaml 2>&1 | grep -c hex)" 0
topology "$k, http: 'http://app.localhost/'"
has "an alias that HTTP takes for the loopback address draws a warning" \
	"$(gn validate t.yaml --set 'nodes.c.hosts={app.localhost: s1}' 2>&1)" \
	't.yaml:4:[0-9]+: .*app.localhost stays in the client.s own node; write s1 in the URL'
refused "$k, command: date, rate: 1, every: 1s" '"rate" and "every" exclude each other'
refused "$k, command: date, rate: 0" 'rate must be from 0.001 to 20000'
refused "$k, command: date, start: 10s" 'would start at 10s, but the run ends at 10s'
refused "$k, command: date, start: 2s, until: 1s" 'but it ends at 1s'
refused "$k, api: true" 'c has no program'
refused "name: k, node: s, api: true, timeout: 1s" 'remove the key "timeout"'
topology "$k, command: date}"$'\n'"  - {$k, command: date"
has "refused: two clients of one name" "$(gn validate t.yaml 2>&1)" 't.yaml:5:[0-9]+: there is already a client "k"'
refused "$k, command: date, verify: {command: date}" 'put \$VALUE into the client'
refused "$k, "'udp: {host: s1, port: 1, send: $VALUE}, verify: {command: date}' 'would count as an acknowledged write'
w="$k, "'command: echo $VALUE'
refused "$w, verify: {}" 'verify needs one of the keys'
refused "$w, verify: {tcp: {host: s1, port: 1, send: a}, expect: b}" 'add "end: resp"'
refused "$w, verify: {udp: {host: s1, port: 1, send: a}}" 'give verify the key "expect"'
refused "$w, "'verify: {command: date, expect: $VALUE}' 'use "found"'
refused "$w, verify: {http: 'http://s1', found: a}" 'applies only if each value'
r='read: {http: "http://s1/$KEY", value: {json: /v}}' w='write: {http: "http://s1/$KEY/$VALUE"}' m="$k, model: register"
refused "$k, $r, $w" 'needs a model'
refused "$k, command: date, keys: 2" '"keys" applies only to a workload'
refused "$m" 'has no operation'
refused "$m, $r" 'no client of the history "register" has the operation "write"'
refused "$m, $w" 'has the operation "read"'
refused "$m, $r, $w, command: date" '"command" belongs to an operation'
refused "$m, $r, $w, verify: {command: date}" '"verify" is not needed'
refused "$m, $r, $w, add: {}" '"add" needs "model: set"'
refused "$k, model: set, $r, $w" '"write" needs "model: register"'
refused "$m, $r, write: {}" 'an operation needs one of the keys'
refused "$m, $r, ${w/\$KEY/a}" 'write must name its register'
refused "$m, $r, ${w/\$VALUE/a}" 'write must send the new value'
refused "$m, $r, ${w/KEY/KEY\$OLD}" 'write has no \$OLD'
refused "$m, ${r/KEY/KEY\$VALUE}, $w" 'read has no \$VALUE'
refused "$m, $r, "'write: {command: "put ${KEY} $VALUE"}' 'without braces'
refused "$m, $r, $w, ${w/write/cas}" 'put \$OLD into the request'
refused "$m, $r, $w, "'cas: {command: cas $KEY $OLD $VALUE}' 'must recognize a failed comparison'
refused "$m, "'cas: {command: cas $KEY $OLD $VALUE, rejected: no}' 'add the key "read" or "write"'
refused "$m, $r, "'write: {udp: {host: s1, port: 1, send: $KEY $VALUE}}' 'would take an error message for a success'
refused "$m, $w, "'read: {command: get $KEY}' 'would take an error message for a value'
refused "$m, $w, "'read: {tcp: {host: s1, port: 1, send: $KEY}, expect: a}' 'when a TCP reply is complete'
refused "$m, ${r/\/v/v}, $w" 'begins with a slash'
refused "$m, ${r/\/v/\/*}, $w" 'a register has one value'
refused "$k, model: set, $r, ${w/write/add}" 'a set has many values'
refused "$m, ${r/json/pattern: a, json}, $w" '"json" and "pattern" exclude each other'
refused "$m, $r, $w, final: {replicas: s}" 'read cannot address these replicas'
topology "$m, $r}"$'\n'"  - {name: l, node: c, model: register, keys: 2, $w"
has "refused: a history whose clients disagree" "$(gn validate t.yaml 2>&1)" 't.yaml:5:[0-9]+: the clients k and l share .* differ in "keys"'
topology "$m, $r}"$'\n'"  - {name: l, node: c, model: register, final: {}, $w"
has "refused: final without read" "$(gn validate t.yaml 2>&1)" 't.yaml:5:[0-9]+: only one client of a history has "final"'
topology "$m, $r, $w, spread: true"
has "spread with one node draws a warning" "$(gn validate t.yaml 2>&1)" '"spread" has no effect'
topology "$k, model: set, rate: 50, ${w/write/add}}"$'\n'"  - {name: l, node: idle, target: [s2, c], spread: true, model: set, rate: 50,
    "'add: {http: "http://$TARGET/$VALUE", failed: 503}, read: {command: get $TARGET, value: {pattern: (.+), decode: base64}}'
same "the plan of a workload" "$(gn plan t.yaml 2>&1 | grep -E '^(client l|read|add|final)')" \
	'add k weight 1: http "http://s1/$KEY/$VALUE"
client l in idle1,idle2 to s2,c spread every 20ms timeout 1s: set history set keys 1
read l weight 1: command "get $TARGET" pattern "(.+)" decode base64
add l weight 49: http "http://$TARGET/$VALUE" failed 503
final l in idle1 reads s1,s2,c timeout 10s'
refused "$k, command: echo \$VALUE, verify: {driver: all}" 'the client has no driver'
refused "$k, target: s, driver: ./d \$TARGET" 'a driver starts once'
refused "$k, driver: ./d, sql: SELECT 1" '"driver" and "sql" exclude each other'
refused "$k, sql: SELECT 1" 'has no target'
q="$k, target: s, sql:"
refused "$q ' ;'" 'sql is empty'
refused "$q SELECT '\$VALUE'" 'cannot stand within quotes'
refused "$q DO \$x\$ \$VALUE \$x\$" 'cannot stand within quotes'
refused "$q SELECT \$1" 'unknown variable "\$1"'
refused "$q SELECT \$KEY" 'unknown variable "\$KEY"'
refused "$q SELECT $(printf '$IP %.0s' {1..33})" 'too many variables'
refused "$q SELECT 1, postgres: {host: nowhere}" 'unknown host "nowhere"'
refused "$q SELECT 1, postgres: {connect: {dbname: a}}" 'connect cannot set dbname'
topology "$k, command: date, postgres: {port: 1}"
has "postgres without SQL draws a warning" "$(gn validate t.yaml 2>&1)" 't.yaml:4:[0-9]+: .*"postgres" has no effect'
topology "name: k, node: [c, idle], target: s, sql: SELECT 1"
has "the nodes share the server's connections" "$(gn plan t.yaml)" 'sql "SELECT 1" at \$TARGET:5432 connections 26$'
has "refused: the address of a DHCP client" \
	"$(gn validate "$top/topo/lab-dhcp.yaml" --set 'clients=[{name: k, node: pc1, target: pc2, command: ping $TARGET_IP}]' 2>&1)" \
	'pc2 has no static address'
check "nothing was built" [ ! -e out ]

topology "$k, "'target: [s2, s1], tcp: {port: 7, send: "SADD k $VALUE\r\n", end: resp}, verify: {command: [get, $TARGET]}'
same "the plan, with overrides" "$(gn plan t.yaml --set clients.k.rate=4 --set clients.verify.timeout=3s 2>&1 | grep -E '^(client|verify|member)')" \
	'client k in c to s2,s1 every 250ms timeout 1s: tcp "$TARGET:7" send "SADD k $VALUE\x0d\n" end "resp"
verify k all values timeout 3s: command "get $TARGET"'
has "validate counts the clients" "$(gn validate t.yaml)" ' 1 client$'
has "too many requests" "$(gn validate t.yaml --set duration=100m --set clients.rate=20000 2>&1)" 'the limit is 100000000'
printf '%s\n' 'nodes: [{name: n, count: 3}]' 'network: {}' 'clients: [{name: k, node: n1, command: date}]' >n.yaml
has "the simulator refuses clients" "$(gn sim n.yaml 2>&1)" 'n.yaml:3:1: cannot simulate clients'
finish
