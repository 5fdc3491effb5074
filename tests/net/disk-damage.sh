#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests the power losses that lose data, I/O errors and corruption from inside the nodes. tests/sim/rollback.c
# tests the models of a power loss themselves.
# shellcheck disable=SC2016 # the nodes' shells expand these variables
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1
chmod 777 .
output() { sql "$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }
damage() { sql "$1/run.db" "SELECT what, path, amount FROM disk_damage WHERE ${2:-1} ORDER BY 1, 2" | paste -sd ,; }
took() { sql "$1/run.db" "SELECT (ended_ns - t_ns) / 1e9 FROM command WHERE id = $2"; }
"$top/tests/tools/make-image.py" --cmd 'sleep 999' image.tar >/dev/null

# ---- programs and containers: as root, as an ordinary user and in the guest kernel ----

# try NAME DIRECTORY NODE COMMAND...: the node has the user's directories "mine" and "given" in DIRECTORY.
try() {
	local name=$1 at=$2 printed
	install -d -m 777 "$name-files"/{mine,given}
	echo old | install -m 666 /dev/stdin "$name-files/mine/f"
	echo old | install -m 666 /dev/stdin "$name-files/given/f"
	ln "$name-files"/{mine/f,given/link}
	cat >"$name.yaml" <<-Y
		until: done
		network: {}
		nodes: [{name: n, expendable: $at/given, stop: {signal: KILL}, $3}]
		schedule:
		  - {node: n, run: 'cd /tmp; echo synced >a; echo old >b; echo 0123456789 >c; sync -f .; echo more >>a;
		      echo new >t; mv t b; echo new >$at/mine/f; echo new >$at/given/f'}
		  - {kill: n, for: 10ms}
		  - {power-off: n, lose: writes, for: 50ms}
		  - {sleep: 60ms}
		  - {node: n, run: 'cd /tmp; cat a; wc -c <b; cat $at/mine/f $at/given/f; echo later >>a'}
		  - {power-off: n, for: 50ms}
		  - {sleep: 60ms}
		  - {power-off: n, lose: writes, for: 50ms}
		  - {sleep: 60ms}
		  - {truncate: /tmp/c, bytes: 3, node: n}
		  - {flip-bit: tmp/c, offset: 4, node: n}
		  - {flip-bit: given/link, node: n}
		  - {flip-bit: /etc/passwd/x, node: n}
		  - {disk: read-errors, path: /tmp/a, node: n}
		  - {disk: write-errors, path: "*.log", node: n}
		  - {disk: sync-errors, path: b, node: n}
		  - {disk: sync-errors, path: typo, node: n}
		  - {node: n, run: 'cd /tmp; for try in "cat a" "cat b" "cp c x.log" "cp c x" "sync b" "sync x"; do
		      \$try 2>&1 >/dev/null | grep -q "Input/output" && echo EIO || echo ok; done'}
		  - {disk: normal, node: n}
		  - {node: n, run: 'cat /tmp/a; tr -c 0-35-7 . </tmp/c; echo 4 | grep -cf - /tmp/c; true'}
	Y
	printed=$("${@:4}" "$name.yaml" --no-report -o "$name" 2>&1)
	completed "$name" $?
	has "$name: the commands pass" "$printed" '^4 of 4 commands passed'
	same "$name: unsynced data is lost, also after a kill, but of the user's files only the expendable" \
		"$(output "$name" 2)" "synced 0 new old"
	has "$name: the summary names the spared file" "$printed" "^warning: .*/mine/f in n .* not rolled back.*expendable"
	has "$name: and says what the default does" "$printed" '^power-off kept the unsynced data of n'
	same "$name: only the matching calls fail" "$(output "$name" 3)" "EIO ok EIO ok EIO ok"
	has "$name: what a power loss has kept is durable, and a file is damaged" "$(output "$name" 4)" '^synced later 0123.5670$'
	same "$name: the damage is listed by file" "$(damage "$name" "path LIKE '/tmp/_' AND what NOT LIKE '%failed' OR path IS NULL")" \
		"all kept||0,bit flipped|/tmp/c|4,nothing lost||0,truncated|/tmp/c|3,writes lost|/tmp/a|5,writes lost|/tmp/b|4"
	same "$name: the faults without effect" "$(sql "$name/run.db" "SELECT group_concat(entry, ' ') FROM no_effect")" "12 13 17"
}
program() { try "$1" "$work/$1-files" "command: exec sleep 999, writable: [$work/$1-files]" "${@:2}"; }
container() { try "$1" /data "image: 'docker-archive:image.tar', volumes: ['./$1-files:/data']" "${@:2}"; }
as_user 0 true # copies the executable, which two jobs must not do at once
in_background program root gn run
in_background program user as_user 0 gossipnet run
in_background program guest gn run --kernel uml
in_background container container gn run
in_background container user-container as_user 65536 gossipnet run
collect_background

# A kill arrives at all stages of a container's restart, which many mounts make longer.
{
	echo "{until: done, network: {}, nodes: [{name: n, image: 'docker-archive:image.tar', stop: {signal: KILL},"
	echo "volumes: [$(seq -s , -f /v%g 40), /w]}], schedule: [{node: n, run: 'printf %050d 0 >/w/f'},"
	for us in $(seq 1000 750 30250); do
		echo "{restart: n}, {sleep: ${us}us}, {kill: n}, {truncate: /w/f, bytes: 1, node: n},"
		echo "{node: n, run: test -s /w/f -a -s /etc/hosts},"
	done
	echo ']}'
} >interrupted.yaml
has "after an interrupted restart, commands find the container's files" \
	"$(gn run interrupted.yaml --no-report -o interrupted 2>&1)" '^41 of 41 commands passed'
same "and so do faults" "$(sql interrupted/run.db "SELECT count(*) FROM disk_damage WHERE what = 'truncated'")" 40

# ---- names, mappings, splice, signals and probabilities ----

cat >probe.py <<'E'
import ctypes, fcntl, mmap, os, signal, struct, sys, threading
os.makedirs("/tmp/data", exist_ok=True)
os.chdir("/tmp/data")


def mappings():
    for name in "writable", "upgraded", "readable", "synced":
        fd = os.open(name, os.O_RDWR | os.O_CREAT)
        os.write(fd, b"x")
        libc = ctypes.CDLL(None)
        libc.mmap.restype = ctypes.c_void_p
        address = libc.mmap(None, 1, 3 if name == "writable" else 1, mmap.MAP_SHARED, fd, 0)
        if name == "upgraded":
            libc.mprotect(ctypes.c_void_p(address), 1, 3)
        if name == "synced":
            libc.msync(ctypes.c_void_p(address), 1, 4)  # MS_SYNC


def unsynced():
    here = os.open(".", os.O_RDONLY)
    for name in None, "linked", "linked-synced":
        fd = os.open(".", os.O_WRONLY | os.O_TMPFILE)
        os.write(fd, b"abc")
        if name == "linked-synced":
            os.fsync(fd)
        if name:
            os.link(f"/proc/self/fd/{fd}", name, dst_dir_fd=here)
        os.close(fd)
    for name, plain, synchronous in ("header", 8192, 0), ("trailer", 0, 8192):
        os.pwrite(os.open(name, os.O_WRONLY | os.O_CREAT), b"plain", plain)
        os.pwrite(os.open(name, os.O_WRONLY | os.O_DSYNC), name.encode(), synchronous)


def submit(*operations):
    """Execute (opcode, file, data, flags) as one batch of kernel AIO."""
    io_setup, io_submit, io_getevents = (206, 209, 208) if os.uname().machine == "x86_64" else (0, 2, 4)
    call, context, n = ctypes.CDLL(None).syscall, ctypes.c_ulong(), len(operations)
    blocks = [struct.pack("QIiHhIQQ24x", 0, 0, flags, opcode, 0, os.open(name, os.O_WRONLY | os.O_CREAT),
                          ctypes.cast(data, ctypes.c_void_p).value or 0, len(data or ""))
              for opcode, name, data, flags in operations]
    assert call(io_setup, n, ctypes.byref(context)) == 0
    assert call(io_submit, context, ctypes.c_long(n), (ctypes.c_char_p * n)(*blocks)) == n
    assert call(io_getevents, context, ctypes.c_long(n), ctypes.c_long(n), bytes(32 * n), None) == n


def aio():
    write, sync = 1, 2
    submit((write, "aio1", b"lost", 0), (write, "aio2", b"flag", os.RWF_DSYNC), (write, "aio3", b"sync", 0))
    submit((sync, "aio3", None, 0))


def splice():
    source, sink = os.pipe()
    fcntl.fcntl(sink, fcntl.F_SETPIPE_SZ, 1 << 20)
    threading.Timer(0.05, lambda: (os.write(sink, bytes(1000000)), os.close(sink))).start()
    with open("spliced", "wb") as file:
        while os.splice(source, file.fileno(), 1 << 20):
            pass


def signals():
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 0.02, 0.02)
    os.fsync(os.open(".", os.O_RDONLY))
    signal.setitimer(signal.ITIMER_REAL, 0)


def interrupts():
    """Signals interrupt no call on a file, but still end the wait for a pipe."""
    libc, (source, sink) = ctypes.CDLL(None), os.pipe()
    libc.prctl(4, 0, 0, 0, 0)  # PR_SET_DUMPABLE
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 0.001, 0.001)
    for _ in range(2000):
        os.mkdir("d"), os.rename("d", "e"), os.rmdir("e"), libc.usleep(1)
    for _ in range(100):
        if not os.fork():
            signal.setitimer(signal.ITIMER_REAL, 0.0002, 0.0002)
            os._exit(-libc.mkdir(b"f", 0) or -libc.rmdir(b"f"))
        assert os.wait()[1] == 0
    while libc.write(sink, bytes(4096), 4096) > 0:
        pass
    signal.setitimer(signal.ITIMER_REAL, 0)
    if not os.fork():
        os._exit(libc.usleep(20000))
    assert libc.epoll_wait(libc.epoll_create(1), bytes(16), 1, 300) == 0  # SIGCHLD is ignored


def errors():
    fd, failed = os.open("lottery", os.O_WRONLY | os.O_CREAT), 0
    for _ in range(2000):
        try:
            os.write(fd, b"x")
        except OSError:
            failed += 1
    print(failed)


globals()[sys.argv[1]]()
E
cat >calls.yaml <<'Y'
until: done
network: {}
nodes: [{name: n, command: exec sleep 999}]
schedule:
  - {node: n, run: 'python3 probe.py mappings && python3 probe.py unsynced && cd /tmp/data && echo lock | tee kept /dev/shm/lock &&
      echo >/var/lib/new && ! rmdir kept && ! python3 -c "import os; os.rename(\"/var/lib/new\", \"kept\")" && rm /var/lib/new'}
  - {power-off: n, lose: writes, for: 50ms}
  - {sleep: 60ms}
  - {disk: slow, write_rate: 2MB/s, sync_delay: 300ms, read_delay: 300ms, path: /tmp/data, node: n}
  - {node: n, run: python3 probe.py splice}
  - {node: n, run: python3 probe.py signals, timeout: 20s}
  - {node: n, run: head -c 1 /tmp/data/writable}
  - {disk: normal, node: n}
  - {disk: write-errors, probability: 10%, node: n}
  - {node: n, run: python3 probe.py errors}
  - {disk: normal, node: n}
  - {disk: full, node: n, for: 1ms}
  - {sleep: 10ms}
  - {node: n, run: 'cd /tmp; echo secret >s; echo >s; grep -rls secret /run/gossipnet-faults; true'}
  - {node: n, run: 'cd /tmp/data; cat linked linked-synced header trailer kept /dev/shm/* 2>&- | tr -cd a-z'}
Y
printed=$("$tools/old_seccomp" "$GN" run calls.yaml --no-report -o calls 2>&1)
has "a delayed sync ends despite signals, even before Linux 5.19" "$printed" '^7 of 7 commands passed'
same "a program cannot read old data in the undo log" "$(output calls 6)" ""
same "no link, failed deletion or synchronous write elsewhere makes data durable, and /dev/shm is lost" \
	"$(output calls 7)" abcheadertrailer
has "a full disk that nothing writes to has no effect" "$printed" 'no effect.* made no such call'
same "the files with writable mappings are rolled back too" "$(damage calls 'path IS NOT NULL AND amount < 2')" \
	"creation lost|/dev/shm/lock|0,writes lost|/tmp/data/readable|1,writes lost|/tmp/data/upgraded|1,writes lost|/tmp/data/writable|1"
within "splice obeys write_rate, s" "$(took calls 2)" 0.5 60
within "the interrupted sync takes its time, s" "$(took calls 3)" 0.3 60
within "a read is delayed, s" "$(took calls 4)" 0.3 60
within "a tenth of 2000 writes fail" "$(output calls 5)" 150 250
same "and are counted" "$(damage calls "what = 'writes failed'")" "writes failed||$(output calls 5)"

cat >kernel.yaml <<'Y'
until: done
network: {}
nodes: [{name: n, command: exec sleep 999}]
schedule:
  - {node: n, run: 'cd /tmp; for f in lost again; do echo old >$f; sync $f; echo new 1<>$f; done;
      mkdir /run/held; ln -s /tmp/again ~/link'}
  - {disk: sync-errors, node: n}
  - {node: n, run: sync /tmp/lost /tmp/again, expect: fail}
  - {disk: normal, node: n}
  - {node: n, run: 'cd /tmp; echo new 1<>again; sync lost again; head -c 5000000 /dev/zero >big; rm big; cat lost'}
  - {power-off: n, lose: writes, for: 50ms}
  - {sleep: 60ms}
  - {node: n, run: 'mkdir /run/held && cat /tmp/lost ~/link'}
  - {disk: full, node: n}
  - {node: n, run: stat -f -c %a /var/lib}
  - {disk: normal, node: n}
  - {node: n, run: /usr/bin/python3 probe.py interrupts, timeout: 2m}
  - {clock: +1s, drift: 10%, node: n}
  - {node: n, run: /usr/bin/python3 probe.py interrupts, timeout: 2m}
Y
has "signals interrupt no call on a file, even during a clock fault" "$(gn run kernel.yaml --no-report -o kernel 2>&1)" '^7 of 7 commands passed'
same "the data of a failed sync stays readable, and is lost unless it is written again" "$(output kernel 3) $(output kernel 4)" "new old new"
same "a full disk has no free space" "$(output kernel 5)" 0

cat >aio.yaml <<'Y'
until: done
network: {}
nodes: [{name: n, command: exec sleep 999}]
schedule:
  - {disk: slow, sync_delay: 300ms, node: n}
  - {node: n, run: python3 probe.py aio}
  - {power-off: n, lose: writes, for: 50ms}
  - {sleep: 60ms}
  - {node: n, run: cat /tmp/data/aio?}
Y
gn run aio.yaml --no-report -o aio >/dev/null 2>&1
completed "kernel AIO" $?
within "kernel AIO: a synchronous write and a sync are delayed, s" "$(took aio 1)" 0.6 60
same "kernel AIO: only the unsynced write is lost" "$(output aio 2)" flagsync

# The program saves a new version by a rename, ten times, and each is followed by a power loss.
saver() {
	echo '{until: done, network: {}, nodes: [{name: n, command: exec sleep 999}], schedule: ['
	for i in {1..10}; do
		echo "{node: n, run: 'cd /tmp; echo $i >new; sync new; ln -sf $i link; mv new saved; $1'},"
		echo "{power-off: n, lose: metadata, for: 1ms}, {sleep: 2ms},"
		echo "{node: n, run: 'cd /tmp; [ \"\$(cat saved) \$(readlink link)\" = \"$i $i\" ] || echo lost'},"
	done
	echo ']}'
}
losses() { sql "$1/run.db" "SELECT count(*) FROM command WHERE output LIKE '%lost%'"; }
saver 'sync .' >careful.yaml && gn run careful.yaml -q --no-report -o careful 2>/dev/null
completed "a careful program" $?
same "a program that syncs its directory loses nothing" "$(losses careful)" 0
saver 'sync /var/lib' >careless.yaml && gn run careless.yaml -q --no-report -o careless 2>/dev/null
within "one that syncs the file and another directory is caught" "$(losses careless)" 5 10

# ---- by hand, without space for the log, and killed during a rollback ----

cat >manual.yaml <<Y
name: damage-$$
duration: 5m
network: {}
nodes: [{name: n, command: exec sleep 999, faults: power}, {name: plain, command: exec sleep 999}]
Y
"$GN" run manual.yaml -q --no-report -o manual 2>/dev/null &
pid=$!
wait_for_start $pid
has "a node that is not prepared is refused" "$(gn fault manual power-off plain lose=writes 2>&1)" 'add "faults: \[power\]"'
has "so are faults of reads" "$(gn fault manual disk read-errors n 2>&1)" 'add "faults: \[reads\]"'
has "a fault without effect says so" "$(gn fault manual truncate /tmp/typo n)" '^nothing done, .*; no effect on n: none of'
gn fault -q manual pause plain
has "so does one that misses some nodes" "$(gn fault manual resume n plain)" '^done, .*; no effect on n: '
gn exec manual plain -- touch /var/lib/own
gn fault -q manual kill plain
same "a command in a killed node sees the node's files, and cannot change the machine's" \
	"$(gn exec manual plain -- sh -c "ls /var/lib; touch $work/escaped 2>&-"; ls escaped 2>&-)" own
gn exec manual n -- sh -c 'head -c 50000000 /dev/zero >/tmp/big; sync /tmp/big
	for i in 1 2 3 4; do dd if=/dev/zero of=/tmp/big bs=1M count=40 conv=notrunc status=none; done'
check "a power loss by hand" gn fault -q manual power-off n lose=sectors
children=$(pgrep -d , -P $pid)
has "the run has processes" "$children" '^[0-9]+,'
kill -9 $pid
wait $pid 2>/dev/null
check "after kill -9 during a rollback, no process is left" await prints '' ps -o pid= -p "$children"

mkdir small
cat >full.yaml <<'Y'
duration: 60s
network: {}
nodes:
  - {name: n, faults: power, start: 100ms, command: 'while :; do dd if=/dev/zero of=/tmp/a bs=1M count=4 conv=notrunc 2>&-; done'}
Y
has "a full disk fails the run with the reason" \
	"$(unshare -m sh -c 'mount -t tmpfs -o size=24m none small; "$0" run full.yaml -q --no-report -o small/out' "$GN" 2>&1)" \
	'node n: cannot write the undo log .*No space left'

# The file is sparse, and the limit is noticed before anything is copied.
cat >huge.py <<'E'
import mmap, os
fd = os.open("/tmp/a", os.O_WRONLY | os.O_CREAT)
os.ftruncate(fd, 1 << 30)
os.write(fd, mmap.mmap(-1, 1 << 30, mmap.MAP_PRIVATE, prot=0))
E
echo '{duration: 5m, network: {}, nodes: [{name: n, faults: power, command: python3 huge.py; sleep 999}]}' >huge.yaml
has "so does too much undo data" "$(gn run huge.yaml -q --no-report -o huge 2>&1)" 'node n: .*more than 1 GiB'

cat >deep.py <<'E'
import os
os.chdir("/tmp")
for _ in range(20):
    os.mkdir("d" * 250)
    os.chdir("d" * 250)
E
has "so does a path that is too long" "$(gn run huge.yaml --set 'nodes.n.command=python3 deep.py; sleep 999' -q --no-report -o deep 2>&1)" \
	'node n: .*longer than 4095 bytes'

# ---- refusals ----

# refused PATTERN ENTRY [KEYS OF THE NODE]
refused() {
	echo "{network: {}, nodes: [{name: n, ${3-command: date}}], schedule: [{$2}]}" >bad.yaml
	has "refused: $1" "$(gn validate bad.yaml 2>&1)" "^bad.yaml:1:[0-9]+: .*$1"
}
refused '"lose" applies only to a program' 'power-off: n, lose: writes' ''
refused 'does not accept the key "probability"' 'disk: full, node: n, probability: 5%'
refused 'does not accept the key "read_delay"' 'disk: read-errors, node: n, read_delay: 1s'
refused 'expendable: /var/lib is not in' 'sleep: 1s' 'command: date, expendable: /var/lib'
finish
