#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""`gossipnet compare --worse-than` for a service: each client and state, crashes, and spoiled runs."""
import itertools
import os
import re
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish, gn  # noqa: E402
from stored_service import CRASH, FAILED_CHECK, LOST, RESTARTED, TOLERATED, outage, store  # noqa: E402

names = (f"set{i}" for i in itertools.count())


def runs(sql="", spoiled=5, of=5, base=""):
    name = next(names)
    for i in range(of):
        store(f"{name}/{i}", base + (sql if i < spoiled else ""))
    return name


def gate(what, a, b, pattern, limits="10%"):
    done = gn("compare", a, b, "-o", "page.html", "--worse-than", limits)
    said = f"{done.returncode} {' '.join(done.stderr.split())}"
    case(what, re.search(pattern, said), said)
    return done.stdout


def slower(client):
    return f"UPDATE request SET latency_ns = 1.5e8 WHERE client = {client};"


def in_nodes(n):
    """Make `near` a further node of the client `far`, which then runs in n nodes."""
    return "UPDATE client SET name = 'far';" + "".join(
        f"""INSERT INTO client(id, name, node, kind, interval_ns, timeout_ns)
        VALUES({i}, 'far', {i + 1}, 'http', 5e7, 1e9);
        INSERT INTO request(client, t_ns, latency_ns, target, outcome)
        SELECT {i}, t_ns, latency_ns, target, outcome FROM request WHERE client = 1;"""
        for i in range(3, n + 1))


def agreement(slow, fast):
    return ("INSERT INTO meta VALUES('derived', 1); INSERT INTO fault VALUES(1, 1e9, 2e9, 'kill', 'kill s');"
            "INSERT INTO state_source(node, name, kind) VALUES(1, 'slow', 'output'), (1, 'fast', 'output');"
            "INSERT INTO agreement(fault, name, outcome, after_ns)"
            f" VALUES(1, 'slow', 'agreed', {slow}), (1, 'fast', 'agreed', {fast});")


healthy, crashing = runs(), runs(CRASH, 2)
table = gate("equal runs pass", healthy, runs(), "^0 $")
case("each client has a row, and absent crashes have none",
     re.search(r"^latency p99 of near +5\.0 ms", table, re.M) and "crashes" not in table, table)
gate("an outage in 7 of 10 runs", runs(of=10), runs(outage(2, 1, 2), 7, 10),
     "^3 .*longest outage of near infinite")
gate("an outage in 1 of 5", healthy, runs(outage(2, 1, 2), 1),
     "^1 .*longest outage of near: the runs vary too much")
rarely = runs(LOST, 1)
gate("lost writes in 4 of 5 runs against 1", rarely, runs(LOST, 4), "^1 .*cannot judge lost writes")
gate("that doubt is named before others", rarely, runs(LOST + outage(1, 1, 2), 3),
     "^1 .*cannot judge lost writes")
gate("equally rare losses pass", rarely, rarely, "^0 $")
empty = runs("DELETE FROM client; DELETE FROM state; DELETE FROM state_source;")
gate("runs without any metric", empty, empty, "^1 .*no metric in common")
gate("lost writes are named first", healthy, runs(LOST + slower(2)), "^3 .*: lost writes infinite, ")
gate("writes that were not read back", healthy,
     runs("UPDATE durability SET lost = NULL, reason = 'timeout'", 1),
     "^1 .*cannot judge lost writes: timeout")

gate("a client behind a slower one", healthy, runs(slower(2)),
     r"^3 .*p50 of near \+2900 %, latency p99 of near")
for n in 2, 7:
    gate(f"one of {n} nodes of a client", runs(in_nodes(n)), runs(in_nodes(n) + slower(2)),
         "^3 .*p50 of far in c2 ")
gate("one of few nodes is judged in full", runs(in_nodes(5)), runs(slower(2), 2, base=in_nodes(5)),
     "^1 .* of far in c2")
gate("chance among many nodes is no alarm", runs(in_nodes(6)),
     runs("UPDATE request SET latency_ns = 6e6 WHERE client = 2", base=in_nodes(6)), "^0 $")
gate("a state behind a slower one", runs(agreement(2e9, 1e8)), runs(agreement(2e9, 1e9)),
     "^3 .*all agree after of fast", "agreement=10%")
WITHOUT = "DELETE FROM client WHERE id = 1; DELETE FROM request WHERE client = 1;"
without = runs(WITHOUT)
gate("B lacks a client", healthy, without, "^1 .*of far: B has no value")
gate("A lacks a client", without, healthy, "^1 .*of far: A has no value")
gate("some runs lack a client", healthy, runs(WITHOUT, 2), "^1 .*of far: 2 of 5 runs of B have no value")
gate("a named metric that no run has", healthy, healthy, "^1 .*needless elections: neither", "elections=0%")

gate("a crash in 2 of 5 runs", healthy, crashing, "^3 .*: crashes infinite$")
gate("whichever metrics are named", healthy, crashing, "^3 .*crashes", "p99=10%")
gate("a crash in every run", healthy, runs(CRASH), "^3 .*crashes")
gate("a crash that was repaired", crashing, healthy, "^0 .*excludes")
gate("the same crashes", crashing, crashing, "^0 ")
gate("a crash with a restart", healthy, runs(RESTARTED, 1), "^3 .*crashes")
gate("a tolerated crash", healthy, runs(TOLERATED, 1), "^3 .*crashes")
gate("an expected crash", healthy, runs(TOLERATED.replace("tolerated", "expected"), 1), "^0 $")
gate("a failed check", healthy, runs(FAILED_CHECK, 1), "^3 .*failed checks")
gate("a failed command", healthy, runs("INSERT INTO command(id, outcome) VALUES(1, 'failed')", 1),
     "^3 .*failed checks")
for key, value in [("failure", "support"), ("ended_by", "failure"), ("ended_by", "killed"),
                   ("verdict", "invalid")]:
    spoiled = runs(f"REPLACE INTO meta VALUES('{key}', '{value}')", 1)
    gate(f"a run of B with {key} {value}", healthy, spoiled, "^1 .*1 of 5 runs are unusable")
gate("lost writes count in an invalid run", spoiled,
     runs("REPLACE INTO meta VALUES('verdict', 'invalid');" + LOST, 1), "^3 .*: lost writes infinite$")
gate("an unusable run of A", spoiled, healthy, "^0 .*excludes")

(WORK / spoiled / "0/run.db").unlink()
gate("a run without a database", healthy, spoiled, "^1 .*/0 did not start")
(WORK / rarely / "study.db").touch()
gate("a study", healthy, rarely, "^2 .* is a study")
(WORK / without / "latest").symlink_to("4")
gate("a directory that stands for one run", without, without, "^0 .*judges only the latest run")
finish()
