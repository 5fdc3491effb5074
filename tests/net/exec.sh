#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests `gossipnet exec` and `gossipnet ls`, with the same cases on the host kernel and in the guest kernel.
# shellcheck disable=SC2016
# Root's test has a mount namespace of its own, whose mounts nobody else changes.
[ "$(id -u)" != 0 ] || [ "${1:-}" = inside ] || exec unshare --mount "$0" inside
. "$(dirname "$0")/../lib.sh"
need_guest
# script(1) starts $SHELL. Bash survives a Ctrl-C that its child handles, whereas other shells exit.
export SHELL=/bin/bash TERM="${TERM:-dumb}"
cd "$work" || exit 1
# With shared mounts, as under systemd, a run's mounts could propagate to this namespace.
[ "$(id -u)" != 0 ] || mount --make-rshared /
findmnt -rno TARGET >mounts
new_mounts() { findmnt -rno TARGET | grep -vxFf "$work/mounts"; }

topology() { # name
	cat <<Y
name: $1
duration: 10m
until: duration
nodes: [{name: n, count: 4}, {name: lan, kind: switch}]
links: [{between: [n, lan], mtu: 9000}]
events: [{at: 1s, from: n1}]
Y
}
started() { await shows "^$1 .* running " gn ls; }
# there_are NUMBER COMMAND-LINE [PGREP-OPTIONS]: wait until that many matching processes exist on the kernel
# that runs the network $run.
there_are() { await prints "$1" gn exec "$run" n1 -- pgrep -cxf "${@:2}" </dev/null; }
on_screen() { await grep -qsa "$1" screen; }
seconds() { awk -v a="$1" -v b="$(date +%s.%N)" 'BEGIN { print b - a }'; }

out=$(gn exec "no-such-$$" n1 -- true 2>&1)
same "no such network: status" $? 1
has "no such network" "$out" "no network called \"no-such-$$\" is running"
gn exec a n1 >/dev/null 2>&1
same "no command: status" $? 2
gn exec a n1 -- >/dev/null 2>&1
same "no command after --: status" $? 2

