#!/bin/bash
# SPDX-License-Identifier: MIT
# CPU and memory limits inside a privileged container on cgroup v2. A guest kernel is the machine.
# shellcheck source=tests/lib.sh disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" && chmod 755 . || exit 1
cat >limits.yaml <<'EOF'
nodes: [{name: a, command: exec sleep 999, cpu: 50%, memory: 64MiB}, {name: b}]
links: [{between: [a, b]}]
duration: 10m
until: done
schedule: [{node: a, run: "true"}]
EOF
# container NAME ro|rw: run the topology in the top cgroup of a cgroup namespace.
cat >container <<'EOF'
mkdir /sys/fs/cgroup/$1 && echo $$ >/sys/fs/cgroup/$1/cgroup.procs
exec unshare -Cm sh -c 'umount /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup &&
	mount -o remount,bind,$1 /sys/fs/cgroup
	$GN run limits.yaml -q --no-report --kernel host -o /run/$0
	echo "status $? $(cat /proc/$$/cgroup /sys/fs/cgroup/cgroup.subtree_control | xargs)"' "$@" >$1.said 2>&1
EOF
cat >machine <<EOF
cd $work && export GN=$GN
mount -t tmpfs none /run && mount -t sysfs none /sys && mount -t cgroup2 none /sys/fs/cgroup
echo +cpu +memory >/sys/fs/cgroup/cgroup.subtree_control
unshare -pf --mount-proc sh container privileged rw
unshare -pf --mount-proc sh container plain ro
sh container service rw
EOF
cases_in_guest "veth bridge tun sch_netem" sh "$work/machine"
has "a privileged container gets its limits" "$(cat privileged.said)" '^status [03] 0::/init .*memory$'
has "read-only cgroups: the remedy" "$(cat plain.said)" 'Read-only.*docker run --privileged'
has "a cgroup without process 1: the remedy" "$(cat service.said)" 'must not move.*--cgroupns=host'
has "... and it stays as it was" "$(cat service.said)" '^status 1 0::/$'
finish
