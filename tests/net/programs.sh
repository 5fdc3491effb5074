#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# Run arbitrary programs as nodes. Check their environment, the faults that the schedule applies to them, and
# the arrivals found in their output. A misbehaving program must either work or cause an error message, and
# must leave no process behind.
# shellcheck disable=SC2016 # the program's shell expands these variables
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 . # in a run by root, the programs run as other users

# ---- a cluster of four nodes, in which the origin sends each event to all nodes ----

cat >listen.py <<'P'
import os, socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind((os.environ["IP"], 80))
while True:
    print("got", s.recv(100).decode(), flush=True)
P
cat >tell.py <<'P'
import os, socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for i in range(1, 5):
    s.sendto(os.environ["EVENT"].encode(), (f"n{i}", 80))
P
cat >look.sh <<'P'
echo "$NAME $IP $INDEX $OWN $HOME $PWD $(hostname) $(id -u)"
cat /etc/my.conf /run/x/my.conf
touch /tmp/a /run/b /var/lib/c /var/log/d /var/tmp/e /dev/shm/f "$HOME/g" && echo "its places can be written to"
for file in /etc/x ./x "$0"; do echo x 2>/dev/null >>"$file" || echo "cannot write $file"; done
ping -c 1 -q n2 | grep -o ' 0% packet loss'
exec sleep 100
P
echo 'name=$NAME ip=$IP index=$INDEX' >my.conf
cat >cluster.yaml <<'Y'
duration: 8s
nodes:
  - {name: n, count: 4, command: [python3, listen.py], ready: {port: 80}, informed: {output: "^got $EVENT$"}}
  - name: look
    command: sh look.sh
    environment: {OWN: 5}
    files: {/etc/my.conf: my.conf, /run/x/my.conf: my.conf}
  - {name: lan, kind: switch}
links: [{between: [n, lan]}, {between: [look, lan]}]
events: [{at: 1s, from: n1, repeat: 7, every: 1s, command: python3 tell.py}]
schedule:
  - {at: 1500ms, kill: n2}
  - {at: 3500ms, restart: n2}
  - {at: 4500ms, pause: n3, for: 1s}
  - {at: 6500ms, leave: n4}
Y
gn run -q --kernel host -o cluster cluster.yaml 2>stderr
completed "a cluster of programs" $?
db=cluster/run.db
same "the nodes that received each event" "$(sql $db "SELECT group_concat(names, ' ') FROM (SELECT event || ':' || group_concat(name, '') AS names
	FROM (SELECT event, substr(n.name, 2) AS name FROM arrival JOIN node n ON n.id = node ORDER BY event, n.id)
	GROUP BY event)")" "1:1234 2:134 3:134 4:1234 5:1234 6:1234 7:123"
same "only the origin has a hop count" "$(sql $db "SELECT count(*) FROM arrival WHERE (hop IS NULL) = (node = 1)")" 0
lasts "a paused node receives the event when it resumes, ms" "$(sql $db "SELECT t_ns / 1000000 FROM arrival WHERE event = 5 AND node = 3")" 5500 5990
within "packets of the origin" "$(sql $db "SELECT value FROM node_stat WHERE node = 1 AND key = 'packets_sent'")" 15 60
same "output lines are stored in the table" "$(sql $db "SELECT count(*) FROM output WHERE line LIKE 'got event-%' AND node = 1")" 7
output() { cat "$1/nodes/$2/output"; }
has "the program's environment" "$(output cluster look)" "^look 10.0.0.5 1 5 /run/home $work look [1-9][0-9]*"
same "the program's files, with variables expanded" "$(output cluster look | grep -c '^name=look ip=10.0.0.5 index=1$')" 2
has "the program's writable directories" "$(output cluster look)" 'its places can be written to'
same "other paths are read-only" "$(output cluster look | grep -c '^cannot write')" 3
has "ping" "$(output cluster look)" ' 0% packet loss'
check "the files that the program wrote are kept" test -e cluster/nodes/look/var-lib/c -a -e cluster/nodes/look/tmp/a -a ! -e /etc/my.conf
check "the files belong to an unprivileged user" test "$(stat -c %u cluster/nodes/look/tmp/a)" != 0

# ---- restarts, and gossipnet exec ----

cat >slow.py <<'P'
import signal, sys, time
def leave(*_):
    time.sleep(0.3)
    print("said goodbye", flush=True)
    sys.exit()
signal.signal(signal.SIGTERM, leave)
print("up", open("/etc/gn/a.conf").read().strip(), flush=True)
while True:
    time.sleep(1)
P
cat >lives.yaml <<'Y'
duration: 9s
until: informed
nodes:
  - {name: a, command: python3 slow.py; true, files: {/etc/gn/a.conf: my.conf, /var/lib/x/b.conf: my.conf}}
  - {name: job, command: "whoami; mv /tmp/c.conf /run/c.conf", files: {/tmp/c.conf: my.conf, /run/c.conf: my.conf}, expect: exit 0}
  - {name: late, command: "echo got event-1; sleep 60", start: 6s, informed: {output: "got $EVENT"}}
  - {name: first, command: "sleep 60", informed: {output: "got $EVENT"}}
  - {name: lan, kind: switch}