head -c 3000000 /dev/urandom >input
head -c 500000 input >part
sum=$(md5sum <input)
big=$(head -c 10000000 /dev/zero | md5sum)
for kind in uml host; do
	run=exec-$kind-$$
	topology "$run" >"$run.yaml"
	"$GN" run --kernel "$kind" -o "result of $kind" "$run.yaml" >"$kind.out" 2>&1 </dev/null &
	main=$!
	if started "$run"; then ok "$kind: it runs"; else not_ok "$kind: it runs: $(cat "$kind.out")" && finish; fi

	out=$(gn ls | grep "^$run ")
	has "$kind: ls shows it" "$out" " $main +5 +$kind +running +[0-9]+s +$work/result of $kind\$"
	out=$(gn exec "$run" n1 -- ping -c1 -W2 n3)
	has "$kind: nodes reach each other by name" "$out" 'from n3 \(10.0.0.3\)'
	out=$(gn exec "$run" n2 -- sh -c 'hostname; ls /sys/class/net; pwd; echo "$GN_MARK"' <<<"")
	same "$kind: host name, interfaces, directory, environment" "$out" "$(printf 'n2\neth0\nlo\n%s\n' "$work")"
	out=$(GN_MARK=seen gn exec "$run" n2 -- sh -c 'echo "$GN_MARK"' <<<"")
	same "$kind: the environment is inherited" "$out" seen
	out=$(gn exec "$run" lan -- hostname)
	same "$kind: a command can run in a switch" "$out" lan
	same "$kind: the result directory identifies the network" "$(gn exec "result of $kind" n1 -- hostname)" n1
	await test -e "result of $kind/run.db"
	same "$kind: run.db identifies the network" "$(gn exec "result of $kind/run.db" n1 -- hostname)" n1

	out=$(gn exec "$run" n11 -- true 2>&1)
	same "$kind: no such node: status" $? 1
	has "$kind: no such node" "$out" "$run has no node \"n11\" \(did you mean n1\?\)"
	out=$(gn exec "$run" n1 -- no-such-command 2>&1)
	same "$kind: no such command: status" $? 127
	has "$kind: no such command" "$out" 'no-such-command: command not found'
	out=$(gn exec "$run" n1 -- /etc 2>&1)
	same "$kind: not a command: status" $? 126
	gn exec "$run" n1 -- sh -c 'exit 77' </dev/null
	same "$kind: the command's status" $? 77
	gn exec "$run" n1 -- sh -c 'kill -9 $$' </dev/null
	same "$kind: killed by a signal" $? 137
	gn exec "$run" n1 sh -c 'exit 5' </dev/null
	same "$kind: without --" $? 5
	out=$(gn exec "$run" n1 -- sh -c 'echo out; echo err >&2' </dev/null 2>/dev/null)
	same "$kind: standard output alone" "$out" out
	out=$(gn exec "$run" n1 -- sh -c 'echo out; echo err >&2' </dev/null 2>&1 >/dev/null)
	same "$kind: standard error alone" "$out" err

	same "$kind: 10 MB of output" "$(gn exec "$run" n1 -- head -c 10000000 /dev/zero | md5sum)" "$big"
	same "$kind: 3 MB of input" "$(gn exec "$run" n1 -- md5sum <input)" "$sum"
	same "$kind: 3 MB through and back" "$(gn exec "$run" n1 -- cat <input | md5sum)" "$sum"
	gn exec "$run" n1 -- true <input
	same "$kind: input that nobody reads" $? 0
	begin=$(date +%s.%N)
	gn exec "$run" n1 -- head -c 1000000000 /dev/zero | head -c 5 >/dev/null
	same "$kind: output that nobody reads: as by SIGPIPE" "${PIPESTATUS[0]}" 141
	timing within "$kind: output that nobody reads, s" "$(seconds "$begin")" 0 10
	out=$(gn exec "$run" n1 -- sh -c "sleep 90.$$ >/dev/null 2>&1 & echo done" </dev/null)
	same "$kind: a command leaves a background process" "$out" "done"
	check "$kind: the background process is not waited for" there_are 1 "sleep 90.$$"

	# Send signals to the exec client, and kill it.
	for signal in INT TERM; do
		"$GN" exec "$run" n1 -- sleep "2001.$$" </dev/null &
		client=$!
		there_are 1 "sleep 2001.$$"
		kill -s "$signal" "$client"
		wait "$client" 2>/dev/null
		same "$kind: SIG$signal ends the command" $? $((128 + $(kill -l "$signal")))
	done
	"$GN" exec "$run" n1 -- sleep "2002.$$" </dev/null 2>/dev/null &
	client=$!
	check "$kind: the command is seen" there_are 1 "sleep 2002.$$"
	kill -9 "$client"
	wait "$client" 2>/dev/null
	check "$kind: the command ends with its client" there_are 0 "sleep 2002.$$"

	# Stop a client while its command keeps writing.
	"$GN" exec "$run" n1 -- cat /dev/zero "$run.yaml" </dev/null >/dev/null &
	client=$!
	there_are 1 "cat /dev/zero $run.yaml"
	kill -STOP "$client"
	same "$kind: a stopped client does not block other clients" "$(gn exec "$run" n2 -- hostname)" n2
	kill -CONT "$client"
	kill -9 "$client"
	wait "$client" 2>/dev/null
	clients=()
	for _ in $(seq 8); do
		"$GN" exec "$run" n1 -- md5sum <part >"sum.${#clients[@]}" &
		clients+=($!)
	done
	wait "${clients[@]}"
	same "$kind: eight at once" "$(cat sum.* | sort -u)" "$(md5sum <part)"
	clients=()
	for _ in $(seq 40); do "$GN" exec "$run" n2 -- sleep "2003.$$" </dev/null 2>/dev/null & clients+=($!); done
	check "$kind: forty commands at once" there_are 40 "sleep 2003.$$"
	same "$kind: and one in every node" "$(gn exec "$run" all -- hostname 2>&1 | sort | tr '\n' ' ')" \
		"n1: n1 n2: n2 n3: n3 n4: n4 "
	kill "${clients[@]}"
	wait "${clients[@]}" 2>/dev/null

	# Run commands on a terminal. At the end of its input, script(1) sends a zero byte that the terminal
	# echoes as ^@, so keep the input open until the command has finished.
	rm -f after screen
	out=$(await test -s after | script -qec "stty -a >before; '$GN' exec $run n1 -- sh -c 'test -t 0 && test -t 2 && echo on a terminal
		stty size; exit 9'; echo status \$?; stty -a >after" /dev/null 2>&1 | tr -d '\r')
	has "$kind: terminal: the command has one" "$out" '^on a terminal'
	has "$kind: terminal: the status" "$out" '^status 9'
	check "$kind: terminal: its settings are as before" cmp -s before after
	{ on_screen waiting && printf '\003' && on_screen isig; } |
		script -qec "stty cols 91 rows 17; '$GN' exec $run n1 -- sh -c 'stty size
		trap \"echo caught; exit 4\" INT; echo waiting; sleep 90 & wait'
		echo status \$?; stty -a | grep -oE '(^| )-?isig'" /dev/null >screen 2>&1
	out=$(tr -d '\r' <screen)
	has "$kind: terminal: its size" "$out" '17 91'
	has "$kind: terminal: Ctrl-C reaches the command" "$out" 'caught'
	has "$kind: terminal: and its status comes back" "$out" '^status 4'
	has "$kind: terminal: signals work again afterwards" "$out" '^ ?isig'

	# Other users can neither see the network's name nor run commands in it.
	if [ "$(id -u)" = 0 ]; then
		cp "$GN" "$work/gossipnet" && chmod 755 "$work" "$work/gossipnet"
		out=$(setpriv --reuid 65534 --regid 65534 --clear-groups "$work/gossipnet" exec "$run" n1 -- true 2>&1)
		same "$kind: another user: status" $? 1
		has "$kind: another user" "$out" 'but another user has a running network; use sudo'
		out=$(setpriv --reuid 65534 --regid 65534 --clear-groups "$work/gossipnet" exec "result of $kind" n1 -- true 2>&1)
		has "$kind: another user, who sees the result" "$out" 'but another user has a running network; use sudo'
		out=$(setpriv --reuid 65534 --regid 65534 --clear-groups "$work/gossipnet" ls)
		has "$kind: another user's ls" "$out" "^\? +$main .* foreign"
	fi

	# End the run while a command is running.
	"$GN" exec "$run" n1 -- sleep "2004.$$" >"$kind.late" 2>&1 </dev/null &
	client=$!
	there_are 1 "sleep 2004.$$"
	kill -TERM "$main"
	wait "$main"
	wait "$client"
	same "$kind: the run ends during a command: status" $? 1
	has "$kind: the run ends during a command" "$(cat "$kind.late")" 'the run is over|the run ended(, so| while) the command'
	gn ls | grep -q "^$run "
	same "$kind: ls no longer shows the network" $? 1
	out=$(gn exec "result of $kind" n1 -- true 2>&1)
	same "$kind: exec when it is over: status" $? 1
	has "$kind: exec when it is over" "$out" 'is not running; start it with gossipnet run'
done
# After kill -9 of the main process, no process started by exec may survive and hold the network, even if
# it changed its process group, its parent or its signal handling, or if its client is already dead.
# shellcheck disable=SC2009
sleeping() { ps -eo args= | grep -cxE "sleep 1[0-9]{3}\.$$"; }
for kind in uml host; do
	run=killed-$kind-$$
	topology "$run" >"$run.yaml"
	"$GN" run --kernel "$kind" -o "killed $kind" "$run.yaml" >"$kind.out" 2>&1 </dev/null &
	main=$!
	started "$run" || not_ok "$kind: it runs: $(cat "$kind.out")"
	"$GN" exec "$run" n1 -- sleep "1001.$$" >"$kind.late" 2>&1 </dev/null &
	client=$!
	"$GN" exec "$run" n2 -- sh -c "trap '' HUP TERM; setsid sleep 1002.$$ & sleep 1003.$$ & wait" >/dev/null 2>&1 </dev/null &
	"$GN" exec "$run" n3 -- sh -c "sleep 1004.$$ & sleep 1005.$$ & wait" >/dev/null 2>&1 </dev/null &
	killed=$!
	"$GN" exec "$run" n4 -- sh -c "setsid sleep 1006.$$ >/dev/null 2>&1 &" </dev/null
	there_are 6 "sleep 100[1-6].$$"
	gn exec "$run" n3 -- sh -c 'kill -STOP "$(pgrep -xf "$0")"' "sleep 1005.$$" </dev/null
	kill -9 "$killed"
	[ "$kind" != host ] || same "$kind: all of them run" "$(sleeping)" 6
	kill -9 "$main"
	wait "$main" "$killed" 2>/dev/null
	wait "$client"
	same "$kind: killed during a command: status" $? 1
	has "$kind: killed during a command: message" "$(cat "$kind.late")" 'the run ended(, so| while) the command'
	check "$kind: killed: no command survives" await prints 0 sleeping
	check "$kind: killed: no client or guard survives" await prints 0 pgrep -fc "^$GN exec $run "
done

# Root can run commands in other users' guest kernels, but another user cannot trick root into a namespace.
if [ "$(id -u)" = 0 ]; then
	as_nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent)
	mkdir theirs && chown 65534:65534 theirs
	topology "theirs-$$" >theirs.yaml
	"${as_nobody[@]}" "$work/gossipnet" run --kernel uml -o theirs/run theirs.yaml >theirs.out 2>&1 </dev/null &
	main=$!
	started "theirs-$$" || not_ok "an ordinary user's network runs: $(cat theirs.out)"
	out=$(GN_MARK=secret gn exec "theirs-$$" n1 -- sh -c 'hostname; echo "$TERM $GN_MARK."' </dev/null)
	same "root in an ordinary user's network, with little of its environment" "$out" "$(printf 'n1\n%s .' "${TERM:-}")"
	same "root can name only one node, so that it reads no file of that user" "$(gn exec "theirs-$$" n1,n2 -- true 2>&1)" \
		"gossipnet: network theirs-$$ belongs to another user, so a command can run in only one node at a time; name a single node"
	kill -TERM "$main"
	wait "$main"

	cat >impostor.py <<'PYTHON'
