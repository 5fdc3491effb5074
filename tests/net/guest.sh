#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests the guest kernel alone with tests/tools/guest_play: booting, the channel to the host, the clock,
# and that no process remains however the main process ends.
# shellcheck disable=SC2016,SC2288
[ "$(id -u)" != 0 ] || [ "${1:-}" = inside ] || exec unshare --mount "$0" inside
. "$(dirname "$0")/../lib.sh"
need_guest
# The guests get places of their own for their files.
export HOME=$work/home TMPDIR=$work/tmp
mkdir -m 777 "$HOME" "$TMPDIR"
places=("$TMPDIR")
[ "$(id -u)" != 0 ] || { mount -t tmpfs none /dev/shm && places+=(/dev/shm); }
tool=$tools/guest_play
kills=${GN_KILLS:-6}
# Use a world-readable directory and a file name that need quoting on the kernel command line.
place="$work/with a space"
mkdir -p "$place"
chmod 755 "$work" "$place"
cp "$tool" "$place/play it"
play="$place/play it"
cd "$place" || exit 1

# List the processes of this test's guests. Their command lines, or those of their init, contain $work.
# The oldest comes first, which is not the lowest PID once PIDs wrap around.
alive() { ps -eo pid=,stat=,args= --sort=start_time | awk -v w="$work" '$2 !~ /^Z/ && index($0, w) && !/awk/' | grep -v 'guest.sh'; }
value() { sed -n "s/^$1=//p" <<<"$2"; }
nobody=()
[ "$(id -u)" != 0 ] || nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent)

for who in "" "${nobody[0]:+nobody}"; do
	as=()
	[ "$who" != nobody ] || as=("${nobody[@]}")
	[ "$who" != "" ] || who="this user"
	out=$("${as[@]}" "$play" boot 2>&1)
	within "$who: boots, ms" "$(value boot_ms "$out")" 100 60000
	timing within "$who: powers off, ms" "$(value stop_ms "$out")" 0 1000
	same "$who: nothing is left" "$(alive)" ""
	out=$(GN_PLAIN=1 "${as[@]}" "$play" boot 2>&1)
	within "$who, without namespaces: boots, ms" "$(value boot_ms "$out")" 100 60000
	same "$who, without namespaces: nothing is left" "$(alive)" ""
	[ "${#nobody[@]}" != 0 ] || break
done
check "nothing in ~/.uml" test ! -e ~/.uml

# The channel between the guest and the host.
out=$("$play" trips 500)
timing within "round trip of a message, us" "$(value trip_us "$out")" 1 5000
out=$("$play" flood 20000000)
same "20 MB from the guest arrive undamaged" "$(value from_guest "$out")" ok
timing within "from the guest, KiB/s" "$(value from_guest_kb_per_s "$out")" 100 10000000
out=$("$play" flood-slowly 3000000)
same "to a slow host: undamaged" "$(value from_guest "$out")" ok
out=$("$play" take 3000000)
same "3 MB to the guest arrive undamaged" "$(value to_guest "$out")" ok
timing within "to the guest, KiB/s" "$(value to_guest_kb_per_s "$out")" 20 10000000
# UML 6.1 can stall the channel permanently if the guest does not read. The guest would then never receive the
# shutdown request.
out=$("$play" take-slowly 1000000)
same "to a slow guest: undamaged" "$(value to_guest "$out")" ok
timing within "the slow guest still shuts down on request, ms" "$(value stop_ms "$out")" 0 3000
out=$("$play" clock 30)
timing within "variation of the guest's clock offset over 3 s, us" "$(value clock_span_us "$out")" 0 20000

# The file systems that the guest and the host share.
out=$("$play" read 0 /proc/mounts)
has "the host's file system is the guest's root" "$out" 'root / hostfs rw'
has "the guest has its own /proc" "$out" '^proc /proc proc'
has "the guest has its own /dev/shm" "$out" '^tmpfs /dev/shm tmpfs'
out=$("$play" read 0 /proc/modules)
for module in veth bridge nf_tables sch_netem; do has "module $module" "$out" "(^|=)$module "; done
out=$("$play" write 0 "$work/written by it")
same "the guest writes a file" "$(value answer "$out")" written
same "the host reads that file" "$(cat "$work/written by it")" "from the guest"

