#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests the faults of programs: wiped restarts, signals and expected crashes.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 777 .
install -m 755 "$GN" .
user() { setsid -w setpriv --reuid 65534 --regid 65534 --clear-groups "./${GN##*/}" "$@"; }
unpassed() { sql "$1/run.db" "SELECT text, reason, output FROM command WHERE outcome != 'passed' ORDER BY id"; }
crashes() { sql "$1/run.db" "SELECT target, detail FROM action WHERE what = 'crash' ORDER BY target, t_ns"; }

# ---- wipe ----

echo "fresh \$NAME" >source
cat >is-wiped <<EOF
! ls -d /tmp/old /run/old /var/lib/old /var/log/old /var/lib/l* /tmp/link 2>/dev/null | grep . &&
	! find /var/tmp /dev/shm -mindepth 1 | grep . && grep -x 'fresh a' /var/lib/app/conf &&
	grep kept $work/open/file && test -e $work/source && gossipnet --version
EOF
started='{node: a, run: test -e /var/log/starts, within: 20s}'
empty='{node: a, run: sh is-wiped}'
cat >wipe.yaml <<EOF
until: done
nodes:
  - name: a
    command: echo started; echo start >>/var/log/starts; exec sleep 999
    ready: {output: started}
    writable: $work/open
    files: {/var/lib/app/conf: source}
  - {name: b}
links: [{between: [a, b]}]
schedule:
  - $started
  - node: a
    run: >-
      set -e; for d in /tmp /run /var/tmp /var/lib /var/log /dev/shm; do touch \$d/old; done;
      echo changed >/var/lib/app/conf; echo kept >$work/open/file;
      ln -s $work/open /var/lib/link; ln -s $work/open/file /tmp/link; ln -s ../output /tmp/output;
      mkdir -p /var/lib/locked /var/tmp/\$(printf 'd/%.0s' \$(seq 140)); touch /var/lib/locked/x; chmod 0 /var/lib/locked
  - {kill: a, for: 1ms}
  - {sleep: 2ms}
  - {node: a, run: test -e /var/lib/old}
  - {restart: a, wipe: true}
  - $empty
  - $started
  - {node: a, run: touch /var/lib/old}
  - {pause: a, for: 1ms}
  - {power-off: a, for: 50ms, wipe: true}
  - {sleep: 60ms}
  - $empty
  # The wipe waits for the start, which another fault delays.
  - {node: a, run: touch /var/lib/old}
  - {kill: a}
  - {kill: a, for: 1ms, wipe: true}
  - {sleep: 2ms}
  - {node: a, run: test -e /var/lib/old}
  - {restart: a}
  - $empty
  - $started
  # The end of a fault leaves a program alone that is already running again.
  - {node: a, run: touch /var/lib/old}
  - {kill: a, for: 1ms, wipe: true}
  - {restart: a}
  - {sleep: 2ms}
  - {node: a, run: test -e /var/lib/old}
EOF
wipe() {
	rm -rf open && mkdir -m 777 open
	"${@:2}" wipe.yaml --trust -q -o "$1"
	completed "$1" $?
	same "$1: the directories are empty, the files fresh, and the mounts intact" "$(unpassed "$1" 2>&1)" ""
	same "$1: a writable path is kept" "$(cat open/file)" kept
	check "$1: the output is kept" test "$(grep -c started "$1/nodes/a/output")" -ge 2
}
wipe wipe-root gn run
wipe wipe-rootless user run

# A command redirects its node's directory in the result to "precious".
mkdir -p precious/tmp && touch precious/tmp/file
cat >redirect.yaml <<EOF
until: done
nodes: [{name: a, command: exec sleep 999, user: root, writable: $work}, {name: b}]
links: [{between: [a, b]}]
schedule:
  - {node: a, run: "cd $work/redirect/nodes && mv a moved && ln -s $work/precious a"}
  - {restart: a, wipe: true}
  - {node: a, run: "true"}
EOF
has "a symbolic link in the result is refused" "$(gn run redirect.yaml --trust -q -o redirect 2>&1)" \
	"cannot wipe .*/nodes/a"
check "the target of that link is kept" test -e precious/tmp/file

# ---- signals and crashes ----

cat >handler <<'EOF'
#!/bin/sh
trap 'echo HUP >>/tmp/got' HUP
trap 'echo INT >>/tmp/got' INT
trap 'exit 7' USR1
sleep 999 &
echo up
while kill -0 $!; do wait; done
EOF
chmod 755 handler
cat >signals.yaml <<'EOF'
until: done
nodes:
  - {name: s1, command: [./handler], ready: {output: up}}
  - {name: s2, command: "cd . && (./handler --bootstrap x; false); false", ready: {output: up}}
  - {name: s3, command: "trap 'echo HUP >/tmp/got' HUP; echo up; sleep 999 & wait; wait", ready: {output: up}}
  - {name: fragile, command: exec sleep 999}
  - {name: flaky, command: exec ./handler, ready: {output: up}, expect: any}
  - {name: phoenix, command: "echo >>/tmp/lives; exec sleep 999", restart: on-failure}
  - {name: lan, kind: switch}
