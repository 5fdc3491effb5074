# shellcheck shell=bash
# SPDX-License-Identifier: MIT
# Helpers for test scripts: source this file first and call `finish` last. $work is a temporary directory that
# is removed on exit, and `gn` runs the program under test. tests/run describes the output format.
set -u
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
bad=0
export GN="${GN:-$top/gossipnet}"
export GOSSIPNET_CACHE_SIZE=0 # a repeated simulation must not come from the cache
export XDG_CACHE_HOME=$work/cache
export tools="${GN_TOOLS:-$top/build/plain/tests/tools}"

gn() { "$GN" "$@"; }
ok() { echo "ok - $*"; }
not_ok() { echo "not ok - $*" && bad=1; }
# check DESCRIPTION COMMAND...: a case that passes if the command succeeds.
check() {
	local description=$1
	shift
	if "$@"; then ok "$description"; else not_ok "$description"; fi
}
# same DESCRIPTION GOT WANTED
same() {
	if [ "$2" = "$3" ]; then ok "$1"; else not_ok "$1: got '$2', wanted '$3'"; fi
}
# has DESCRIPTION TEXT PATTERN (extended regular expression)
has() {
	if grep -qE -- "$3" <<<"$2"; then ok "$1"; else not_ok "$1: no '$3' in: $2"; fi
}
# within DESCRIPTION GOT LOW HIGH (decimal numbers)
within() {
	if awk -v g="$2" -v l="$3" -v h="$4" 'BEGIN { exit !(g != "" && g + 0 >= l && g + 0 <= h) }'; then
		ok "$1: $2"
	else
		not_ok "$1: $2 is not within $3 .. $4"
	fi
}
# page_data FILE EXPRESSION: print a Python expression of `d`, the data embedded in an HTML report.
page_data() {
	python3 - "$@" <<-'EOF'
		import json, re, sys
		page = open(sys.argv[1], encoding="utf-8").read()
		d = json.loads(re.search(r'id="data">(.*?)</script>', page, re.S).group(1))
		print(eval(sys.argv[2]))
	EOF
}
# completed DESCRIPTION STATUS: a live run reached its end, whatever its verdict (status 3 means invalid).
# This says nothing about timing; use `timing` and `is_valid` for that.
completed() { has "$1: exit status 0 or 3" "$2" '^[03]$'; }

