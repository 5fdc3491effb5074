#!/bin/bash
# SPDX-License-Identifier: MIT
# Rolling upgrades, signals to single processes, and commands that see a node's processes: with programs and
# containers, as root and as an ordinary user.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit
chmod 777 .
as_user 65536 true
for version in 1 2 3; do
	"$top/tests/tools/make-image.py" --text "/version=v$version " --volume /data "v$version.tar" >/dev/null
done

# The program replaces its worker, and takes a moment to become ready and to drain.
cat >app.sh <<'EOF'
trap 'sleep 0.1; echo drained; exit' TERM
echo "start $1 $MODE $KEPT" $(cat /version "$DATA/seen" /tmp/scratch 2>/dev/null)
echo data >"$DATA/seen"
echo scratch >/tmp/scratch
tail -f /dev/null &
echo $! >/tmp/bystander
sleep 0.2
while :; do
	sleep 1000 &
	echo $! >/tmp/worker
	until grep -q sleep /proc/$!/comm; do :; done
	[ "$MODE" = broken ] || echo up
	wait $!
	echo $? >>/tmp/deaths
done 2>/dev/null
EOF
cat >nodes.yaml <<'EOF'
network: {delay: 1ms}
nodes:
  - {name: p, count: 2, command: [sh, app.sh, a], environment: {MODE: old, KEPT: kept, DATA: /run},
     ready: {output: ^up}, stop: {patience: 60s}}
  - {name: c, count: 2, image: "docker-archive:v1.tar", command: sh /app.sh a, files: {/app.sh: app.sh},
     environment: {MODE: old, KEPT: kept, DATA: /data}, ready: {output: ^up}, stop: {patience: 60s}}
EOF
cat nodes.yaml - >scheduled.yaml <<'EOF'
  - {name: plain, environment: {PEERS: {each: $NAME, of: p, join: +}}}
schedule:
  - {run: '[ $PEERS = p1+p2 ]', node: plain}
  - {run: sleep 999, node: [p1, c1], background: true, isolated: true}
  - {roll: [p2, p], command: [sh, app.sh, b], environment: {MODE: new}, settle: 0s}
  - {roll: c, image: "docker-archive:v2.tar", command: sh /app.sh $NAME, settle: 0s}
  - {run: 'kill -USR1 $(cat /tmp/worker)', node: [p1, c1]}
  - {kill: [p2, c2], process: sleep}
  - {signal: STOP, node: [p2, c2], process: "tail -f *"}
  - {signal: HUP, node: p1, process: absent}
  - {run: grep -x 138 /tmp/deaths, node: [p1, c1], within: 60s}
  - {run: 'grep -x 137 /tmp/deaths && grep stopped /proc/$(cat /tmp/bystander)/status', node: [p2, c2],
     within: 60s}
  - {signal: CONT, node: [p2, c2], process: tail}
  - {run: sleep 998, node: [p1, c1], timeout: 50ms, expect: fail}
  - {run: 'grep -x tail /proc/*/comm', node: [p1, c1], isolated: true, expect: fail}
  - {kill: [p1, c1]}
  - {run: grep v2 /version, node: c1}
EOF
cat nodes.yaml - >manual.yaml <<<'duration: 10min'

# lines RESULT PATTERN: what the programs whose names match have printed since time zero, in order.
lines() {
	sql "$1/run.db" "SELECT name || ' ' || line FROM output JOIN node ON node = node.id
		WHERE t_ns > 0 AND name GLOB '$2' ORDER BY t_ns" | paste -sd,
}

scheduled() {
	local who=$1 out
	out=$("${@:2}" run scheduled.yaml -o "$who" --no-report 2>&1)
	completed "$who: scheduled commands find the processes and the effects of signals" $?
	same "$who: no command fails" "$(sql "$who/run.db" "SELECT * FROM command WHERE outcome != 'passed'")" ""
	has "$who: a program drains only when the previous one is up again" "$(lines "$who" 'p*')" \
		'^p2 drained,p2 start b new kept data scratch,p2 up,p1 drained,p1 start b new kept data scratch,p1 up'
	has "$who: containers get the new image, and keep only their volumes" "$(lines "$who" '*')" \
		'p1 up,c1 drained,c1 start c1 old kept v2 data,c1 up,c2 drained,c2 start c2 old kept v2 data,c2 up'
	same "$who: each step is a fault" "$(sql "$who/run.db" "SELECT count(until_ns), min(title) FROM fault
		WHERE title LIKE 'roll%'")" "4|roll c1: step 1 of 2, docker-archive:v2.tar"
	has "$who: a pattern without a match draws a warning" "$out" 'no process matches'
}

