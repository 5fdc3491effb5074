#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests what reaches a node's programs (scripts, variables, manual faults), and what is kept of a run that
# fails to start or is interrupted.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .
run() { gn run --kernel host --no-report "$@" 2>&1; }

cat >part.yaml <<'Y'
nodes:
  - name: h
    count: 2
    command: |
      printf '%s|' "$KEEP" "$FOLD" "$PLAIN" "$ESCAPED" "$SET" >/tmp/values # a comment ends with its line
      echo ready
      exec sleep 100
    ready: {output: ready}
    files: {/etc/new/address: address}
    environment:
      KEEP: |+
        a
          b

      FOLD: >
        a
        b

        c
      PLAIN: a

        b
      ESCAPED: "\t\e\r\N'\"\\"
  - {name: lan, kind: switch}
links: [{between: [h, lan], a: {ip: "fd00:1:2:3:4:5:6:1/64"}}]
Y
echo "\$IP" >address
cat >scalars.yaml <<'Y'
include: part.yaml
until: done
schedule:
  - node: h1
    run: |
      echo one
      false
    expect: fail
  - {node: h1, run: [printf, "%s", "a\n\tb\n"], expect: {output: "a\n\tb\n"}}
  - {node: h2, run: echo $IP $(cat /etc/new/address) $(hostname) $(cat /etc/hostname 2>/dev/null || hostname)}
Y
values=$'a\n  b\n\n|a b\nc\n|a\nb|\t\e\r\xc2\x85\'"\\|x\ny\n|'
printed=$(run scalars.yaml -o new/first --set $'nodes.h.environment.SET=|\n x\n y\n')
has "scripts and expected text keep their lines" "$printed" '^3 of 3 commands passed'
has "the summary shows a script on one line" "$printed" 'echo one\\nfalse\\n'
same "variables from an include and an override" "$(cat new/first/nodes/h1/tmp/values)" "$values"
same "the address and the name of a node with only IPv6" "$(sql new/first/run.db "SELECT output FROM command WHERE id = 3")" \
	"fd00:1:2:3:4:5:6:2 fd00:1:2:3:4:5:6:2 h2 h2"
run new/first/topology.yaml -o again >/dev/null
same "variables from the stored topology" "$(cat again/nodes/h1/tmp/values)" "$values"

cat >lines.study.yaml <<'Y'
topology: {nodes: [{name: n, count: 2}], links: [{between: [n1, n2]}], schedule: [{node: n1, run: "true"}]}
vary:
  schedule.0.expect.output: ["a'\n\"b\\"]
  schedule.0.run:
    - |
      echo "a'"
      printf '"b\\'
backend: live
seeds: 1
Y
printed=$(gn study lines.study.yaml -o study 2>&1)
same "a study passes lines on: $(tail -n 1 <<<"$printed")" "$(sql study/study.db "SELECT count(*) FROM run")" 1
cat >machines.yaml <<Y
here:
  type: local
  scheduler: none
  folder: $work
  installed: $GN
  poll: 100ms
  setup: |
    # a comment ends with its line
    touch $work/prepared
Y
printed=$(gn study lines.study.yaml --machine here --machines machines.yaml -o remote 2>&1)
same "so does a remote job: $(tail -n 1 <<<"$printed")" "$(sql remote/study.db "SELECT count(*) FROM run")" 1
check "a machine's setup is a script" test -e prepared
sed -i 's/printf/true/' lines.study.yaml
gn study lines.study.yaml -o failed-study >/dev/null 2>&1
same "a study keeps the run that failed" "$(sql failed-study/live/run.db "SELECT output FROM command")" "a'"

cat >failing.yaml <<'Y'
nodes: [{name: a, command: "echo why >/var/log/a.log; echo starting; exit 3", ready: {port: 1}}, {name: b}]
links: [{between: [a, b]}]
Y
has "a failed start names its directory" "$(run failing.yaml -o failed)" 'its logs are in failed$'
same "it keeps the program's files" "$(head -qn 1 failed/nodes/a/{output,var-log/a.log} | xargs)" "starting why"
has "it logs the cause" "$(cat failed/log)" 'terminated with status 3'
has "other commands point to the log" "$(gn report failed 2>&1)" 'did not start; see failed/log$'
touch failed/notes
has "other files are not replaced" "$(run failing.yaml -o failed)" 'not empty'
rm failed/notes
"$GN" run --kernel host failing.yaml -o failed --set 'nodes.a.command=echo waiting; sleep 100' 2>/dev/null &
await grep -qs waiting failed/nodes/a/output
kill -TERM $!
wait $!
has "an interrupted start replaces the failed one" "$(cat failed/start-failed)" '^interrupted'
same "it keeps the program's output" "$(head -n 1 failed/nodes/a/output)" waiting

cat >manual.yaml <<'Y'
duration: 100s
nodes: [{name: a, count: 2, command: echo started; exec sleep 100}]
links: [{between: [a1, a2]}]
schedule: [{at: 0s, node: a2, run: "trap '' TERM; echo so far; touch /tmp/begun; sleep 100"}]
Y
"$GN" run --kernel host --no-report manual.yaml -o manual >/dev/null 2>&1 &
pid=$!
await test -e manual/nodes/a2/tmp/begun
await grep -qs started manual/nodes/a1/output
for verb in pause resume kill restart; do
	check "fault $verb on a program" gn fault -q manual $verb a1
done
check "the program has started again" await prints 2 grep -cx started manual/nodes/a1/output
kill -TERM $pid
wait $pid
same "each fault had its effect" "$(sql manual/run.db "SELECT what, detail FROM action" | xargs)" \
	"pause|by hand resume|by hand kill|by hand restart|by hand"
same "an interrupt keeps the output of a command that ignores SIGTERM" \
	"$(sql manual/run.db "SELECT output FROM command")" "so far"
finish
