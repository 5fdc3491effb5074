#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet hunt with live runs, as an ordinary user: failures that repeat, that are chance, or that are slow.
. "$(dirname "$0")/../lib.sh"
need_root
need_live
chmod 777 "$work"
cd "$work" || exit 1
mkdir -m 777 marks
marks=(--set "nodes.n.writable=$work/marks") # what one run leaves for the next
as_user 0 true

# n2 disagrees with n1 until the command $LATE ends.
cat >late.yaml <<'EOF'
duration: 2s
resource_interval: 0s
nodes:
  - {name: n, count: 2, start: 100ms, environment: {LATE: sleep 6}, state: {output: 'is (\w+)'},
     command: 'echo is $NAME; [ $NAME = n1 ] || eval "$LATE"; echo is n1; exec sleep 99'}
network: {}
EOF
# hunt_late DIRECTORY OPTION...: set $out and $status. Only a valid run shows a failure to recover, so begin
# again if a stall of the machine has made the first run invalid.
hunt_late() {
	for _ in 1 2 3 4 5; do
		rm -rf "$1" "marks/$1"
		out=$(as_user 0 gossipnet hunt late.yaml --runs 1 -o "$@" 2>&1)
		status=$?
		[ "$(sql "$1/hunt.db" 'SELECT status FROM trial ORDER BY rowid LIMIT 1')" = 1 ] || break
	done
}
slow_recovery() {
	hunt_late slow
	has "a slow recovery is no failure" "$out" '^ +1 +0 +0  all members agree'
	has "but is mentioned" "$out" '^1 recovery took longer'
	same "the same run has waited for it" \
		"$(sql slow/hunt.db 'SELECT count(*), extended_ns BETWEEN 3e9 AND 14e9 FROM trial WHERE held')" '1|1'
}
rare_hang() {
	hunt_late hang --cores 10 "${marks[@]}" --set 'nodes.n.environment.LATE=mkdir marks/hang && sleep 99'
	has "a hang that does not repeat is unconfirmed" "$status $(tail -1 <<<"$out")" '^1 .*agree.*is unconfirmed$'
	has "its file is saved" "$(cat hang/unconfirmed.yaml)" '^# Found: .*"n2" at n2'
	same "with the run that hung" \
		"$(sql hang/unconfirmed/run.db "SELECT outcome FROM grade WHERE title LIKE '%agree%'")" failed
	has "whose witness is the last state" "$(cat hang/unconfirmed/explanation.txt)" '^>.* n2 +state is n2 from now on'
	has "JUnit has it as an error" "$(cat hang/junit.xml)" '<error message="[^"]*unconfirmed">run 1 of 1 broke'
}
# The second run kills n, and still waits for it when the time is up.
hang_at_the_limit() {
	echo '{duration: 1s, network: {}, hunt: {kinds: [kill], after: 100ms, shortest: 100ms},
		nodes: [{name: n, command: mkdir /tmp/ran && echo up; exec sleep 99, ready: {output: up}}]}' >wedge.yaml
	for _ in 1 2 3; do
		out=$(as_user 0 gossipnet hunt wedge.yaml --for 8s --runs 2 --cores 2 --fresh 2>&1)
		status=$?
		grep -q invalid <<<"$out" || break
	done
	same "a hunt waits for a run that hangs at its time limit" "$status" 1
	has "and reports the program that never became ready" "$out" '^found: the program of n is not ready'
}
in_background hang_at_the_limit
in_background slow_recovery
in_background rare_hang

# The program crashes at every restart. Once that is known, one run without a restart crashes by chance.
# A crash ends a run, so the long quiet period, which a busy machine needs for the restart, costs little.
cat >once.yaml <<'EOF'
duration: 5s
nodes:
  - name: n
    ready: {output: up, timeout: 60s}
    command: >-
      mkdir /var/lib/lock || exit 1; cd marks; echo up; sleep 4;
      [ -e known ] && mkdir chance && exit 1; exec sleep 60
  - {name: other}
network: {delay: 1ms}
hunt: {kinds: [kill], max_faults: 1, after: 300ms, shortest: 100ms, longest: 100ms, quiet: 4500ms}
EOF
hunt=(gossipnet hunt once.yaml --findings 1 --runs 2 --cores 10 "${marks[@]}")
exec_as_user 0 "${hunt[@]}" 2>log &
await grep -q '^gossipnet: found: ' log
{ kill -KILL $! && wait $!; } 2>/dev/null
has "a failure is printed at once" "$(cat log)" '^gossipnet:   - \{at: [0-9]+ms, kill: n, for: 100ms\}'
check "and saved" grep -q 'kill: n' results/once/hunt/unfinished.yaml
touch marks/known
out=$(as_user 0 "${hunt[@]}" 2>&1)
status=$?
has "a killed hunt resumes" "$out" 'resuming the hunt'
has "the hunt says why it is live" "$out" 'hunting with live runs: .'
same "the hunt has a finding" $status 3
has "the crash needs one kill, despite the one by chance" "$out" '^  - \{at: [0-9]+m?s, kill: n, for: [0-9]+ms\}'
has "it is repeated" "$out" '^it fails in 10 of 10 repeats: results/once/hunt/crash.yaml$'
same "only one result is kept" "$(cd results/once/hunt && echo ./*/ ./*.yaml crash/report.html*)" \
	"./baseline/ ./crash/ ./crash.yaml crash/report.html"
