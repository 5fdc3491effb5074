#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Tests that `gossipnet capture` writes a valid capture of a running network to a file or a pipe, however the
# capture ends.
. "$(dirname "$0")/../lib.sh"
need_root
command -v tshark >/dev/null || skip "needs tshark"
cat >"$work/net.yaml" <<'Y'
duration: 10m
nodes: [{name: n, count: 3}, {name: lan-1, kind: switch}]
links: [{between: [n, lan-1]}]
gossip: {period: 50ms}
Y
# holds FILE PACKETS: succeed if the capture file contains at least that many packets.
holds() { [ "$(tcpdump -nqr - <"$1" | wc -l)" -ge "$2" ]; } 2>/dev/null
# ended_by SIGNAL PACKETS FILE ARGUMENTS...: capture until FILE has that many packets, then send the signal.
ended_by() {
	env --default-signal=INT "$GN" capture "${@:4}" &
	await holds "$3" "$2"
	kill -s "$1" $!
	wait $!
}
shown() { tshark -n -r "$1" "${@:2}" 2>"$work/complaints"; }
is_readable() { capinfos -c "$1" >/dev/null 2>&1; }
# Print the nodes that sent the captured packets, such as "lan-1 n1".
senders() { shown "$1" -T fields -e frame.interface_name | sed 's/:.*//' | sort -u | xargs; }

# capture_in RESULT OPTIONS...: start a network with those options and run all capture cases against it.
capture_in() {
	echo "# $*"
	rm -f "$work"/{piped,switch,killed,last}
	"$GN" run "$work/net.yaml" -q -o "$work/$1" "${@:2}" 2>/dev/null &
	local run=$!
	wait_for_node "$work/$1" n1 || return
	gn capture "$work/$1" n1 --count 30 -o "$work/node" udp and src host n1 2>"$work/stderr"
	same "--count: exit status" $? 0
	same "--count: packets in the file" "$(shown "$work/node" | wc -l)" 30
	has "--count: packets reported" "$(cat "$work/stderr")" '^gossipnet: 30 packets captured$'
	has "an invalid filter is an error" "$(gn capture "$work/$1" n1 -o "$work/node" no filter 2>&1)" 'filter: '
	same "an invalid filter leaves the existing file intact" "$(shown "$work/node" | wc -l)" 30
	same "the filter selects one sender" "$(shown "$work/node" -T fields -e ip.src | sort -u | wc -l)" 1
	ended_by INT 100 "$work/piped" "$work/$1" n2,lan-1 -q -o - | tee "$work/piped" |
		tshark -n -r - -T fields -e frame.comment >"$work/pipe" 2>/dev/null
	within "packets of one link, through a pipe" "$(wc -l <"$work/pipe")" 20 1000
	ended_by INT 100 "$work/switch" "$work/$1" lan-1 -q -o "$work/switch"
	same "Ctrl-C: exit status" $? 0
	same "both directions of all of a switch's links" "$(senders "$work/switch")" "lan-1 n1 n2 n3"
	ended_by KILL 10 "$work/killed" "$work/$1" n1 -q -o "$work/killed" 2>/dev/null
	check "the file is valid after SIGKILL" is_readable "$work/killed"
	within "the file has packets after SIGKILL" "$(shown "$work/killed" | wc -l)" 10 1000
	gn capture "$work/$1" n3 -o "$work/last" 2>"$work/stderr" &
	local last=$!
	await holds "$work/last" 1
	kill "$run"
	wait "$last"
	same "the run ends: exit status" $? 0
	has "the run ends: message" "$(cat "$work/stderr")" 'the network has stopped'
	check "the run ends: the file is valid" is_readable "$work/last"
	wait "$run"
}
capture_in host --kernel host
has "capturing a finished run is an error" "$(gn capture "$work/host" n1 2>&1)" 'is not running'
capture_lossy() { # RESULT OPTIONS...
	capture_in "$@" --set links.n-lan-1.loss=30%
	within "% of packets marked as lost on a link with 30 % loss" "$(awk '/lost/ { n++ } END { print 100 * n / NR }' "$work/pipe")" 5 60
}
capture_lossy user --shaper user
need_guest
capture_lossy uml --kernel uml
finish