# Print two counters in clock ticks: the user time of processes outside this test plus the time stolen by the
# hypervisor, and the capacity of all CPUs. The test measures this itself, because the program's own verdict
# must not excuse the program.
foreign_cpu() {
	cat /proc/stat /proc/[0-9]*/stat 2>/dev/null | awk -v test=$$ '
		$1 == "cpu" { foreign = $2 + $3 + $9; for (i = 2; i <= 9; i++) capacity += $i }
		/^[0-9]+ \(/ { pid = $1; sub(/.*\) /, ""); parent[pid] = $2; user[pid] = $12 + $14 }
		END {
			for (pid in parent) {
				for (p = pid; p in parent && p != test; p = parent[p])
					;
				if (p == test)
					foreign -= user[pid]
			}
			printf "%.0f %.0f\n", foreign, capacity
		}'
}
# start_timing: begin the period that `machine_was_busy` judges. The first one begins with the test.
start_timing() { timing_start=$(foreign_cpu); }
start_timing
# machine_was_busy: other processes took more than a tenth of the CPUs since start_timing.
machine_was_busy() { echo "$timing_start $(foreign_cpu)" | awk '{ exit !($3 - $1 > ($4 - $2) / 10) }'; }
# timing CASE...: a case (same, within, has, check) that depends on the machine keeping time. If it fails on a
# busy machine, it could not be judged: tests/run retries the test, and then counts the case as skipped.
timing() {
	local line
	line=$("$@")
	line=${line//$'\n'/ }
	if [[ $line = ok* ]]; then
		echo "$line"
	elif machine_was_busy; then
		echo "busy - ${line#not ok - }"
	else
		not_ok "${line#not ok - } # TIMING"
	fi
}
# is_valid DESCRIPTION RUN.DB: a timing case that demands the verdict "valid".
is_valid() {
	timing same "$1: verdict" \
		"$(sql "$2" "SELECT value FROM meta WHERE key IN ('verdict', 'verdict_reason') ORDER BY key")" valid
}

# await COMMAND...: wait until the command succeeds. After a minute, a case fails.
await() {
	local await_end=$((SECONDS + 60))
	until "$@"; do
		[ $SECONDS -lt $await_end ] || { not_ok "timed out waiting for: $*" >&2 && return 1; }
		sleep 0.05
	done
}
# prints TEXT COMMAND..., shows PATTERN COMMAND...: conditions for await.
prints() { [ "$("${@:2}" 2>/dev/null)" = "$1" ]; }
shows() { grep -qaE -- "$1" <<<"$("${@:2}" 2>/dev/null)"; }
# wait_for_node RUN NODE: wait until a command can run in a node of a run that has just started.
wait_for_node() { await prints "$2" gn exec "$1" "$2" -- echo "$2"; }
# wait_for_start PID: wait until the run of that process has started all its nodes and its clock.
wait_for_start() { await shows " $1 +[0-9]+ +[a-z]+ +running " gn ls; }
# start_loops: keep every CPU busy until end_loops.
loops=()
start_loops() {
	for _ in $(seq "$(nproc)"); do
		(while :; do :; done) &
		loops+=($!)
	done
}
end_loops() {
	[ ${#loops[@]} = 0 ] || { kill "${loops[@]}" && wait "${loops[@]}"; } 2>/dev/null
	loops=()
}
# boot_writer FILE ROWS SECONDS: start a guest kernel that writes ROWS rows per second to a result. Its
# process group is $guest, and the writer's exit status goes to $work/status.
boot_writer() {
	rm -rf "$1"* "$work/status"
	cat >"$work/init" <<-EOF
		#!/bin/sh
		export PATH=/usr/sbin:/usr/bin:/sbin:/bin
		mount -t proc proc /proc
		$tools/store_writer $1 guest $2 $3 2>$work/sentence
		echo \$? >$work/status
		echo o >/proc/sysrq-trigger
		sleep 5
	EOF
	chmod +x "$work/init"
	setsid linux.uml mem=256M root=/dev/root rootfstype=hostfs rootflags=/ rw init="$work/init" con=null \
		con0=null,fd:2 ssl=null quiet uml_dir=/proc/ </dev/null >/dev/null 2>&1 &
	export guest=$!
}
# as_user IDS COMMAND...: as root, run a command as the ordinary user 65534, who has IDS subordinate IDs from
# 200000 on (usually 65536 or 0). The user's HOME, which holds the cache, is $work/home-IDS. The user may not
# be able to reach the build directory, so $GN and `gossipnet` in PATH are a copy.
# exec_as_user replaces the shell instead, so that `exec_as_user ... &` leaves the command's PID in $!.
as_user() { (exec_as_user "$@"); }
exec_as_user() {
	local home=$work/home-$1 etc=$work/etc-$1 program=$work/bin/gossipnet
	if [ ! -d "$home" ]; then
		chmod go+rx "$work"
		[ -e "$program" ] || install -D "$GN" "$program"
		install -d "$etc"
		if [ "$1" != 0 ]; then echo "nobody:200000:$1"; fi | tee "$etc/subuid" >"$etc/subgid"
		install -d -o 65534 -g 65534 "$home"
	fi
	# shellcheck disable=SC2016
	exec unshare --mount sh -ec 'for f in subuid subgid; do mount --bind "$0/$f" "/etc/$f"; done; exec "$@"' \
		"$etc" setpriv --reuid 65534 --regid 65534 --clear-groups \
		env -u SUDO_UID -u SUDO_GID -u XDG_CACHE_HOME -u XDG_RUNTIME_DIR HOME="$home" \
		GN="$program" PATH="$work/bin:$PATH" "${@:2}"
}
sql() { sqlite3 -noheader "$1" "$2"; }
# peek FILE QUERY: like sql, but read-only, for a database that the program is still writing.
peek() { sqlite3 -noheader -readonly "$1" "$2" 2>/dev/null; }
# skip REASON: the test cannot run here. In CI, that is a failure (see tests/run).
skip() { echo "skipped: $*" && exit 77; }
need_root() { [ "$(id -u)" = 0 ] || skip "needs root"; }
need_guest() { command -v linux.uml >/dev/null || skip "needs the package user-mode-linux"; }
# need_live: this user can start a live run in some kernel.
need_live() { unshare -n true 2>/dev/null || unshare -rn true 2>/dev/null || need_guest; }
# need_netem: a run with --shaper netem works, in this kernel or in the guest.
need_netem() { unshare -n tc qdisc add dev lo root netem 2>/dev/null || need_guest; }
# need_shared FILE: the test reads a file in ../shared, which is not part of the repository (CONTRIBUTING.md).
need_shared() { [ -e "$top/../shared/$1" ] || skip "needs ../shared/$1"; }
finish() { exit "$bad"; }
