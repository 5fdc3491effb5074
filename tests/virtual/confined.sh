#!/bin/bash
# SPDX-License-Identifier: MIT
# Under the limits of a container, a guest runs, or one line names the limit. No program gets the blame.
# shellcheck disable=SC2016
. "$(dirname "$0")/lib"
need_root
pair 'sleep 1; head -c 300m /dev/zero >/tmp/big; for i in $(seq 40); do sleep 9 & done; wait' >big.yaml

# in_tmpfs SHM TMP VAR_TMP: run with these mount options, and print the errors and the exit status.
in_tmpfs() {
	unshare --mount sh -ec 'mount -t tmpfs none /mnt
		cp -rL "$GN" big.yaml "$XDG_CACHE_HOME" /mnt; cd /mnt
		for dir in /dev/shm /tmp /var/tmp; do mount -t tmpfs -o "$1" none $dir; shift; done
		unset TMPDIR
		XDG_CACHE_HOME=/mnt/cache "./${GN##*/}" run big.yaml --virtual-time -q --no-report -o out' \
		sh "$@" 2>&1 | grep -v 'warning: in virtual time'
	echo "status ${PIPESTATUS[0]}"
}
remedy='set TMPDIR to a directory with 1416 MiB free, '
remedy+='or start the container with --tmpfs /tmp:exec,size=1416m'
reasons='/dev/shm is mounted noexec, /tmp is too full'
same "no directory can hold the memory" "$(in_tmpfs noexec size=8m ro)" \
	"gossipnet: guest: no space for the guest kernel's memory file: $reasons; $remedy
status 1"
same "the largest directory fills up" "$(in_tmpfs size=200m size=220m ro)" \
	"gossipnet: the guest kernel's memory file has run out of space in /tmp; $remedy
status 1"
same "a directory with enough room is preferred" "$(in_tmpfs size=200m size=220m size=2g)" "status 0"

# limited CONTROLLER FILE VALUE: run in a cgroup with that limit. Its memory cannot go to a swap device.
limited() {
	local group=/sys/fs/cgroup/$1/${work##*/} swap=memory.swappiness
	if [ ! -d "${group%/*}" ]; then
		group=/sys/fs/cgroup/${work##*/} swap=memory.swap.max
		echo "+$1" >/sys/fs/cgroup/cgroup.subtree_control
	fi
	mkdir "$group" && echo "$3" >"$group/$2" || return
	[ ! -e "$group/$swap" ] || echo 0 >"$group/$swap"
	(echo 0 >"$group/cgroup.procs" && TMPDIR=/dev/shm virtual "$1" big.yaml -q)
	echo "$? $(grep -v 'warning: in virtual time' "$1.log" | xargs -d '\n')"
	await rmdir "$group" 2>/dev/null
}
has "too few processes" "$(limited pids pids.max 30)" \
	'^1 gossipnet: the guest kernel needs more processes[^:]*--pids-limit[^:]*$'
file=memory.max
[ ! -d /sys/fs/cgroup/memory ] || file=memory.limit_in_bytes
has "too little memory" "$(limited memory $file 200M)" \
	"^1 gossipnet: the guest kernel's cgroup ran out of memory[^:]*--memory[^:]*$"

need_guest
has "doctor needs no mount_setattr if there is a guest kernel" \
	"$(strace -o /dev/null -e inject=mount_setattr:error=EPERM "$GN" doctor)" \
	'missing feature run in the guest kernel'
finish
