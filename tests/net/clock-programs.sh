#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Tests that clock faults reach static executables and Go programs, however they are started: as root, as an
# ordinary user, in the guest kernel and in containers. A process that they cannot reach must fail the run.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
[ "$(uname -m)" = x86_64 ] || skip "needs x86-64"
for program in etcd etcdctl strace; do command -v $program >/dev/null || skip "needs $program"; done
cd "$work" || exit 1
chmod 777 .
cc -D_GNU_SOURCE -static -pthread -o clocks "$top/tests/static/clocks.c" || exit 1
printf '#!/bin/sh\nexec env -i ./clocks hours\n' >script
echo './clocks hours' >plain-script
chmod 755 script plain-script
output() { sql "$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }
hours() { output "$1" "$2" | xargs -n 1 | sort | uniq -c | xargs; } # how often each error occurs
nodes() { echo "until: done" && echo "network: {delay: 1ms}" && echo "nodes:"; }
waits() { # DESCRIPTION RESULT COMMAND TRUE_LENGTH
	local least most
	read -r least most <<<"$(output "$2" "$3")"
	within "$1: no wait ends early" "$least" "$(awk "BEGIN { print $4 * 0.99 }")" 60
	within "$1: or misses the step" "$most" 0 60
	[ "$2" = guest ] || lasts "$1: or ends late, s" "$most" 0 "$(awk "BEGIN { print $4 + 0.09 }")"
}

# ---- every kernel ----

cat >host.yaml <<Y
$(nodes)
  - {name: n, count: 2, command: [./plain-script], expect: exit 0}
schedule:
  - {clock: +2h, node: n1}
  - {node: n1, run: './clocks spawn; ./script'}
  - {node: n1, run: ./clocks waits}
  - {clock: -5h, drift: 300%, node: n1}
  - {disk: slow, sync_delay: 1ms, node: n1}
  - {node: n1, run: ./clocks waits}
  - {node: n1, run: ./clocks signal}
  - {clock: 0s, drift: -20%, node: n2}
  - {node: n2, run: ./clocks waits}
Y
for way in "root gn run" "user as_user 0 gossipnet run" "guest gn run --kernel uml"; do
	read -r name command <<<"$way"
	has "$name: the commands pass" "$($command host.yaml --no-report -o "$name" 2>&1)" '^5 of 5 commands passed'
	same "$name: a script without #! starts" "$(wc -l <"$name/nodes/n2/output")" 6
	same "$name: a step reaches each way to start a program and to read the clock" "$(hours "$name" 1)" "18 2"
	waits "$name: after a step" "$name" 2 0.4
	waits "$name: on a fast clock, with a disk fault" "$name" 3 0.1
	waits "$name: on a slow clock" "$name" 5 0.5
	for left in $(output "$name" 4); do within "$name: the time left after a signal is the node's" "$left" 50 99; done
done

cat >auxv.py <<'P'
import ctypes, struct
AT_SYSINFO_EHDR, libc = 33, ctypes.CDLL(None)
libc.getauxval.restype = ctypes.c_ulong
saved = dict(struct.iter_unpack("QQ", open("/proc/self/auxv", "rb").read()))
assert saved[AT_SYSINFO_EHDR] == libc.getauxval(AT_SYSINFO_EHDR)
P
cat >auxv.yaml <<Y
$(nodes) [{name: n, command: exec sleep 999}]
schedule: [{clock: +2h, node: n}, {node: n, run: /usr/bin/python3 auxv.py}]
Y
has "/proc/self/auxv names the node's vDSO too" "$(as_user 0 gossipnet run auxv.yaml --no-report -o auxv 2>&1)" '^1 of 1 command'

# ---- Go, and pauses while programs start ----

cat >go.yaml <<Y
$(nodes)
  - name: etcd
    command: exec etcd --data-dir /var/lib/etcd
    environment: {ETCDCTL_API: "3", ETCDCTL_DIAL_TIMEOUT: 600s, ETCDCTL_COMMAND_TIMEOUT: 600s}
    ready: {command: etcdctl put ready 1, timeout: 60s}
  - {name: busy, command: 'until test -e /dev/shm/end; do ./clocks hours; done; ./clocks hours; touch /dev/shm/ended', expect: exit 0}
schedule:
  - {clock: +1h, node: busy}
$(for _ in {1..20}; do echo "  - {pause: busy, for: 5ms}" && echo "  - {sleep: 15ms}"; done)
  - {node: busy, run: 'touch /dev/shm/end; test -e /dev/shm/ended', within: 30s}
  - {node: etcd, run: 'etcdctl put k v --lease \$(etcdctl lease grant 20 | cut -d " " -f 2)'}
  - {clock: +3650d, drift: 900%, node: etcd}
  - {node: etcd, run: 'value=\$(etcdctl get k) && test -z "\$value"', within: 60s}
Y
has "etcd's lease expires" "$(as_user 0 gossipnet run go.yaml --no-report -o go 2>&1)" '^3 of 3 commands passed'
took=$(sql go/run.db "SELECT (max(ended_ns) - (SELECT t_ns FROM command WHERE id = 2)) / 1e9 FROM command")
within "after a tenth of its 20 s" "$took" 1.9 19
lasts "and not much later, s" "$took" 1.9 3.5
same "a pause makes no program miss the fault" "$(uniq go/nodes/busy/output | grep -v '^0$' | xargs)" 1

# ---- containers ----

/usr/bin/python3 "$top/tests/tools/make-image.py" --program setpriv --program ./clocks app.tar >/dev/null
mkdir -m 777 data
app="image: 'docker-archive:$work/app.tar'"
drop='exec /usr/local/bin/setpriv --reuid 1000 --regid 1000 --clear-groups'
cat >containers.yaml <<Y
$(nodes)
  - {name: a, $app, command: [sh, -c, '$drop sh -c "while :; do clocks hours >/tmp/h; sleep 0.1; done"']}
  - {name: b, $app, command: [sleep, 999], container: {init: true}, volumes: ['./data:/data']}
schedule:
  - {clock: +2h, drift: 300%, node: [a, b]}
  - {node: b, run: '$drop clocks waits'}
  - {node: b, run: 'mkdir /tmp/d && chmod 2775 /tmp/d && clocks hours'}
  - {node: a, run: 'grep -qx 2 /tmp/h && $drop clocks spawn', within: 30s}
Y
for ids in root 0 65536; do
	[ $ids = root ] && command=gn || command="as_user $ids gossipnet"
	has "containers, IDs $ids: the commands pass" "$($command run containers.yaml --no-report -o "c-$ids" 2>&1)" \
		'^3 of 3 commands passed'
	same "containers, IDs $ids: a step outlasts a change of user" "$(hours "c-$ids" 3)" "12 2"
	same "containers, IDs $ids: and reaches a container with a bind mount" "$(hours "c-$ids" 2)" "6 2"
	waits "containers, IDs $ids" "c-$ids" 1 0.1
done

# ---- what the tracer cannot reach ----

run_with() { # NODE ENTRY
	{ nodes && echo "  - {name: n, count: 2, $1}" && echo "schedule: [{clock: +1h, drift: 50%, node: n1}, $2]"; } >one.yaml
	rm -rf one
	gn run one.yaml --no-report -o one 2>&1 | xargs -d '\n'
}
ln -s "$(command -v strace)" hidden-tracer
traced() { echo "{node: n1, run: '$1 -o /dev/null date; sleep 1'}"; }
has "a program under a debugger is reported" "$(run_with "command: exec sleep 999" "$(traced ./hidden-tracer)")" \
	'cannot reach hidden-tracer: .*faults: preload'
has "and works with the library" "$(run_with "command: exec sleep 999, faults: preload" "$(traced ./hidden-tracer)")" \
	'1 of 1 command passed'
has "which the name of a debugger selects" "$(run_with "command: exec sleep 999" "$(traced strace)")" '1 of 1 command passed'
cc -D_GNU_SOURCE -fPIE -pie -o lookup -x c - -ldl <<'E' || exit 1
#include <dlfcn.h>
#include <time.h>
int main(void)
{
	return dlsym(dlopen("librt.so.1", RTLD_LAZY), "clock_gettime") != clock_gettime ||
	       dlsym(RTLD_NEXT, "clock_gettime") != clock_gettime;
}
E
has "the library reaches a program that looks up the clock as Java 11 does" \
	"$(run_with "command: exec sleep 999, faults: preload" "{node: n1, run: ./lookup}")" '1 of 1 command passed'
echo 'import ctypes; c = ctypes.CDLL(None); c.timerfd_settime(c.timerfd_create(1, 0), 0, (ctypes.c_long * 4)(1, 0, 1, 0), None)' >tick.py
has "a periodic timer draws a warning in a node with a drift" "$(run_with "command: python3 tick.py, expect: exit 0" "{sleep: 1ms}, {node: n1, run: python3 tick.py}")" \
	'warning: n1 has used a periodic timer'
has "a traced program that started before the fault is found" \
	"$(run_with "command: [./hidden-tracer, -o, /dev/null, sh, -c, 'echo up; sleep 999'], ready: {output: up, timeout: 60s}" "{sleep: 30s}")" \
	'cannot reach sh: .*under a debugger'
has "a process that is not dumpable is reported" "$(run_with "command: [./clocks, hidden]" "{sleep: 30s}")" \
	'cannot reach clocks: .*not dumpable'
finish
