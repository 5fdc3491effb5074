#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Run seeded random dependency graphs, and compare which programs start, and when, with a naive model.

Each program appends what it does to one shared file, so the order is known without trusting any clock.
The argument is the number of seeds.
"""
import os
import random
import re
import sqlite3
import sys
from itertools import takewhile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish, gn, skip  # noqa: E402

LOG = WORK / "log"
WORKS = f"echo began $NAME >>{LOG}; sleep 0.0%d; echo reached $NAME >>{LOG}"
# The keys of each kind of program, the end of its command, and whether it meets each condition.
KINDS = {
    "checked": ("healthcheck: {command: test -e /tmp/up}", "touch /tmp/up; sleep 999", {"healthy": True}),
    "ready": ("ready: {output: ^up, timeout: 200s}", "echo up; exec sleep 999", {"healthy": True}),
    "job": ("expect: no failure", "true", {"completed": True}),
    "sick": ("healthcheck: {command: 'false', interval: 10ms}", "exec sleep 999", {"healthy": False}),
    "stuck": ("ready: {port: 1, timeout: 50ms}", "exec sleep 999", {"healthy": False, "completed": False}),
    "crash": ("expect: any", "false", {"completed": False}),
}


def generate(rng, delayed):
    """Return a list of groups in which each depends only on earlier ones. A failure would end the startup,
    so the programs that are not delayed fail only where they are optional."""
    groups = []
    for i in range(14):
        kind = rng.choice(list(KINDS) if delayed else ["checked", "ready", "job", "sick"])
        name = f"g{i}x"
        members = [f"{name}{k + 1}" for k in range(rng.choice((1, 1, 2, 3)))]
        needs = []
        for other in rng.sample(groups, min(len(groups), rng.randrange(4))):
            condition, holds = rng.choice([("started", True), *KINDS[other["kind"]][2].items()])
            target = rng.choice((other["name"], other["name"], rng.choice(other["members"])))
            required = rng.random() < 0.7 and (holds or delayed)
            needs.append((other, target, condition, holds, required))
        groups.append(dict(name=name, kind=kind, members=members, needs=needs, pause=rng.randrange(6)))
    return groups


def starts(group):
    return all(not required or (holds and starts(other)) for other, _, _, holds, required in group["needs"])


def entry(group, delayed):
    keys, end, _ = KINDS[group["kind"]]
    needs = ", ".join(f"{target}: {{condition: {condition}, required: {str(required).lower()}}}"
                      for _, target, condition, _, required in group["needs"])
    start = "start: 0s, " if delayed and not needs else ""  # the others inherit the delay
    return (f"  - {{name: {group['name']}, count: {len(group['members'])}, {start}{keys}, writable: [{LOG}],"
            f" depends_on: {{{needs}}}, command: '{WORKS % group['pause']}; {end}'}}\n")


def out_of_order(groups, started, log):
    for group in filter(starts, groups):
        for other, target, condition, holds, _ in group["needs"]:
            for a in [target] if target in other["members"] else other["members"]:
                for b in group["members"] if holds and starts(other) else []:
                    if started[a] > started[b]:
                        yield f"{b} started before {a}"
                    if condition != "started" and f"began {b}" in takewhile(f"reached {a}".__ne__, log):
                        yield f"{b} began before {a} was {condition}"


def compare(seed, delayed):
    rng = random.Random(seed)
    groups = generate(rng, delayed)
    out = f"{'delayed' if delayed else 'initial'}{seed}"
    LOG.write_text("")
    LOG.chmod(0o666)
    entries = "".join(entry(g, delayed) for g in rng.sample(groups, len(groups)))
    (WORK / f"{out}.yaml").write_text("until: done\nnetwork: {}\nnodes:\n" + entries)
    run = gn("run", f"{out}.yaml", "--no-report", "-o", out)
    absent = sorted(m for g in groups if not starts(g) for m in g["members"])
    case(f"{out}: exit status", run.returncode in ((1,) if absent else (0, 3)), run.stderr)
    db = sqlite3.connect(WORK / out / "run.db")
    started = dict(db.execute("SELECT name, value FROM node_stat JOIN node ON id = node "
                              "WHERE key = 'started_ns'"))
    db.close()
    wanted = sorted(m for g in groups if starts(g) for m in g["members"])
    case(f"{out}: {len(wanted)} programs start", sorted(started) == wanted, f"{sorted(started)} {wanted}")
    case(f"{out}: each of the other {len(absent)} is reported once",
         sorted(re.findall(r"node (\w+) cannot start", run.stderr)) == absent, run.stderr)
    case(f"{out}: relation to time zero", all((t >= 0) == delayed for t in started.values()), started)
    wrong = list(out_of_order(groups, started, LOG.read_text().splitlines()))
    case(f"{out}: order", not wrong, wrong)


if os.geteuid():
    skip("needs root")
WORK.chmod(0o755)
for seed in range(int(sys.argv[1]) if sys.argv[1:] else 2):
    compare(seed, delayed=False)
    compare(seed, delayed=True)
finish()
