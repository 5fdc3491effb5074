#!/bin/bash
# SPDX-License-Identifier: MIT
# A fault that gossipnet could not apply in full keeps the checks from passing, and its control passes.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .
install -d -m 777 own

cat >use.py <<'P'
import mmap, os, signal, sqlite3, sys, time
if sys.argv[1] == "path":
    with open("/var/lib/db", "w") as f:
        f.write("x")
    try:
        os.fsync(os.open("/var/lib/db", os.O_PATH))
    finally:
        os._exit(0)
if sys.argv[1] == "timer":
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
    began = time.monotonic()
    signal.setitimer(signal.ITIMER_REAL, 1)
    signal.sigwait([signal.SIGALRM])
    with open("own/timer", "w") as f:
        sys.exit(print(time.monotonic() - began + 0.01, file=f))
if sys.argv[1] == "wal":
    db = sqlite3.connect("/var/lib/db")
    db.executescript("PRAGMA journal_mode = WAL; CREATE TABLE t(v)")
    os._exit(0)
with open("/var/lib/db", "w+b") as f:
    f.truncate(1)
    mmap.mmap(f.fileno(), 1)[0] = 1
P

kinds="SELECT DISTINCT kind FROM gap WHERE kind != 'invalid run'" # as on a busy machine

# try NAME 'OUTCOME KINDS' ENTRY...: run a schedule, and compare the check and the kinds of the gaps.
try() {
	cat >"$1.yaml" <<-Y
		until: done
		network: {}
		nodes: [{name: n, count: 2, command: exec sleep 999, ready: {command: "true"}, writable: [$work/own]}]
		checks: [{eventually: ready}]
		schedule: [$(printf '{%s}, ' "${@:3}")]
	Y
	gn run "$1.yaml" -o "$1" --junit "$1.xml" >"$1.said" 2>&1
	same "$1" "$(sql "$1/run.db" "SELECT outcome FROM grade; $kinds" | xargs)" "$2"
}
loss='power-off: n1, lose: writes'
sync='node: n1, run: "echo a >/var/lib/a.log; sync /var/lib/a.log; true"'
connect='node: n1, run: "bash -c \": </dev/tcp/n2/80\"; true"'

try mistyped-path 'unjudged idle disk fault' 'disk: sync-errors, path: "*.wal", node: n' "$sync"
try one-node-is-hit 'passed futile action' 'disk: sync-errors, path: "*.log", node: n' "$sync"
try mistyped-port 'unjudged idle port fault' 'set: [n1, n2], port: 81, delay: 1ms' "$connect"
try mistyped-beside-right-port 'unjudged idle port fault' 'set: [n1, n2], port: 81, delay: 1ms' \
	'set: [n1, n2], port: 80, delay: 1ms' "$connect"
try masked 'unjudged masked fault' 'set: [n1, n2], delay: 9ms' 'set: network, delay: 1ms' "$connect"
try masked-for-a-while passed 'at: 0s, set: [n1, n2], delay: 9ms' 'at: 0s, set: network, delay: 0s, for: 1s' "at: 2s, $connect"
slow='disk: slow, node: n1, sync_delay'
try masked-disk 'unjudged masked fault' "$slow: 50ms" "$slow: 1ms" "$sync"
try harsher-disk passed "$slow: 1ms" "$slow: 50ms" "$sync"
try disk-masked-later passed "$slow: 50ms" "$sync" "$slow: 1ms" "$sync"
try disk-masked-for-a-while passed "at: 0s, $slow: 50ms" "at: 0s, $slow: 1ms, for: 1s" "$sync" \
	"at: 2s, $sync"
try replaced-roll 'passed replaced fault' 'at: 0s, roll: n, settle: 1m' 'at: 1s, roll: n, settle: 0s'
try right-port passed 'set: [n1, n2], port: 80, delay: 1ms' "$connect"
try mapping passed 'node: n1, run: /usr/bin/python3 use.py map' "$loss"
try sqlite passed 'node: n1, run: /usr/bin/python3 use.py wal' "$loss"
try unreadable 'unjudged mapped file' 'node: n1, run: "cd /var/lib; echo a >db; chmod 200 db; echo b >db"' "$loss"
try foreign-file 'unjudged spared file' "node: n1, run: echo a >$work/own/a" "$loss"
try synced-foreign-file passed "node: n1, run: echo b >$work/own/b; sync $work/own/b" "$loss"
try repeated-sync passed 'disk: sync-errors, node: n1' "$sync" 'disk: normal, node: n1' "$sync" "$loss"
try repeated-mapped-sync 'unjudged repeated sync' 'node: n1, run: /usr/bin/python3 use.py map' 'disk: sync-errors, node: n1' \
	'node: n1, run: sync /var/lib/db, expect: fail' 'disk: normal, node: n1' 'node: n1, run: sync /var/lib/db' "$loss"
