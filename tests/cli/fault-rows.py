#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The table `fault` of simulations with many overlapping faults, against a naive model that examines every
fault after every action."""
import os
import random
import shutil
import sqlite3
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish, gn  # noqa: E402

os.environ["GOSSIPNET_CACHE_SIZE"] = "0"
SEEDS, ENTRIES, HOSTS, MS = int(os.environ.get("GN_SCHEDULES", 60)), 60, ["n1", "n2", "n3"], 10**6
TOPOLOGY = """duration: 2s
until: duration
nodes: [{name: n, count: 3}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 1ms}]
schedule:
"""
ENTRY = {"down": "down: [{0}, lan]", "up": "up: [{0}, lan]", "set": "set: [{0}, lan], delay: 5ms",
         "partition": "partition: [[n1]]", "cut": "cut: [n1, n2]", "heal": "heal: true"}
CLEARS = {"up": ["down"], "heal": ["partition", "cut"], "restart": ["kill"], "power-on": ["power-off"],
          "resume": ["pause"]}
REPLACES = ("set", "partition")
# A pause of a stopped node has no row, so pauses get schedules of their own. Settings that cover each other
# at only some of their links are rare in the first mix.
MIXES = (["down", "set", "partition", "cut", "kill", "power-off"] * 3 + ["up", "heal", "restart", "power-on"],
         ["pause"] * 5 + ["resume"], ["set"])


def draw(seed):
    """Return entries of the form (start, end or None, verb, target). No two actions have the same time."""
    rand = random.Random(seed)
    times = iter(rand.sample(range(1, 1999), 2 * ENTRIES))
    for _ in range(ENTRIES):
        verb, (start, end) = rand.choice(MIXES[seed % len(MIXES)]), sorted([next(times), next(times)])
        yield start, None if verb in CLEARS or rand.random() < 0.2 else end, verb, rand.choice(HOSTS + ["n"])


def model(entries):
    """Return the start, the end and the verb of each period in which a fault is in effect at some place."""
    active, since, rows = {}, {}, []  # active: by verb and place, the entries in the order of their starts
    for t, entry in sorted((t, entry) for entry in entries for t in entry[:2] if t):
        start, _, verb, target = entry
        for place in [None] if verb in ("partition", "cut", "heal") else HOSTS if target == "n" else [target]:
            for cleared in CLEARS.get(verb, []):
                active[cleared, place] = []
            if verb not in CLEARS:
                others = [other for other in active.get((verb, place), []) if other != entry]
                active[verb, place] = others + [entry] * (t == start)
        in_effect = {e for (v, _), there in active.items() for e in (there[-1:] if v in REPLACES else there)}
        rows += [(since.pop(e), t * MS, e[2]) for e in set(since) - in_effect]
        since.update((e, t * MS) for e in in_effect - set(since))
    return rows + [(t, -1, e[2]) for e, t in since.items()]


def simulate(entries):
    (WORK / "t.yaml").write_text(TOPOLOGY + "".join(
        f"  - {{at: {start}ms, {ENTRY.get(verb, verb + ': {0}').format(target)}"
        f"{f', for: {end - start}ms' if end else ''}}}\n" for start, end, verb, target in entries))
    shutil.rmtree(WORK / "result", ignore_errors=True)
    done = gn("sim", "t.yaml", "-q", "--no-report", "-o", "result")
    assert done.returncode == 0, done.stderr
    db = sqlite3.connect(WORK / "result/run.db")
    return db.execute("SELECT t_ns, ifnull(until_ns, -1), what FROM fault").fetchall()


wrong, n_rows = [], 0
for seed in range(SEEDS):
    entries = list(draw(seed))
    got, wanted = sorted(simulate(entries)), sorted(model(entries))
    n_rows += len(wanted)
    if got != wanted:
        wrong.append((seed, sorted(set(got) ^ set(wanted))[:4]))
case(f"the {n_rows} rows of {SEEDS} schedules are those of the model", n_rows and not wrong, wrong[:3])
finish()