has "it describes itself" "$(cat results/once/hunt/crash/README)" '^Replay: gossipnet run crash.yaml$'
has "and explains the crash" "$(cat results/once/hunt/crash/explanation.txt)" '^\+ .* output +n +mkdir: '
check "with a capture" test -s results/once/hunt/crash/packets.pcapng
has "and identifies the programs" "$(cat results/once/hunt/crash/SHA256SUMS)" "^$(sha256sum "$(realpath /bin/sh)")$"
as_user 0 gossipnet run results/once/hunt/crash/crash.yaml -q 2>/dev/null
same "gossipnet run fails with that file" $? 1
has "a retest knows the rate of the repeats" "$(as_user 0 gossipnet retest results/once/hunt/crash --runs 1 2>&1)" \
	'^the broken program failed in 10 of 10$'

out=$(as_user 0 gossipnet hunt once.yaml --set 'nodes.n.command=exit 1' -o broken 2>&1)
has "a program that does not start is an error, not a finding" "$? $(tail -1 <<<"$out")" '^1 .*even without faults'

# The store applies writes that it refuses once it has been restarted.
install -m 755 "$top/tests/tools/mock_store.py" .
cat >relapse.yaml <<'EOF'
duration: 3s
nodes:
  - {name: s, command: exec ./mock_store.py $(mkdir /var/lib/once || echo lie), ready: {output: ready, timeout: 60s}}
  - {name: c}
network: {}
clients:
  - {name: bag, node: c, target: s, model: set, rate: 20, timeout: 60s, final: {timeout: 1ms},
     read: {http: "http://$TARGET/all/$KEY", value: {json: /values/*}},
     add: {http: "http://$TARGET/add/$KEY/$VALUE", failed: 503}}
hunt: {kinds: [kill], ignore: [lost, served], max_faults: 1, after: 100ms, shortest: 100ms, longest: 100ms}
EOF
wrong_read() {
	out=$(as_user 0 gossipnet hunt relapse.yaml --runs 2 --findings 1 --cores 5 -o relapse 2>&1)
	has "a wrong read after a restart is a finding" "$out" '^found applied refused writes: '
	within "runs that only test for it are interrupted, and judge nothing else" \
		"$(sql relapse/hunt.db "SELECT count(*) FROM trial WHERE broken AND NOT held")" 1 99
	has "the saved run is complete" \
		"$(sql relapse/refused-but-applied/run.db "SELECT value FROM meta WHERE key = 'ended_by'")" '^(done|duration)$'
}
in_background wrong_read

# The store loses a write. The node has a user, so the file needs --trust.
# shellcheck disable=SC2016
lost_write() {
	echo '{duration: 1s, network: {}, hunt: {kinds: [kill], after: 100ms, shortest: 100ms},
		nodes: [{name: c}, {name: s, user: nobody, command: exec ./mock_store.py lose=2-2,
			 ready: {output: ready, timeout: 60s}}],
		clients: [{name: w, node: c, target: s, timeout: 60s, http: "http://$TARGET/add/k/$VALUE",
			   verify: {http: "http://$TARGET/all/k"}}]}' >loser.yaml
	out=$(gn hunt loser.yaml --trust --runs 1 --findings 1 --cores 4 -o loser 2>&1)
	has "a write that \"verify\" misses is a finding by default" "$out" '^found lost writes: '
	has "the command that replays it has --trust" "$(cat loser/*/README)" '^Replay: gossipnet run --trust '
}
in_background lost_write

# The store applies a write that it refuses. The client "flood" exceeds its limit, so every run is invalid.
cat >liar.yaml <<'EOF'
duration: 500ms
nodes: [{name: s, command: exec ./mock_store.py lie=2-2, ready: {output: ready, timeout: 60s}}, {name: c}, {name: far}]
links: [{between: [c, s]}, {between: [c, far], delay: 1s}]
clients:
  - {name: flood, node: c, target: far, rate: 1000, timeout: 600ms, tcp: {port: 80}}
  - {name: bag, node: c, target: s, model: set, timeout: 60s, final: {timeout: 1ms},
     read: {http: "http://$TARGET/all/$KEY", value: {json: /values/*}},
     add: {http: "http://$TARGET/add/$KEY/$VALUE", failed: 503}}
hunt: {kinds: [kill], ignore: [served, lost, ready], after: 100ms, shortest: 100ms, longest: 100ms, quiet: 100ms}
EOF
out=$(ulimit -n 300 && as_user 0 gossipnet hunt liar.yaml --runs 1 --cores 4 -o liar 2>&1)
has "wrong data is a finding by default, with a witness" "$out" '^found applied refused writes: .*1; c read the set .* had been refused'
same "even in an invalid run" "$(sql liar/refused-but-applied/run.db "SELECT value FROM meta WHERE key = 'verdict'")" invalid
same "which shows nothing else" "$(grep -E '^( +[0-9]+){3}  ' <<<"$out" | xargs)" \
	"0 0 1 no program crashes 0 0 1 no value is invented 0 1 0 no refused write is applied"
out=$(ulimit -n 300 && as_user 0 gossipnet hunt liar.yaml --runs 1 --findings 1 --cores 5 -o crasher \
	--set duration=60s --set 'nodes.far.command=sleep 0.5; exit 1' --set nodes.far.start=100ms 2>&1)
has "a crash counts in an invalid run too" "$? $(grep '^found' <<<"$out")" '^3 found: node far: .*status 1$'
same "and ends the run" "$(sql crasher/crash/run.db "SELECT (SELECT verdict FROM fidelity WHERE what = 'client_unsent'),
	value < 6e10 FROM meta WHERE key = 'ended_ns'")" 'invalid|1'
finish
