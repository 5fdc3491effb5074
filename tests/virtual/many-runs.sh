#!/bin/bash
# SPDX-License-Identifier: MIT
# Hunts and studies in virtual time.
. "$(dirname "$0")/lib"
cp "$top"/tests/planted/{planted.py,lost-retry.*} .

for cores in 1 3; do
	gn hunt lost-retry.yaml --virtual-time --findings 1 --cores $cores -o hunt-$cores >hunt-$cores.log 2>&1
	same "a hunt on $cores cores: exit status" $? 3
done
has "the finding is exact" "$(<hunt-1.log)" '^it replays exactly in virtual time: hunt-1/no-recovery.yaml'
check "the finding does not depend on the cores" cmp hunt-{1,3}/no-recovery.yaml
same "neither do the runs" "$(grep '^run .* broke' hunt-3.log)" "$(grep '^run .* broke' hunt-1.log)"
replays "the result of the finding" hunt-1/no-recovery
virtual finding hunt-1/no-recovery.yaml
same "the file of the finding fails" $? 1
digest="SELECT value FROM meta WHERE key = 'system_calls_digest'"
same "the file gives the finding's run" "$(sql finding/run.db "$digest")" "$(sql hunt-1/no-recovery/run.db "$digest")"
gn retest hunt-1/no-recovery >retest.log 2>&1
same "its retest fails" $? 3
same "as often as in the hunt" "$(grep -o 'in [0-9]* of [0-9]* var' retest.log)" "$(grep -o 'in [0-9]* of [0-9]* var' hunt-1.log)"
check "and passes on the corrected program" gn retest hunt-1/no-recovery --set nodes.n.environment.FIXED=true -q
gn hunt lost-retry.yaml --virtual-time --runs 12 --set nodes.n.environment.FIXED=true -o control >control.log 2>&1
same "the corrected program has no finding" $? 0
same "a hunt draws no CPU limit" "$(grep -cw cpu control.log)" 0
has "a hunt for CPU limits is refused" "$(gn hunt lost-retry.yaml --virtual-time --set hunt.kinds=cpu 2>&1)" \
	'remove cpu from "kinds".*computation takes no time'

pair "test -e /var/lib/started && exec awk 'BEGIN { while (1) ; }'; touch /var/lib/started; exec sleep 999" >spins.yaml
gn hunt spins.yaml --virtual-time --findings 1 --runs 12 --set 'hunt={kinds: [kill], max_faults: 1, longest: 100ms}' \
	-o spins >spins.log 2>&1
same "a loop after a restart is a finding" $? 3
has "that finding names the process" "$(<spins.log)" '^found: node a: the process awk has computed'

cat >loss.study.yaml <<'EOF'
topology: {include: lost-retry.yaml, schedule: [{at: 1s, kill: n1, for: 500ms}]}
backend: live
vary: {clients.call.rate: [10, 20]}
seeds: 3
EOF
for study in one two; do
	gn study loss.study.yaml --virtual-time -q -o $study 2>/dev/null
	same "study $study: exit status" $? 0
done
metrics='SELECT * FROM metric ORDER BY 1, 2'
has "a study measures the outages" "$(sql one/study.db "$metrics")" outage
has "its report names the kind of time" "$(<one/report.md)" 'used virtual time'
same "a study repeats exactly" "$(sql two/study.db "$metrics")" "$(sql one/study.db "$metrics")"
has "a study does not mix the kinds of time" "$(gn study loss.study.yaml -o one 2>&1)" 'started with --virtual-time'
pair "dd if=/dev/zero of=/dev/null bs=1500M count=1; sleep 9" >greedy.yaml
has "a hunt ends if the guest runs out of memory" "$(gn hunt greedy.yaml --virtual-time --runs 2 -o greedy 2>&1)" \
	"has used up its .* of memory"
finish
