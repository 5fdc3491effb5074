#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# A misbehaving program must either work or cause an error message, and must leave no process behind.
# shellcheck disable=SC2016 # the program's shell expands these variables
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 . # in a run by root, the programs run as other users

trust=
# behaves DESCRIPTION STATUS COMMAND [KEYS [MORE]]: run COMMAND in a node for one second, and check the exit
# status of the run. Store gossipnet's messages in $printed and the program's output in $out.
behaves() {
	rm -rf odd
	# The fraction tells the sleeping processes of this test from those of other tests.
	sed -E "s/sleep 60(77)?/&.$$/g" >odd.yaml <<-Y
		duration: 1s
		nodes:
		  - name: odd
		    command: $3
		    ${4:-expect: running}
		  - {name: lan, kind: switch}
		links: [{between: [odd, lan]}]
		${5:-}
	Y
	printed=$(gn run -q ${trust:+"$trust"} --kernel host -o odd odd.yaml 2>&1)
	has "$1: status" "$?" "^(${2/#0/0|3})$" # status 3: the run is invalid
	out=$(tr -d '\0' 2>/dev/null <odd/nodes/odd/output | head -c 2000)
}
behaves "not found" 1 '[no-such-program]'
has "not found" "$printed" 'node odd: .* status 127; last output: no-such-program: command not found'
hidden=$(mktemp -d /tmp/hidden.XXXXXX)
mkdir "$hidden/work" && cp /bin/sleep "$hidden" && chmod -R a+rX "$hidden"
behaves "hidden by the private /tmp" 1 '../sleep 60' "folder: $hidden/work"
rm -r "$hidden"
has "hidden by the private /tmp" "$printed" 'not found; .*/tmp, a node sees only its "folder"'
behaves "not executable" 1 '[/etc/passwd]'
has "not executable" "$printed" '/etc/passwd: Permission denied'
behaves "exits immediately" 1 'echo why; exit 3'
has "exits immediately" "$printed" 'the program terminated with status 3; last output: why'
behaves "panics" 1 '[printf, "panic: why\n\ngoroutine 1:\nmain.main()\n\tmain.go:5\n%z"]'
has "panics: the message is shown, not the stack" "$printed" 'last output: panic: why$'
behaves "kills itself" 1 'kill -9 $$'
has "kills itself" "$printed" 'the program terminated by signal 9 \(Killed\)'
behaves "never ready" 1 'echo one; echo two; sleep 60' 'ready: {port: 9, timeout: 300ms}'
has "never ready" "$printed" 'the program did not become ready within the time limit "ready.timeout": nothing listens on port 9; last output: two'
has "never ready: the last output is shown" "$(xargs <<<"$printed")" 'last output of node odd: one two'
behaves "a probe fails" 1 'echo up; sleep 60' 'ready: {command: "echo no socket >&2; exit 7", timeout: 2s}'
has "a probe fails" "$printed" 'the readiness command failed \(exit status 7: no socket\); last output: up'
behaves "a probe hangs" 1 'sleep 60' 'ready: {command: sleep 60, timeout: 100ms}'
has "a probe hangs" "$printed" 'the readiness command has not exited'
behaves "no line matches" 1 'sleep 60' 'ready: {output: ^up, timeout: 100ms}'
has "no line matches" "$printed" 'no line of its output matches "\^up"'
behaves "endless output" '0|3' 'exec yes'
within "endless output: bytes kept" "$(stat -c %s odd/nodes/odd/output)" 100000 16777216
within "endless output: lines omitted" \
	"$(sql odd/run.db "SELECT value FROM node_stat WHERE key = 'lines_left_out'")" 1000 1000000000
behaves "no newline" 0 'head -c 9999999 /dev/zero | tr "\\0" x; sleep 60'
within "no newline: all is kept" "$(stat -c %s odd/nodes/odd/output)" 9999999 10000999
behaves "binary output" 0 'cat /bin/ls; sleep 60'
same "binary output: the table stores it as text" "$(sql odd/run.db "SELECT count(*) > 0 FROM output WHERE typeof(line) = 'text'")" 1
behaves "leaves children" 0 'sleep 6077 & setsid sleep 6077 & exit 0' 'expect: exit 0'
behaves "200 children" 0 'for i in $(seq 200); do sleep 6077 & done; wait'
behaves "ignores its stop signal" 0 'trap "" TERM; while :; do sleep 6077; done' 'stop: {patience: 200ms}'
has "ignores its stop signal" "$out" '^gossipnet: the program did not exit in time after its stop signal and was killed$'
behaves "another stop signal" 0 'trap "echo bye; exit" INT; while :; do sleep 0.05; done' 'stop: {signal: INT}'
has "another stop signal" "$out" '^bye$'
behaves "fills its disk" 0 'truncate -s 2G /tmp/x; ls -s /tmp/x; sleep 60'
has "fills its disk" "$out" 'File (too large|size limit)'
behaves "needs a terminal" 0 'tty; sleep 60'
has "needs a terminal" "$out" '^not a tty$'
behaves "reads its input" 0 'cat; echo end of input; sleep 60'
has "reads its input" "$out" '^end of input$'
behaves "changes directory" 0 'cd /tmp; echo $PWD; sleep 60'
has "changes directory" "$out" '^/tmp$'
behaves "closes its output" 0 'exec >&- 2>&-; exec sleep 60'
behaves "signals its supervisor" 0 'kill -9 1; kill 1; kill -STOP 1; echo it lives; sleep 60'
has "signals its supervisor" "$out" '^it lives$'
behaves "exits repeatedly" 0 'echo again; exit 1' 'restart: always'
within "exits repeatedly" "$(grep -c '^again$' <<<"$out")" 2 12
same "automatic restarts are recorded as actions" "$(sql odd/run.db "SELECT count(*) > 0 FROM action WHERE what = 'restart' AND detail = 'it ended by itself'")" 1
behaves "an event whose command fails" 1 'sleep 60' 'informed: {output: "got $EVENT"}' 'events: [{at: 200ms, from: odd, command: no-such}]'
has "an event whose command fails" "$printed" 'node odd: the command that publishes event-1 terminated with status 127; .* no-such: not found'
behaves "reports events in a file" 0 'sleep 0.4; echo got event-1 >>/var/log/x/log; sleep 60' \
	'informed: {output: "got $EVENT", file: /var/log/x/log}' 'events: [{at: 100ms, from: odd, command: "true"}]'
has "a path with .. in files" "$(gn validate <(echo "nodes: [{name: n, command: x, files: {/opt/../etc/x: odd.yaml}}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]") 2>&1)" '"files" must map absolute paths in the node to source files'
behaves "should have ended" 1 'sleep 60' 'expect: exit 0'
has "should have ended" "$printed" 'node odd: the program was still running at the end of the run, but was expected to exit with status 0'
same "no process is left" "$(pgrep -fc "sleep 60(77)?\.$$\$")" 0

# ---- the program's user, and writable directories ----

mkdir -m 777 open
behaves "another user needs --trust" 2 'sleep 60' 'user: root'
has "another user needs --trust" "$printed" 'the program of node odd would run as user root; add --trust if you trust this topology file'
trust=--trust
behaves "another user with --trust" 0 'id -u; id -un; sleep 60' 'user: root'
has "another user with --trust" "$out" '^root$'
trust=
behaves "a writable directory" 0 "touch $work/open/x && echo done; sleep 60" "writable: $work/open"
has "a writable directory" "$out" '^done$'
finish
