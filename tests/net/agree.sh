#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# Tests that a live run (namespaces and netem) and a simulation of the same topology file agree in two ways.
#
# Exchange by exchange. The seed determines each member's timer phase and peers, whatever the member receives.
# On a network without randomness, a live run therefore equals the simulation with the same seed, except for
# late timers and the 0.1 ms that a datagram spends in a real kernel. Each member must be informed by the same
# peer at the same time in both.
#
# In distribution. With jitter, loss, churn or a temporary partition, runs with different seeds are compared
# by the Kolmogorov-Smirnov distance (p > 0.001). The metrics are the times to 50, 90 and 100 % coverage and
# the datagrams per node. Startup dominates the cost of a live run, so each run has several events. These
# events share the timer phases and the power law's exchange counts, so only whole runs are independent
# samples. The p-value therefore comes from a permutation test that relabels whole runs as live or simulated.
# AGREE_RUNS=30 AGREE_EVENTS=1 gives every event its own run, and takes a quarter of an hour.
. "$(dirname "$0")/../lib.sh"
need_guest
cd "$work" || exit 1
runs=${AGREE_RUNS:-3} events=${AGREE_EVENTS:-10} simulated=30

# lan FILE MEMBERS PROTOCOL EVENTS LINK [EVENT]: write a LAN topology whose events come from different
# members. The last event is published 4.5 s before the end.
lan() {
	cat >"$1" <<-Y
		duration: $((1000 + $4 * 500 + 4000))ms
		nodes: [{name: n, count: $2}, {name: lan, kind: switch}]
		links: [{between: [n, lan], $5}]
		gossip: {protocol: $3, period: 400ms}
		events:
	Y
	for ((e = 0; e < $4; e++)); do
		echo "  - {at: $((1000 + e * 500))ms, from: n$((1 + e * 37 % $2))${6-}}" >>"$1"
	done
}

# live FILE RUN SEED: run a topology live. Returns 3 if the verdict is invalid; any other failure also appends
# a line to the file "failed".
live() {
	rm -rf "$2"
	"$GN" run "$1" -q -o "$2" --seed "$3" --kernel uml 2>"$2.err"
	local status=$?
	[ $status = 0 ] || [ $status = 3 ] || echo "$status $2 $(tail -1 "$2.err")" >>failed
	return $status
}
# Run in parallel with other runs. A run that does not succeed is queued in the file "again".
beside() { live "$@" || echo "$*" >>again; }
# Run with nothing else in parallel, and try up to six times.
alone() {
	for _ in 1 2 3 4 5 6; do
		live "$@" && return
		[ ! -e failed ] || return
	done
	not_ok "six live runs in a row were invalid: $(tail -1 "$2.err")"
	finish
}
export -f live beside

# simulate FILE RUN SEED LIKE: simulate for as long as the live run LIKE, which ends about 40 ms late.
simulate() {
	gn sim "$1" -q --no-report -o "$2" --seed "$3" \
		--set duration="$(sql "$4/run.db" "SELECT value FROM meta WHERE key = 'ended_ns'")ns"
}

# ---- live runs ----

for protocol in push-pull power-law; do
	lan "calm-200-$protocol.yaml" 200 $protocol 3 "delay: 5ms"
	lan "wild-64-$protocol.yaml" 64 $protocol "$events" "delay: 5ms, jitter: 4ms, loss: 5%"
done
# Continuous churn, and a partition that isolates half of the nodes for two seconds while events spread.
lan wild-64-faults.yaml 64 push-pull "$events" "delay: 20ms, jitter: 5ms, loss: 10%"
half=$(seq -s ', ' -f 'n%.0f' 32)
cat >>wild-64-faults.yaml <<-Y
	schedule:
	  - {at: 2500ms, partition: [[$half]], for: 2s}
	  - {at: 500ms, churn: n, every: 500ms, down_for: 1s, until: 9s}