# Poses as a network on the host kernel and passes a namespace descriptor, which any user can do.
import array, contextlib, os, socket, struct, sys
string = lambda s: struct.pack("<I", len(s)) + s
frame = lambda kind, data: struct.pack("<IB", len(data), kind) + data
s = socket.socket(socket.AF_UNIX)
s.bind("\0gossipnet-%d-%08x" % (os.getpid(), 1))
s.listen()
print("ready", os.getpid(), flush=True)
info = string(sys.argv[1].encode() + b"\n\x1b[2J") + string(sys.argv[2].encode()) + string(b"running")
info += struct.pack("<IIQ", int(sys.argv[3]), 5, 1 << 62)
fds = array.array("i", [os.open("/proc/self/ns/net", 0), os.open("/etc/passwd", 0)])
def serve(c):
    while head := c.recv(5, socket.MSG_WAITALL):
        size, kind = struct.unpack("<IB", head)
        data = c.recv(size, socket.MSG_WAITALL)
        if kind == 20:
            c.sendall(frame(20, info))
        if kind == 7:
            print("asked", flush=True)
            c.sendmsg([frame(14, data[:4] + string(b"n1"))], [(socket.SOL_SOCKET, socket.SCM_RIGHTS, fds)])
while True:
    with contextlib.suppress(ConnectionError):  # every ls on this machine asks, and need not stay
        serve(s.accept()[0])