try failed-sync passed 'disk: sync-errors, node: n1' "$sync" "$loss"
big='node: n1, run: "truncate -s 65M /var/lib/big; sync; truncate -s 1 /var/lib/big'
try large-truncation 'unjudged unsaved change' "$big\"" "$loss"
try synced-truncation passed "$big; sync /var/lib/big\"" "$loss"
deletion='node: n1, run: "truncate -s 65M /var/lib/big; sync; rm /var/lib/big"'
try large-deletion 'unjudged unsaved change' "$deletion" 'power-off: n1, lose: metadata'
try deletion-that-stays-anyway passed "$deletion" "$loss"
try wipe-beside-backup passed 'node: n1, run: echo a >own/backup' 'restart: n1, wipe: true'
try wipe-beside-data 'unjudged unwiped file' 'node: n1, run: mkdir own/n1; echo a >own/n1/a' 'restart: n1, wipe: true'
try wipe-beside-old-data passed 'restart: n1, wipe: true'
try overtaken-wipe 'unjudged missed fault' 'at: 0s, kill: n1, wipe: true, for: 1s' 'at: 100ms, restart: n1'
try memory-in-use 'unjudged uncounted memory' 'memory: 64k, node: n1'
try memory-to-spare passed 'memory: 64m, node: n1'
try alarm 'unjudged periodic timer' 'clock: 0s, drift: 100%, node: n1' 'node: n1, run: perl -e "alarm 9"'

echo '{nodes: [{name: n, count: 2, command: sleep 999}], network: {}, schedule: [{at: 9m, set: [n1, n2], loss: 9%}]}' >early.yaml
gn run early.yaml -q --no-report -o early -- true 2>/dev/null
same "a test command that ends before a set" "$? $(sql early/run.db "$kinds")" '1 missed fault'

# late NAME KEYS: start a run whose client gets no reply, and so fails its check.
late() {
	cat >"$1.yaml" <<-Y
		{duration: 6s, network: {}, nodes: [{name: c}, {name: n, count: 2, command: exec sleep 999}], $2
		 clients: [{name: w, node: c, target: n1, tcp: {port: 7, send: a}}], checks: [{max_outage: 1s}]}
	Y
	exec "$GN" run "$1.yaml" -q --no-report -o "$1" 2>/dev/null
}
(late roll 'schedule: [{at: 0s, roll: n}],')
has "a roll without a probe prevents blame" "$(sql roll/run.db 'SELECT reason FROM grade')" '^cannot be judged: the roll of n1'
late stalled 'schedule: [{at: 0s, pause: n2, for: 200ms, every: 500ms}],' &
wait_for_start $!
kill -STOP $! && sleep 1 && kill -CONT $!
wait $!
has "and so does an invalid run" "$? $(sql stalled/run.db 'SELECT reason FROM grade')" '^3 cannot be judged: the run is invalid'

# The following used to be limits too.
lost() { sql "$1/run.db" "SELECT path FROM disk_damage WHERE what = 'writes lost'"; }
try path-descriptor passed 'node: n1, run: /usr/bin/python3 use.py path' "$loss"
same "a sync with O_PATH fails" "$(lost path-descriptor)" /var/lib/db
try timer passed 'clock: 0s, drift: 100%, node: n1' 'node: n1, run: /usr/bin/python3 use.py timer'
timing within "setitimer follows a drift: a second takes, in s" "$(cat own/timer)" 1 1.4
if touch probe && chattr +S probe 2>/dev/null; then
	try attribute passed 'node: n1, run: "cd /var/lib; touch a b; chattr +S a; echo x | tee -a a b"' "$loss"
	same "chattr +S makes writes durable" "$(lost attribute)" /var/lib/b
fi

sentence='/var/lib/db in n1 at [0-9.]+ s was not rolled back, .*; give the node a real disk'
has "the summary warns" "$(cat unreadable.said)" "^warning: $sentence"
has "the check has the same reason" "$(sql unreadable/run.db 'SELECT reason FROM grade')" "^cannot be judged: $sentence"
has "and so has the report" "$(page_data unreadable/report.html 'd["headline"]')" "warning: $sentence"
has "JUnit has a gap that affects no check" "$(cat one-node-is-hit.xml)" '<system-err>warning: disk n2 at .* had no effect'
sql unreadable/run.db 'DROP TABLE gap'
has "an older result keeps its warning" "$("$tools/print_summary" unreadable/run.db)" '^warning: /var/lib/db in n1 .* not rolled back'
finish