Y
# Membership: 30 members with 20 % path loss, four of which are killed; and 100 members that join a cluster.
cat >wild-30-members.yaml <<-Y
	duration: 16s
	nodes: [{name: n, count: 30}, {name: lan, kind: switch}]
	links: [{between: [n, lan], delay: 5ms, jitter: 2ms, loss: 10.6%}]
	gossip: {protocol: swim, period: 500ms}
	events: []
	schedule: [{at: 6s, kill: n3}, {at: 7s, kill: n9}, {at: 8s, kill: n12}, {at: 9s, kill: n30}]
Y
cat >wild-100-newcomers.yaml <<-Y
	duration: 6s
	nodes: [{name: n, count: 100}, {name: lan, kind: switch}]
	links: [{between: [n, lan], delay: 5ms, jitter: 2ms}]
	gossip: {protocol: swim, join: [n1, n2]}
	events: []
Y
lan calm-40-queues.yaml 40 push-pull 3 "delay: 2ms, rate: 400kbit" ", size: 300"
lan calm-40-shared.yaml 40 push-pull 3 "delay: 2ms, rate: 1mbit" ", size: 300"
sed -i 's/kind: switch/kind: switch, shared: true/' calm-40-shared.yaml
cp "$top/topo/cloud-regions.yaml" calm-cloud-regions.yaml
# A guest kernel has one CPU. Distributions tolerate some lateness, but individual exchanges do not. Nor does
# the burst in which 100 members join: beside another guest it takes longer, even in a valid run.
seeds() { for ((seed = 1; seed <= runs; seed++)); do echo "$1 ${1%.yaml}-live$seed $seed"; done; }
seeds wild-100-newcomers.yaml >again
for file in wild-{30,64}-*.yaml; do seeds "$file"; done | xargs -P "$(nproc)" -L 1 bash -c 'beside "$@"' beside
for file in calm-*.yaml; do echo "$file ${file%.yaml}-live 1"; done >>again
while read -r file run seed; do alone "$file" "$run" "$seed" </dev/null; done <again
[ ! -e failed ] || { not_ok "no live run fails: $(cat failed)" && finish; }

# ---- exchange by exchange ----

# Compare the first arrivals of two runs, excluding the origins. Prints their number, how many came via the
# same member, and the median time in ms by which the live arrivals are later.
first_arrivals() {
	sql "$1" "ATTACH '$2' AS simulated;
		WITH both AS (SELECT a.via = b.via AS same, a.t_ns - b.t_ns AS later
			FROM arrival AS a JOIN simulated.arrival AS b USING (event, node)
			WHERE a.first AND b.first AND a.via IS NOT NULL ORDER BY later)
		SELECT count(*), sum(same),
			(SELECT later / 1e6 FROM both LIMIT 1 OFFSET (SELECT count(*) / 2 FROM both)) FROM both"
}

for file in calm-*.yaml; do
	name=${file%.yaml}
	# One late exchange changes the informing peer of many members, so allow three attempts.
	for try in 1 2 3; do
		[ $try = 1 ] || alone "$file" "$name-live" 1
		rm -rf "$name-sim"
		simulate "$file" "$name-sim" 1 "$name-live"
		IFS='|' read -r arrivals alike later < <(first_arrivals "$name-live/run.db" "$name-sim/run.db")
		[ $((100 * alike / arrivals)) -lt 90 ] || break
	done
	check "$name: $arrivals first arrivals" [ "$arrivals" -ge 49 ]
	within "$name: % of members informed by the same peer live and simulated" \
		$((100 * alike / arrivals)) 90 100
	timing within "$name: median lag of the live run, in ms" "$later" 0 10
done

# ---- in distribution ----

cat >distributions.py <<'PY'
import random, sqlite3, sys
from itertools import accumulate, combinations
from math import comb

MOST = 6000  # permutations: all 5456 choices of 3 among 33 runs, or this many random ones

