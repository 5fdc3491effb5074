#!/bin/bash
# SPDX-License-Identifier: MIT
# Each row of the table EXIT STATUS in gossipnet(1) is what the program does.
. "$(dirname "$0")/lib"
need_root
sed -n '/^.Sh EXIT STATUS/,/^.El/{/^.It [a-z]/{s/^.It //; s/\\&//; s/ Ta N Ta / Ta 42 Ta /; s/ Ta /|/g; p}}' \
	"$top/man/gossipnet.1" >rows
cp rows untried
# row COMMAND WORDS ARGUMENT...: these arguments give the status in the row whose meaning contains the words.
row() {
	local line status
	line=$(grep "^$1|.*$2" rows)
	gn "${@:3}" >said 2>&1
	status=$?
	same "$1: $2" $status "$(cut -d '|' -f 2 <<<"$line")"
	[ "${line#*|"$status"|}" != "$line" ] || sed "s/^/# /" said
	grep -vxF "$line" untried >rest
	mv rest untried
}
# does COMMAND WORDS ARGUMENT...
does() { row "$1" "$2" "$1" "${@:3}"; }

echo '{duration: 2s, nodes: [{name: n, count: 20}], network: {delay: 1ms}, gossip: {period: 100ms}}' >gossip.yaml
pair 'exec sh program' >t.yaml
echo 'exec sleep 999' >program
quick=(t.yaml --virtual-time --no-report)
hurried=(gossip.yaml --no-report --set gossip.period=2us --set log=calls --set until=duration)
wrong='checks=[{node: n1, does_not_reach: n2}]'

row any succeeded sim gossip.yaml -o fast
row any error report fast -o /dev/full
row any invalid sim missing.yaml
does run 'scheduled command' "${quick[@]}" --set 'schedule=[{node: b, run: "false"}]'
does run unjudged "${quick[@]}" --set 'checks=[{node: b, reaches: a}]' --set links.0.delay=1m
does run 'verdict is invalid' "${hurried[@]}" -o invalid
does run 'check failed' "${hurried[@]}" --set 'checks=[{node: n1, has_address: 192.0.2.0/24}]'
does run 'test command' t.yaml --set duration=1m -- sh -c 'exit 42'
row exec command run t.yaml --set duration=1m -- "$GN" exec b -- sh -c 'exit 42'
does sim check gossip.yaml --set 'checks=[{eventually: informed}]' --set network.loss=100%
does fidelity invalid invalid
echo "${wrong/=/: }" >tasks.yaml
does grade check gossip.yaml tasks.yaml

hunt=(t.yaml --virtual-time --runs 2 --set duration=20s)
does hunt 'inconclusive\.' "${hunt[@]}" -o short
has "that hunt says so" "$(<said)" inconclusive
does hunt strict "${hunt[@]}" -o strict --strict
does hunt property gossip.yaml --runs 3 --set duration=20s --set 'schedule=[{at: 0s, partition: [[n1]]}]' --set 'hunt.kinds=[delay]'
has "so does that one" "$(<said)" "not judged"
echo 'sleep 1; exit 1' >program
does hunt finding "${hunt[@]}" -o finding
does run crashed "${quick[@]}" -o crashed
does replay exact crashed
does replay command crashed --at 500ms -- sh -c 'exit 42'
does retest failed crashed --runs 1
echo 'exec sleep 999' >program
does replay differs crashed
does retest inconclusive crashed --runs 1

for period in 100ms 400ms; do
	gn sim gossip.yaml --set gossip.period=$period --set duration=40s -o $period \
		--set 'events=[{at: 0s, from: random, every: 1s, repeat: 30}]' >/dev/null 2>&1
done
does compare significantly 100ms 400ms
does compare 'much worse' 100ms 400ms --worse-than 10%
does compare 'cannot be judged' fast invalid --worse-than 10%
has "that comparison says so" "$(<said)" "cannot judge"

# operation TYPE FUNCTION VALUE
operation() { echo "{:process 0, :type :invoke, :f :$2, :value $3} {:process 0, :type :$1, :f :$2, :value $3}"; }
{ operation ok write 1 && operation ok read 2; } >wrong.edn
operation info write 1 >unknown.edn
does judge 'A property' wrong.edn
does judge error /proc/self/mem
does judge 'cannot be judged' unknown.edn
same "every row was tried" "$(<untried)" ""
finish