# Unexpected termination of the guest.
out=$("$play" abort)
timing within "the program's crash is noticed, ms" "$(value noticed_ms "$out")" 0 2000
has "the crash is explained" "$(value death "$out")" 'killed by signal 6 \(Aborted\)'
out=$("$play" panic)
timing within "a panic is noticed, ms" "$(value noticed_ms "$out")" 0 2000
has "the panic is explained" "$(value death "$out")" 'Kernel panic'
same "nothing is left" "$(alive)" ""

# A guest that keeps running but does not respond.
printf 'echo I shall say nothing >/dev/console\nwhile :; do sleep 1; done\n' >"$work/mute"
out=$("$play" mute 0 "$work/mute")
has "a guest that never responds" "$(value death "$out")" \
	'^the guest kernel did not boot within 1[0-2] s; last console output: .*I shall say nothing'
timing within "the unresponsive guest is terminated, ms" "$(value end_ms "$out")" 0 2000
out=$("$play" hang)
has "a guest that stops responding" "$(value death "$out")" '^the guest kernel has stopped responding;'
same "nothing is left of the unresponsive guests" "$(alive)" ""

# Kill the main process with SIGKILL at random times during boot, run and shutdown. The "populate" scenario
# fills the guest with processes that would otherwise keep running on the host.
kill_it() { # LABEL COMMAND-PREFIX...
	local who=$1 left=0 n
	shift
	for n in $(seq "$kills"); do
		"$@" "$play" populate 12 >/dev/null 2>&1 &
		main=$!
		sleep "$(awk -v n="$n" -v of="$kills" -v r="$RANDOM" \
			'BEGIN { printf "%.3f", (n - 1 + r / 32768) * 2.4 / of }')"
		kill -9 "$main"
		wait "$main" 2>/dev/null
		for _ in $(seq 40); do [ -n "$(alive)" ] || break; sleep 0.05; done
		if [ -n "$(alive)" ]; then
			left=$((left + 1))
			echo "# left: $(alive)"
			alive | awk '{ print $1 }' | xargs kill -9
		fi
	done
	same "$who: $kills times kill -9, left over" "$left" 0
}
kill_it "this user" env
kill_it "this user, without namespaces" env GN_PLAIN=1
if [ "${#nobody[@]}" != 0 ]; then
	kill_it "nobody" "${nobody[@]}"
	kill_it "nobody, without namespaces" "${nobody[@]}" GN_PLAIN=1
fi
# Kill only the guest kernel. Its processes must not survive it.
"$play" populate 12 >"$work/out" &
main=$!
await grep -qs answer "$work/out"
kernel=$(alive | awk '/linux.uml/ { print $1; exit }')
check "the kernel is found" test -n "$kernel"
kill -9 "$kernel"
for _ in $(seq 100); do alive | grep -q linux.uml || break; sleep 0.1; done # slow on a busy machine
same "kill -9 of the kernel takes its processes along" "$(alive | grep -c linux.uml)" 0
kill -9 "$main"
wait "$main" 2>/dev/null
same "no guest memory files are left" "$(find "${places[@]}" -name 'vm_file-*')" ""

# Error messages name the missing prerequisite.
if [ "$(id -u)" = 0 ]; then
	out=$(unshare -m sh -c 'mount --bind /dev/null /usr/bin/linux.uml; exec "$0" boot' "$play" 2>&1)
	has "without the kernel: the package is named" "$out" 'apt-get install user-mode-linux'
	out=$(unshare -m sh -c 'mount -t tmpfs none /mnt; cp "$0" /mnt/play
		for f in /dev/shm /tmp /var/tmp; do mount -t tmpfs -o size=8m none $f; done
		exec /mnt/play boot' "$play" 2>&1)
	has "without space for the guest's memory: the directories are named" "$out" '/dev/shm is too full'
	out=$(unshare -m sh -c 'mount -o remount,noexec /dev/shm; exec "$0" boot' "$play" 2>&1)
	within "with a noexec /dev/shm, another directory is used: boots, ms" "$(value boot_ms "$out")" 100 60000
fi
if [ -w /dev/shm ]; then
	there=$(mktemp -d /dev/shm/gossipnet-test.XXXXXX)
	cp "$tool" "$there/play"
	out=$("$there/play" boot 2>&1)
	has "a program that the guest cannot see" "$out" \
		'/dev/shm/[^ ]*/play is not accessible from the guest kernel, which has its own /dev; choose another directory'
	rm -r "$there"
fi
cp "$tool" "$work/\"quoted\" name"
out=$("$work/\"quoted\" name" boot 2>&1)
has "a path that the kernel command line cannot hold" "$out" 'contains a quote or a newline'
finish
