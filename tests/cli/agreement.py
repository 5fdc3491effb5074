#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The tables convergence, agreement and leadership follow gossipnet-results(5).

Histories with known answers come first. Random histories are then compared with a model that steps through
time tick by tick. Five hosts are spread over two switches: n1 to n3 on s1, n4 and n5 on s2.
"""
import itertools
import os
import random
import sqlite3
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import TOP, WORK, case, finish, gn  # noqa: E402

TOOL = os.environ.get("GN_TOOLS", f"{TOP}/build/plain/tests/tools") + "/derive_states"
TICK, END, SIMULTANEOUS = 25_000_000, 100, 2
HOSTS = [1, 2, 3, 4, 5]
LINKS = [(1, 6), (2, 6), (3, 6), (4, 7), (5, 7), (6, 7)]
REASONS = ("stopped", "paused", "starting", "no reply", "no match")

(WORK / "t.yaml").write_text("""duration: 1s
nodes: [{name: n, count: 5}, {name: s, count: 2, kind: switch}]
links: [{spread: n, over: {s1: 3, s2: 2}}, {between: [s1, s2]}]""")
gn("sim", "t.yaml", "--no-report", "-o", "t")
db = sqlite3.connect(WORK / "t/run.db")
db.execute("PRAGMA synchronous = OFF")
db.execute("INSERT INTO meta VALUES('separation', 1)")
db.execute("INSERT INTO node(id, name, kind) VALUES(8, 'other', 'host')")


def separated(faults, tick):
    """Return for each host the hosts that it cannot reach."""
    def reached(start):
        seen = {start}
        for _ in LINKS:
            seen |= {n for link in links if seen & set(link) for n in link}
        return seen

    links, apart = LINKS, {n: set() for n in HOSTS}
    for t, until, what, listed in faults:
        if t > tick or until is not None and until <= tick:
            continue
        if what == "down":
            links = [link for link in links if not set(link) <= {n for n, _ in listed}]
        for a, b in itertools.permutations(HOSTS if what in ("partition", "cut") else [], 2):
            same = [x == y for n, x in listed if n == a for m, y in listed if m == b]
            if not (any(same) if what == "partition" else all(same)):
                apart[a].add(b)
    return {n: apart[n] | set(HOSTS) - reached(n) for n in HOSTS}


def derive(rows, faults, leaders=None, kind="output", end=END):
    """rows: (node, earliest, t, value or reason). faults: (t, until, what, [(node, side)])."""
    for table in "state state_source fault fault_node separation agreement convergence leadership".split():
        db.execute(f"DELETE FROM {table}")
    db.execute("REPLACE INTO meta VALUES('ended_ns', ?)", [end * TICK])
    db.executemany("INSERT INTO state_source VALUES(?, 's', ?, NULL, 'leader', ?)",
                   [(n, kind, leaders) for n in HOSTS])
    db.executemany("INSERT INTO state VALUES(?, ?, 's', ?, ?, ?)",
                   [(n, t * TICK, None if v in REASONS else v, e * TICK, v if v in REASONS else None)
                    for n, e, t, v in rows])
    for i, (t, until, what, nodes) in enumerate(faults, 1):
        db.execute("INSERT INTO fault(id, t_ns, until_ns, what) VALUES(?, ?, ?, ?)",
                   (i, t * TICK, None if until is None else until * TICK, what))
        db.executemany("INSERT INTO fault_node(fault, node, side) VALUES(?, ?, ?)", [(i, *n) for n in nodes])
    for t in {t for fault in faults for t in fault[:2] if t is not None}:
        before, after = separated(faults, t - 1), separated(faults, t)
        db.executemany("INSERT INTO separation VALUES(?1, ?2, ?3, ?3, ?4, NULL)",
                       [(t * TICK, a, b, b in after[a]) for a in HOSTS for b in before[a] ^ after[a]])
    db.commit()
    subprocess.run([TOOL, WORK / "t/run.db"], check=True)
    return (db.execute(f"SELECT outcome, after_ns / {TICK}, value FROM agreement ORDER BY fault").fetchall(),
            db.execute(f"SELECT t_ns / {TICK}, until_ns / {TICK}, leaders, nodes, certain FROM leadership"
                       " ORDER BY t_ns").fetchall())


def convergence():
    """Return the rows that the last call of derive() has written."""
    return db.execute(f"SELECT moment, outcome, after_ns / {TICK} FROM convergence"
                      " ORDER BY fault, moment DESC").fetchall()


def at(t, value, *nodes, within=0):
    return [(n, t - within, t, value) for n in nodes]


def expect(name, got, wanted):
    case(name, got == wanted, f"got {got}, wanted {wanted}")


ROLES = at(-1, "leader", 1) + at(-1, "follower", 2, 3, 4, 5)
VIEWS = at(-1, "leader is n1", *HOSTS)
KILL, DIES = [(10, None, "kill", [(1, None)])], at(10, "stopped", 1)
SPLIT = [(10, 50, "partition", [(1, 1), (2, 1), (3, 0), (4, 0), (5, 0)])]
expect("an election", derive(ROLES + DIES + at(20, "candidate", 2) + at(22, "leader", 2), KILL),
       ([("agreed", 12, "n2")], [(10, 22, 0, None, 1)]))
expect("followers without a leader do not agree", derive(ROLES + DIES, KILL)[0], [("never", None, None)])
expect("a follower's death and return change nothing",
       derive(ROLES + at(10, "stopped", 2) + at(30, "starting", 2) + at(35, "follower", 2),
              [(10, 30, "kill", [(2, None)])]), ([("unchanged", None, "n1")], []))
expect("the returning follower counts from the end of the fault", convergence(),
       [("start", "unchanged", None), ("end", "agreed", 5)])
expect("an election that outlasts its fault",
       derive(ROLES + DIES + at(15, "follower", 1) + at(40, "leader", 3), [(10, 15, "kill", [(1, None)])])[0],
       [("agreed", 30, "n3")])
expect("views that name the dead leader are stale", derive(VIEWS + DIES, KILL)[0], [("never", None, None)])
expect("views agree with the last node's change",
       derive(VIEWS + DIES + at(20, "leader is n2", 2, 3, 4) + at(25, "leader is n2", 5), KILL),
       ([("agreed", 15, "leader is n2")], []))
expect("a new view may name the dead node",
       derive(at(-1, "ok", *HOSTS) + DIES + at(30, "n1 failed", 2, 3, 4, 5), KILL)[0],
       [("agreed", 20, "n1 failed")])
expect("the minority's leader is a second leader, but does not prevent agreement",
       derive(ROLES + at(20, "leader", 3) + at(55, "follower", 1), SPLIT),
       ([("agreed", 10, "n3")], [(20, 55, 2, "n1, n3", 1)]))
expect("two leaders after the heal outweigh the agreement before it",
       derive(ROLES + at(20, "leader", 3), SPLIT)[0], [("never", None, None)])
expect("a name is a whole word", derive(at(-1, "n10 and an1", *HOSTS) + DIES, KILL)[0],
       [("unchanged", None, "n10 and an1")])
expect("a majority without a leader agrees when the partition heals", derive(ROLES, SPLIT)[0],
       [("agreed", 40, "n1")])
expect("a link on the path divides the cluster",
       derive(ROLES + at(20, "candidate", 4, 5), [(10, None, "down", [(6, None), (7, None)])])[0],
       [("unchanged", None, "n1")])
expect("polling can explain a short overlap",
       derive(ROLES + at(20, "leader", 3, within=4) + at(22, "follower", 1, within=4), [], kind="http")[1],
       [(20, 22, 2, "n1, n3", 0)])
expect("two legitimate masters",
       derive(at(-1, "leader", 1, 2) + at(-1, "replica", 3, 4, 5) + DIES + at(40, "leader", 4), KILL, 2),
       ([("agreed", 30, "n2, n4")], [(10, 40, 1, "n2", 1)]))
ELECTED = at(30, "leader", 2)
BYSTANDER = [(15, 20, "pause", [(8, None)])]
expect("an unrelated fault does not cut an election short",
       derive(ROLES + DIES + ELECTED, KILL + BYSTANDER)[0], [("agreed", 20, "n2"), ("agreed", 15, "n2")])
OPAQUE = at(-1, "leader 71", *HOSTS) + DIES + at(40, "leader 93", 2, 3, 4, 5)
expect("nor the wait for views that do not name their leader", derive(OPAQUE, KILL + BYSTANDER)[0][0],
       ("agreed", 30, "leader 93"))
expect("a fault on one of the nodes does", derive(OPAQUE, KILL + [(15, 20, "set", [(2, None)])])[0][0],
       ("unchanged", None, "leader 71"))
for name, faults in {
        "a cut from its own group": [(10, None, "cut", [(1, 1)] + [(n, 2) for n in HOSTS])],
        "one cut for each peer": [(10, None, "cut", [(1, 1), (n, 2)]) for n in HOSTS[1:]]}.items():
    expect(f"{name} isolates the leader", derive(ROLES + ELECTED, faults)[0][0], ("agreed", 20, "n2"))
expect("of two equal parts, the leader's counts",
       derive(at(-1, "leader", 5) + at(-1, "follower", 1, 2, 3, 4),
              [(10, None, "cut", [(1, 1), (5, 2)])])[0],
       [("unchanged", None, "n5")])
PAUSE = [(10, 20, "pause", [(8, None)])]
for name, rows, after in [
        ("a failed poll counts with its own length", at(60, "no reply", 2) + at(63, "follower", 2), 3),
        ("an election soon after a fault", at(419, "follower", 1) + at(424, "leader", 2), 404),
        ("an election long after a fault", at(420, "follower", 1) + at(424, "leader", 2), 4)]:
    derive(ROLES + rows, PAUSE, end=500)
    expect(name, convergence()[1], ("end", "agreed", after))
expect("views may take any time to notice a loss",
       derive(OPAQUE[:6] + at(450, "leader 93", 2, 3, 4, 5), KILL, end=500)[0],
       [("agreed", 440, "leader 93")])
expect("a later election is not the fault's",
       derive(ROLES + DIES + ELECTED + at(450, "follower", 2) + at(455, "leader", 3), KILL, end=500)[0],
       [("agreed", 20, "n3")])


class Model:
    def __init__(self, rows, faults, leaders, kind):
        self.rows, self.faults, self.kind = rows, faults, kind
        self.leaders = leaders or int(any(v in ("leader", "follower", "candidate") for *_, v in rows))
        self.value = {}
        for n in HOSTS:
            changes, now = {t: v for node, _, t, v in rows if node == n}, "stopped"
            for tick in range(-5, END + 1):
                now = self.value[n, tick] = changes.get(tick, now)
        self.shown = {n for n, _, _, v in rows if v not in REASONS}
        self.counts = {tick: self.part(tick) for tick in range(-5, END + 1)}
        self.verdict = {tick: self.examine(tick) for tick in self.counts}

    def part(self, tick):
        apart = separated(self.faults, tick)
        left, nodes = {n for n in HOSTS if self.value[n, tick] not in ("stopped", "paused")}, []
        while left:
            nodes.append(min(left, key=lambda n: (len(apart[n] & left), self.value[n, tick] != "leader", n)))
            left -= apart[nodes[-1]] | {nodes[-1]}
        return sorted(nodes)

    def examine(self, tick):
        nodes = self.counts[tick]
        values = [self.value[n, tick] for n in nodes if n in self.shown and self.value[n, tick] != "starting"]
        others = set(values) - {"leader"}
        lost = {n: t for t in range(-4, tick + 1) for n in self.counts[t - 1] if n not in self.counts[t]}
        stale = any(f"n{n}" in v.split() and v in [self.value[m, t - 1] for m in nodes]
                    for v in others for n, t in lost.items() if n not in nodes)
        if others & set(REASONS) or len(others) > 1 or stale or values.count("leader") > self.leaders:
            return "never"
        if not nodes or len(values) < len(nodes):
            return "unknown"
        return "agreed" if values.count("leader") == self.leaders and "candidate" not in others else "never"

    def has_news(self, tick):
        known = [[v for node, _, t, v in self.rows if node == n and t <= tick and v not in REASONS]
                 for n in self.counts[tick] if self.value[n, tick - 1] != self.value[n, tick] not in REASONS]
        return any(values[-2:-1] != values[-1:] for values in known)

    def episodes(self):
        """Yield the first tick of each episode and the tick from which the nodes agree again."""
        begin = None
        for tick in range(-4, END + 1):
            if begin is None and (self.verdict[tick] != "agreed" or self.has_news(tick)):
                begin = tick
            if begin is not None and self.verdict[tick] == "agreed":
                yield begin, tick
                begin = None
        if begin is not None:
            yield begin, 2 * END

    def is_covered(self, fault, t):
        """Return whether the start or end of a fault changes nothing, because another one is in effect."""
        others = [f for f in self.faults if f[0] < t and (f[1] is None or f[1] > t)]
        return separated(self.faults, t - 1) == separated(self.faults, t) and any(
            f[2] == "kill" and fault[3] <= f[3] if fault[2] == "kill" else f[2] != "kill" for f in others)

    def follow(self, moment):
        later = [t for f in self.faults for t in f[:2]
                 if t is not None and t > moment + SIMULTANEOUS and not self.is_covered(f, t)]
        horizon, outcome, times = min(later, default=3 * END), "unchanged", []
        for begin, end in self.episodes():
            if (end > moment or begin >= moment) and (begin < horizon - SIMULTANEOUS or end < horizon):
                ticks = range(begin, min(end, END) + 1)
                start = moment if begin <= moment + SIMULTANEOUS or any(map(self.has_news, ticks)) else begin
                outcome = self.verdict[ticks[-1]]
                if end > END:
                    end = max([start] + [min(t + 1, END) for t in ticks if self.verdict[t] == "never"])
                times.append(end - start)
        return outcome, max(times, default=None)

    def convergence(self):
        return [(name, *self.follow(t)) for start, until, *_ in self.faults
                for name, t in (("start", start), ("end", until))
                if name == "start" or start < (until or 0) < END - SIMULTANEOUS]

    def candidates(self, n, tick):
        """Return the values that node n may have had, as far as the polls tell."""
        return {self.value[n, tick]} | {v for node, e, t, v in self.rows if node == n and e <= tick < t}

    def leadership(self):
        unsure = {"leader", "no reply"} | ({"starting"} if self.kind != "output" else set())
        periods = []
        for tick in range(END):
            names = ", ".join(f"n{n}" for n in HOSTS if self.value[n, tick] == "leader") or None
            could = [self.candidates(n, tick) for n in HOSTS]
            certain = not could.count({"leader"}) <= self.leaders <= sum(bool(c & unsure) for c in could)
            if not periods or periods[-1][3] != names:
                periods.append([tick, tick, (names or "").count("n"), names, 0])
            periods[-1][1] += 1
            periods[-1][4] |= certain
        return [tuple(p) for p in periods if self.leaders and p[2] != self.leaders]


def random_fault(r):
    t, what = r.randrange(END), r.choice(("kill", "partition", "cut", "down"))
    until = r.choice((None, t, min(END, t + r.randrange(1, 9)), min(END, t + r.randrange(1, 60))))
    if what == "partition":  # with overlapping parts
        nodes = {(n, r.randrange(3)) for n in HOSTS + r.sample(HOSTS, r.randrange(2))}
    elif what == "cut":  # with overlapping sets
        nodes = {(n, side) for side in (1, 2) for n in r.sample(HOSTS, r.randrange(1, 4))}
    else:
        nodes = {(n, None) for n in r.choice(LINKS)}
    return t, until, what, nodes


def random_history(r):
    """The nodes follow a few epochs, each with its own leaders or view, with delays and some noise."""
    leaders, kind, is_role = r.choice((None, None, 1, 2)), r.choice(("output", "http")), r.random() < 0.6
    epochs = [(t, r.sample(HOSTS, leaders or 1)) for t in [-5] + r.sample(range(END - 5), r.randrange(4))]
    rows = []
    for n in HOSTS:
        noise = REASONS + ("stopped", "candidate")
        changes = {r.randrange(END): r.choice(noise) for _ in range(r.randrange(2))}
        for t, chosen in epochs:
            role = "leader" if n in chosen else "follower"
            changes[t + r.randrange(5)] = role if is_role else f"led by n{chosen[0]}"
        since, last = -5, "stopped"
        for t, value in sorted(changes.items()):
            if value != last:
                rows.append((n, t if kind == "output" else max(since, t - r.randrange(6)), t, value))
                since, last = t, value
    faults = sorted((random_fault(r) for _ in range(r.randrange(1, 5))), key=lambda f: f[0])
    return rows, faults, leaders if is_role else None, kind


wrong, seen = [], set()
for seed in range(200):
    history = random_history(random.Random(seed))
    model, got = Model(*history), derive(*history)
    got, wanted = (convergence(), got[1]), (model.convergence(), model.leadership())
    seen |= {row[1] for row in got[0]} | {(row[2] > 1, row[4]) for row in got[1]}
    if got != wanted:
        wrong.append((seed, got, wanted, history))
case("200 random histories equal the model", not wrong, f"{len(wrong)} differ, such as {wrong[:1]}")
case("they have every outcome and kind of period", len(seen) == 8, seen)
finish()
