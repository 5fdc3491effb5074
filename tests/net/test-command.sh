#!/bin/bash
# SPDX-License-Identifier: MIT
# `gossipnet run TOPO -- COMMAND`, with await, inspect and mark. The test has a network namespace of its own,
# so that its port numbers are free.
# shellcheck disable=SC2016 # the test commands expand their own variables
[ "$(id -u)" != 0 ] || [ "${1:-}" = inside ] || exec unshare --net "$0" inside
. "$(dirname "$0")/../lib.sh"
need_root
ip link set lo up
cd "$work" || exit 1
chmod 777 .
as_user 0 true
export PATH=$work/bin:$PATH no_proxy='*'
cat >web.yaml <<'Y'
nodes:
  - name: web-a
    command: echo is leader; sleep 0.1; exec busybox httpd -f -h /etc
    ready: {port: 80, timeout: 2m}
    state: {name: role, output: 'is (leader)'}
    stop: {patience: 1m}
    ports: ["80:80"]
  - {name: user}
links: [{between: [web-a, user], delay: 1ms}]
clients: [{name: get, node: user, target: web-a, rate: 20, http: {url: "http://$TARGET/passwd"}}]
Y
echo '{nodes: [{name: a}, {name: b}], links: [{between: [a, b]}]}' >bare.yaml
cat >suite <<'S'
get() { curl -sf -o /dev/null -m "${1:-60}" "http://$GOSSIPNET_ADDR_WEB_A_80/passwd" && echo up || echo down; }
id -u && gossipnet mark 'a/b <c>' && gossipnet await leader && get
gossipnet fault -q kill web-a && get && gossipnet inspect >"$1.json"
gossipnet fault -q restart web-a && gossipnet await ready web-a && get
gossipnet exec user -- sh -c 'hostname; id -u; exit 7'; echo $?
gossipnet set -q "$GOSSIPNET_RUN" web-a,user loss=100% && get "$2"
"$GOSSIPNET" mark --end 'a/b <c>'
S
json() { python3 -c "import json; d = json.load(open('$1')); print($2)"; }
junit() { python3 -c "import xml.etree.ElementTree as x; s = x.parse('$1').getroot()
print(*map(s.get, ('tests', 'failures', 'errors')))"; }
reason() { sql "$1/run.db" 'SELECT reason FROM grade ORDER BY id DESC LIMIT 1'; }

# suite NAME TIMEOUT LAST GOSSIPNET...: the last request crosses a dead link only from inside a node.
suite() {
	"${@:4}" web.yaml -q -o "$1" -- sh suite "$1" "$2" >"$1.said"
	same "$1: status and steps" "$? $(xargs <"$1.said")" "0 65534 web-a up down web-a up user 65534 7 $3"
	same "$1: inspect" "$(json "$1.json" '*map(d["nodes"]["web-a"].get, ("status", "states")),
		d["faults"][0]["what"], d["marks"][0]["until_ns"], *d["clients"]')" "stopped {'role': None} kill None get"
	has "$1: the mark is in the report" "$(page_data "$1/report.html" 'd["mark"]')" "[0-9], 'a/b <c>'"
	same "$1: JUnit" "$(junit "$1/junit.xml")" "2 0 0"
}
sudo=(env SUDO_UID=65534 SUDO_GID=65534 gossipnet run --free-ports)
in_background suite user 60 up as_user 0 gossipnet run
in_background suite user-in 0.3 down as_user 0 gossipnet run --in user
in_background suite sudo 60 up "${sudo[@]}"
suite sudo-in 0.3 down "${sudo[@]}" --in user
gn plot -q sudo-in --timeline -o plot.svg
check "the mark is in the plot" grep -q 'a/b &lt;c' plot.svg

# ---- outcomes ----

run() { gn run bare.yaml -q --no-report -o "$@" 2>"$1.said"; }
echo 5 | run fails --junit new/junit.xml -- sh -c 'read status; exit $status'
same "a command fails" "$? $(junit new/junit.xml) $(reason fails)" "5 2 1 0 it exited with status 5"
run missing -- ./no-such-command
same "a command is missing" $? 127
run check --set 'checks=[{node: a, does_not_reach: b}]' -- true
same "a check fails" "$? $(junit check/junit.xml)" "1 3 1 0"
run late --set duration=200ms -- sleep 600
has "the duration is a time limit" "$? $(reason late)" '^1 .*time limit of 200ms'
run nowhere --in c --junit nowhere.xml -- true
same "a run that cannot start" "$? $(junit nowhere.xml)" "2 1 1 0"
run invalid --set nodes=1 --junit new/junit.xml -- true
same "an invalid topology replaces the earlier report" "$? $(junit new/junit.xml)" "2 1 1 0"
gn run web.yaml -q --no-report --free-ports -o roll --set 'schedule=[{roll: web-a, command: sleep 600}]' \
	-- gossipnet await -q unready web-a 2>roll.said
has "a command ends before a scheduled roll" "$? $(xargs <roll.said)" '^1 .*roll stopped.*test command ended'
same "bad requests" "$(run bad -- sh -c 'for words in "await redy" "await ready c" "await leader" "mark --end x" \
	"await stopped --timeout 1ms" "await -q stopped --count 0"; do gossipnet $words; echo $?; done' | xargs)" "2 2 2 2 1 0"
same "a fault without effect fails, but a needless heal does not" "$(gn run web.yaml -q --no-report --free-ports \
	-o futile -- sh -c 'for words in "kill web-a process=absent" heal; do gossipnet fault -q $words; echo $?; done' \
	2>/dev/null | xargs)" "1 0"

# The next regular poll and probe are an hour away.
cat >polled.yaml <<'Y'
nodes:
  - name: a
    command: echo leader >/tmp/role; exec sleep 999
    healthcheck: {command: test -e /tmp/role -a ! -e /tmp/sick, interval: 1h}
    state: {name: role, command: cat /tmp/role, every: 1h}
network: {}
Y
cat >polls <<'S'
try() { gossipnet await -q "$@"; echo $?; }
try leader && gossipnet exec a -- sh -c 'echo follower >/tmp/role; touch /tmp/sick'
try leader --timeout 200ms && try state:follower && try ready --timeout 200ms
gossipnet exec a -- rm /tmp/sick && try ready
S
same "await relies on no earlier poll" "$(gn run polled.yaml -q --no-report -o polled -- sh polls 2>/dev/null | xargs)" \
	"0 1 0 1 0"
same "a suite outlives the only program" "$(gn run polled.yaml -q --no-report -o alone -- sh -ec 'gossipnet fault -q signal TERM a
	gossipnet await -q stopped; sleep 0.5; gossipnet fault -q restart a; gossipnet await ready' 2>/dev/null) $?" "a 1"
has "the crashes of a restarting program are counted" "$(gn run polled.yaml --no-report -o loop \
	--set nodes.a.restart=always -- sh -c 'for n in 1 2; do
		until gossipnet fault -q kill a process=sleep; do sleep 0.1; done
	done; until gossipnet exec a -- pgrep -x sleep; do sleep 0.1; done' 2>&1)" 'restarted; the run had 2 such crashes'
cp check/junit.xml earlier.xml
run during --junit earlier.xml -- cp earlier.xml during.xml
has "an earlier report is replaced at the start" "$(<during.xml)" 'the run has not finished'

# ---- signals ----

cat >waits <<'S'
trap 'gossipnet mark cleanup; exit 0' INT TERM
(setsid sleep 600 & echo $! >"$1.tmp")
gossipnet exec a -- sh -c 'sleep 600 >/dev/null 2>&1 & echo $!' >>"$1.tmp"
sleep 600 &
echo $! $PPID $$ >>"$1.tmp" && echo "$GOSSIPNET_CONTROL" >"$1.socket" && mv "$1.tmp" "$1.pids"
wait
S
are_gone() { ! ps -o stat= -p "$(xargs <"$1.pids")" | grep -qv Z; }
for victim in command run group terminated; do
	setsid "${sudo[@]}" bare.yaml -q --no-report -o $victim -- sh waits $victim 2>/dev/null &
	pid=$!
	await test -e $victim.pids
	case $victim in
	command)
		as_user 0 env GOSSIPNET_RUN="$PWD/command" GOSSIPNET_CONTROL="$(<command.socket)" gossipnet mark x 2>/dev/null
		same "under sudo, the user's other processes are refused" $? 1
		kill -KILL "$(awk 'END { print $NF }' command.pids)"
		;;
	run) kill -KILL $pid ;;
	group) kill -KILL -- -$pid ;;
	terminated) kill -TERM $pid ;;
	esac
	wait $pid 2>/dev/null
	same "$victim: status" $? "$([ $victim = terminated ] && echo 1 || echo 137)"
	check "$victim: no process is left" await are_gone $victim
done
{ await test -e typed.pids && printf '\3' && await test -e typed/junit.xml; } |
	env --default-signal=INT script -qec 'exec gossipnet run bare.yaml -o typed -- sh waits typed' /dev/null >/dev/null
same "Ctrl-C: status" $? 1
for name in terminated typed; do
	same "$name: the command cleans up while the network runs" \
		"$(sql $name/run.db 'SELECT name FROM mark'), $(reason $name)" "cleanup, cannot be judged: it was interrupted"
done

need_guest
same "in the guest kernel" "$(run guest --kernel uml -- sh -ec 'gossipnet mark m; gossipnet await ready
	gossipnet inspect >guest.json') $? $(json guest.json 'd["marks"][0]["name"]')" "a b 0 m"
finish
