#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Overlapping partitions, cuts, and delay and loss between two hosts: the simulator against a naive model,
the limits, and the refusals. tests/net/cuts.sh runs the same schedules live."""
import os
import re
import shutil
import sqlite3
import statistics
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish, gn  # noqa: E402
from reachability import LAN, MS, PHASE, SENDING, Schedule  # noqa: E402

os.environ["GOSSIPNET_CACHE_SIZE"] = "0"
SEEDS, PHASES = int(os.environ.get("GN_SCHEDULES", 6)), 40


def simulate(topology):
    (WORK / "t.yaml").write_text(topology)
    shutil.rmtree(WORK / "result", ignore_errors=True)
    done = gn("sim", "t.yaml", "-q", "--no-report", "-o", "result")
    assert done.returncode == 0, done.stderr + topology
    return WORK / "result/run.db"


def wrong_components(schedule):
    db = sqlite3.connect(simulate(schedule.topology("swim")))
    for phase in range(PHASES):
        latest = dict.fromkeys(("n1", "n2", "n3", "n4", "n5"), ("up", 0))
        rows = db.execute("SELECT name, state, part FROM presence JOIN node ON id = node WHERE t_ns <= ?"
                          " ORDER BY t_ns, presence.rowid", [(phase * PHASE + SENDING) * MS])
        latest.update((name, (state, part)) for name, state, part in rows)
        got = sorted([n for n in latest if latest[n] == p] for p in set(latest.values()) if p[0] == "up")
        if got != schedule.components(phase):
            yield f"phase {phase}: {got} instead of {schedule.components(phase)}"


for network in ("lan", "unshaped", "routed", "network"):
    schedules = [Schedule(network, seed, PHASES) for seed in range(SEEDS)]
    wrong = [(i, w) for i, s in enumerate(schedules) for w in s.differences(simulate(s.topology()), 0.05)]
    case(f"{network}: reachability and delays are those of the model", not wrong, wrong[:3])
    wrong = [(i, w) for i, s in enumerate(schedules) for w in wrong_components(s)]
    case(f"{network}: the parts in the table presence are those of the model", not wrong, wrong[:3])

db = sqlite3.connect(simulate(
    LAN.replace("4ms", "20ms, jitter: 15ms, loss: 10%, limit: 1000")
    + "duration: 30s\ngossip: {protocol: flood}\n"
    "events: [{at: 1ms, from: n1, every: 10ms, repeat: 2000}]\n"
    "schedule: [{at: 0s, set: [n1, n2], delay: 10ms, jitter: 2ms, loss: 50%}]"))
DIRECT = "SELECT t_ns - sent_ns FROM arrival WHERE hop = 1 AND node = ?"
pair, other = ([delay / MS for delay, in db.execute(DIRECT, [node])] for node in (2, 3))
case("a pair's loss adds to that of the links", abs(len(pair) - 810) < 90 and abs(len(other) - 1620) < 70,
     (len(pair), len(other)))
low, _, high = statistics.quantiles(pair)
case("a pair's jitter replaces that of the links",
     min(pair) >= 8 and abs(low - 9) < 0.3 and abs(high - 11) < 0.3, (min(pair), low, high))

db = sqlite3.connect(simulate(LAN + """duration: 9s
schedule:
  - {at: 1s, partition: [[n1, n2], [n2, n3]], for: 2s}
  - {at: 2s, cut: [n1, [n1, n4]], one_way: true}
  - {at: 2s, cut: [n2, n5], for: 2s}
  - {at: 4s, set: [n1, n3], loss: 1%, for: 2s}
  - {at: 5s, heal: true}"""))
rows = db.execute(
    "SELECT title, until_ns / 1e9, (SELECT group_concat(name || coalesce('=' || side, ''), ' ')"
    " FROM fault_node JOIN node ON node.id = node WHERE fault = fault.id) FROM fault").fetchall()
case("the tables fault and fault_node", rows == [
    ("partition n1, n2 | n2, n3", 3, "n1=1 n2=1 n2=2 n3=2 n4=0 n5=0"),
    ("cut n1 | n1, n4, one way", 5, "n1=1 n1=2 n4=2"), ("cut n2, n5", 4, "n2=1 n5=2"),
    ("set n1 - n3: loss 1%", 6, "n1 n3")], rows)


def says(name, pattern, entries, network=LAN, status=2):
    (WORK / "t.yaml").write_text(f"{network}duration: 9s\nschedule: [{entries}]\n")
    done = gn("validate", "t.yaml")
    case(name, done.returncode == status and re.search(pattern, done.stderr), (done.returncode, done.stderr))


AT = r"t\.yaml:\d+:\d+: .*"
says("a cut with one set", AT + "needs two sets", "{cut: [[n1, n2]]}")
says("a cut of a link", AT + 's1 is a switch.*"down"', "{cut: [n1, s1]}")
says("a cut of one node from itself", AT + "separates nothing", "{cut: [n1, n1]}")
says("an empty set", AT + "has no nodes", "{cut: [n1, []]}")
says("one_way belongs to cut", AT + 'does not accept the key "one_way"', "{partition: [[n1]], one_way: true}")
says("a part within another", AT + "part 2 also lists", "{partition: [[n1], [n1, n2]]}")
says("parts that separate nothing", AT + "any two nodes share", "{partition: [[n1, n2], [n1, n3, n4, n5], "
     "[n2, n3, n4, n5]]}")
says("a node twice in one part", AT + "n1 is listed twice", "{partition: [[n1, n2, n1]]}")
says("a replaced partition", 'reconnects n1 and n3; use "cut"', "{at: 1s, partition: [[n1, n2], [n2, n3]]}, "
     "{at: 2s, partition: [[n2]]}", status=0)
says("a pair has no rate", AT + "only delay, jitter", "{set: [n1, n2], rate: 1mbit}")
says("a pair's jitter needs a delay", AT + 'add the key "delay"', "{set: [n1, n2], jitter: 1ms}")
says("a pair's jitter is within its delay", AT + "exceeds", "{set: [n1, n2], delay: 1ms, jitter: 2ms}")
says("a pair across NAT", "", "{set: [a, b], delay: 1ms}",
     "nodes: [{name: a}, {name: b}, {name: r, kind: router}]\n"
     "links: [{between: [a, r]}, {between: [r, b], a: {masquerade: true}}]\n", status=0)
says("a pair across a tunnel", AT + "a tunnel may hide", "{set: [a, b], delay: 1ms}",
     "nodes: [{name: a, interfaces: [{name: t, tunnel: ipip, local: 10.9.0.1, remote: 10.9.0.2}]},\n"
     "  {name: b}, {name: r, kind: router}]\n"
     "links: [{between: [a, r], a: {ip: 10.9.0.1/24}}, {between: [r, b]}]\n")
says("too many cuts", AT + "more than 1024 cuts", "{cut: [n1, n2], every: 1ms}")
says("too many pair settings", AT + "more than 1024 settings", "{set: [n1, n2], loss: 1%, every: 1ms}")
MANY = "nodes: [{name: n, count: 300}]\n"
says("256 classes", "^$", ", ".join(f"{{cut: [n{i}, n]}}" for i in range(1, 256)), MANY, status=0)
says("257 classes", AT + "more than 256 groups",
     ", ".join(f"{{cut: [n{i}, n]}}" for i in range(1, 257)), MANY)
says("a ring of 254 parts", "^$", "{partition: [%s]}" % ", ".join(f"[n{i + 1}, n{(i + 1) % 254 + 1}]"
                                                                  for i in range(254)), MANY, status=0)
says("too many overlaps", AT + "more than 256 groups", "{partition: [%s]}" % ", ".join(
    "[%s]" % ", ".join(f"n{i}" for i in range(1, 301) if i >> bit & 1) for bit in range(9)), MANY)
finish()