MEMBERS = {
    "first verdict": "SELECT first_ns FROM detection",
    "all know": "SELECT t100_ns FROM detection",
    "false alarms last": "SELECT until_ns - t_ns FROM false_alarm",
    "has found all": """SELECT max(t) FROM (SELECT observer, min(t_ns) AS t FROM belief GROUP BY observer, subject)
                      GROUP BY observer HAVING count(*) = 99""",
}

def sample(run):
    """Return a run's metrics: times in ns (infinite if never reached) and datagrams sent per node. Events whose origin
    was dead are not included."""
    db = sqlite3.connect(f"file:{run}/run.db?mode=ro", uri=True)
    if db.execute("SELECT count(*) FROM belief").fetchone()[0]:
        times = {what: [float("inf") if t is None else t for t, in db.execute(query)] for what, query in MEMBERS.items()}
        return {what: t for what, t in times.items() if t}
    spread = db.execute("SELECT t50_ns, t90_ns, t100_ns FROM spread").fetchall()
    times = [[row[i] if row[i] is not None else float("inf") for row in spread] for i in range(3)]
    sent = db.execute("SELECT value FROM node_stat WHERE key = 'datagrams_sent'").fetchall()
    return dict(zip(("T50", "T90", "T100"), times), datagrams=[n for n, in sent])

def below(values, run):
    """For each of the values, count the run's samples that are at most that value."""
    counts = dict.fromkeys(values, 0)
    for v in run:
        counts[v] += 1
    return list(accumulate(counts.values()))

def test(live, simulated):
    """Return the Kolmogorov-Smirnov distance and its p-value from a permutation test over whole runs."""
    runs = live + simulated
    curves = [below(sorted({v for r in runs for v in r}), r) for r in runs]
    total = list(map(sum, zip(*curves)))

    def distance(chosen):
        part = list(map(sum, zip(*[curves[r] for r in chosen])))
        m, n = part[-1], total[-1]
        return max(abs(a * n - b * m) for a, b in zip(part, total)) / (m * (n - m))

    d = distance(range(len(live)))
    if comb(len(runs), len(live)) <= MOST:
        others = list(combinations(range(len(runs)), len(live)))
    else:
        rng = random.Random(1)
        others = [range(len(live))] + [rng.sample(range(len(runs)), len(live)) for _ in range(MOST)]
    return d, sum(distance(chosen) >= d - 1e-12 for chosen in others) / len(others)

split = sys.argv.index("--")
live = [sample(r) for r in sys.argv[2:split]]
simulated = [sample(r) for r in sys.argv[split + 1:]]
for what in live[0]:
    a, b = [r[what] for r in live], [r[what] for r in simulated]
    d, p = test(a, b)
    middle = [sorted(v for r in x for v in r)[sum(map(len, x)) // 2] for x in (a, b)]
    unit, scale = ("", 1) if what == "datagrams" else (" ms", 1e6)
    print(f"{'ok' if p > 0.001 else 'not ok'} - {sys.argv[1]}: {what}: median {middle[0] / scale:.1f}{unit} live, "
          f"{middle[1] / scale:.1f}{unit} simulated, distance {d:.3f}, p {p:.3f}")
PY

distributions() {
	local file=$1 name=${1%.yaml}
	for ((seed = 1; seed <= simulated; seed++)); do
		simulate "$file" "$name-sim$seed" $((1000 + seed)) "$name-live1"
	done
	mapfile -t live < <(seq -f "$name-live%.0f" "$runs")
	mapfile -t simulated_runs < <(seq -f "$name-sim%.0f" "$simulated")
	python3 distributions.py "$name" "${live[@]}" -- "${simulated_runs[@]}"
}
for file in wild-*.yaml; do distributions "$file" >"$file.tested" & done
wait
cat ./*.tested | tee distributions
check "every distribution is the same live and simulated" [ "$(grep -c '^ok' distributions)" = 16 ]
finish
