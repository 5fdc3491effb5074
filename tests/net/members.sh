#!/bin/bash
# SPDX-License-Identifier: MIT
# Membership and failure detection in live runs, with scheduled and manual faults, and with a program that
# subscribes to the beliefs of its gossip process.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 "$work"

# This program prints each membership change, and the member table after n4 has left.
cat >watch.py <<'P'
import json, os, socket
node = socket.socket(socket.AF_UNIX)
node.connect(os.environ["GOSSIPNET_SOCKET"])
lines = node.makefile("rw")
print('{"subscribe": "members"}', '{"members": true}', sep="\n", file=lines, flush=True)
for line in lines:
    print(line, end="", flush=True)
    if '"n4","state":"left"' in line:
        print('{"members": true}', file=lines, flush=True)
P
cat >ten.yaml <<'Y'
duration: 34s
nodes: [{name: n, count: 9}, {name: app, command: python3 watch.py}, {name: lan, kind: switch}]
links: [{between: [n, lan]}, {between: [app, lan]}]
gossip: {on: [n, app], protocol: swim, period: 400ms, push_pull_interval: 2s}
events: []
schedule:
  - {at: 1s, kill: n2, for: 6s}
  - {at: 17s, partition: [[n1, n2, n3], [n4, n5, n6, n7, n8, n9, app]], for: 6s}
  - {at: 30s, leave: n4}
Y

# All members join through n1 and discover each other. No member leaves before the run ends.
cat >join.yaml <<'Y'
duration: 8s
nodes: [{name: n, count: 10}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {on: n, protocol: memberlist, membership: true, join: [n1]}
events: []
schedule: [{at: 5s, kill: n2}, {at: 5s, restart: n2}]
Y
joining() {
	gn run -q --kernel host -o join join.yaml
	completed "join" $?
	same "every member discovers all others" "$(sql join/run.db "SELECT state, count(*) FROM belief WHERE t_ns < 5e9 GROUP BY state")" "alive|90"
	same "all are alive after a kill and a restart at the same time" "$(gn members join | awk 'NR > 2 { print $2, $3 }' | sort | uniq -c | xargs)" "10 up alive"
}
in_background joining

# The result of a killed run contains the beliefs that were recorded until then.
killed() {
	"$GN" run -q --kernel host -o killed ten.yaml &
	main=$!
	await prints 1 peek killed/run.db "SELECT count(*) > 8 FROM belief WHERE state = 'dead'"
	{ kill -9 "$main" && wait "$main"; } 2>/dev/null
	same "gossipnet members reads the result of a killed run" "$(gn members killed | grep n2 | xargs)" "n2 killed dead"
}
in_background killed

"$GN" run -q --kernel host -o ten ten.yaml &
main=$!
await prints 1 peek ten/run.db "SELECT count(*) FROM presence WHERE state = 'up'"
gn fault ten pause n3 >/dev/null
sleep 6
gn fault ten resume n3 >/dev/null
wait $main
completed "ten members" $?

# For each fault, every member that can observe it declares the node dead, and alive again after it returns.
same "the detected faults" "$(sql ten/run.db "SELECT d.what, name, beliefs, changed, until_ns > d.t_ns, back_ns > 0, a.detail
	FROM detection d LEFT JOIN node ON node = id JOIN action a ON a.t_ns = d.t_ns ORDER BY d.t_ns")" \
	"kill|n2|9|9|1|1|
pause|n3|9|9|1|1|by hand
partition||42|42|1|1|[[n1, n2, n3], [n4, n5, n6, n7, n8, n9, app]]
leave|n4|9|9|||"
# A suspicion lasts 5 periods times log10(members), which is 2 s. A node that leaves is never suspected.
suspicion=$(sql ten/run.db "SELECT min(first_ns - suspected_ns) / 1e9 FROM detection WHERE what <> 'leave'")
within "a suspicion precedes each verdict, s" "$suspicion" 1.5 4
timing within "shortest suspicion, s" "$suspicion" 2 2.3
# Two members may ping a node in a different order, but the first failure is detected as in the simulation.
sed 's/, command: [^}]*//' ten.yaml >sim.yaml
gn sim -q -o sim sim.yaml
timing within "detection times differ from the simulation by, ms" "$(sql ten/run.db "ATTACH 'sim/run.db' AS sim;
	SELECT max(abs(l.suspected_ns - s.suspected_ns), abs(l.first_ns - s.first_ns), abs(l.t100_ns - s.t100_ns)) / 1e6
	FROM detection l JOIN sim.detection s USING (what) WHERE what = 'kill'")" 0 50
left=$(sql ten/run.db "SELECT first_ns / 1e9 FROM detection WHERE what = 'leave'")
within "a leave is detected without a suspicion, s" "$left" 0 1.9
timing within "and at once, s" "$left" 0 0.5
same "no false alarms" "$(sql ten/run.db "SELECT count(*) FROM false_alarm")" 0
same "all members agree at the end" "$(gn members ten | awk 'NR > 2 { print $2, $3 }' | sort | uniq -c | xargs)" "1 left left 9 up alive"
same "the program receives every belief of its gossip process" "$(grep '^{"member":' ten/nodes/app/output)" \
	"$(sql ten/run.db "SELECT format('{\"member\":\"%s\",\"state\":\"%s\",\"incarnation\":%d,\"why\":\"%s\",\"t_ns\":%d}',
		subject.name, state, incarnation, why, t_ns) FROM belief JOIN node subject ON subject = subject.id
		JOIN node observer ON observer = observer.id WHERE observer.name = 'app' ORDER BY belief.rowid")"
same "the program receives the whole member table" "$(grep -o '"n[1-9]","state":"[a-z]*"' <<<"$(tail -n 1 ten/nodes/app/output)" | cut -d'"' -f6 | sort | uniq -c | xargs)" \
	"8 alive 1 left"
finish