links:
  - {between: [fragile, lan]}
  - {between: [flaky, lan]}
  - {between: [phoenix, lan]}
  - {between: [s1, lan]}
  - {between: [s2, lan]}
  - {between: [s3, lan]}
schedule:
  - {pause: s1}
  - {partition: [[s1, s2]]}
  - {signal: HUP, node: [s1, s2, s3]}
  - {node: [s2, s3], run: grep HUP /tmp/got, within: 20s}
  - {node: s1, run: test ! -e /tmp/got}
  - {resume: s1}
  - {signal: SIGINT, node: [s1, s2]}
  - {node: [s1, s2], run: grep HUP /tmp/got && grep INT /tmp/got, within: 20s}
  - {node: phoenix, run: test -e /tmp/lives, within: 20s}
  - {signal: TERM, node: phoenix, expect: crash}
  - {node: phoenix, run: "test $(wc -l </tmp/lives) = 2", within: 20s}
  - {signal: USR1, node: flaky}
  - {node: flaky, run: test ! -e /run/gossipnet.sock, within: 20s}
  - {signal: SEGV, node: fragile, expect: crash}
EOF
signals() {
	"${@:2}" signals.yaml -q -o "$1"
	completed "$1" $?
	same "$1: signals reach the program, also behind a shell or after a pause" "$(unpassed "$1")" ""
	same "$1: expected and tolerated crashes are recorded" "$(crashes "$1")" \
		"flaky|terminated with status 7; tolerated
fragile|terminated by signal 11 (Segmentation fault); expected
phoenix|terminated by signal 15 (Terminated); expected"
}
signals signals-root gn run
signals signals-rootless user run

cat >wrong.yaml <<EOF
name: crashes-$$
duration: 60s
nodes:
  - {name: n, count: 4, command: "trap 'exit 0' USR1; trap '' HUP; echo up; sleep 999 & wait", ready: {output: up}}
  - {name: hungry, command: "test -e /tmp/eat && exec dd if=/dev/zero of=/dev/null bs=200M; exec sleep 999"}
  - {name: lan, kind: switch}
links: [{between: [n, lan]}, {between: [hungry, lan]}]
until: done
schedule:
  - {signal: HUP, node: n1, expect: crash}
  - {signal: USR1, node: n2, expect: crash}
  - {signal: TERM, node: n3}
  - {restart: n4, wipe: true, expect: crash}
  - {kill: hungry}
  - {node: hungry, run: touch /tmp/eat}
  - {memory: 16m, node: hungry, expect: crash}
  - {restart: hungry}
EOF
"$GN" run wrong.yaml -q -o wrong 2>errors &
run=$!
await prints 1 peek wrong/run.db "SELECT count(*) FROM action WHERE what = 'crash'"
await prints 2 grep -c terminated errors
gn fault crashes-$$ kill n1 n4 >/dev/null 2>&1 # ends the wait for their crashes
wait $run
same "a run fails if a crash is missing or unexpected" $? 1
has "a memory limit can expect a crash" "$(crashes wrong)" '^hungry\|terminated by signal 9 .*; expected$'
has "the program survives" "$(cat errors)" 'n1: the program was expected to crash after the action "signal"'
has "status 0 is no crash" "$(cat errors)" 'n2: the program was expected to crash'
has "a crash that nothing expects" "$(cat errors)" 'n3: the program terminated'
has "the program survives a wipe" "$(cat errors)" 'n4: .* after the action "restart"'

# ---- refusals ----

while IFS='|' read -r entry message; do
	cat >bad.yaml <<-EOF
		nodes: [{name: p, command: date}, {name: bare}, {name: r, kind: router}, {name: s, kind: switch}]
		links: [{between: [p, s]}, {between: [bare, s]}, {between: [r, s]}]
		routing: ospf
		schedule: [{$entry}]
	EOF
	has "$entry" "$(gn plan bad.yaml 2>&1)" "bad.yaml:4:[0-9]+: .*$message"
done <<'EOF'
signal: KILL, node: p|use the action "kill"
signal: HUB, node: p|use one of HUP, INT
signal: HUP|needs the key "node"
signal: HUP, node: bare|no gossip process or program
kill: p, wipe: true|add the key "for"
power-off: p, for: 60m, wipe: true|end before the run does
power-on: bare, wipe: true|"wipe" applies only to a program
restart: p, expect: fail|accepts only the value crash
run: date, node: p, expect: crash|write "expect: fail"
power-off: s|only to hosts and routers
power-off: r|its OSPF daemon would keep its state
reset-connections: p, for: 1s|does not accept the key "for"
reset-connections: p, peer: nobody|nobody
EOF

need_guest
wipe wipe-guest gn run --kernel uml
finish
