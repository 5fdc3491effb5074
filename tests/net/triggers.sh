#!/bin/bash
# SPDX-License-Identifier: MIT
# Schedule entries that wait for a trigger: as root, as an ordinary user, in a container and in the guest
# kernel; and their refusal where they cannot work.
# shellcheck disable=SC2016 # the programs' shells expand these variables
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1
chmod 777 .
rows() { sql "$1/run.db" "$2" | xargs; }

# ---- writes and syncs ----

# Each round appends to the log, syncs it, and then notes the result of the sync in another file.
writer='cd /var; [ -e log ] || for i in 1 2 3 4 5 6; do echo $i >>log; sync log; echo $i:$? >>noted; done; exec sleep 999'
calls() {
	cat <<-Y
		network: {}
		nodes: [{name: n, count: 4, start: 1ms, stop: {signal: KILL}, $1 command: [sh, -c, '${writer/\/var/$2}']}]
		schedule:
		- {at: 0s, when: {sync: log, node: n1, count: 4}, power-off: {triggered: true}, lose: writes, for: 10ms}
		- {sleep: 20ms}
		- {node: n1, run: cat $2/log}
		- {at: 0s, when: {sync: log, node: n2, count: 4}, kill: n2}
		- {node: n2, run: cat $2/log $2/noted}
		- {at: 0s, when: {write: $2/l*, node: n3, count: 3}, restart: n3}
		- {node: n3, run: cat $2/log $2/noted}
		- {at: 0s, when: {sync: /, node: n4, count: 5}, disk: sync-errors, node: n4}
		- {when: {write: noted, node: n4, count: 2}, pause: n4}
		- {node: n4, run: cat $2/noted}
	Y
}
calls "" /var/lib >programs.yaml
"$top/tests/tools/make-image.py" image.tar >/dev/null
calls "image: docker-archive:image.tar, container: {init: true}," /tmp >containers.yaml
held() {
	local name=$1 printed
	printed=$("${@:2}" --no-report -o "$name" 2>&1)
	completed "$name" $?
	has "$name: the commands pass" "$printed" '^4 of 4 commands passed'
	output() { rows "$name" "SELECT output FROM command WHERE id = $1"; }
	same "$name: the sync that a power loss hits makes nothing durable" "$(output 1)" "1 2 3"
	same "$name: the sync that a kill hits does not return" "$(output 2)" "1 2 3 4 1:0 2:0 3:0"
	same "$name: nor is a write executed" "$(output 3)" "1 2 1:0 2:0"
	has "$name: a disk fault applies to the call that fires it" "$(output 4)" '^1:0 2:0 3:0 4:0 5:1( 6:1)?$'
	same "$name: each firing is recorded" "$(rows "$name" "SELECT entry, node FROM firing ORDER BY 1")" \
		"1|1 4|2 6|3 8|4 9|4"
}
in_background held guest gn run --kernel uml programs.yaml
held root gn run programs.yaml
held user as_user 0 gossipnet run programs.yaml
held container as_user 65536 gossipnet run containers.yaml

# ---- output, states and acknowledgments ----

install -m 755 "$top/tests/tools/mock_store.py" .
cat >events.yaml <<'Y'
network: {}
until: done
nodes:
  - {name: quiet, command: echo tick; echo up; exec sleep 999, ready: {output: up, timeout: 60s}}
  - name: n
    count: 2
    start: 1ms
    state: {output: became (\w+)}
    command: |
      echo tick 1; echo became follower
      [ $NAME = n1 ] || { sleep 0.3; echo tick 2; echo became leader; }
      exec sleep 999
  - {name: s, command: exec ./mock_store.py, start: 1ms} # it answers only once the triggers are armed
  - {name: c}
clients: [{name: put, node: c, target: s, rate: 20, timeout: 10s, tcp: {port: 80}}]
schedule:
  - {at: 0s, when: {output: ^tick, count: 2}, cut: [{triggered: true}, c], for: 200ms}
  - {sleep: 100ms}
  - {pause: quiet, for: 1ms}
  - {at: 0s, when: {state: leader}, set: [n1, c], delay: 5ms}
  - {at: 0s, when: {acknowledged: put, count: 3}, pause: {triggered: true}, for: 300ms}
  - {at: 0s, when: {output: tick, node: n1, count: 2, within: 600ms}, kill: n1}
  - {when: {output: never, within: 10ms}, sleep: 0s}
  - {at: 0s, when: {acknowledged: put, within: 10s}, flush-arp: quiet, every: 700ms, repeat: 2}
