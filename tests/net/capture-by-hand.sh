#!/bin/bash
# SPDX-License-Identifier: MIT
# `gossipnet capture`: packets of a network that runs, in a file or a pipe, however it is ended.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
command -v tshark >/dev/null || skip "needs tshark"
cat >"$work/net.yaml" <<'Y'
duration: 10m
nodes: [{name: n, count: 3}, {name: lan-1, kind: switch}]
links: [{between: [n, lan-1]}]
gossip: {period: 50ms}
Y
# holds FILE PACKETS: at least so many.
holds() { [ "$(tcpdump -nqr - <"$1" | wc -l)" -ge "$2" ]; } 2>/dev/null
# ended_by SIGNAL PACKETS FILE ARGUMENTS...: capture, until so many have come into that file.
ended_by() {
	env --default-signal=INT "$GN" capture "${@:4}" &
	await holds "$3" "$2"
	kill -s "$1" $!
	wait $!
}
shown() { tshark -n -r "$1" "${@:2}" 2>"$work/complaints"; }
is_whole() { capinfos -c "$1" >/dev/null 2>&1; }
# Interfaces on which packets left: "n1 lan-1".
senders() { shown "$1" -T fields -e frame.interface_name | sed 's/:.*//' | sort -u | xargs; }

# capture_in KERNEL OPTIONS..: all of it in a network there.
capture_in() {
	echo "# kernel $1"
	rm -f "$work"/{piped,switch,killed,last}
	"$GN" run "$work/net.yaml" --kernel "$1" -q -o "$work/$1" "${@:2}" 2>/dev/null &
	local run=$!
	wait_for_node "$work/$1" n1 || return
	gn capture "$work/$1" n1 --count 30 -o "$work/node" udp and src host n1 2>"$work/said"
	same "so many and no more: exit status" $? 0
	same "packets of the file" "$(shown "$work/node" | wc -l)" 30
	has "and of what it says" "$(cat "$work/said")" '^gossipnet: 30 packets captured$'
	has "a mistake in the filter" "$(gn capture "$work/$1" n1 -o "$work/node" no filter 2>&1)" 'filter: '
	same "costs no earlier capture" "$(shown "$work/node" | wc -l)" 30
	same "senders that the filter takes" "$(shown "$work/node" -T fields -e ip.src | sort -u | wc -l)" 1
	ended_by INT 100 "$work/piped" "$work/$1" n2,lan-1 -q -o - | tee "$work/piped" |
		tshark -n -r - -T fields -e frame.comment >"$work/pipe" 2>/dev/null
	within "packets through a pipe, of a link" "$(wc -l <"$work/pipe")" 20 1000
	ended_by INT 100 "$work/switch" "$work/$1" lan-1 -q -o "$work/switch"
	same "Ctrl-C: exit status" $? 0
	same "both directions of all of a switch's links" "$(senders "$work/switch")" "lan-1 n1 n2 n3"
	ended_by KILL 10 "$work/killed" "$work/$1" n1 -q -o "$work/killed" 2>/dev/null
	check "killed in the middle, the file is whole" is_whole "$work/killed"
	within "and has packets" "$(shown "$work/killed" | wc -l)" 10 1000
	gn capture "$work/$1" n3 -o "$work/last" 2>"$work/said" &
	local last=$!
	await holds "$work/last" 1
	kill "$run"
	wait "$last"
	same "the run ends: exit status" $? 0
	has "which is said" "$(cat "$work/said")" 'the network has stopped'
	check "and the file is whole" is_whole "$work/last"
	wait "$run"
}
capture_in host
has "a filter that is none" "$(gn capture "$work/host" n1 2>&1)" 'is not running'
capture_in uml --set links.n-lan-1.loss=30%
within "% lost, of a link with 30 %" "$(awk '/lost/ { n++ } END { print 100 * n / NR }' "$work/pipe")" 5 60
finish
