#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests `state:` and the group variables with scripted programs. The steps of the schedule wait for states
# or polls. Arguments are passed to `gossipnet run`.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .
# history RUN NODE STATE: the node's values, with the reason in parentheses where there is none.
history() {
	sql "$1/run.db" "SELECT group_concat(v, ',') FROM (SELECT ifnull(value, '(' || reason || ')') AS v FROM state
		JOIN node ON id = node WHERE node.name = '$2' AND state.name = '$3' ORDER BY state.rowid)"
}
lines() { sql "$1/run.db" "SELECT line FROM output JOIN node ON id = node WHERE name = '$2' ORDER BY t_ns"; }

# ---- states ----

# The program prints what is written to a FIFO, and exits on "crash". The poll counts its own runs, and
# reads the file "reply" until the node has its own.
cat >await-polls <<'Y'
: >/tmp/polls
until test "$(wc -l </tmp/polls)" -ge 3; do sleep 0.02; done
Y
printf 'x\r\nview:1 a\r\n' >reply
cat >states.yaml <<'Y'
until: done
nodes:
  - name: n
    count: 2
    command: |
      rm -f /tmp/say; mkfifo /tmp/say; exec 3<>/tmp/say
      test -e /tmp/ran || { test $INDEX = 1 && echo role master || echo role replica; }
      touch /tmp/ran; echo up
      while read -r line <&3; do test "$line" != crash || exit 1; echo "$line"; done
    restart: on-failure
    ready: {output: ^up, timeout: 60s}
    state: {name: role, output: 'role (\w+)', rename: {master: leader}}
  - name: polled
    command: exec sleep 999
    state:
      - {name: view, command: echo >>/tmp/polls; cat $(ls /tmp/reply || echo reply), match: '^view:(\d) (\w)$', as: $2$1,
         every: 20ms, timeout: 60s}
      - {name: hangs, command: sleep 999, timeout: 20ms}
      - {name: other, command: [echo, no], match: yes, otherwise: neither, timeout: 60s}
  - name: flood
    command: seq -f v%0250g 6000; printf 'v\033[2J\377<b>%0300d\n' 0; echo up; exec sleep 999
    ready: {output: ^up, timeout: 60s}
    state: [{name: last, output: '^v(.*)'}, {name: silent, output: ^never}]
  - {name: late, command: echo hi; exec sleep 999, start: 10ms, state: {name: late, output: hi}}
  - {name: lan, kind: switch}
links: [{between: [n, lan]}, {between: [polled, lan]}, {between: [flood, lan]}, {between: [late, lan]}]
schedule:
  - {node: {state: hi, within: 60s}, run: "true"}
  - {pause: n1}
  - {node: n2, run: echo role master >/tmp/say; echo role master >/tmp/say}
  - {node: {state: leader, within: 60s}, run: "true"}
  - {sleep: 100ms} # the end of a fault within 50 ms of its start is no checkpoint for agreement
  - {resume: n1}
  - {node: {random: n1, state: leader, within: 60s}, run: "true"}
  - {node: n1, run: echo role replica >/tmp/say}
  - {node: n1, run: rm /tmp/ran; echo crash >/tmp/say}
  - {node: n1, run: test -e /tmp/ran, within: 60s}
  - {node: {random: n1, state: leader, within: 60s}, run: "true"}
  - {kill: n2}
  - {node: polled, run: sh await-polls}
  - {node: polled, run: echo nonsense >/tmp/new; mv /tmp/new /tmp/reply}
  - {node: polled, run: sh await-polls}
  - {node: polled, run: ln -s / /tmp/new; mv -T /tmp/new /tmp/reply}
  - {node: polled, run: sh await-polls}
  - {node: polled, run: echo view:2 b >/tmp/new; mv -T /tmp/new /tmp/reply}
  - {node: polled, run: sh await-polls}
  - {node: n2, run: rm /tmp/ran}
  - {restart: n2}
  - {node: {random: n2, state: replica, within: 60s}, run: "true"}
  - {node: {state: neither, within: 60s}, run: "true"}
Y
printed=$(gn run states.yaml --no-report -o s "$@" 2>&1)
completed states $?
same "a pause hides the value, and a crash clears it" "$(history s n1 role)" \
	"(starting),leader,(paused),leader,replica,(stopped),(starting),leader"
