#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests the owners and limits that containers see: as root, and as an ordinary user with and without
# subordinate IDs.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .
# The user "app" has the ID of the ordinary user.
"$top/tests/tools/make-image.py" --env NO_VALUE --dir /own=65534 --dir /far=3000000 --text '/etc/passwd=root:x:0:0::/:
db:x:999:999::/:/bin/sh
app:x:65534:65534::/:/bin/sh
far:x:3000000:3000000::/:/bin/sh' --text '/as=#!/bin/sh
exec start-stop-daemon -S -n none -a /bin/sh -c $1 -- -c "$2"' --entrypoint 'sh -ec' image.tar >/dev/null
image="image: 'docker-archive:$work/image.tar'"
cat >compose.yaml <<Y
services:
  chown:
    $image
    volumes: [./chown:/data]
    command: ['stat -c %u /data; chown -R db /data; /as db "echo >>/data/log; wc -l </data/log"']
  drop: {$image, volumes: [./drop:/data], command: ['/as app "touch /data/f"; stat -c %u /data/f /own /bin']}
  user: {$image, user: "65534:65534", volumes: [./user:/data], command: ['touch /data/f; stat -c %u:%g /data']}
  large: {$image, user: "1000650000:1000650001", command: ['id -u; id -g; ls /.dockerenv']}
  account: {$image, user: far, command: ['touch /far/f; stat -c %u /far']}
  tmpfs: {$image, user: "7:8", tmpfs: ["/t:uid=7,gid=8,mode=700"], command: ['touch /t/f; stat -c %u:%g /t']}
Y
output() { for node in "${@:2}"; do cat "$1/nodes/$node/output"; done | xargs; }

for ids in root 65536 0; do
	install -d -m 700 -o 65534 -g 65534 $ids $ids/{chown,drop,user}
	install -m 644 compose.yaml $ids
	[ $ids = root ] && run=(gn) || run=(as_user "$ids" gossipnet)
	for n in 1 2; do
		"${run[@]}" run $ids/compose.yaml -q --no-report -o $ids/$n
		completed "$ids: run $n" $?
	done
	[ $ids = 0 ] && owners=(0 0) || owners=(65534 999)
	same "$ids: a second run after chown" "$(output $ids/1 chown) $(output $ids/2 chown)" "${owners[0]} 1 ${owners[1]} 2"
	same "$ids: a script drops to the directory's owner" "$(output $ids/2 drop)" "${owners[0]} ${owners[0]} 0"
	same "$ids: a user in its own directory" "$(output $ids/2 user)" 65534:65534
	same "$ids: their files on the machine" "$(stat -c %u:%g $ids/{drop,user}/f | uniq)" 65534:65534
	same "$ids: large IDs" "$(output $ids/2 large account)" "1000650000 1000650001 /.dockerenv 3000000"
	same "$ids: the owner of a tmpfs" "$(output $ids/2 tmpfs)" 7:8
done
same "the user can remove the results" "$(as_user 65536 rm -r 65536/{1,2} 2>&1)" ""

chown 65534 bin/gossipnet
echo "services: {own: {$image, volumes: [./user:/data], entrypoint: [/proc/self/exe, --version]}}" >65536/own.yaml
as_user 65536 gossipnet run 65536/own.yaml --no-report -o 65536/own >/dev/null 2>&1
same "a container in which the user is not root cannot execute the user's gossipnet" \
	"$(grep -ac 'libyaml\|^gossipnet [0-9]' 65536/own/nodes/own/output)" 0

cat >limits.yaml <<Y
services:
  a:
    $image
    mem_limit: 256m
    cpus: 0.5
    cap_add: [NET_ADMIN, cap_ipc_lock]
    working_dir: /sys/fs/cgroup
    command:
      - |
        exec 2>/dev/null
        cat memory.max cpu.max || cat memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us cpu/cpu.cfs_period_us
        cut -d : -f 3 /proc/self/cgroup | uniq
        awk '/sys.fs.cgroup/ { print substr(\$\$6, 1, 2) }' /proc/self/mountinfo | uniq
Y
printed=$(gn run limits.yaml --no-report -o limits 2>&1)
same "a capability without effect" "$(grep -o 'capability .* has no effect' <<<"$printed")" \
	"capability cap_ipc_lock has no effect"
[[ $printed == *"run without their"* ]] ||
	same "a program can read its limits at its start" "$(output limits a)" "268435456 50000 100000 / ro"
finish
