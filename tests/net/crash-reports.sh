#!/bin/bash
# SPDX-License-Identifier: MIT
# A crash is reported with its count, status and last output: before a restart, in a roll and at the end.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .

cat >server.sh <<'S'
[ "$V" != broken ] || { echo the data is from a later version of this program; exit 1; }
[ "$V" != once ] || [ -e /tmp/ran ] || { touch /tmp/ran; exit 1; }
case $V in
signal) trap 'echo draining; sleep 0.2; kill -SEGV $$' TERM ;;
panic) trap 'sleep 0.2; printf "panic: closed twice\n\ngoroutine 1\n"; exit 2' TERM ;;
python) trap 'sleep 0.2; exec /usr/bin/python3 -c 1/0' TERM ;;
*) trap 'exit 2' TERM ;;
esac
echo up
[ "$V" != loop ] || { sleep 0.2; exit 3; }
[ "$V" != quits ] || exec sleep 0.5
while :; do sleep 99 & wait; done
S
# try NAME VERSION KEYS [KEYS OF THE NODE]: the server runs below a shell, which the stop signal kills first.
# The server waits before it crashes, because a shell that has yet to die would still collect its status.
try() {
	echo "{network: {}, checks: [{eventually: ready}], $3, nodes: [{name: n, command: 'sh server.sh; exit',
	  restart: always, ready: {output: up}, environment: {V: $2}, ${4-}}]}" >"$1.yaml"
	gn run "$1.yaml" --no-report -o "$1" >"$1.said" 2>&1
}
outcome() { sql "$1/run.db" "SELECT outcome, reason FROM grade; SELECT value FROM meta WHERE key = 'failure_reason'"; }
roll='until: done, schedule: [{roll: n, settle: 10ms}]'
try loop loop 'duration: 4s' &
try quits quits 'duration: 4s' &
try once once 'duration: 4s' 'start: 10ms' &
try dead loop 'duration: 4s' 'expect: any, max_restarts: 2' &
try rollback good 'duration: 4s, schedule: [{roll: n, environment: {V: broken}}]' &
for version in signal panic python good; do try $version $version "$roll"; done
try tolerated signal "$roll" 'expect: any'
try end signal 'duration: 100ms'
wait

has "a program that keeps crashing is not ready" "$(outcome loop)" '^failed.*crashed [0-9]+ times, .* status 3; last output: up$'
has "nor is one that keeps exiting with 0" "$(outcome quits)" '^unjudged.*exited and was restarted'
has "the summary counts its crashes" "$(cat loop.said)" '^n crashed [0-9]+ times, first at .* status 3; last output: up$'
same "one that has recovered is ready" "$(outcome once) $(sql once/run.db 'SELECT kind FROM crash')" 'passed| unexpected'
has "one that stays down is not" "$(outcome dead)" '^unjudged.*nothing has restarted .* crashed'
has "an unfinished roll names the crashes" "$(outcome rollback)" \
	'roll stopped .* crashed [0-9]+ times, .* status 1; last output: the data is from a later version of this program$'
has "a crash while stopping ends a roll" "$(outcome signal)" 'roll stopped .* signal 11 .* stopping; last output: draining$'
has "so does a panic" "$(outcome panic)" 'roll stopped .* stopping; last output: panic: closed twice$'
has "and an exception" "$(outcome python)" 'roll stopped .* stopping; last output: ZeroDivisionError'
same "but not another exit status" "$(outcome good) $(sql good/run.db 'SELECT count(*) FROM crash')" 'passed| 0'
same "nor a crash that the node tolerates" "$(outcome tolerated)" 'passed|'
has "a crash at the end is reported" "$(cat end.said)" '^n crashed at .* signal 11 .* while stopping; last output: draining$'
same "and fails nothing" "$(outcome end)" 'passed|'
finish
