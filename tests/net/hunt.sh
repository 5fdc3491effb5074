#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet hunt with live runs, as an ordinary user: a program that crashes when it starts a second time.
. "$(dirname "$0")/../lib.sh"
need_root
need_live
chmod 777 "$work"
cd "$work" || exit 1
# A crash ends a run, so the long quiet period, which a busy machine needs for the restart, costs little.
cat >once.yaml <<'EOF'
duration: 4s
nodes: [{name: n, count: 2, command: "mkdir /var/lib/lock && echo up && exec sleep 60", ready: {output: up, timeout: 60s}}]
network: {delay: 1ms}
hunt: {kinds: [kill], max_faults: 1, after: 300ms, shortest: 100ms, longest: 100ms, quiet: 3500ms}
EOF

out=$(as_user 0 gossipnet hunt once.yaml --findings 1 --runs 20 --cores 4 2>&1)
status=$?
has "the hunt says why it is live" "$out" 'hunting with live runs: .'
same "the hunt has a finding" $status 3
has "the crash needs one kill" "$out" '^  - \{at: [0-9]+m?s, kill: n[12], for: [0-9]+ms\}'
has "it is repeated" "$out" '^it fails in 10 of 10 repeats: results/once/hunt/crash.yaml$'
same "only one result is kept" "$(cd results/once/hunt && echo ./*/ crash/report.html*)" \
	"./crash/ crash/report.html"
as_user 0 gossipnet run results/once/hunt/crash.yaml -q 2>/dev/null
same "gossipnet run fails with that file" $? 1

out=$(as_user 0 gossipnet hunt once.yaml --set 'nodes.n.command=exit 1' -o broken 2>&1)
has "a program that does not start is an error, not a finding" "$? $(tail -1 <<<"$out")" '^1 .*even without faults'
finish
