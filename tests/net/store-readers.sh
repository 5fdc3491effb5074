#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Other programs open run.db while a guest kernel writes it. No statement that they run, and no time at which
# they exit, may cause data loss. A reader without write access to the write-ahead log must see new rows.
. "$(dirname "$0")/../lib.sh"
need_guest
writer=$tools/store_writer
db=$work/run.db

# Boot the guest, and guard the file against writers as the main process of a run does. $guest is the process
# group of the guest kernel, and $guard is the ID of the guarding process.
boot() {
	rm -rf "$work/go" "$work/guarded"
	boot_writer "$db" 20000 "$1"
	for _ in {1..200}; do
		[ ! -s "$db-wal" ] || break
		sleep 0.1
	done
	mkfifo "$work/go"
	"$writer" "$db" guard <"$work/go" >"$work/guarded" &
	guard=$!
	exec 7>"$work/go"
	for _ in {1..100}; do
		[ ! -s "$work/guarded" ] || break
		sleep 0.05
	done
	same "guarded" "$(cat "$work/guarded")" guarded
}
kill_all() { kill -9 -- "-$guest" && kill -9 "$guard" && killed=$(date +%s%N) && wait "$guest" "$guard"; } 2>/dev/null
count='SELECT count(*) FROM arrival'
# `session` starts an sqlite3 shell that writes to $work/session, `say SQL` sends it a statement, and `leave`
# ends it.
session() {
	mkfifo "$work/in"
	sqlite3 "$db" <"$work/in" >"$work/session" 2>&1 7>&- &
	session=$!
	exec 8>"$work/in"
	rm "$work/in"
}
say() { echo "$1" >&8 && sleep 0.5; }
leave() { exec 8>&- && wait "$session"; }

# A run that ends normally, with concurrent readers, attempted writes, and a session that outlasts the run.
boot 6
session
say "$count;"
for _ in {1..5}; do sqlite3 "$db" "$count" >/dev/null || not_ok "a reader during the run"; done
for statement in 'CREATE TABLE x(y)' 'PRAGMA wal_checkpoint(TRUNCATE)' VACUUM 'DELETE FROM arrival' "UPDATE meta SET value = 0"; do
	has "during the run: $statement" "$(sqlite3 "$db" "$statement" 2>&1)" 'readonly|read-only'
done
python3 -c "import sqlite3, sys; sqlite3.connect(sys.argv[1]).execute('$count').fetchone()" "$db"
same "Python's sqlite3 module can read during the run" $? 0
say "$count;"
within "new rows that an open session sees" "$(awk 'NR == 1 { first = $1 } END { print $1 - first }' "$work/session")" 5000 120000
wait "$guest"
same "the writer in the guest exits with status 0" "$(cat "$work/status")" 0
exec 7>&-
wait "$guard"
say "$count;"
leave
same "after the end: one intact file with all rows" \
	"$(cd "$work" && echo run.db*) $(sql "$db" 'PRAGMA integrity_check') $(sql "$db" "$count")" "run.db ok 120000"
check "after the end: the file is writable" sqlite3 "$db" 'CREATE TABLE x(y)'

# Kill the guest and the guarding process after a read and an attempted write, while a session is open.
for pause in 0.6 1.7; do
	boot 60
	await shows '^[1-9]' sqlite3 "$db" "$count"
	session
	say "$count;"
	sqlite3 "$db" "$count" >/dev/null
	sqlite3 "$db" 'CREATE TABLE x(y)' 2>/dev/null
	sleep $pause
	kill_all
	exec 7>&-
	leave
	for _ in 1 2; do # the first reader must leave the data intact for the second
		same "killed: integrity, no gap" \
			"$(sql "$db" 'PRAGMA integrity_check') $(sql "$db" 'SELECT count(*) - max(sent_ns) FROM arrival')" "ok 1"
		timing within "killed: age of the last row, ms" "$(sql "$db" "SELECT ($killed - max(t_ns)) / 1000000 FROM arrival")" 0 1000
	done
done
finish
