#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet retest with a simulated finding: its verdicts, the evidence for a pass, and the README.md.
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
checks: [{eventually: agreed, title: "``` <b>@all</b>: {it's} #1"}]
hunt: {kinds: [one-way], max_faults: 1, shortest: 1s, quiet: 2s}
EOF
# retest DESCRIPTION STATUS PATTERN ARGUMENT...
retest() {
	out=$(gn retest "${@:4}" 2>&1)
	same "$1: exit status" $? "$2"
	has "$1" "$out" "$3"
}
dir=hunt/disagreement
fixed=("$dir.yaml" --set gossip.fixed=true)

rate=$(gn hunt one-way.yaml --findings 1 -o hunt 2>&1 | grep -o '6 of [0-9]* variations')
has "the hunt measures the broken program" "$rate" .
for cores in 1 3; do
	retest "a retest on $cores cores has the same variations" 3 "^this program failed in $rate" $dir --cores $cores -o on-$cores
done
same "only the first failure is kept" "$(ls on-3)" 0
retest "the corrected program passes" 0 "^the broken program failed in ${rate% *}$" $dir --set gossip.fixed=true
retest "so it does with the file" 0 '^retest: passed' "${fixed[@]}"
same "a pass leaves no runs" "$(ls results/one-way)" ""
retest "another failure is no pass" 3 'broke "no program crashes"' $dir --set gossip.protocol=./crashing.so

# C(20, 3) / C(20 + n, 3) falls below 1 % at n = 70.
rare=(--set retest.failed=3 --set retest.of=20)
retest "a rare failure needs more runs" 0 'failed in 0 of 70 ' "${fixed[@]}" "${rare[@]}"
has "the pass states its strength" "$out" 'by chance is 0.97 %'
retest "too few runs" 1 'inconclusive; a pass needs 70 judged runs, not 5' "${fixed[@]}" "${rare[@]}" --runs 5
retest "no measurement" 1 'not known to fail' "${fixed[@]}" --set retest.failed=0
retest "a defused schedule" 1 'measurement does not count' $dir --set 'schedule=[]'
retest "a missed fault" 1 '10 could not be judged' $dir.yaml --set retest.property=crash \
	--set 'schedule=[{at: 1s, kill: n1}, {at: 2s, drop-next: 3, node: n1}]'
retest "a removed check" 2 'has no property' $dir --set 'checks=[]'
retest "an impossible rate" 2 'must be at most' $dir.yaml --set retest.failed=99
retest "an ordinary topology" 2 'lacks the key retest' one-way.yaml
gn sim one-way.yaml -q -o healthy
retest "a result that passed" 2 'records no failed check' healthy

retest "a test is saved" 3 FAILED $dir --runs 1 --save tests/deep/saved.yaml
has "with a relative path" "$(<tests/deep/saved.yaml)" 'protocol: \.\./\.\./one-way.so'
retest "and with its rate" 0 '^retest: passed' tests/deep/saved.yaml --set gossip.fixed=true

for line in '^    The check "``` <b>@all' '^ +[0-9.]+ s  .*cut.*until' '^    gossipnet sim disagreement.yaml$' "recurred in $rate"; do
	has "README.md has $line" "$(<$dir/README.md)" "$line"
done
same "the user's text is only in code blocks" "$(grep -v '^    ' $dir/README.md | grep -c @all)" 0
finish