manual() {
	local who=$1 run=$work/$1-manual node pid
	shift
	"$@" run manual.yaml -o "$run" --no-report >"$run.log" 2>&1 &
	await shows 'nothing done.*no process matches' "$@" fault "$run" kill p1 'process=*absent*'
	for node in p1 c1; do
		same "$who: exec in $node can use a pid file" \
			"$("$@" exec "$run" "$node" -- sh -c 'cat /proc/$(cat /tmp/bystander)/comm; exit 7'; echo $?)" \
			$'tail\n7'
	done
	same "$who: exec --isolated cannot" "$("$@" exec --isolated "$run" c1 -- pidof tail)" ""
	"$@" exec "$run" p1 -- sh -c 'sleep 997 >/dev/null 2>&1 &'
	check "$who: a manual upgrade" "$@" fault "$run" roll c image=docker-archive:v3.tar settle=0s
	same "$who: it has ended when the command returns" "$("$@" exec "$run" c2 -- cat /version)" "v3 "
	has "$who: a crash stops a roll" "$("$@" fault "$run" roll p 'command=exit 1' 2>&1 || echo "$?")" \
		'the roll stopped at node p1 \(step 1 of 2\)'
	check "$who: another roll repairs the node" "$@" fault "$run" roll p1 'command=[sh, app.sh]' settle=0s
	pid=$("$@" ls | awk -v run="$run" '$NF == run { print $2 }')
	kill -INT "$pid"
	wait $!
	same "$who: the second node was spared" "$(sql "$run/run.db" "SELECT count(*) FROM action WHERE target = 'p2'")" 0
}

# The first command runs until its node's program has been killed and has started again.
apart() {
	cat >apart.yaml <<-'EOF'
		network: {delay: 1ms}
		nodes: [{name: p, count: 2, command: "echo >>/tmp/starts; echo up; exec sleep 1000", ready: {output: up}}]
		schedule:
		  - {at: 500ms, kill: p1, for: 100ms}
		  - {at: 0s, node: p1, run: "until [ $(wc -l </tmp/starts) = 2 ]; do sleep 0.1; done"}
		  - {node: p2, run: pgrep -fx "sleep 1000", within: 1m}
		  - {node: p2, run: sleep 996, background: true}
		  - {node: p2, run: pgrep -fx "sleep 996", within: 1m}
	EOF
	gn run apart.yaml -o apart -q --no-report
	completed "commands survive a kill of the program, and see background commands" $?
}

# The programs start late, so that their short time limit does not apply to the first start.
never_ready() {
	cat >never.yaml <<-'EOF'
		network: {delay: 1ms}
		nodes:
		  - {name: p, count: 2, start: 0s, command: exec sleep 1000, ready: {port: 1, timeout: 200ms}}
		  - {name: q, command: "echo $$ >/tmp/pid; echo up; exec sleep 1000", ready: {output: up},
		     expect: any}
		schedule:
		  - {roll: p}
		  - {run: 'kill $(cat /tmp/pid) && sleep 0.2', node: q}
	EOF
	gn run never.yaml -o never --no-report >never.log 2>&1
	same "a node that never becomes ready fails the run" $? 1
	has "the message has the cause" "$(<never.log)" 'never.yaml:7:.*stopped at node p1.*nothing listens on port 1'
	same "the roll goes no further" "$(sql never/run.db "SELECT title FROM fault")" "roll p1: step 1 of 2"
	same "a command outlives the program that it stops" "$(sql never/run.db "SELECT outcome FROM command")" passed
}

# The new image brings a health check. The program crashes in its version "late", once the next step has
# begun.
upgrades() {
	"$top/tests/tools/make-image.py" --health-cmd true --volume /data checked.tar >/dev/null
	roll() { gn run nodes.yaml --no-report -o "$1" --set until=done --set "schedule=[$2]" "${@:3}" >"$1.log" 2>&1; }
	roll checked '{roll: c, image: "docker-archive:checked.tar", settle: 0s}'
	completed "an upgrade that adds a health check" $?
	same "its results are stored" "$(sql checked/run.db "SELECT count(DISTINCT node),
		(SELECT count(*) FROM meta WHERE key = 'records_refused') FROM state WHERE value = 'healthy'")" '2|0'
	roll back '{at: 0s, roll: p, environment: {MODE: new}, settle: 1m},
		{at: 1s, roll: p, environment: {MODE: back}, settle: 0s}'
	has "a later roll replaces an earlier one" "$(<back.log)" 'stopped at node p1.*a later roll'
	same "whose version reaches no further node" "$(lines back p2 | grep -o 'start a [a-z]*')" 'start a back'
	roll late '{roll: p, settle: 0s, command: "[ $NAME = p1 ] || sleep 60; echo up; sleep 3; exit 1"}' \
		--set nodes.p.restart=always --set nodes.p.ready.timeout=2m
	has "a crash after a node's step stops the roll" "$? $(<late.log)" 'stopped at node p2.*p1 has crashed after its step'
}

refuses() {
	cat nodes.yaml - >bad.yaml <<<"schedule: [$1]"
	has "refused: $1" "$(gn plan bad.yaml 2>&1)" "$2"
}

in_background scheduled root gn
in_background scheduled user as_user 65536 gossipnet
in_background manual root gn
in_background manual user as_user 65536 gossipnet
in_background upgrades
never_ready
gn run manual.yaml -q --no-report -o short --set duration=200ms --set 'schedule=[{roll: p, settle: 1m}]' 2>short.log
same "a roll that outlasts the duration fails the run" $? 1
refuses '{roll: p, image: a}' 'p1 is not a container'
refuses '{roll: [p, c], command: a}' 'roll them separately'
refuses '{kill: p, process: a, for: 1s}' 'cannot start a single process again'
apart
finish
