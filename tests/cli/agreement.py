#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The tables agreement and leadership follow gossipnet-results(5).

Histories with known answers come first. Random histories are then compared with a model that steps through
time tick by tick. Five hosts are spread over two switches: n1 to n3 on s1, n4 and n5 on s2.
"""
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
db.execute("DELETE FROM link")
db.executemany("INSERT INTO link(src, dst) VALUES(?, ?)", LINKS + [link[::-1] for link in LINKS])
db.execute("REPLACE INTO meta VALUES('ended_ns', ?)", [END * TICK])


def derive(rows, faults, leaders=None, kind="output"):
    """rows: (node, earliest, t, value or reason). faults: (t, until, what, [(node, side)])."""
    for table in "state", "state_source", "fault", "fault_node", "agreement", "leadership":
        db.execute(f"DELETE FROM {table}")
    db.executemany("INSERT INTO state_source VALUES(?, 's', ?, NULL, 'leader', ?)",
                   [(n, kind, leaders) for n in HOSTS])
    db.executemany("INSERT INTO state VALUES(?, ?, 's', ?, ?, ?)",
                   [(n, t * TICK, None if v in REASONS else v, e * TICK, v if v in REASONS else None)
                    for n, e, t, v in rows])
    for i, (t, until, what, nodes) in enumerate(faults, 1):
        db.execute("INSERT INTO fault(id, t_ns, until_ns, what) VALUES(?, ?, ?, ?)",
                   (i, t * TICK, None if until is None else until * TICK, what))
        db.executemany("INSERT INTO fault_node(fault, node, side) VALUES(?, ?, ?)", [(i, *n) for n in nodes])
    db.commit()
    subprocess.run([TOOL, WORK / "t/run.db"], check=True)
    return (db.execute(f"SELECT outcome, after_ns / {TICK}, value FROM agreement ORDER BY fault").fetchall(),
            db.execute(f"SELECT t_ns / {TICK}, until_ns / {TICK}, leaders, nodes, certain FROM leadership"
                       " ORDER BY t_ns").fetchall())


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
expect("a majority without a leader agrees when the partition heals", derive(ROLES, SPLIT)[0],
       [("agreed", 40, "n1")])
expect("a power loss on the path divides the cluster",
       derive(ROLES + at(20, "candidate", 4, 5), [(10, None, "power-off", [(7, None)])])[0],
       [("unchanged", None, "n1")])
expect("polling can explain a short overlap",
       derive(ROLES + at(20, "leader", 3, within=4) + at(22, "follower", 1, within=4), [], kind="http")[1],
       [(20, 22, 2, "n1, n3", 0)])
expect("two legitimate masters",
       derive(at(-1, "leader", 1, 2) + at(-1, "replica", 3, 4, 5) + DIES + at(40, "leader", 4), KILL, 2),
       ([("agreed", 30, "n2, n4")], [(10, 40, 1, "n2", 1)]))


class Model:
    def __init__(self, rows, faults, leaders, kind):
        self.rows, self.faults, self.kind = rows, faults, kind
        self.leaders = leaders or int(any(row[3] == "leader" for row in rows))
        self.value = {}
        for n in HOSTS:
            changes, now = {t: v for node, _, t, v in rows if node == n}, "stopped"
            for tick in range(-5, END + 1):
                now = self.value[n, tick] = changes.get(tick, now)

    def part(self, tick):
        def largest(sets):
            return min((s & nodes for s in sets), key=lambda s: (-len(s), min(s, default=0)))

        def reached(start):
            seen = {start}
            for _ in LINKS:
                seen |= {n for link in links if seen & set(link) for n in link}
            return seen

        nodes, links = {n for n in HOSTS if self.value[n, tick] not in ("stopped", "paused")}, LINKS
        for t, until, what, listed in self.faults:
            if t > tick or until is not None and until <= tick:
                continue
            ids = {n for n, _ in listed}
            if what == "down":
                links = [link for link in links if not set(link) <= ids]
            elif what != "kill":
                sides = [{n for n, s in listed if s == side} for side in sorted({s for _, s in listed})]
                nodes = largest(sides) | nodes - ids
        return largest(map(reached, HOSTS))

    def examine(self, start, tick, disagreed):
        nodes = sorted(self.part(tick))
        values = [self.value[n, tick] for n in nodes]
        others = set(values) - {"leader"}
        lost = {f"n{n}" for n in self.part(start - 1) - set(nodes)}
        stale = any(v in [self.value[n, start - 1] for n in nodes] and lost & set(v.split()) for v in others)
        if (not nodes or others & set(REASONS) or len(others) > 1 or stale
                or values.count("leader") != self.leaders):
            return "never", None, None
        value = ", ".join(f"n{n}" for n, v in zip(nodes, values) if v == "leader") or values[0]
        while tick >= start and tick != disagreed and [self.value[n, tick - 1] for n in nodes] == values:
            tick -= 1
        return ("agreed", tick - start, value) if tick >= start else ("unchanged", None, value)

    def agreement(self, start, until, *_):
        horizon = min([f[0] for f in self.faults if f[0] > start + SIMULTANEOUS], default=END + 1)
        disagreed = None
        for tick in range(start + SIMULTANEOUS + 1, horizon):
            if any(f[0] != f[1] == tick for f in self.faults):
                found = self.examine(start, tick - 1, disagreed)
                if found[0] == "agreed" or found[0] == "unchanged" and start < (until or 0) <= tick:
                    return found
                disagreed = tick if found[0] == "never" else disagreed
        return self.examine(start, horizon - 1, disagreed)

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
    elif what == "cut":
        nodes = {(n, 1 + i % 2) for i, n in enumerate(r.sample(HOSTS, r.randrange(2, 6)))}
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
for seed in range(300):
    history = random_history(random.Random(seed))
    model, got = Model(*history), derive(*history)
    wanted = [model.agreement(*fault) for fault in history[1]], model.leadership()
    seen |= {row[0] for row in got[0]} | {(row[2] > 1, row[4]) for row in got[1]}
    if got != wanted:
        wrong.append((seed, history, got, wanted))
case("300 random histories equal the model", not wrong, f"{len(wrong)} differ, such as {wrong[:1]}")
case("they have every outcome and kind of period", len(seen) == 7, seen)
finish()
