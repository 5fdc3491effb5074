#!/bin/bash
# SPDX-License-Identifier: MIT
# Streams as a protocol plugin sees them, in the simulator and live, and the settings that streams exclude.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
# build NAME SOURCE [SED]: compile a plugin from tests/plugin, edited by a sed script.
build() { sed "${3:-}" "$top/tests/plugin/$2.c" | cc -std=c11 -I"$top/include" -shared -fPIC -o "$1.so" -xc -; }
build streaming streaming || exit 1
cat >t.yaml <<'Y'
nodes: [{name: n, count: 3}, {name: s, kind: switch}]
links: [{between: [n, s]}]
gossip: {protocol: ./streaming.so}
events: [{at: 10ms, from: n2, size: 100k}]
until: informed
duration: 60s
Y

# refused DESCRIPTION PATTERN ARGS...
refused() {
	local said
	said=$(gn validate t.yaml "${@:3}" 2>&1)
	same "$1: exit status" $? 2
	has "$1" "$said" "$2"
}
able='use one of the protocols plumtree, flood, gossipsub$'
refused "push" "^t.yaml:4:37: protocol push sends events in datagrams, .* not 100k; reduce the size, or $able" \
	--set gossip.protocol=push
refused "piggybacking" "protocol swim sends events in datagrams" --set gossip.protocol=swim
for abi in 4 5; do # the fields of version 6 stand for whatever follows a shorter structure in memory
	build "abi$abi" streaming "s/= GN_PROTOCOL_ABI/= $abi/"
	refused "version $abi" "protocol streaming sends events in datagrams, .* add streams to the plugin .*$able" \
		--set "gossip.protocol=./abi$abi.so"
done
build named mongering 's/= GN_PROTOCOL_ABI/= 5/; s/"mongering"/"gossipsub"/; s/"counter"/"congestion_control"/'
has "an older plugin keeps the names that are now built in" \
	"$(gn plan t.yaml --set gossip.protocol=./named.so --set gossip.congestion_control=7 --set 'events=[{}]' 2>&1 |
		grep -E 'warning|^parameter')" '^parameter congestion_control 7$'
refused "rounds" 'uses TCP streams if an event is larger than 1k, .*"clock: periodic"' --set gossip.clock=rounds
refused "call_loss" 'no requests for "call_loss" to drop' --set 'nodes=[{name: n, count: 3}]' --set 'links=[]' \
	--set network.call_loss=1%
has "the plan names the streams" "$(gn plan t.yaml --set gossip.congestion_control=reno 2>&1)" ', streams reno$'
has "congestion_control without streams" \
	"$(gn validate t.yaml --set gossip.congestion_control=reno --set 'events=[{size: 1k}]' 2>&1)" \
	'"congestion_control" has no effect, because protocol streaming uses streams only if'

# try COMMAND: test the plugin with gossipnet sim or gossipnet run.
try() {
	local fault message said events
	gn "$1" t.yaml -q --no-report -o "$1"
	completed "$1" $?
	same "$1: informed" "$(sql "$1/run.db" 'SELECT informed FROM spread')" 3
	same "$1: messages by kind" "$(sql "$1/run.db" 'SELECT kind, sum(sent), sum(sent_bytes), sum(received),
		sum(canceled) FROM message_stat GROUP BY kind' | xargs)" "copy|2|$((2 * (102400 + 56)))|2|4 notice|2|80|2|0"
	while read -r fault message; do
		events='[{at: 10ms, from: n2, size: 2k}]'
		[ "$fault" != unasked ] || events=${events/2k/1k}
		said=$(gn "$1" t.yaml -q --no-report -o "$1-$fault" --set "gossip.fault=$fault" --set "events=$events" \
			--set duration=1s --set until=duration 2>&1 </dev/null)
		same "$1, $fault: exit status" $? 1
		has "$1, $fault" "$said" "(n2.*streaming|streaming.*n2).*$message"
	done <<-'E'
		itself used a stream to itself
		stranger used a stream to a member that does not exist
		unknown sent a copy of an event that it has not delivered
		kind sent a message of a kind that gn_protocol.message_kinds does not name
		empty sent an empty datagram
		large sent a datagram larger than GN_DATAGRAM_MAX
		backlog used a stream to a member that does not exist
		cancel used a stream to itself
		unasked used a stream although gn_cluster.streams is not set
	E
}
try sim
unshare -n true 2>/dev/null || unshare -rn true 2>/dev/null || skip "needs network namespaces"
try run
finish