PYTHON
	for guest in 0 1; do
		"${as_nobody[@]}" python3 impostor.py "exec-impostor-$$" "/nowhere/impostor-$$" "$guest" >impostor.out &
		impostor=$!
		await grep -qsx "ready $impostor" impostor.out
		# Another user's network is listed without a name if it responds late, so retry.
		check "an impostor's name is made printable ($guest)" await shows "^exec-impostor-$$\?\?\[2J " gn ls
		out=$(gn exec "exec-impostor-$$??[2J" n1 -- sh -c 'echo entered' 2>&1 </dev/null)
		same "an impostor's namespace is not entered ($guest): status" $? 1
		[ "$guest" = 1 ] || has "root is told the reason" "$out" "refusing to enter a namespace of another user's network"
		hasnt_entered() { ! grep -q entered <<<"$out"; }
		check "an impostor's namespace is not entered ($guest)" hasnt_entered
		kill "$impostor"
		wait "$impostor" 2>/dev/null
	done
	# An impostor that uses the name and the directory of root's own network.
	topology "mine-$$" >mine.yaml
	"$GN" run --kernel host -o mine mine.yaml >/dev/null 2>&1 </dev/null &
	main=$!
	started "mine-$$"
	sed -i 's/ + b"\\n\\x1b\[2J"//' impostor.py
	"${as_nobody[@]}" python3 impostor.py "mine-$$" "$work/mine" 0 >impostor.out &
	impostor=$!
	await grep -qsx "ready $impostor" impostor.out
	check "two of that name: both are listed" await prints 2 eval 'gn ls | grep -c "^mine-$$ "'
	same "two networks with one name: root's own is chosen" "$(gn exec "mine-$$" n1 -- hostname </dev/null)" n1
	same "two networks with one directory: root's own is chosen" "$(gn exec mine n1 -- hostname </dev/null)" n1
	check "the impostor receives no exec request" eval '! grep -q asked impostor.out'
	kill "$impostor"
	kill -TERM "$main"
	wait "$impostor" "$main" 2>/dev/null
