#!/bin/bash
# SPDX-License-Identifier: MIT
# Restarts of programs that are running or still draining, and the actions of a live run that have no effect.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .

# The server drains until the file /tmp/go exists, so that the schedule decides when it ends.
cat >server <<'S'
trap 'echo draining; until rm /tmp/go 2>/dev/null; do sleep 0.02; done; echo drained; exit' TERM
echo start
touch /tmp/up
while :; do sleep 0.02; done
S
cat >up <<'S'
until rm /tmp/up 2>/dev/null; do sleep 0.02; done
S
# scenario NAME STOP-TIMEOUT: run the schedule on the standard input once the servers a1 and a2 are up.
scenario() {
	cat >"$1.yaml" <<-Y
		duration: 60s
		until: done
		nodes: [{name: a, count: 2, command: exec sh server, stop: {patience: $2}}, {name: lan, kind: switch}]
		links: [{between: [a, lan]}]
		schedule:
		  - {node: a, run: sh up}
	Y
	cat >>"$1.yaml"
}
finale='  - {node: a, run: touch /tmp/go}'
scenario drain 50s <<Y
  - {leave: a1, for: 10ms}
  - {sleep: 300ms}
  - {node: a1, run: touch /tmp/go; sh up}
  - {node: a2, run: (sleep 0.3; touch /tmp/go), background: true}
  - {leave: a2}
  - {restart: a2}
  - {node: a2, run: sh up}
$finale
Y
scenario stuck 300ms <<Y
  - {leave: a1, for: 10ms}
Y
scenario killed 50s <<Y
  - {leave: a1}
  - {sleep: 100ms}
  - {kill: a1, for: 10ms}
  - {restart: a1}
  - {node: a1, run: sh up}
$finale
Y
scenario running 50s <<Y
  - {restart: a1}
  - {node: a1, run: sh up}
  - {kill: a2}
  - {kill: a2}
  - {restart: a}
  - {node: a2, run: sh up}
  - {cut: [a1, a2], for: 10ms}
  - {sleep: 20ms}
  - {cut: [a2, a1]}
  - {node: a1, run: ping -c 1 -W 0.1 a2, expect: fail}
  - {heal: true}
  - {heal: true}
  - {kill: {random: a, state: leader}}
$finale
Y
sed -i 's/stop: {/state: {output: "is (.*)"}, &/' running.yaml
scenario short 10ms <<Y
  - {node: a1, run: sleep 60}
  - {kill: a1}
Y
sed -i 's/^duration: 60s/duration: 500ms/' short.yaml
for name in drain stuck killed running short; do
	gn run --no-report -o $name $name.yaml >$name.out 2>$name.err &
done
wait

said() { sql "$1/run.db" "SELECT group_concat(line, ' ') FROM output JOIN node ON id = node WHERE name = '$2' AND stream = 'stdout'"; }
futile() { sql "$1/run.db" "SELECT entry, what, reason, missed FROM no_effect ORDER BY entry"; }
at() { echo "(SELECT max(t_ns) FROM action WHERE what = '$1' AND target = '$2')"; }

same "the end of a leave waits for the program" "$(said drain a1)" "start draining drained start draining drained"
same "so does a restart" "$(said drain a2)" "start draining drained start draining drained"
same "and the command after it" \
	"$(sql drain/run.db "SELECT max(t_ns) > $(at restart a2) FROM command WHERE text = 'sh up'")" 1
same "the fault lasts until the restart" \
	"$(sql drain/run.db "SELECT until_ns - t_ns > 290e6 FROM fault WHERE title = 'leave a1'")" 1
same "all these actions had an effect" "$(futile drain)$(futile stuck)$(futile killed)" ""
same "a program that does not exit restarts after its stop timeout" \
	"$(sql stuck/run.db "SELECT $(at restart a1) - $(at leave a1) > 290e6")" 1
has "a kill ends a program that is draining" "$(said killed a1)" '^start (draining )?start draining drained$'

same "a running program restarts, but not for a stopped one of its group" "$(said running a1)" "start start draining drained"
same "the stopped one does" "$(said running a2)" "start start draining drained"
same "the actions without effect" "$(futile running | sed 's/^\(14|kill|\).*|/\1...|/')" "6|restart|it runs|0
8|cut|it dropped no packet|0
13|heal|no partition or cut is active|0
14|kill|...|1"
same "are in the summary" "$(grep -c '^warning: .* had no effect: ' running.out)" 4
same "an action whose command did not finish" "$(futile short)" "3|kill|the run ended before it was due|1"
finish
