#!/bin/bash
# SPDX-License-Identifier: MIT
# Planning a restart with a new address, and the refusal of each change that cannot work.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# write ENTRY [KEYS OF m] [KEYS OF other] [TOP-LEVEL KEY]
write() {
	cat >t.yaml <<-Y
		schedule: [{at: 1s, $1}]
		nodes:
		- {name: m, command: sleep 9, ${2:-}}
		- {name: other, command: sleep 9, ${3:-}}
		- {name: lan, kind: switch}
		links:
		- {between: [m, lan], a: {ip: 10.1.0.2/24}}
		- {between: [other, lan], a: {ip: 10.1.0.3/24}}
		${4:-}
	Y
}
# refused PATTERN: t.yaml has an error in its first line.
refused() { has "refused: $1" "$(gn validate t.yaml 2>&1)" "t.yaml:1:[0-9]+: .*$1"; }
move='restart: m, ip: 10.1.0.77'

write 'kill: m, for: 1s, wipe: true, ip: 10.1.0.77'
has "the plan changes the address at the restart" "$(gn plan t.yaml)" 'at 2s restart m: wipe, ip 10.1.0.77'
has "the simulator refuses the file" "$(gn sim t.yaml 2>&1)" 't.yaml:.*cannot simulate .*use gossipnet run'

write 'kill: m, ip: 10.1.0.77' && refused '"ip" applies when the program starts again; add the key "for"'
write 'kill: m, process: a, ip: 10.1.0.77' && refused 'remove the key "ip" or "process"'
for address in fd00::1 10.1.0.77/24 other; do
	write "restart: m, ip: '$address'" && refused 'needs an IPv4 address without a prefix length'
done
for address in 10.2.0.77 10.1.0.0 10.1.0.255; do
	write "restart: m, ip: $address" && refused "$address is not a host address in 10.1.0.0/24"
done
write 'restart: m, ip: 10.1.0.3' && refused '10.1.0.3 belongs to other'
write "$move}, {restart: other, ip: 10.1.0.77" && refused '10.1.0.77 belongs to m'
write 'restart: [m, other], ip: 10.1.0.77' && refused 'an address belongs to one node'
write 'restart: {random: [m, other]}, ip: 10.1.0.77' && refused 'use no selector'
write "$move" 'forwards: true' && refused 'only a host with one interface'
write "$move" '' 'dns: true' && refused 'the "dns" of other would not follow'
write "$move" '' 'hosts: {db: m}' && refused 'the "hosts" of other would not follow'
write "$move" '' 'routes: [{to: 10.9.0.0/16, via: 10.1.0.2}]' && refused 'the "routes" of other would not'
write "$move" '' '' 'lan: direct'
has "refused: lan: direct" "$(gn validate t.yaml 2>&1)" 'requires "lan: ethernet"'

printf '%s\n' "schedule: [{$move}]" 'nodes: [{name: m, command: sleep 9}]' 'network: {delay: 1ms}' >t.yaml
refused 'a new address requires a topology with links'
printf '%s\n' "schedule: [{$move}]" 'nodes: [{name: m}, {name: n}]' 'links: [{between: [m, n]}]' \
	'gossip: {protocol: push}' >t.yaml
refused 'its gossip peers identify it by the planned one'

# on_networks NETWORKS [KEYS OF a] [KEYS OF other]
on_networks() {
	printf '%s\n' "schedule: [{$move}]" "networks: {a: {subnet: 10.1.0.0/24, ${2:-}}, b: {}}" \
		"nodes: [{name: m, command: sleep 9, networks: $1}, {name: other, networks: [a], ${3:-}}]" >t.yaml
}
on_networks '[a]' && check "a node on one network is accepted" gn validate t.yaml
on_networks '[a, b]' && refused 'only a node on exactly one network'
on_networks '[a]' 'ipv6: true' && refused 'only a node on exactly one network, without IPv6'
on_networks '[b]' && refused 'give its network another "subnet"'
on_networks '[a]' 'gateway: 10.1.0.77' && refused '10.1.0.77 belongs to'
on_networks '[a]' '' 'hosts: {db: m}' && refused 'the "hosts" of other would not follow'
finish