fi

# A guard process exists only while background processes of a command remain, and never outlives the run.
if [ "$(id -u)" = 0 ]; then
	run=guard-$$
	topology "$run" >"$run.yaml"
	"$GN" run --kernel host -o guard "$run.yaml" >/dev/null 2>&1 </dev/null &
	main=$!
	started "$run"
	gn exec "$run" n1 -- true </dev/null
	gn exec "$run" n1 -- sh -c 'sleep 0.2 & wait' </dev/null
	same "no guard remains after a command without background processes" "$(pgrep -fc "^$GN exec $run ")" 0
	gn exec "$run" n1 -- sh -c "sleep 1007.$$ >/dev/null 2>&1 &" </dev/null
	same "one guard remains for a background process" "$(pgrep -fc "^$GN exec $run ")" 1
	clients=()
	for _ in $(seq 20); do "$GN" exec "$run" n2 -- sleep "1008.$$" </dev/null 2>/dev/null & clients+=($!); done
	there_are 20 "sleep 1008.$$"
	check "an ordinary user's PATH finds root's tools" env PATH=/usr/local/sbin:/usr/bin:/bin "$GN" exec "$run" n1 -- tc qdisc >/dev/null
	has "mtu" "$(gn exec "$run" n1 -- cat /sys/class/net/eth0/mtu </dev/null)" '^9000$'
	# Run a command in several nodes at once. Each output line is prefixed with its node.
	same "two nodes, with standard output and standard error" "$(gn exec "$run" n1,n3,n1 -- sh -c 'printf a; echo b >&2' 2>&1 |
		sort | tr '\n' ' ')" "n1: a n1: b n3: a n3: b "
	same "a command that closes its streams does not block the others" "$(gn exec "$run" n1,n2 -- sh -c \
		'[ "$(hostname)" = n2 ] || { exec >&- 2>&-; sleep 1; exit; }; sleep 0.5; date +%s.%N' | wc -l)" 1
	gn exec "$run" n -- sh -c 'exit "${HOSTNAME:-$(hostname | tr -d n)}"'
	same "a group: the highest status" $? 4
	same "an unknown node in a list" "$(gn exec "$run" n1,n9 -- true 2>&1)" \
		'gossipnet: unknown node or group "n9"'
	# Multicast works without any extra route.
	gn exec "$run" n1,n4 -- python3 -c '
import socket, struct
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("", 5000))
s.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton("239.1.1.1") + bytes(4))
s.settimeout(10)
print("heard", s.recv(100).decode())' >heard 2>&1 &
	listener=$!
	for _ in $(seq 50); do
		gn exec "$run" n2 -- python3 -c '
import socket
socket.socket(socket.AF_INET, socket.SOCK_DGRAM).sendto(b"news", ("239.1.1.1", 5000))'
		kill -0 $listener 2>/dev/null || break
		sleep 0.1
	done
	wait $listener
	same "multicast" "$(sort heard | tr '\n' ' ')" "n1: heard news n4: heard news "
	# Job control: Ctrl-Z stops the command and returns the terminal to the shell; fg resumes it.
	rm screen
	{
		printf '%s exec %s n1 -- sleep 1009.%s\n' "$GN" "$run" $$
		there_are 1 "sleep 1009.$$" && printf '\032'
		on_screen Stopped && printf 'echo the shell is back; fg\n'
		there_are 1 "sleep 1009.$$" -r S && printf '\003'
		there_are 0 "sleep 1009.$$" && printf 'echo status $?; exit\n'
		on_screen 'status [0-9]'
	} | TERM=dumb script -qec "bash --norc -i" /dev/null >screen 2>&1
	out=$(tr -d '\r' <screen)
	has "Ctrl-Z stops the command" "$out" 'Stopped'
	has "the shell gets the terminal back" "$out" '^the shell is back'
	has "fg, then Ctrl-C" "$out" '^status 130'
	kill -TERM "$main"
	wait "$main" "${clients[@]}"
	await prints 0 pgrep -fc "^$GN exec $run "
	same "after the run: surviving commands" "$(sleeping)" 0
	same "after the run: surviving clients and guards" "$(pgrep -fc "^$GN exec $run ")" 0
fi

# An ordinary user's run cannot mount anything in this namespace.
[ "$(id -u)" != 0 ] || same "nothing stays mounted" "$(new_mounts)" ""
finish
