# shellcheck shell=bash
# SPDX-License-Identifier: MIT
# For test scripts: `. "$(dirname "$0")/../lib.sh"` first, `finish` last. Works in a folder of its own,
# removed at the end; gn runs the built program with results going below that folder.
set -u
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
bad=0
export GN="${GN:-$top/gossipnet}"
export GOSSIPNET_CACHE_SIZE=0 # what is simulated twice is simulated twice

gn() { "$GN" "$@"; }
ok() { echo "ok - $*"; }
not_ok() { echo "not ok - $*" && bad=1; }
# check DESCRIPTION COMMAND...: a case that holds when the command succeeds.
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
# page_data PAGE EXPRESSION: of the data in a page, called d, in Python.
page_data() {
	python3 - "$@" <<-'EOF'
		import json, re, sys
		page = open(sys.argv[1], encoding="utf-8").read()
		d = json.loads(re.search(r'id="data">(.*?)</script>', page, re.S).group(1))
		print(eval(sys.argv[2]))
	EOF
}
# carried_out DESCRIPTION STATUS: a run was done. 3 is the program's own word that the machine was too busy
# for the timers: true, now and then, on a shared machine, and not what most tests are about.
carried_out() {
	case $2 in
	0) ok "$1: carried out" ;;
	3) ok "$1: carried out, on a busy machine" ;;
	*) not_ok "$1: exit status $2" ;;
	esac
}
# was_busy RUN.DB: others had more than a tenth of the processors while that run was made, as it says itself.
# What is late then says nothing about the program.
was_busy() {
	[ "$(sql "$1" "SELECT total(value) > 0.1 FROM fidelity WHERE what IN ('cpu_others', 'cpu_steal')")" = 1 ]
}
# await COMMAND...: until it succeeds. After a minute that is a case that fails.
await() {
	local await_end=$((SECONDS + 60))
	until "$@"; do
		[ $SECONDS -lt $await_end ] || { not_ok "waited in vain for: $*" >&2 && return 1; }
		sleep 0.05
	done
}
# prints TEXT COMMAND..., shows PATTERN COMMAND...: conditions for await.
prints() { [ "$("${@:2}" 2>/dev/null)" = "$1" ]; }
shows() { grep -qaE -- "$1" <<<"$("${@:2}" 2>/dev/null)"; }
# wait_for_node RUN NODE: until a command can run in that node of a run that has just been started.
wait_for_node() { await prints "$2" gn exec "$1" "$2" -- echo "$2"; }
# wait_for_start PID: until the run of that process has all its nodes, and its time has begun.
wait_for_start() { await shows " $1 +[0-9]+ +[a-z]+ +running " gn ls; }
# start_loops: keep every processor busy, until end_loops.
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
# boot_writer FILE ROWS SECONDS: a guest kernel that writes a result, so many rows a second. Its process group is
# $guest; its exit status comes into the file status.
boot_writer() {
	rm -rf "$1"* "$work/status"
	cat >"$work/init" <<-EOF
		#!/bin/sh
		export PATH=/usr/sbin:/usr/bin:/sbin:/bin
		mount -t proc proc /proc
		$top/build/plain/tests/tools/store_writer $1 guest $2 $3 2>$work/sentence
		echo \$? >$work/status
		echo o >/proc/sysrq-trigger
		sleep 5
	EOF
	chmod +x "$work/init"
	setsid linux.uml mem=256M root=/dev/root rootfstype=hostfs rootflags=/ rw init="$work/init" con=null \
		con0=null,fd:2 ssl=null quiet uml_dir=/proc/ </dev/null >/dev/null 2>&1 &
	export guest=$!
}
sql() { sqlite3 -noheader "$1" "$2"; }
# peek FILE QUERY: as sql, while the program may be at work: it makes no file, and changes none.
peek() { sqlite3 -noheader -readonly "$1" "$2" 2>/dev/null; }
# A test that cannot run here says why; under CI that is a failure (tests/run).
skip() { echo "skipped: $*" && exit 77; }
need_root() { [ "$(id -u)" = 0 ] || skip "needs root"; }
need_guest() { command -v linux.uml >/dev/null || skip "needs the package user-mode-linux"; }
# need_shared FILE: of others, which is not ours to copy: it lies in a folder beside the project's, where
# there is one.
need_shared() { [ -e "$top/../shared/$1" ] || skip "needs ../shared/$1"; }
finish() { exit "$bad"; }
