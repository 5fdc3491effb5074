#!/bin/bash
# SPDX-License-Identifier: MIT
# A guest that writes results is killed: what is older than a second must be in the file, whose pages
# the guest's kernel had in its own cache; killed while it closes the file, everything must be.
. "$(dirname "$0")/../lib.sh"
need_guest
db=$work/run.db

# Until the log has grown: with rows, behind the tables.
wait_for_log() {
	local first='' size
	for _ in {1..200}; do
		size=$(stat -c %s "$db-wal" 2>/dev/null || echo 0)
		[ "$size" = 0 ] || first=${first:-$size}
		[ "$size" -le "${first:-0}" ] || return
		sleep 0.1
	done
}
kill_guest() { kill -9 -- "-$guest" && killed=$(date +%s%N) && wait "$guest"; } 2>/dev/null
read_only() { sqlite3 -noheader "file:$db?mode=ro" "$1"; }

for pause in 0.3 0.7 1.1 1.9; do
	boot_writer "$db" 20000 60
	wait_for_log
	sleep "$pause"
	kill_guest
	same "killed after $pause s: integrity" "$(read_only 'PRAGMA integrity_check')" ok
	same "killed after $pause s: no gap" "$(read_only 'SELECT count(*) - max(sent_ns) FROM arrival')" 1
	within "killed after $pause s: age of the last row, ms" \
		"$(read_only "SELECT ($killed - max(t_ns)) / 1000000 FROM arrival")" 0 1000
done

# The end, undisturbed, without sync: one file with all rows.
boot_writer "$db" 20000 1
wait "$guest"
same "a guest's run ends well" "$(cat "$work/status")" 0
same "a guest's run is one complete file" "$(cd "$work" && echo run.db*) $(read_only 'SELECT count(*) FROM arrival')" \
	"run.db 20000"

# Killed around the end: the last commit was long ago, so nothing may be missing.
for pause in 0.02 0.05 0.1 0.15 0.2; do
	boot_writer "$db" 100000 1
	wait_for_log
	while [ ! -e "$db-journal" ] && [ "$(stat -c %s "$db")" = 4096 ] && [ ! -e "$work/status" ]; do sleep 0.005; done
	sleep "$pause"
	kill_guest
	same "killed while closing, after $pause s" \
		"$(read_only 'PRAGMA integrity_check') $(read_only 'SELECT count(*) FROM arrival')" "ok 100000"
done
finish
