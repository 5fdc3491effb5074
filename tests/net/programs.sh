#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Run arbitrary programs as nodes. Check their environment, the faults that the schedule applies to them, and
# the arrivals found in their output.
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
  - {name: n, count: 4, command: [python3, -S, listen.py], ready: {port: 80, timeout: 5m},
     informed: {output: "^got $EVENT$"}}
  - name: look
    command: sh look.sh
    environment: {OWN: 5}
    files: {/etc/my.conf: my.conf, /run/x/my.conf: my.conf}
  - {name: lan, kind: switch}
links: [{between: [n, lan]}, {between: [look, lan]}]
events: [{at: 1s, from: n1, repeat: 7, every: 1s, command: python3 -S tell.py}]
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
wait_for_start $main
same "exec sees the program's file system and hostname" "$(gn exec lives a -- sh -c 'cat /etc/gn/a.conf; touch /etc/gn/z 2>/dev/null || echo read only; ls /var/lib/x; hostname' | xargs)" \
	"name=a ip=10.0.0.1 index=1 read only b.conf a"
wait $main
completed "a run with restarts" $?
same "a program started by a shell gets its grace period" "$(output lives a | xargs)" \
	"up name=a ip=10.0.0.1 index=1 up name=a ip=10.0.0.1 index=1 said goodbye up name=a ip=10.0.0.1 index=1 said goodbye"
has "a finished job runs again, and its user has a name" "$(output lives job | xargs)" '^(node node|[a-z]+ [a-z]+)$'
lasts "until: informed waits for a program that starts late, s" "$(sql lives/run.db "SELECT value / 1000000000 FROM meta WHERE key = 'ended_ns'")" 6 8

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
wait_for_start $main
mapfile -t family < <(descendants $main)
same "processes of the cluster" "$(ps -o args= -p "${family[*]}" | grep -c 'python3 -S listen.py$')" 4
{ kill -9 $main && wait $main; } 2>/dev/null
for _ in $(seq 50); do [ -n "$(still_run "${family[@]}")" ] || break; sleep 0.1; done
same "after kill -9" "$(still_run "${family[@]}")" ""

# ---- in the guest ----

need_guest
sed 's/\[n, lan\]/[n, lan], delay: 10ms/; s/^duration.*/duration: 5m\nuntil: informed/; /^schedule/,$d; s/repeat: 7, every: 1s/repeat: 2, every: 4s/' \
	cluster.yaml >guest.yaml
gn run -q --kernel uml -o guest guest.yaml 2>stderr
completed "a cluster in the guest" $?
within "guest: events reach other nodes" "$(sql guest/run.db 'SELECT count(*) FROM arrival')" 5 8
same "guest: the program has its files" "$(output guest look | grep -c '^name=look ip=10.0.0.5 index=1$')" 2
check "guest: the files that the program wrote are kept" test -e guest/nodes/look/var-lib/c
finish
