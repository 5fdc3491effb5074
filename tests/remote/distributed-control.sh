#!/bin/bash
# SPDX-License-Identifier: MIT
# The coordinator is the one handle of a distributed run: ls, exec, probe, capture, top, fault, set, view and
# ports.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work" && mkdir -m 777 "$work/project" && cd "$work/project" || exit 1
export DOCKER_HOST=unix://$work/none
machines() { "$top/tests/machines" "$1" "$work/m" "${@:2}"; }
machines start --count 2 --delay 0 || exit
trap 'machines stop; rm -rf "$work"' EXIT
install -D "$GN" "$work/bin/gossipnet"
user=()
coordinator=("$top/tests/machines" coordinator "$work/m")
gn() { note_crash "${coordinator[@]}" "${user[@]}" "$work/bin/gossipnet" "$@"; }
inside() { gn exec control "$1" -- "${@:2}"; }
# start RESULT ARGUMENT...
start() {
	"${coordinator[@]}" "${user[@]}" "$work/bin/gossipnet" run control.yaml --no-report -o "$@" >"$1.log" 2>&1 &
	run=$!
	await shows '^control .* running ' gn ls || { cat "$1.log" && finish; }
}
# linger NODE: start a command that stays, as $client.
linger() {
	: >"$1.out" # or the wait below could see the output of an earlier command
	"${coordinator[@]}" "${user[@]}" "$work/bin/gossipnet" exec control "$1" -- \
		sh -c 'trap "exit 9" TERM; echo up; while :; do sleep 0.1; done' >"$1.out" 2>&1 &
	client=$!
	await shows up cat "$1.out"
}

"$top/tests/tools/make-image.py" --text /mark=image box.tar >/dev/null
cat >control.yaml <<'END'
name: control
duration: 120s
nodes:
  - {name: a, count: 2, machine: m1}
  - {name: b, machine: m2}
  - {name: web, machine: m2, command: [/usr/bin/python3, -m, http.server, "8000"], ready: {port: 8000},
     ports: ["8080:8000"]}
  - {name: box, machine: m1, image: "docker-archive:box.tar", command: [sleep, "600"]}
  - {name: lan, kind: switch}
links:
  - {between: [a, lan], delay: 10ms}
  - {between: [b, lan], delay: 10ms}
  - {between: [web, lan], delay: 10ms}
  - {between: [box, lan], delay: 10ms}
gossip: {on: [a, b], protocol: push, period: 100ms}
END

# ---- as root

start root --on m1,m2 --view --no-open
listed=$(gn ls)
has "ls counts the machines" "$listed" '^  distributed over 2 machines$'
has "ls names the machine of a port" "$listed" '^  127.0.0.1:8080 -> web:8000/tcp on machine m2$'
has "and so does the run" "$(cat root.log)" 'published 127.0.0.1:8080 .* on machine m2$'
has "the port is on that machine" "$(machines in m2 curl -sI -m 5 http://127.0.0.1:8080/)" '200 OK'

machines in m1 sh -c 'echo first >/var/tmp/which' && machines in m2 sh -c 'echo second >/var/tmp/which'
same "a group runs on its machines" "$(inside a,b cat /var/tmp/which | sort | xargs)" "a1: first a2: first b: second"
said=$(inside b sh -c 'hostname; echo error >&2; exit 7' 2>errors)
same "exit status, output and error output" "$? $said $(cat errors)" "7 b error"
head -c 5000000 /dev/urandom >noise
check "a large input comes back intact" cmp noise <(inside b cat <noise)
same "the caller's variables, but the agent's home and a directory that exists" \
	"$(MARK=seen HOME=$work inside b sh -c 'echo $MARK $HOME $PWD')" "seen /root /"
same "the API socket of a program's node" "$(inside web printenv GOSSIPNET_SOCKET)" /run/gossipnet.sock
has "an unknown node" "$(inside wbe true 2>&1)" 'wbe'
has "an unknown command" "$(inside b nothing 2>&1; echo " $?")" '^ 127$'
same "a container" "$(echo input | inside box sh -c 'echo $(cat /mark -); exit 3'; echo $?)" $'imageinput\n3'
for node in b box; do
	has "$node: a terminal with its size" "$(script -qec "stty rows 31 cols 97; ${coordinator[*]} \
		$work/bin/gossipnet exec control $node -- stty size" /dev/null </dev/null)" '31 97'
	linger $node
	kill -TERM $client
	wait $client
	same "$node: a signal reaches the command" $? 9
done

delay() { gn probe control "$@" --count 20 --interval 2ms --json | awk -F '[:,]' '/delay_ns/ { print $3 / 1e6 }'; }
timing within "probe corrects for the clocks, ms" "$(delay a1 b)" 19 22
check "capture" gn capture -q control a1-lan --count 10 -o live.pcapng udp
same "it has the requested packets" \
	"$(tcpdump -nr live.pcapng 2>/dev/null | grep -c UDP)" 10
gn capture -q control b -o rest.pcapng &
capture=$!
check "set" gn set -q control b-lan delay=30ms
timing within "probe sees the new delay in the other direction, ms" "$(delay b a1)" 39 42
check "fault" gn fault -q control pause b
shown=$(gn top control)
has "top shows the state and the machine" "$shown" '^b +paused .* m2$'
has "and the counters of another machine" "$shown" '^a1 +alive .* m1$'
url=$(grep -o '^http://127.0.0.1:.*' root.log)
has "view shows the run" "$("${coordinator[@]}" curl -s -m 10 "${url}data")" '"live": ?true'

inside b sh -c '(trap "echo hung up >/var/tmp/which; exit" HUP; sleep 600 & wait) >/dev/null 2>&1 &'
linger b
kill -TERM "$(gn ls | awk '$1 == "control" { print $2 }')"
wait $client
has "the end of the run ends a command" "$? $(tail -1 b.out)" '^1 gossipnet: the run is over'
await prints "no network is running" gn ls
wait $capture
has "and a capture, with its packets written" "$? $(tcpdump -nr rest.pcapng 2>/dev/null | grep -c UDP)" '^0 [1-9]'
kill -TERM $run
wait $run
same "a background process gets SIGHUP" "$(machines in m2 cat /var/tmp/which)" "hung up"
check "the machines are clean" await prints "" machines left

# ---- as an ordinary user, who loses a machine

user=(--user)
sed -i 's/machine: m/machine: u/' control.yaml
start rootless --on u1,u2
check "a command may configure its node" inside b ip link add name extra type veth
same "a container without root" "$(inside box cat /mark)" image
linger b
machines ps m2 | awk '/gossipnet agent/ { print $2 }' | xargs kill -KILL
wait $client
has "a lost machine ends a command with the cause" "$? $(tail -1 b.out)" '^1 gossipnet: machine u2 was lost'
wait $run
finish
