#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests real disks from inside the nodes. A sync(2) of another test would save their data.
# tests/run: alone
# shellcheck disable=SC2016 # the nodes' shells expand these variables
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 777 .
output() { sql "$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }
took() { sql "$1/run.db" "SELECT (ended_ns - t_ns) / 1e9 FROM command WHERE id = $2"; }
gaps() { sql "$1/run.db" "SELECT name, gap.kind FROM gap JOIN node ON id = node" | xargs; }
"$top/tests/tools/make-image.py" --cmd 'sleep 999' image.tar >/dev/null
echo given >given

# try NAME NODE COMMAND...: /var/lib and /tmp are on the node's disk.
try() {
	local name=$1 printed
	cat >"$name.yaml" <<-Y
		until: done
		network: {}
		nodes: [{name: n, disk_size: 400m, stop: {signal: KILL}, files: {/var/lib/given: given}, $2}]
		schedule:
		  - {node: n, run: 'for f in /var/lib/a /tmp/a; do echo old >\$f; sync \$f; done;
		      for f in /var/lib/a /tmp/a; do echo new 1<>\$f; done'}
		  - {kill: n, for: 10ms}
		  - {power-off: n, for: 50ms}
		  - {sleep: 60ms}
		  - {node: n, run: cat /var/lib/a /tmp/a /var/lib/given, isolated: true}
		  - {disk: full, node: n}
		  - {power-off: n, lose: sectors, for: 50ms}
		  - {sleep: 60ms}
		  - {node: n, run: 'dd if=/dev/zero of=/tmp/b bs=1M count=2 2>&1 | grep -o "No space";
		      [ \$(stat -f -c %a /var/lib) -lt 256 ] && echo full'}
		  - {disk: normal, node: n}
		  - {node: n, run: 'dd if=/dev/zero of=/tmp/b bs=1M count=2 && sync -f /tmp', within: 30s}
		  - {disk: sync-errors, node: n}
		  - {node: n, run: 'echo bad 1<>/var/lib/a; sync /var/lib/a 2>&1 | grep -o Input/output; mkdir /tmp/d; sync -f /tmp 2>&-; true'}
		  - {disk: normal, node: n}
		  - {disk: slow, sync_delay: 500ms, node: n}
		  - {node: n, run: sync /var/lib/a && cat /var/lib/a && echo x >/tmp/x && sync /tmp/x}
		  - {disk: normal, node: n}
		  - {truncate: /tmp/a, bytes: 2, node: n}
		  - {power-off: n, for: 50ms}
		  - {sleep: 60ms}
		  - {node: n, run: cat /var/lib/a /tmp/a && ls -d /tmp/d}
		  - {restart: n, wipe: true}
		  - {node: n, run: test ! -e /var/lib/a, within: 30s}
		  - {power-off: n, for: 50ms}
		  - {sleep: 60ms}
		  - {node: n, run: 'test ! -e /var/lib/a && echo last >/var/lib/result'}
		  - {disk: slow, sync_delay: 1h, node: n}
		  - {node: n, run: 'echo y >/tmp/y; sync /tmp/y >&- 2>&- & sleep 0.5'}
		  - {restart: n}
	Y
	printed=$("${@:3}" "$name.yaml" --no-report -o "$name" 2>&1)
	completed "$name" $?
	has "$name: the commands pass" "$printed" '^10 of 10 commands passed'
	same "$name: unsynced data is lost, and gossipnet's own is not" "$(output "$name" 2)" "old old given"
	has "$name: the summary says so" "$printed" 'power losses dropped at least [1-9][0-9]* bytes'
	same "$name: a full disk stays full in a power loss" "$(output "$name" 3)" "No space full"
	same "$name: a failed write fails its sync, but the next sync succeeds" "$(output "$name" 5) $(output "$name" 6)" "Input/output bad"
	within "$name: a sync is delayed, s" "$(took "$name" 6)" 0.5 60
	same "$name: the data of the failed sync is lost, but damage and names stay" "$(output "$name" 7)" "old ol/tmp/d"
	same "$name: the result has the files, and no image" "$(find "$name" \( -name result -o -name 'disk.*' -o -name ballast \) -exec cat {} +)" last
}
for disk in ext4 xfs; do
	in_background try $disk "disk: $disk, command: exec sleep 999" gn run
	in_background try container-$disk "disk: $disk, image: 'docker-archive:image.tar', volumes: ['data:/var/lib']" gn run
done
collect_background

# ---- what could fool a check ----

mkdir -m 777 bound
cat >fooled.yaml <<'Y'
until: done
network: {}
nodes:
  - {name: n, count: 2, disk: ext4, command: exec sleep 999}
  - {name: c, disk: ext4, image: 'docker-archive:image.tar', volumes: ['./bound:/data'], stop: {signal: KILL}}
schedule:
  - {node: n1, run: 'yes old | head -c 4096 >~/a; sync ~/a; mkdir /run/held; yes new | dd of=$HOME/a bs=4k count=1 conv=notrunc oflag=direct'}
  - {node: c, run: echo x >/data/x}
  - {power-off: [n1, c], for: 10ms}
  - {sleep: 1500ms}
  - {node: n1, run: 'head -n 1 ~/a; mkdir /run/held'}
  - {node: n, run: echo x >/tmp/x}
  - {node: n2, run: sync}
  - {power-off: n}
Y
has "/run is emptied" "$(gn run fooled.yaml --no-report -o fooled 2>&1)" '^[0-9] of [0-9] commands passed$'
same "O_DIRECT is no sync" "$(output fooled 3)" old
same "a bind mount and the sync of another node are gaps" "$(gaps fooled)" "c|file off the disk n1|foreign sync"

mkdir small
cat >full.yaml <<'Y'
duration: 60s
network: {}
nodes: [{name: n, disk: ext4, start: 100ms, ready: {command: "true"}, command: 'dd if=/dev/zero of=/tmp/a bs=1M count=99 conv=fsync && sleep 99'}]
checks: [{eventually: ready}]
Y
printed=$(unshare -m sh -c 'mount -t tmpfs -o size=24m none small; "$0" run full.yaml --no-report -o small/out' "$GN" 2>&1)
has "the machine's full disk fails the run" "$printed" 'this machine cannot store the disk of n .*No space left'
same "and no program is blamed" "$(grep -E 'crashed|terminated' <<<"$printed")" ""

# ---- a container's /dev, in which no loop device appears ----

mkdir dev
cat >copied.yaml <<'Y'
until: done
network: {}
nodes: [{name: n, disk: ext4, command: exec sleep 999}]
schedule:
  - {node: n, run: 'echo old >/tmp/a; sync /tmp/a; echo new 1<>/tmp/a'}
  - {power-off: n, for: 10ms}
  - {sleep: 20ms}
  - {node: n, run: cat /tmp/a}
Y
unshare -m sh -ec 'mount -t tmpfs -o mode=755 none dev; mkdir dev/net dev/shm
	cp -a /dev/null /dev/urandom /dev/fuse /dev/loop-control dev; cp -a /dev/net/tun dev/net
	mount -n --move dev /dev
	"$0" run -q --kernel host copied.yaml --no-report -o copied' "$GN"
same "a real disk needs no loop device in /dev" "$(output copied 2)" old

# ---- killed while a sync waits ----

echo "{name: disk-$$, duration: 5m, network: {}, nodes: [{name: n, disk: ext4, command: exec sleep 999}]}" >manual.yaml
"$GN" run manual.yaml -q --no-report -o manual 2>/dev/null &
pid=$!
wait_for_start $pid
gn exec manual n -- sh -c 'echo old >/tmp/a; sync /tmp/a; echo new 1<>/tmp/a'
check "a power loss by hand needs no preparation" gn fault -q manual power-off n
check "a command sees the disk of a node without power" await prints old gn exec manual n -- cat /tmp/a
gn fault -q manual power-on n
number=$(gn exec manual n -- findmnt -nro MAJ:MIN -t ext4 /var/lib | tail -n 1)
loop=$(realpath "/sys/dev/block/$number")/loop
check "the disk is a loop device" test -e "$loop"
gn fault -q manual disk slow n sync_delay=1h
gn exec manual n -- sh -c 'echo x >/tmp/x'
gn fault -q manual kill n
children=$(pgrep -d , -P $pid)
kill -9 $pid
wait $pid 2>/dev/null
check "after kill -9, no process is left" await prints '' ps -o pid= -p "$children"
check "and no loop device" await test ! -e "$loop"

# ---- hunts, refusals and the model ----

cat >ring.py <<'E'
import ctypes, os, signal
assert ctypes.CDLL(None).syscall(425, 1, bytes(120)) >= 0  # io_uring_setup
fd = os.open("/var/lib/f", os.O_RDWR | os.O_CREAT)
assert os.pread(fd, 3, 0) != b"old"
os.pwrite(fd, b"old", 0), os.fsync(fd), os.pwrite(fd, b"new", 0)
print("up", flush=True)
signal.pause()
E
echo '{duration: 4s, network: {}, nodes: [{name: n, command: exec /usr/bin/python3 ring.py, ready: {output: up}}],
  hunt: {kinds: lose-data, quiet: 1s}}' >ring.yaml
has "the model explains why io_uring is missing" "$(gn run ring.yaml --set nodes.n.faults=disk -o ring 2>&1)" 'asked for io_uring.*disk: ext4'
has "a hunt then takes real disks" "$(gn hunt ring.yaml --runs 4 --findings 1 -o hunt 2>&1)" 'now have "disk: ext4"'
has "and its finding keeps them" "$(cat hunt/crash.yaml)" 'disk: ext4'

# refused PATTERN ENTRY [KEYS OF THE NODE]
refused() {
	echo "{network: {}, nodes: [{name: n, command: date, ${3-disk: ext4}}], schedule: [{$2}]}" >bad.yaml
	has "refused: $1" "$(gn run --trust bad.yaml -o bad 2>&1)" "$1"
}
refused 'device knows no files' 'disk: full, path: a, node: n'
refused 'page cache answers' 'disk: read-errors, node: n'
refused 'calls are not intercepted' 'when: {sync: /, node: n}, kill: n'
refused 'always loses' 'power-off: n, lose: nothing'
refused 'would spare /mnt' 'power-off: n' 'disk: ext4, writable: [/mnt]'
refused 'only a real disk has a size' 'sleep: 1s' 'disk_size: 1g'
refused 'XFS needs at least' 'sleep: 1s' 'disk: xfs, disk_size: 99m'
refused 'could write to the image' 'sleep: 1s' 'disk: ext4, user: root'

mkdir oracle
has "the model can lose whatever ext4 loses" "$("$tools/disk_oracle" "$work/oracle" 1 300)" '^300 programs, [12].. with losses on ext4, 0 unexplained, 0 gaps'

need_guest
try guest "disk: ext4, command: exec sleep 999" as_user 0 gossipnet run
finish
