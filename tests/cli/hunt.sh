#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: real-time
# gossipnet hunt with simulated runs: findings, their replay, determinism, resuming, limits and reports.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
cp "$top"/tests/planted/{planted.h,one-way.c} .
sed 's/believe(n, s->view, peer, GN_DEAD)/__builtin_trap()/' one-way.c >crashing.c
for bug in one-way crashing; do
	cc -std=c11 -shared -fPIC -I"$top/include" -o $bug.so $bug.c || exit 1
done
cat >one-way.yaml <<'EOF'
duration: 6s
nodes: [{name: n, count: 3}]
gossip: {protocol: ./one-way.so, period: 200ms}
hunt: {kinds: [kill, one-way], max_faults: 3, shortest: 1s, quiet: 2s}
EOF
# json DIRECTORY EXPRESSION: print a Python expression of `d`, the contents of the hunt's hunt.json.
json() { /usr/bin/python3 -S -c "import json; d = json.load(open('$1/hunt.json')); print($2)"; }
# junit DIRECTORY: print each test case's name and result.
junit() {
	/usr/bin/python3 -S -c "import xml.etree.ElementTree as x
for c in x.parse('$1/junit.xml').iter('testcase'): print(c.get('name'), *[e.tag for e in c], sep=': ')"
}
# digest DIRECTORY: everything about a hunt that must not depend on how it was executed.
digest() { cat "$1"/*.yaml "$1/hunt.json" | md5sum; }

out=$(gn hunt one-way.yaml --runs 20 2>&1)
same "a finding gives the exit status 3" $? 3
has "the output names the run and the property" "$out" \
	'^run [0-9]+ of 20 broke "all members agree in the end" with [0-9]+ faults?; shrunk to 1 in [0-9]+ runs:'
has "and shows the fault" "$out" '^  - \{at: [0-9]+s, cut: \[n[0-9], n[0-9]\], one_way: true, for: [125]s\}'
dir=results/one-way/hunt
same "many failures of one shape are one finding" \
	"$(json $dir "[f['kinds'] for f in d['findings']].count(['one-way']), max(p['broken'] for p in d['properties']) > 3")" \
	"1 True"
file=$dir/$(json $dir "[f['file'] for f in d['findings'] if f['kinds'] == ['one-way']][0]")
out=$(cd / && gn sim "$work/$file" -o "$work/replay" 2>&1)
same "the file fails in the simulator, from any directory" $? 1
has "for the reason that the hunt gave" "$out" "$(sed -n 's/^# Found: //p' "$file")"
same "its report belongs to the same run" "$(sql "${file%.yaml}/run.db" 'SELECT count(*), sum(t_ns) FROM belief')" \
	"$(sql replay/run.db 'SELECT count(*), sum(t_ns) FROM belief')"
check "and exists" test -s "${file%.yaml}/report.html"
check "the corrected protocol passes that file" gn sim "$file" --set gossip.fixed=true -q -o corrected
has "JUnit has the failure" "$(junit $dir)" '^all members agree in the end: failure$'
has "and the property that held" "$(junit $dir)" '^no program crashes$'

out=$(gn hunt one-way.yaml --runs 10 --set gossip.fixed=true -o fixed 2>&1)
same "the corrected protocol has no finding" $? 0
has "the hunt says what it covered" "$out" '^no finding in 10 simulated runs'
has "kinds" "$out" '^faults: [1-9][0-9]* kill, [1-9][0-9]* one-way'
has "pairs" "$out" '^[1-9][0-9]* of the [0-9]+ pairs of these kinds overlapped'
check "nor has a space without the necessary fault" \
	gn hunt one-way.yaml --runs 10 --set 'hunt.kinds=[kill]' -q -o narrowed

gn hunt one-way.yaml --set gossip.protocol=./crashing.so --findings 1 -q -o crash
same "a crashing plugin is a finding" "$? $(json crash "d['findings'][0]['property']")" "3 no program crashes"

# ---- the same seed gives the same hunt ----
for cores in 1 5; do gn hunt one-way.yaml --runs 20 --cores $cores -q -o cores$cores; done
same "on one core" "$(digest cores1)" "$(digest $dir)"
same "on five" "$(digest cores5)" "$(digest $dir)"
gn hunt one-way.yaml --runs 20 --seed 18446744073709551615 -q -o other
check "but not with another seed" test "$(digest other)" != "$(digest $dir)"

# ---- resuming ----
stored() { [ "$(peek "$1/hunt.db" 'SELECT count(*) FROM trial')" -gt "$2" ] 2>/dev/null; }
env --default-signal=INT "$GN" hunt one-way.yaml --runs 1000000 -o resumed >log 2>&1 &
await stored resumed 0
kill -STOP $! # saves CPU time while the second hunt waits for the lock
has "a second hunt in the directory is refused" "$(gn hunt one-way.yaml -o resumed 2>&1)" 'already running'
kill -INT $! && kill -CONT $! && wait $!
same "an interrupted hunt exits with 1" $? 1
has "and says how to resume" "$(cat log)" 'repeat the command to resume'
before=$(peek resumed/hunt.db 'SELECT count(*) FROM trial')
"$GN" hunt one-way.yaml --runs 1000000 -q -o resumed &
await stored resumed "$before"
{ kill -KILL $! && wait $!; } 2>/dev/null
gn hunt one-way.yaml --runs 20 -q -o resumed
same "after Ctrl-C and SIGKILL, the result is the same" "$(md5sum <resumed/hunt.json)" "$(md5sum <$dir/hunt.json)"
check "and the hunt was resumed" test ! -e resumed.1
"$GN" hunt one-way.yaml --runs 1000000 -q -o lowered &
await test -e lowered/disagreement.yaml
{ kill -KILL $! && wait $!; } 2>/dev/null
gn hunt one-way.yaml --runs 1 -q -o lowered 2>/dev/null
same "a run without faults proves nothing" $? 1
same "a lower limit leaves no stale finding" "$(echo lowered/disagreement{.yaml*,/*})" \
	'lowered/disagreement.yaml* lowered/disagreement/*'

again() { gn hunt one-way.yaml --set gossip.fixed=true "$@" 2>&1; }
has "a higher limit continues a finished hunt" "$(again --runs 12 -o fixed)" 'resuming the hunt'
has "the same limit starts again" "$(again --runs 12 -o fixed)" 'moved the finished hunt to .*/fixed\.1$'
has "so does another limit that is used up" "$(again --for 1ms -o fixed)" 'moved the finished hunt'
echo >>one-way.so
ln -s fixed link
has "and a changed plugin" "$(again --runs 3 -o link)" 'moved a hunt with other files.* to .*/fixed\.3$'
check "a symbolic link still leads to the hunt" test -s link/hunt.json
has "the working directory is never moved" "$(cd fixed && gn hunt ../one-way.yaml -o . 2>&1)" 'cannot be moved'
echo text >fixed/hunt.db
has "nor is one with a foreign hunt.db" "$(again -o fixed)" 'is damaged or is not from a hunt'
: >fixed/hunt.db
check "an empty journal is resumed" again --runs 10 -q -o fixed

# ---- slow recoveries, and failures without faults ----
cat >slow.yaml <<'EOF'
duration: 3s
nodes: [{name: n, count: 8}]
gossip: {protocol: push, period: 1s}
EOF
out=$(gn hunt slow.yaml --runs 10 2>&1)
same "a cluster that recovers late is no finding" $? 0
has "but the hunt mentions it" "$out" 'took longer than the quiet period'
out=$(gn hunt slow.yaml --runs 10 --set hunt.quiet=500ms 2>&1)
has "an explicit quiet period is a deadline" "$out" '^run 1 of 10 broke "every event reaches every live node" with 0 faults$'
has "and a failure without faults explains all others" "$out" '^1 finding in 10 '
out=$(gn hunt slow.yaml --runs 2 --set hunt.quiet=500ms --set 'schedule=[{at: 1s, kill: n2, for: 100ms}]' \
	--set 'checks=[{eventually: informed, title: "<a> & \"b\""}, {eventually: informed}]' -o own 2>&1)
has "the hunt mentions the file's own faults" "$out" "^every run also had the file's own schedule"
has "and that they suffice" "$out" '^no drawn fault is needed: the topology with its own schedule'
same "two findings with one schedule have two reports" "$(echo own/*/report.html | wc -w)" 2
has "JUnit escapes titles" "$(junit own)" '^<a> & "b": failure$'

# ---- the worst case ----
cat >worst.yaml <<'EOF'
duration: 8s
nodes: [{name: n, count: 4}]
gossip: {protocol: push-pull, period: 100ms}
hunt: {kinds: [partition], max_faults: 1, longest: 4s}
EOF
gn hunt worst.yaml --maximize t100 --runs 256 -q -o worst
same "--maximize exits with 0" $? 0
value=$(json worst "int(d['findings'][0]['value'])")
within "and finds the longest partition around the event" "$value" 3900000000 5000000000
gn sim worst/worst-t100.yaml -q -o worst-replay
same "the file has that value" "$(sql worst-replay/run.db 'SELECT t100_ns FROM spread')" "$value"
gn hunt worst.yaml --maximize t100 --runs 257 -q -o worst
check "a continued search keeps its report" test -s worst/worst-t100/report.html

# ---- limits and errors ----
gn hunt worst.yaml --for 200ms -q -o timed 2>/dev/null
has "--for ends a hunt" "$? $(json timed "d['runs'] > 1")" '^(0 True|1 False)$' # a busy machine may do nothing
refused() {
	local out
	out=$(gn hunt worst.yaml -o refused "${@:2}" 2>&1)
	has "${*:2} is refused" "$? $out $(ls -d refused 2>/dev/null)" "^2 .*$1.* \$"
}
refused 'expected an integer' --runs 0
refused 'expected a duration' --for 20
refused 't100' --maximize outage
refused 'no effect with --maximize' --maximize t100 --findings 1
refused 'no property' --set 'hunt.ignore=[crashes, informed]'
refused 'worst.yaml:4:1: the quiet period' --set hunt.quiet=1m
refused 'add --live' --shaper user
echo '{nodes: [{name: n, count: 2, command: date}], network: {delay: 1ms}, until: exited}' >endless.yaml
has "a run without a fixed length is refused" "$(gn hunt endless.yaml 2>&1)" 'endless.yaml.*add the key "duration"'
has "a fault that never ends draws a warning" \
	"$(gn hunt worst.yaml --runs 2 --set 'schedule=[{pause: n2, for: 1s, every: 4s}]' -o endless 2>&1)" 'no quiet period'
mkdir occupied && touch occupied/notes
gn hunt worst.yaml -q -o occupied 2>/dev/null
same "a directory with other files is left alone" "$? $(ls occupied)" "2 notes"
finish