same "a repeated value is no change, and a kill clears the value" "$(history s n2 role)" \
	"(starting),replica,leader,(stopped),(starting),replica"
same "the values at time zero are known" \
	"$(sql s/run.db "SELECT count(*) FROM state WHERE name = 'role' AND value NOT NULL AND t_ns < 0")" 2
same "a program that starts late" "$(history s late late)" "(stopped),(starting),hi"
same "polls" "$(history s polled view)" "(starting),a1,(no match),(no reply),b2"
same "a polled change lies between two polls" "$(sql s/run.db "SELECT earliest_ns < t_ns AND
	earliest_ns < (SELECT ended_ns FROM command WHERE text LIKE 'echo view:2%') FROM state WHERE value = 'b2'")" 1
same "a reply that does not match can have a value" "$(history s polled other)" "(starting),neither"
same "after a flood, the last value arrives, printable and truncated" "$(sql s/run.db "SELECT substr(value, 1, 9),
	length(value) FROM state WHERE name = 'last' ORDER BY rowid DESC LIMIT 1")" "?[2J?<b>0|255"
has "a pattern that never matches draws a warning" "$printed" 'state "silent" of flood never had a value; no line'
has "so does a poll that never succeeds" "$printed" 'state "hangs" of polled never had a value; the poll failed'
same "the other states draw none" "$(grep -c 'never had a value' <<<"$printed")" 2
same "the paused leader is replaced" "$(sql s/run.db "SELECT outcome, value FROM agreement JOIN fault ON id = fault
	WHERE name = 'role' AND what = 'pause'")" "agreed|n2"
same "and is a second leader when it resumes" \
	"$(sql s/run.db "SELECT nodes, certain FROM leadership WHERE leaders = 2 LIMIT 1")" "n1, n2|1"
unknown=$(sql s/run.db "SELECT (max(state.t_ns) - fault.t_ns) / 1e6 FROM state, fault
	WHERE what = 'kill' AND reason = 'stopped' AND node = 2")
within "a killed node's state becomes unknown, in ms" "$unknown" 0 1000
timing within "at once, in ms" "$unknown" 0 10

# ---- group variables ----

echo "\$NAME \$GROUP_NAMES" >template
cat >variables.yaml <<'Y'
duration: 60s
nodes:
  - name: a
    count: 3
    environment:
      PEERS: {each: "$NAME=$IP:$INDEX", join: ","}
      OTHERS: {each: $NAME, of: [b, a2]}
    files: {/tmp/file: template}
    command: echo "$GROUP_SIZE|$GROUP_NAMES|$GROUP_IPS|$PEERS|$OTHERS"; cat /tmp/file; exec sleep 999
    ready: {output: GROUP, timeout: 60s}
  - name: own
    environment: {GROUP_SIZE: mine}
    command: [sh, -c, 'echo "$GROUP_SIZE $GROUP_NAMES $0"; exec sleep 999', $GROUP_NAMES]
    ready: {output: GROUP, timeout: 60s}
  - {name: b, count: 2}
  - {name: lan, kind: switch}
links: [{between: [a, lan]}, {between: [b, lan]}, {between: [own, lan]}]
schedule: [{node: b2, run: echo $GROUP_NAMES}]
Y
"$GN" run variables.yaml -q --no-report -o v "$@" &
wait_for_start $!
same "exec has the variables, unless the caller sets them" \
	"$(GROUP_SIZE=7 gn exec v a1 -- sh -c "echo \$GROUP_SIZE \$GROUP_NAMES \$OTHERS")" "7 a1 a2 a3 b1 b2 a2"
await prints ok peek v/run.db "SELECT iif(ended_ns, 'ok', '') FROM command"
kill $!
wait $!
ips=$(sql v/run.db "SELECT ip FROM node WHERE grp = 'a' ORDER BY id" | xargs)
peers=$(sql v/run.db "SELECT group_concat(name || '=' || ip || ':' || id) FROM node WHERE grp = 'a'")
same "a program's variables" "$(lines v a2 | head -1)" "3|a1 a2 a3|$ips|$peers|b1 b2 a2"
same "files are unchanged" "$(lines v a2 | sed -n 2p)" "a2 \$GROUP_NAMES"
same "the user's variable wins, and argument lists are unchanged" "$(lines v own)" "mine own \$GROUP_NAMES"
same "a command in a node without a program" "$(sql v/run.db "SELECT output FROM command" | xargs)" "b1 b2"
finish