links: [{between: [a, lan]}, {between: [job, lan]}, {between: [late, lan]}, {between: [first, lan]}]
events: [{at: 500ms, from: first, command: "true"}]
schedule: [{at: 3s, kill: a, for: 500ms}, {at: 4s, leave: a, for: 1s}, {at: 4s, restart: job}]
Y
"$GN" run -q --kernel host -o lives lives.yaml 2>stderr &
main=$!
for _ in $(seq 100); do ! gn ls | grep -q '^lives .* running ' || break; sleep 0.1; done
same "exec sees the program's file system and hostname" "$(gn exec lives a -- sh -c 'cat /etc/gn/a.conf; touch /etc/gn/z 2>/dev/null || echo read only; ls /var/lib/x; hostname' | xargs)" \
	"name=a ip=10.0.0.1 index=1 read only b.conf a"
wait $main
completed "a run with restarts" $?
same "a program started by a shell gets its grace period" "$(output lives a | xargs)" \
	"up name=a ip=10.0.0.1 index=1 up name=a ip=10.0.0.1 index=1 said goodbye up name=a ip=10.0.0.1 index=1 said goodbye"
has "a finished job runs again, and its user has a name" "$(output lives job | xargs)" '^(node node|[a-z]+ [a-z]+)$'
lasts "until: informed waits for a program that starts late, s" "$(sql lives/run.db "SELECT value / 1000000000 FROM meta WHERE key = 'ended_ns'")" 6 8

# ---- programs that misbehave ----

trust=
# behaves DESCRIPTION STATUS COMMAND [KEYS [MORE]]: run COMMAND in a node for one second, and check the exit
# status of the run. Store gossipnet's messages in $printed and the program's output in $out.
behaves() {
	rm -rf odd
	cat >odd.yaml <<-Y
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
behaves "not executable" 1 '[/etc/passwd]'
has "not executable" "$printed" '/etc/passwd: Permission denied'
behaves "exits immediately" 1 'echo why; exit 3'
has "exits immediately" "$printed" 'the program terminated with status 3; last output: why'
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
same "no process is left" "$(pgrep -fc 'sleep 60(77)?$')" 0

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

# ---- limits ----

cat >busy.py <<'P'
import time
time.sleep(0.5)
used, end = time.process_time(), time.monotonic() + 1
while time.monotonic() < end:
    pass
print("percent", round(100 * (time.process_time() - used)), flush=True)
time.sleep(60)
P
cat >limits.yaml <<'Y'
duration: 3s
nodes:
  - {name: busy, command: python3 busy.py, cpu: 20%}
  - {name: big, command: "python3 -c 'import time; time.sleep(1); x = bytearray(200000000); time.sleep(60)'"}
  - {name: lan, kind: switch}
links: [{between: [busy, lan]}, {between: [big, lan]}]
schedule:
  - {at: 100ms, memory: 64m, node: big}
Y
printed=$(gn run -q --kernel host -o limits limits.yaml 2>&1)
has "memory limit" "$printed" 'node big: its process was killed because it exceeded its memory limit'
within "CPU limit: percent used" "$(output limits busy | sed -n 's/^percent //p')" 0 30

# No program survives kill -9 of the run.
"$GN" run -q --kernel host -o killed cluster.yaml >/dev/null 2>&1 &
main=$!
for _ in $(seq 100); do ! gn ls | grep -q '^cluster .* running ' || break; sleep 0.1; done
within "processes of the cluster" "$(pgrep -fc 'python3 listen.py$')" 4 4
kill -9 $main
wait $main 2>/dev/null
for _ in $(seq 50); do pgrep -f 'python3 listen.py$' >/dev/null || break; sleep 0.1; done
same "after kill -9" "$(pgrep -fc 'python3 listen.py$')" 0

# ---- Serf ----

sed 's/^duration.*/duration: 16s/; s/repeat: 20, every: 1037ms/repeat: 3, every: 2s/; $a schedule: [{at: 13s, kill: agent7}]' \
	"$top/topo/serf.yaml" >serf.yaml
"$GN" run -q --kernel host -o serf serf.yaml --set nodes.agent.stop.patience=30s 2>stderr &
main=$!
for _ in $(seq 300); do ! gn ls | grep -q '^serf .* running ' || break; sleep 0.1; done
for _ in $(seq 20); do
	alive=$(gn exec serf agent9 -- serf members | grep -c alive)
	[ "$alive" -lt 50 ] || break
	sleep 0.4
done
same "members that Serf reports as alive" "$alive" 50
wait $main
completed "fifty agents of Serf" $?
same "agents that did not stop in time" "$(grep -l 'did not exit in time' serf/nodes/*/output | wc -l)" 0
sed 's/^/# /' stderr
# Serf delivers an event only with high probability, even on a machine that is not overloaded.
within "three events reach fifty agents each" "$(sql serf/run.db 'SELECT count(*) FROM arrival')" 147 150

# ---- in the guest ----

need_guest
sed 's/\[n, lan\]/[n, lan], delay: 10ms/; s/^duration.*/duration: 12s/; /^schedule/,$d; s/repeat: 7, every: 1s/repeat: 2, every: 4s/' \
	cluster.yaml >guest.yaml
gn run -q --kernel uml -o guest guest.yaml 2>stderr
completed "a cluster in the guest" $?
within "guest: events reach other nodes" "$(sql guest/run.db 'SELECT count(*) FROM arrival')" 5 8
same "guest: the program has its files" "$(output guest look | grep -c '^name=look ip=10.0.0.5 index=1$')" 2
check "guest: the files that the program wrote are kept" test -e guest/nodes/look/var-lib/c
finish
