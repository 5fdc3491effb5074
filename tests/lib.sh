# shellcheck shell=bash
# SPDX-License-Identifier: MIT
# Helpers for test scripts: source this file first and call `finish` last. $work is a temporary directory that
# is removed on exit, and `gn` runs the program under test. tests/run describes the output format.
set -u
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
. "$top/tests/environment.sh"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
bad=0
export GN="${GN:-$top/gossipnet}"
export XDG_CACHE_HOME=$work/cache
export tools="${GN_TOOLS:-$top/build/plain/tests/tools}"

gn() { note_crash "$GN" "$@"; }
# note_crash COMMAND...: run gossipnet. If it crashes, the test fails, even if no case looks at the status.
note_crash() {
	"$@"
	local status=$?
	case $status in
	132 | 134 | 135 | 136 | 139) # SIGILL, SIGABRT, SIGBUS, SIGFPE and SIGSEGV
		echo "not ok - crashed with signal $((status - 128)): $*" >>"${GN_REPORTS:-$work}/crash" ;;
	esac
	return $status
}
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
# numbers TEXT...: each text is one decimal number. awk would take any other text for 0, or for its prefix.
numbers() {
	local text
	for text; do [[ $text =~ ^\ *[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][-+]?[0-9]+)?\ *$ ]] || return; done
}
# ascending NUMBER NUMBER NUMBER
ascending() { awk -v a="$1" -v b="$2" -v c="$3" 'BEGIN { exit !(a + 0 <= b + 0 && b + 0 <= c + 0) }'; }
# within DESCRIPTION GOT LOW HIGH (decimal numbers)
within() {
	if [ $# != 4 ] || ! numbers "${@:2}"; then
		not_ok "$1: wanted a number and two bounds, got$(printf " '%s'" "${@:2}")"
	elif ascending "$3" "$2" "$4"; then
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

# A time bound is a case that a correct program misses if it does not get the CPU in time. Its line ends with
# "# TIMING". An outcome, such as a count or an exit status, is no time bound.
#
# timing within DESCRIPTION GOT LOW HIGH: bounds of a time or a rate. DESCRIPTION names the unit (ns, us, ms,
# s, bit/s, per second). A missing value is an ordinary failure.
timing() {
	local unit='[ (/](ns|us|ms|s|seconds?)($|[ ),;:])'
	if [ "$1" != within ] || [[ ! $2 =~ $unit ]]; then
		not_ok "timing takes only \`within\`, with a unit of time in the description: $1 $2"
	elif [ $# != 5 ] || ! numbers "${@:3}"; then
		"$@"
	else
		time_bound "$2" "$3, wanted $4 .. $5" ascending "$4" "$3" "$5"
	fi
}
# lasts DESCRIPTION GOT LOW HIGH: like `timing within`, for a time that load can only lengthen, such as a
# round trip. A value below LOW is an ordinary failure.
lasts() {
	if numbers "${@:2}" && ascending "$3" "$2" "$2"; then timing within "$@"; else within "$@"; fi
}
# is_valid DESCRIPTION RUN.DB: the time bound that the run's verdict is "valid".
is_valid() {
	local verdict
	verdict=$(sql "$2" "SELECT value FROM meta WHERE key IN ('verdict', 'verdict_reason') ORDER BY key")
	case $verdict in
	valid* | suspect* | invalid*) time_bound "$1: verdict" "${verdict//$'\n'/, }" [ "$verdict" = valid ] ;;
	*) not_ok "$1: the run has no verdict" ;;
	esac
}
# time_bound DESCRIPTION DETAIL COMMAND...: only for the functions above.
time_bound() { check "${1//$'\n'/ }: $2 # TIMING" "${@:3}"; }

# in_background COMMAND...: run cases that mostly wait in a subshell, while the test continues. They are
# printed at the end.
background_parts=()
# shellcheck disable=SC2030,SC2031 # the subshell has no parts of its own
in_background() {
	local part=$work/.part${#background_parts[@]}
	{
		(background_parts=() && { "$@"; finish; }) >"$part" 2>&1
		echo $? >"$part.status"
	} &
	background_parts+=($!)
}
collect_background() {
	local number
	for number in "${!background_parts[@]}"; do
		wait "${background_parts[number]}" 2>/dev/null
		cat "$work/.part$number"
		[ "$(<"$work/.part$number.status")" = 0 ] || bad=1
	done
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
# descendants PID: print the IDs of all descendants of a process. List them before you kill it, and then ask
# still_run about them, because a search by name would also find the processes of others.
descendants() {
	local child
	for child in $(pgrep -P "$1"); do echo "$child" && descendants "$child"; done
}
# still_run PID...: print the IDs of the processes that are still running. Zombies are up to init.
still_run() {
	local pid
	for pid; do ! grep -qs '^State:	[^Z]' "/proc/$pid/status" || echo "$pid"; done
}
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
# boot_guest SCRIPT: run a shell script in a guest kernel, whose process group is $guest. The guest skips the
# slowest steps of its boot, and starts no helper process for each new device.
boot_guest() {
	cat >"$work/init" <<-EOF
		#!/bin/sh
		export PATH=/usr/sbin:/usr/bin:/sbin:/bin
		mount -t proc proc /proc
		echo >/proc/sys/kernel/hotplug
		$1
		echo o >/proc/sysrq-trigger
		sleep 10
	EOF
	chmod +x "$work/init"
	setsid linux.uml mem=512M root=/dev/root rootfstype=hostfs rootflags=/ rw init="$work/init" con=null \
		con0=null,fd:2 ssl=null quiet uml_dir=/proc/ pty.legacy_count=0 \
		initcall_blacklist=raid6_select_algo,init_btrfs_fs </dev/null >/dev/null 2>&1 &
	export guest=$!
}
# cases_in_guest MODULES COMMAND...: in a guest, load kernel modules and run a program that prints cases.
cases_in_guest() {
	boot_guest "{ $tools/load_modules $1 && ${*:2}; echo exit status \$?; } >$work/out 2>&1"
	timeout 300 tail --pid="$guest" -s 0.2 -f /dev/null || kill -KILL -- "-$guest"
	cat "$work/out"
	check "the guest ran all cases" grep -qx 'exit status 0' "$work/out"
}
# boot_writer FILE ROWS SECONDS: boot a guest that writes ROWS rows per second to a result. The writer's exit
# status goes to $work/status.
boot_writer() {
	rm -rf "$1"* "$work/status"
	boot_guest "$tools/store_writer $1 guest $2 $3 2>$work/sentence; echo \$? >$work/status"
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
		env -u XDG_CACHE_HOME -u XDG_RUNTIME_DIR HOME="$home" \
		GN="$program" PATH="$work/bin:$PATH" "${@:2}"
}
# without_kernels COMMAND...: run a command that does not see the machine's kernels for virtual time. If there
# are any, this needs root.
without_kernels() {
	local directory hide=()
	# shellcheck disable=SC2016
	for directory in /var/cache/gossipnet /usr/lib/gossipnet; do
		[ ! -d $directory ] || hide+=(unshare --mount sh -c 'mount -t tmpfs none "$0" && exec "$@"' "$directory")
	done
	"${hide[@]}" "$@"
}
sql() { sqlite3 -noheader "$1" "$2"; }
# peek FILE QUERY: like sql, but read-only, for a database that the program is still writing.
peek() { sqlite3 -noheader -readonly "$1" "$2" 2>/dev/null; }
# skip REASON: the test cannot run here. In CI, that is a failure (see tests/run).
skip() { collect_background; echo "skipped: $*" && exit 77; }
need_root() { [ "$(id -u)" = 0 ] || skip "needs root"; }
need_guest() { command -v linux.uml >/dev/null || skip "needs the package user-mode-linux"; }
# need_live: this user can start a live run in some kernel.
need_live() { unshare -n true 2>/dev/null || unshare -rn true 2>/dev/null || need_guest; }
# need_netem: a run with --shaper netem works, in this kernel or in the guest.
need_netem() { unshare -n tc qdisc add dev lo root netem 2>/dev/null || need_guest; }
# need_shared FILE: the test reads a file in ../shared, which is not part of the repository (mk/tests.mk).
need_shared() { [ -e "$top/../shared/$1" ] || skip "needs ../shared/$1"; }
# After a failure, show tests/run which of gossipnet's child processes were killed, or have crashed.
finish() {
	collect_background
	[ $bad = 0 ] || grep -rsa --include=log 'was killed by signal' "$work"
	exit $bad
}
