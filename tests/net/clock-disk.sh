#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Tests clock and disk faults from inside the nodes: as root, as an ordinary user and in the guest kernel;
# scheduled and by hand; with Python, Redis and etcd; and their refusal where they cannot work.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
for program in redis-server etcd etcdctl; do command -v $program >/dev/null || skip "needs $program"; done
cd "$work" || exit 1
chmod 777 .
install -m 755 "$GN" gossipnet
install -m 755 "$top/tests/tools/clock_disk.py" probe
user() { setsid -w setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent ./gossipnet "$@"; }
output() { sql "$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }
field() { output "$1" "$2" | cut -d ' ' -f "$3"; }
lan() { echo "links: [{between: [n, lan]}]" && echo "nodes: [{name: lan, kind: switch}, {name: n, $1}]"; }
# File times come from the kernel, so this prints the error of the wall clock in hours.
# shellcheck disable=SC2016
hours='touch /dev/shm/t; echo $((($(date +%s) - $(stat -c %Y /dev/shm/t) + 361800) / 3600 - 100))'

# ---- every kernel: the faults together, and with a restart, a pause and a partition ----

lan "count: 2, command: exec sleep 999" >faults.yaml
cat >>faults.yaml <<Y
until: done
schedule:
  - {node: n1, run: echo kept >/var/lib/file}
  - {clock: -3h, drift: 100%, node: n1}
  - {disk: full, node: n1}
  - {disk: slow, sync_delay: 150ms, node: n1}
  - {partition: [[n1]]}
  - {kill: n1, for: 50ms}
  - {pause: n1, for: 100ms}
  - {node: n1, run: '$hours; ./probe writes; cat /var/lib/file'}
  - {node: n2, run: '$hours; echo other >/var/lib/file; echo "[\$LD_PRELOAD]"; grep Seccomp_f /proc/self/status'}
  - {disk: normal, node: n1}
  - {disk: slow, sync_delay: 150ms, node: n1}
  - {node: n1, run: ./probe waits}
  - {clock: normal, node: n1}
  - {disk: normal, node: n1}
  - {disk: slow, write_rate: 1MB/s, node: n1}
  - {node: n1, run: 'cd /tmp; head -c 100000 /dev/zero >a; cat a >b & cat a >c; wait'}
  - {disk: full, node: n1, for: 500ms}
  - {node: n1, run: '$hours; echo more >>/var/lib/file', within: 30s}
Y
filters=$(grep Seccomp_f /proc/self/status | xargs)
for way in "root gn run" "user user run" "guest gn run --kernel uml"; do
	read -r name command <<<"$way"
	printed=$($command faults.yaml --no-report -o "$name" 2>&1)
	completed "$name" $?
	has "$name: the commands pass" "$printed" '^6 of 6 commands passed'
	same "$name: the clock is stepped, and writes fail, except to memory" "$(field "$name" 2 1-7)" \
		"-3 ENOSPC ENOSPC ENOSPC ENOSPC ok ok"
	same "$name: a full disk can be read" "$(field "$name" 2 9)" kept
	[ "$name" = guest ] && expected="Seccomp_filters: 0" || expected=$filters
	same "$name: another node is not affected" "$(output "$name" 3)" "0 [] $expected"
	within "$name: no wait of 0.2 s at twice the rate ends early" "$(field "$name" 4 1)" 0.099 9
	lasts "$name: or late, s" "$(field "$name" 4 2)" 0.099 0.19
	within "$name: a sync is delayed on a full disk" "$(field "$name" 2 8)" 0.15 60
	within "$name: so are fdatasync and a synchronous write" "$(field "$name" 4 3)" 0.15 60
	lasts "$name: by sync_delay, s" "$(field "$name" 4 3)" 0.15 0.28
	took=$(sql "$name/run.db" "SELECT (ended_ns - t_ns) / 1e9 FROM command WHERE id = 5")
	within "$name: three processes share write_rate" "$took" 0.3 60
	[ "$name" = guest ] || lasts "$name: and get all of it, s" "$took" 0.3 0.5
	same "$name: the faults end, and the data is in the result" \
		"$(output "$name" 6) $(xargs <"$name/nodes/n1/var-lib/file")" "0 kept more"
	same "$name: nothing else remains" "$(find "$name" -name '*faults*')" ""
	same "$name: overlapping faults have one row each, which ends" \
		"$(sql "$name/run.db" "SELECT what, count(until_ns) FROM fault WHERE what IN ('clock', 'disk') GROUP BY 1" | xargs)" \
		"clock|1 disk|4"
	same "$name: the full disk lasts as long as the slow one" \
		"$(sql "$name/run.db" "SELECT count(DISTINCT until_ns) FROM fault WHERE id IN (2, 3)")" 1
done

# ---- random overlapping clock faults against a model ----

lan "count: 1, command: exec ./probe sample, ready: {output: ., timeout: 60s}" >model.yaml
{ echo "duration: 2500ms" && echo "schedule:" && ./probe schedule 1; } >>model.yaml
gn run model.yaml --no-report -o model >/dev/null 2>&1
completed "random clock faults" $?
read -r samples usual error direction <<<"$(./probe compare model/run.db)"
same "the monotonic clock never goes back" "$direction" forward
within "enough samples" "$samples" 20 200
timing within "samples in 2.5 s" "$samples" 40 200
within "the 90th percentile of the difference from the model, in seconds" "$usual" 0 0.05
timing within "the largest difference from the model, in seconds" "$error" 0 0.01

# ---- Redis and etcd, as an ordinary user ----

cat >services.yaml <<'Y'
until: done
nodes:
  - {name: redis, command: exec redis-server --dir /var/lib --appendonly yes, ready: {port: 6379, timeout: 60s}}
  - name: etcd
    command: exec etcd --data-dir /var/lib/etcd
    environment: {ETCDCTL_API: "3", ETCDCTL_DIAL_TIMEOUT: 60s, ETCDCTL_COMMAND_TIMEOUT: 60s}
    ready: {command: etcdctl put ready 1, timeout: 60s}
    restart: always
    monotonic_offset: 1000d
  - {name: lan, kind: switch}
links: [{between: [redis, lan]}, {between: [etcd, lan]}]
schedule:
  - {node: redis, run: redis-cli set lease 1 ex 600; redis-cli exists lease}
  - {clock: +11m, node: redis}
  - {node: redis, run: redis-cli exists lease}
  - {disk: full, node: redis}
  - {node: redis, run: redis-cli set a 1, expect: {output: No space left on device}, within: 30s}
  - {disk: normal, node: redis}
  - {node: redis, run: redis-cli set a 2, expect: {output: OK}, within: 30s}
  - {disk: slow, sync_delay: 400ms, node: etcd}
  - {node: etcd, run: etcdctl put a 1, within: 60s}
  - {disk: normal, node: etcd}
  - {node: etcd, run: "cut -d . -f 1 /proc/uptime"}
Y
printed=$(user run services.yaml --no-report -o services 2>&1)
has "Redis reports a full disk and recovers" "$printed" '^6 of 6 commands passed'
same "a step of the clock expires a key of Redis" "$(output services 1), $(output services 2)" "OK 1, 0"
within "a write to etcd waits for its fsync" \
	"$(sql services/run.db "SELECT (ended_ns - t_ns) / 1e9 FROM command WHERE id = 5")" 0.4 60
within "monotonic_offset shifts the boot clock" "$(($(output services 6) - $(cut -d . -f 1 /proc/uptime)))" \
	$((86400000 - 600)) 86400000
within "gossipnet's timestamps stay true" \
	"$(sql services/run.db "SELECT max(t) / 1e9 FROM (SELECT abs(t_ns) AS t FROM output UNION SELECT ended_ns FROM command)")" 0 600

# ---- with chosen targets, a client, a power loss and a wipe ----

cat >chosen.yaml <<Y
until: done
network: {delay: 1ms}
nodes:
  - name: n
    count: 2
    command: echo I am \$NAME; exec sleep 999
    ready: {output: am, timeout: 60s}
    state: {output: I am (n.)}
clients: [{name: log, node: n2, target: n1, every: 100ms, timeout: 20s, command: /bin/echo x >>/var/log/client}]
schedule:
  - {node: n2, run: echo old >/var/lib/file; test -s /var/log/client, within: 30s}
  - {clock: +1h, node: {random: n}}
  - {disk: full, node: {state: n2, within: 60s}}
  - {power-off: n2, for: 50ms, wipe: true}
  - {sleep: 100ms}
  - {node: n2, run: test -e /var/log/client -a ! -e /var/lib/file, within: 30s}
  - {node: n, run: '$hours'}
  - {node: n2, run: echo new >/var/lib/file, expect: fail}
  - {sleep: 300ms}
Y
printed=$(user run chosen.yaml --no-report -o chosen 2>&1)
has "a full disk outlasts a power loss and a wipe" "$printed" '^4 of 4 commands passed'
same "so does the clock of the chosen node, and only that one" \
	"$(sql chosen/run.db "SELECT node, output + 0 FROM command WHERE id = 3 AND output != '0' || char(10)")" \
	"$(sql chosen/run.db "SELECT node, 1 FROM fault_node WHERE fault = 1")"
has "a client's command finds the disk full" "$(sql chosen/run.db "SELECT DISTINCT detail FROM request")" "No space left"

# ---- by hand ----

cat >manual.yaml <<'Y'
name: clock-disk-by-hand
duration: 5m
nodes:
  - name: a
    command: until test -e /dev/shm/go; do sleep 0.05; done; echo x >/tmp/own; exec sleep 999
    faults: [clock, disk]
    monotonic_offset: 1000d
  - {name: b, command: exec sleep 999}
links: [{between: [a, b]}]
Y
setsid setpriv --reuid 65534 --regid 65534 --clear-groups ./gossipnet run manual.yaml --no-report -o manual >manual.log 2>&1 &
run=$!
await user fault clock-disk-by-hand clock -2h a drift=-50% >/dev/null 2>&1
user fault clock-disk-by-hand disk full a >/dev/null
inside() { user exec clock-disk-by-hand a -- sh -c "$1" 2>&1; }
same "by hand: exec sees the step" "$(inside "$hours")" -2
within "by hand: and the time namespace" "$(inside 'cut -d . -f 1 /proc/uptime')" 86400000 1e10
has "by hand: and the full disk" "$(inside '/bin/echo x >/tmp/x')" "No space left on device"
inside 'echo redirected' >redirected
same "by hand: exec's output is not on the node's disk" "$(cat redirected)" redirected
user fault clock-disk-by-hand disk normal a >/dev/null
same "by hand: normal ends a fault" "$(inside 'echo x >/tmp/x; cat /tmp/x')" x
user fault clock-disk-by-hand disk slow a write_rate=1MB/s >/dev/null
inside 'echo x >/tmp/x; touch /dev/shm/go'
check "by hand: exec and the program share write_rate across time namespaces" await prints x inside 'cat /tmp/own'
has "by hand: an unprepared node is refused" "$(user fault clock-disk-by-hand disk full b 2>&1)" 'add "faults: \[disk\]"'
has "the verbs are completed" "$(gn complete -- fault run '')" '^clock$'
same "and their keywords" "$(gn complete -- fault run disk '' | xargs)" "normal full slow read-errors write-errors sync-errors"
kill $run
wait $run

# ---- refusals ----

# refused DESCRIPTION NODE ENTRY PATTERN [OPTION...]
refused() {
	{ lan "$2" && echo "duration: 30s" && echo "schedule: [{node: n, $3}]"; } >bad.yaml
	rm -rf bad
	printed=$(gn run bad.yaml --no-report -o bad "${@:5}" 2>&1)
	has "$1" "$?: ${printed//$'\n'/ }" "^[12]: .*$4"
}
idle="command: exec sleep 999"
refused "a Go program" "faults: preload, command: exec etcd" "clock: +5s" "node n: .*etcd: it is a Go program"
check "before anything is built" test ! -e bad/nodes
refused "a Go program behind a shell" "faults: preload, command: cd /tmp; etcd, ready: {port: 2379, timeout: 60s}" "at: 20s, clock: +5s" "is a Go program"
check "before time zero" test ! -e bad/run.db
refused "a Go program that starts during the fault" "faults: preload, command: cd /tmp; etcd, start: 100ms" "clock: +5s" "is a Go program"
refused "a static program" "faults: preload, command: [/sbin/ldconfig, -p]" "clock: +5s" "statically linked"
refused "a program that drops the library" "faults: preload, command: env -i sh -c 'echo up; sleep 999', ready: {output: up, timeout: 60s}" \
	"clock: +5s" "without the variable LD_PRELOAD"
refused "a time namespace in the guest" "$idle, monotonic_offset: 1h" "clock: +5s" "guest kernel lacks" --kernel uml
refused "a gossip process" "count: 2" "disk: full" "bad.yaml:4:.*works only on programs"
refused "a step without a unit" "$idle" "clock: +5" "bad.yaml:4:.*such as \+5s"
refused "a step of zero" "$idle" "clock: 0s" "has no effect"
refused "a clock that stands still" "$idle" "clock: 0s, drift: -100%" "from -90% to 900%"
refused "a slow disk without a value" "$idle" "disk: slow" "needs one of the keys \"sync_delay\""
refused "a full disk with a rate" "$idle" "disk: full, write_rate: 1MB/s" "does not accept the key \"write_rate\""
refused "an unknown preparation" "$idle, faults: kill" "disk: full" "accepts clock, disk"
finish
