#!/bin/bash
# SPDX-License-Identifier: MIT
# Run random schedules with overlapping pauses, kills, churn, link failures and partitions, both live and
# simulated. Both runs must apply the same actions to the same nodes and publish the same events, and each
# generation of each node must choose the same peers in the same rounds.
#
#   random-faults.sh [SEED...]
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
[ $# -gt 0 ] || set -- 1 2 3

cat >schedule.py <<'PY'
"""Print a topology with 8 nodes and 14 random faults, mostly pauses. All faults end within 3 s."""
import random, sys
rng = random.Random(int(sys.argv[1]))
nodes = [f"n{i}" for i in range(1, 9)]
print("""duration: 4500ms
log: calls
nodes: [{name: n, count: 8}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 100ms}
events:""")
for _ in range(8):
    # Never publish at the time of a fault, because their order would then depend on microseconds.
    print(f"  - {{at: {rng.randrange(10, 145) * 20 + 10}ms, from: {rng.choice(nodes)}}}")
print("schedule:")
print(f"  - {{at: 500ms, churn: [n7, n8], every: 600ms, down_for: 250ms, until: 2500ms, seed: {sys.argv[1]}}}")
end = 0
for _ in range(14):
    at, node = rng.randrange(20, 230, 2), rng.choice(nodes[:4])
    verb = rng.choice(["pause: N", "pause: N", "pause: N", "kill: N", "leave: N", "down: [N, lan]", "partition: [[N, n5]]"])
    # Some faults begin exactly when the previous fault ends.
    at = end if 0 < end < 230 and rng.random() < 0.3 else at
    lasts = rng.randrange(6, 70, 2)
    end = at + lasts
    print(f"  - {{at: {at}0ms, {verb.replace('N', node)}, for: {lasts}0ms}}")
PY

cat >agree.py <<'PY'
"""Compare a live and a simulated run. Prints DESCRIPTION|LIVE|SIMULATED for each comparison, and
writes the largest difference in the number of exchanges to the file "rounds"."""
import sqlite3, sys
from collections import defaultdict
live, simulated = (sqlite3.connect(f"file:{run}/run.db?mode=ro", uri=True) for run in sys.argv[1:3])

def same(what, a, b):
    print(what, a, b, sep="|")

def both(query):
    return [db.execute(query).fetchall() for db in (live, simulated)]

def calls(db):
    """Return the exchanges of each node and generation in chronological order."""
    generations = defaultdict(list)
    for node, generation, round, peer in db.execute("""SELECT c.node, (SELECT count(*) FROM action a JOIN node n ON n.name = a.target
            WHERE n.id = c.node AND a.what = 'restart' AND a.detail NOT LIKE '%no effect%' AND a.t_ns <= c.t_ns),
            round, peer FROM call c ORDER BY c.node, c.t_ns, c.rowid"""):
        generations[node, generation].append((round, peer))
    return generations

same("actions, including those without effect", *both("""SELECT what, target, detail FROM action
    WHERE what NOT IN ('publish', 'unpublished') ORDER BY rowid"""))
same("unpublished events", *both("SELECT target, detail FROM action WHERE what = 'unpublished' ORDER BY detail"))
same("published events", *both("SELECT id, node FROM event ORDER BY id"))
a, b = calls(live), calls(simulated)
different = [k for k in sorted(a.keys() & b.keys()) if any(x != y for x, y in zip(a[k], b[k]))]
same(f"generations whose peers differ, of {len(b)} with {sum(map(len, b.values()))} exchanges", different, [])
# A round that is due within a few ms of a kill may be in only one of the two runs.
with open("rounds", "w") as file:
    print(max(abs(len(a[k]) - len(b[k])) for k in a.keys() | b.keys()), file=file)
same("informed nodes at the end", *both("SELECT event, informed FROM spread ORDER BY event"))
PY

compare() {
	local seed=$1
	mkdir "seed$seed" && cd "seed$seed" || exit 1
	python3 ../schedule.py "$seed" >"$seed.yaml"
	gn sim "$seed.yaml" -q --seed "$seed" -o "sim$seed"
	gn run "$seed.yaml" -q --seed "$seed" -o "live$seed" 2>stderr
	completed "seed $seed, live" $?
	python3 ../agree.py "live$seed" "sim$seed" >agreed || not_ok "seed $seed: the comparison failed"
	while IFS='|' read -r what live simulated; do same "seed $seed: $what" "$live" "$simulated"; done <agreed
	within "seed $seed: largest difference in a generation's exchanges" "$(<rounds)" 0 8
	timing within "seed $seed: that difference, in rounds of 100 ms" "$(<rounds)" 0 2
}
# Three seeds run at a time.
for seed; do
	while [ "$(jobs -pr | wc -l)" -ge 3 ]; do wait -n; done
	in_background compare "$seed"
done
finish
