#!/bin/bash
# SPDX-License-Identifier: MIT
# A live hunt fits its faults to a slow cluster, and says what its limits have kept it from showing.
. "$(dirname "$0")/../lib.sh"
need_root
need_live
chmod 777 "$work"
cd "$work" || exit 1
mkdir -m 777 marks
as_user 0 true

# An election takes 2 to 4 s, and the file leaves 2 s for faults.
install -m 644 "$top"/tests/planted/{planted.py,store.py,store.yaml} .
grep -v '^    state:' store.yaml >stateless.yaml
slow=(--set duration=3s --set nodes.n.environment.SCALE=10)
correct=(--set nodes.n.environment.FIXED=true)

# summary DIRECTORY PATH: print a member of hunt.json.
summary() { sqlite3 :memory: "SELECT json_extract(CAST(readfile('$1/hunt.json') AS TEXT), '$.$2')"; }

first_sighting() {
	local hunt=(gossipnet hunt store.yaml "${slow[@]}" --set hunt.kinds=cut --set hunt.max_faults=1 --runs 9 -o stale)
	exec_as_user 0 "${hunt[@]}" 2>stale.log &
	until grep -qs '^gossipnet: found: ' stale.log || ! kill -0 $!; do sleep 0.1; done
	{ kill -KILL $! && wait $!; } 2>/dev/null
	has "a stale read that needs a slow failover is found" "$(cat stale/unfinished/README)" 'broke "linearizable"'
	check "its first sighting has a report" test -s stale/unfinished/report.html
	same "and a passing run without faults" \
		"$(sql stale/unfinished/baseline/run.db 'SELECT count(*), (SELECT count(*) FROM anomaly) FROM fault')" '0|0'
	out=$(as_user 0 "${hunt[@]}" --for 1s 2>&1)
	has "it is a finding without time for repeats" "$? $(grep ^report <<<"$out")" '^3 report: stale/unfinished/report.html'
}

short_budget() {
	out=$(as_user 0 gossipnet hunt stateless.yaml "${slow[@]}" "${correct[@]}" --runs 3 -o short 2>/dev/null)
	has "a short budget is inconclusive, but no failure" "$? $(head -1 <<<"$out")" \
		'^0 inconclusive: [0-9]+ of [0-9]+ opening scenarios are not judged .* --for [0-9]+m --runs [0-9]+$'
	within "the clients show the failover of a cluster without states" "$(summary short measured.failover_ns)" 1.8e9 20e9
	same "hunt.json has that line" "inconclusive: $(summary short inconclusive)" "$(head -1 <<<"$out")"
	has "and so has JUnit" "$(cat short/junit.xml)" '<skipped message="[0-9]+ of'
}

short_faults() {
	out=$(as_user 0 gossipnet hunt store.yaml "${slow[@]}" --set hunt.longest=500ms --runs 3 -o brief 2>/dev/null)
	has "faults that end before a failover fail the hunt" "$? $(head -1 <<<"$out")" \
		'^1 inconclusive: a failover takes .* limits the faults to 500.* ms; .*hunt.longest'
}

# While marks/stall exists, the client exceeds its limit of connections, and the run is invalid.
invalid_opening() {
	echo '{duration: 1s, network: {}, hunt: {kinds: [pause], ignore: [served]},
		nodes: [{name: c}, {name: n, command: test -e marks/stall && exec nc -lk 80; exec sleep 999}],
		clients: [{name: flood, node: c, target: n, rate: 1000, timeout: 600ms, tcp: {port: 80, send: x}}]}' >flood.yaml
	local hunt=(gossipnet hunt flood.yaml --for 5m -o flood)
	touch marks/stall
	ulimit -n 300
	has "a hunt says why an opening is not judged" "$(as_user 0 "${hunt[@]}" --runs 4 2>/dev/null | head -1)" \
		'not judged \(pause the leader\); 4 of 4 runs were invalid .*unable to send'
	rm marks/stall
	as_user 0 "${hunt[@]}" --runs 20 >/dev/null 2>&1
	same "the opening stays queued until a run is valid" "$(summary flood 'openings[0].status')" judged
}

strict() {
	trap "" INT # as in the background of a script, where the probe must end too
	echo '{duration: 1s, network: {}, nodes: [{name: n, command: sleep 999}]}' >idle.yaml
	out=$(as_user 0 gossipnet hunt idle.yaml --for 2m --runs 3 --strict -q -o strict 2>&1)
	has "--strict makes a short budget a failure" "$? $out" '^1 .*the hunt is inconclusive: [0-9]+ of .* not judged'
}

# The program keeps all CPUs busy, and crashes if another run does so too.
own_load() {
	cat >greedy.yaml <<-'EOF'
		duration: 2s
		network: {}
		nodes:
		  - name: n
		    start: 10ms
		    command: |
		      exec 3<greedy.yaml; flock -s 3
		      for _ in $(seq $(($(nproc) * 2))); do timeout 0.8 sh -c 'while :; do :; done' & done; wait
		      flock -n 3 && flock -s 3 && exec sleep 999
		hunt: {kinds: [clock], openings: false}
	EOF
	# Without the kernel's pressure statistics, the load must cover a whole sampling window.
	grep -qs some /proc/pressure/cpu || sed -i 's/timeout 0.8/timeout 1.3/' greedy.yaml
	out=$(as_user 0 gossipnet hunt greedy.yaml --runs 3 --cores 4 -o greedy 2>&1)
	same "a failure that needs the hunt's own load is no finding" "$(summary greedy findings)" '[]'
	has "but is mentioned" "$out" '^not counted: . failures? that occurred only under the load'
}

own_load
for part in first_sighting short_budget short_faults invalid_opening strict; do
	in_background $part
done
finish