checks: [{max_outage: 100s}]
Y
has "the plan shows a trigger" "$(gn plan events.yaml)" '^action at 0ns when \{state: leader\}: set: \[n1, c\], delay: 5ms$'
printed=$(gn run events.yaml -o events 2>&1)
same "the run ends with its schedule" "$(rows events "SELECT value FROM meta WHERE key = 'ended_by'")" "done"
same "events count per node, and only from the entry's time" \
	"$(rows events "SELECT entry, name FROM firing JOIN node ON id = node WHERE entry < 8 ORDER BY 1")" "1|n2 4|n2 5|s"
same "the firing has the time of the line" \
	"$(rows events "SELECT entry FROM firing JOIN output USING (t_ns) WHERE entry = 1 AND line = 'tick 2'")" 1
same "the triggering node is the target" "$(rows events "SELECT title FROM fault WHERE what = 'pause' AND title LIKE '%(%'")" \
	"pause s (triggered)"
since() { rows events "SELECT (a.t_ns - f.t_ns) / 1e6 FROM action a, firing f WHERE entry = $1 AND what || target LIKE '$2'"; }
lasts "for counts from the firing, ms" "$(since 1 'uncut%')" 200 290
lasts "the following entries wait for it, ms" "$(since 1 pausequiet)" 100 190
same "a trigger fires at the nth acknowledgment" "$(rows events "SELECT count(*) FROM request r, firing f
	WHERE entry = 5 AND outcome = 'ok' AND r.t_ns + latency_ns <= f.t_ns")" 3
same "each repetition waits again" \
	"$(rows events "SELECT armed_ns FROM firing WHERE entry = 8 UNION SELECT t_ns FROM no_effect WHERE entry = 8 AND missed")" \
	"0 700000000"
same "a trigger that never fires is a missed action" \
	"$(rows events "SELECT entry, what, missed FROM no_effect WHERE entry IN (6, 7)")" "6|kill|1 7|sleep|1"
# On a busy machine, n1 may print its line only after the wait.
seen=$(rows events "SELECT ': only 1 of 2 events' FROM output JOIN node ON id = node
	WHERE name = 'n1' AND line = 'tick 1' AND t_ns < 2e8")
has "the summary says how far it got" "$printed" "kill: n1 at .* had no effect: .*did not fire$seen"
same "and no check passes" "$(rows events "SELECT count(*), sum(passed IS 1) FROM grade")" "1|0"

cat >last.yaml <<'Y'
network: {}
nodes: [{name: n, count: 8, start: 1ms, command: sleep 0.$INDEX; echo bye; exec sleep 999}]
schedule:
Y
for i in {1..8}; do echo "  - {at: 0s, when: {output: bye, node: n$i}, kill: n$i}"; done >>last.yaml
gn run last.yaml -q -o last 2>/dev/null
same "the line that triggers a kill is kept" "$(rows last "SELECT count(*) FROM output WHERE line = 'bye'")" 8

cat >late.yaml <<'Y'
network: {}
duration: 200ms
nodes: [{name: n, count: 2, command: exec sleep 999}]
schedule: [{when: {sync: /}, kill: n1}, {kill: n2}]
Y
gn run late.yaml -q -o late 2>/dev/null
completed "a run that ends during the wait" $?
same "executes neither entry" "$(rows late "SELECT count(*) FROM action; SELECT entry, missed FROM no_effect")" "0 1|1 2|1"

# ---- refusals ----

# refused ENTRY PATTERN [COMMAND...]
refused() {
	echo "{network: {}, gossip: {on: g}, nodes: [{name: n, command: date}, {name: g, count: 2}], schedule: [{$1}]}" >bad.yaml
	[ $# -gt 2 ] || set -- "$@" validate
	printed=$(gn "${@:3}" bad.yaml 2>&1)
	has "refused: $1" "$?: $printed" "^[12]: .*bad.yaml:1:.*$2"
}
refused "when: {count: 2}, kill: n" "needs exactly one of the keys"
refused "when: {output: a, sync: b}, kill: n" "needs exactly one of the keys"
refused "when: {output: (}, kill: n" "output: "
refused "when: {sync: ''}, kill: n" "or / for all files"
refused "when: {write: a, node: g}, kill: n" "g cannot fire this trigger"
refused "when: {write: a, node: {random: n}}, kill: n" "node"
refused "when: {state: leader}, kill: n" "no node can fire this trigger"
refused "when: {acknowledged: c}, kill: n" 'no client "c"'
refused "when: {output: a}, run: date, node: n" "sleep: 0s"
refused "kill: {triggered: true}" 'add the key "when"'
refused "when: {output: a}, kill: {triggered: true, count: 2}" "exactly one node"
refused "when: {output: a}, kill: n" "cannot simulate .*; use gossipnet run" sim
refused "when: {output: a}, kill: n" "cannot act across machines" plan --on a,b
finish
