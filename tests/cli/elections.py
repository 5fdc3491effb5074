#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Needless elections follow gossipnet-service(7).

A simulation records the faults, and the roles are filled in here: db1 leads until 20 s. db1, db2 and the
client are attached to the router eu, and db3 to the router us.
"""
import os
import sqlite3
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import TOP, WORK, case, finish, gn  # noqa: E402

TOOL = os.environ.get("GN_TOOLS", f"{TOP}/build/plain/tests/tools") + "/print_summary"
TOPOLOGY = """duration: 30s
nodes: [{name: db, count: 3}, {name: client}, {name: dns}, {name: eu, kind: router}, {name: us, kind: router}]
links: [{spread: db, over: {eu: 2, us: 1}}, {between: [client, eu]},
        {between: [dns, eu]}, {between: [eu, us]}]
gossip: {period: 5s}
events: []
schedule: [%s]
"""
START = [(1, 0, "leader"), (2, 0, "follower"), (3, 0, "follower")]
DEPOSED = [(1, 20, "follower")]
ISOLATED = "{at: 16s, partition: [[db3]], for: 4s}"


def gossipnet(*args):
    done = gn(*args)
    return done.stdout + done.stderr


def record(result, schedule, roles, leaders=None):
    (WORK / "t.yaml").write_text(TOPOLOGY % schedule)
    said = gossipnet("sim", "-q", "--no-report", "t.yaml", "-o", result)
    assert (WORK / result / "run.db").exists(), said
    with sqlite3.connect(WORK / result / "run.db") as db:
        db.execute("PRAGMA synchronous = OFF")
        db.execute("DELETE FROM meta WHERE key = 'derived'")
        db.execute("INSERT INTO client(id, name, node) VALUES(1, 'write', 4)")
        db.executemany("INSERT INTO state_source VALUES(?, 'role', 'output', NULL, 'leader', ?)",
                       [(n, leaders) for n in (1, 2, 3)])
        db.executemany("INSERT INTO state VALUES(?1, ?2, 'role', ?3, ?2, iif(?3 IS NULL, 'stopped', NULL))",
                       [(n, int(t * 1e9), value) for n, t, value in roles])
    db.close()


def expect(needless, name, schedule, roles=START + DEPOSED, leaders=None):
    result = name.replace(" ", "-")
    record(result, schedule, roles, leaders)
    said = subprocess.check_output([TOOL, WORK / result / "run.db"], text=True)
    found = [line for line in said.splitlines() if "needless" in line]
    wanted = ["needless elections: 1; db1 was deposed at 20.00 s"] if needless else []
    case(f"{'needless' if needless else 'not counted'}: {name}", found == wanted, said)


expect(True, "an isolated follower returns", ISOLATED)
expect(True, "a cut between the leader and one follower", "{at: 16s, cut: [[db1], [db3]], for: 4s}")
expect(True, "a bridge", "{at: 16s, partition: [[db1, db2, dns], [db2, db3]], for: 4s}")
expect(True, "the link of a follower", "{at: 16s, down: [db3, us], for: 4s}")
expect(True, "the client is cut off too", ISOLATED + ", {at: 17s, down: [client, eu], for: 4s}")
expect(True, "an old fault on the leader", "{at: 2s, pause: db1, for: 1s}, " + ISOLATED)
expect(True, "a later fault on the leader", ISOLATED + ", {at: 21s, kill: db1}")
for name, fault in {
        "the leader is paused": "pause: db1",
        "the other follower is killed": "kill: db2",
        "a cut from the other follower": "cut: [[db2], [db1]], one_way: true",
        "loss on the link of the leader": "set: [db1, eu], loss: 1%",
        "delay to the other follower": "set: [db1, db2], delay: 1s",
        "a link between routers": "down: [eu, us]",
        "a router without power": "power-off: eu",
        "a host that the cluster may need": "kill: dns",
        "a cut from such a host": "cut: [[db1], [dns]]"}.items():
    expect(False, name, ISOLATED + ", {at: 17s, %s, for: 1s}" % fault)
expect(False, "an isolated leader", "{at: 16s, partition: [[db1]]}")
expect(False, "the aftermath of a long fault", "{at: 5s, down: [db2, eu], for: 5s}, " + ISOLATED)
expect(False, "the majority was disturbed early in a long isolation",
       "{at: 2s, partition: [[db3]], for: 18s}, {at: 3s, pause: db2, for: 1s}")
expect(False, "the other follower crashed", ISOLATED, START + DEPOSED + [(2, 18, None)])
expect(False, "the leader crashed", ISOLATED, START + [(1, 20, None)])
expect(False, "a candidate before the fault", ISOLATED, START + DEPOSED + [(3, 15, "candidate")])
expect(False, "a contested election", "", START[1:] + [(1, 19.5, "leader")] + DEPOSED)
expect(False, "the shutdown", "", START + [(1, 30.1, "follower")])
expect(False, "several leaders", ISOLATED, leaders=3)

record("calm", ISOLATED, START)
said = gossipnet("compare", "calm", "an-isolated-follower-returns", "--worse-than", "elections=0%")
case("compare has the metric", "needless elections" in said, said)
(WORK / "t.yaml").write_text("""nodes: [{name: n, count: 2, command: sleep 9, state: {output: ., leaders: 2}}]
links: [{between: [n1, n2]}]
checks: [{max_needless_elections: 0}]""")
said = gossipnet("validate", "t.yaml")
case("the check refuses several leaders", "needs a role with a single leader" in said, said)
finish()
