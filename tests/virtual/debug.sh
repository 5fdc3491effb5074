#!/bin/bash
# SPDX-License-Identifier: MIT
# A replay shows stacks and runs debuggers while the cluster stands still, and a crash leaves a core file.
. "$(dirname "$0")/lib"
command -v gdb >/dev/null || skip "needs gdb"

cat >counter.c <<'EOF'
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
int ticks, zero, *nowhere;
void fail(char how)
{
	if (how == 'a') abort();
	if (how == 'd') ticks /= zero;
	if (how == 'e') exit(3);
	*nowhere = 1;
}
void *count(void *how)
{
	while (ticks < 10)
		usleep(300000), dprintf(1, "tick %d\n", ++ticks);
	fail(*(char *)how);
}
int main(int argc, char **argv)
{
	pthread_t t;
	pthread_create(&t, NULL, count, argv[1]);
	if (argc > 2) pthread_exit(NULL);
	pause();
}
EOF
gcc -g -pthread -o counter counter.c
at() { gn replay "$1" --no-report --at "${@:2}" 2>&1; }
failing_stack() { at "$1" failure | sed -n '/about to crash/,/^ \{0,4\}[^ ]/p'; }

for how in segv abort divide exit; do
	pair "sh -c './counter $how; exit'; exit" 5s >$how.yaml
	virtual $how $how.yaml
	has "$how below two shells: the stack of the failing thread" "$(failing_stack $how)" "fail \(how=.*counter.c"
done
has "explain shows the stack" "$(gn explain segv)" "#0 +fail \(how=115 's'\) at .*counter.c:11"
has "gdb reads the core file" "$(gdb -batch -ex 'print ticks' counter segv/cores/a.counter.*.core 2>&1)" '= 10$'
check "an exit leaves no core file" test ! -e exit/cores
replays "a run with a core file" segv
gn pack segv >/dev/null && gn replay segv.tar.gz -q --no-report >/dev/null
# rebuilt SED-SCRIPT: the first line of a replay of the archive, with an edited program.
rebuilt() {
	sed "$1" counter.c | gcc -g -pthread -xc -o segv.unpacked/project/counter -
	gn replay segv.unpacked -q --no-report | sed -n 1p
}
has "the stack identifies a silent crash at another time" "$(rebuilt 's/ticks < 10/ticks < 7/; 1G')" 'the same failure'
has "and tells another one at the same time from it" "$(rebuilt 's/^\tfail.*/*nowhere = 2;/')" POSSIBLY
pair 'ulimit -c 0; ./counter segv' 5s >secret.yaml
virtual secret secret.yaml
check "a program can forbid its core file" test ! -e secret/cores

stopped=$(at segv 1s)
has "the stack of the main thread" "$stopped" 'main \(argc=2'
has "the stack of another thread" "$stopped" 'count \(how='
same "no thread is blamed, and no time passes" "$(grep -c 'about to crash\|clock advanced' <<<"$stopped")" 0
pid=$(sed -n 's/^  .\/counter segv (PID \(.*\))/\1/p' <<<"$stopped")
has "a variable one second earlier" "$(at segv failure-1s -- gdb -batch -p "$pid" -ex 'print ticks')" '= 6$'
continued=$(at segv 1s -- gdb -batch -p "$pid" -ex 'break fail' -ex continue -ex next -ex 'print ticks')
has "a breakpoint and a step" "$continued" "^9.*how == 'd'"
has "the time that has passed is reported" "$continued" '^the cluster ran for (1\.9|2\.0)'
at segv 1s -- sh -c 'exit 7' >/dev/null
same "the exit status is the command's" $? 7
pair 'exec ./counter segv alone' >alone.yaml
virtual alone alone.yaml
has "a process whose main thread has exited" "$(at alone 1s)" 'count \(how='

clock='date +%s.%N'
times() { grep -oE '189[0-9.]+' | uniq -c | awk '{print $1}' | xargs; }
same "the clock stands still while a shell waits for input, but not while it sleeps" \
	"$({ echo "$clock" && sleep 4 && echo "$clock; sleep 0.1; $clock"; } | at segv 1s -- sh | times)" '2 1'
same "it stands still on a terminal too" "$({ echo "$clock" && sleep 4 && echo "$clock; exit"; } |
	script -qec "$GN replay segv -q --no-report --at 1s -- bash --norc" /dev/null | times)" 2
same "and while the reader of the output is slow" \
	"$(at segv 1s -- sh -c "$clock; yes | head -c 3000000; $clock" </dev/null | { sleep 4 && times; })" 2
has "a command that outlasts the run" "$(at segv 1s --in b -- sleep 99)" 'the run is over'

pair 'echo stored >/var/lib/value; exec /usr/bin/python3 -m http.server -d /var/lib 80' >web.yaml
virtual web web.yaml
has "a query of a server" "$(at web 1s --in b -- curl -s a/value)" '^stored$'
has "the node's files" "$(at web 1s --in a -- cat /var/lib/value)" '^stored$'
has "a command at time zero" "$(at web 0s --in a -- hostname)" '^a$'
has "a command needs a node" "$(at web 1s -- true)" 'with --in NODE'
has "a healthy run has no moment of failure" "$(at web failure)" 'nothing has failed'
has "a moment before time zero" "$(at segv failure-9s)" 'only [23].* after time zero'

# A supervisor traces these programs, and one of them waits for the disk.
cat >faults.yaml <<'EOF'
duration: 5s
network: {}
nodes:
  - {name: disk, command: 'while sleep 0.1; do date >>/var/lib/x; sync /var/lib/x; done'}
  - {name: a, command: exec ./counter segv}
schedule: [{at: 1s, disk: slow, sync_delay: 9s, node: [disk, a]}, {at: 1s, clock: +5s, drift: 10%, node: a}]
EOF
virtual faults faults.yaml
stopped=$(at faults 2s)
has "the stack of a thread that waits for a slow disk" "$stopped" '#0 .*fsync'
same "faults hide no stack, and no time passes" "$(grep -c 'no stack\|clock advanced' <<<"$stopped")" 0
# shellcheck disable=SC2016
has "a debugger beside faults" "$(at faults failure -- sh -c 'gdb -batch -p $(pidof counter) -ex "p ticks"')" '= 10$'

"$top/tests/tools/make-image.py" --program "$PWD/counter" image.tar >/dev/null
cat >image.yaml <<'EOF'
duration: 5s
network: {}
nodes: [{name: a, image: "docker-archive:image.tar", hostname: other, command: [counter, segv]}, {name: b}]
EOF
virtual image image.yaml
has "a container: explain" "$(gn explain image)" '#0 +fail \(how'
stopped=$(at image failure)
has "a container: the failing thread" "$(grep -A1 'about to crash' <<<"$stopped")" '#0 +fail \(how'
has "a container: a command inside" "$(at image 1s -- cat /proc/1/comm)" '^counter$'
pid=$(sed -n 's/.* \([0-9]*\) with --outside.*/\1/p' <<<"$stopped")
has "a container: the machine's gdb" "$(at image 1s --outside -- gdb -batch -p "$pid" -ex 'p ticks')" '= 3$'
finish
