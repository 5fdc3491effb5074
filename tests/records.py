# SPDX-License-Identifier: MIT
"""For tests without a clock: write the records of a run, and let gossipnet draw its conclusions from them.

By default the run lasts 10 s. The client w in the node c sends 20 requests a second to n1, which leads n2 and
n3. The node "other" is idle. All of them are attached to one switch.
"""
import os
import shutil
import sqlite3
import subprocess

from cases import TOP, WORK, gn

TOOLS = os.environ.get("GN_TOOLS", f"{TOP}/build/plain/tests/tools")
N1, N2, N3, C, OTHER, SWITCH = range(1, 7)
ROLES = [(N1, -1, "leader"), (N2, -1, "follower"), (N3, -1, "follower")]
TOPOLOGY = """duration: 10s
nodes: [{name: n, count: 3, command: sleep 99, state: {name: role, output: .}}, {name: c}, {name: other}]
network: {delay: 1ms}
clients: [{name: w, node: c, http: "http://n1/$VALUE", verify: {http: "http://n1/"}}]
checks: [{%s}]
"""


def ns(seconds):
    return None if seconds is None else round(seconds * 1e9)


def client(start=0, until=10, every=0.05, down=(0, 0), slow=(0, 0), target=N1, kind="http", has_rate=True):
    """Requests are refused while the server is down, and take 300 ms while it is slow."""
    sent = [t / 1e9 for t in range(ns(start), ns(until), ns(every))]
    return kind, every if has_rate else None, [
        (ns(t), ns(0.3 if slow[0] <= t < slow[1] else 0.002), target,
         "refused" if down[0] <= t < down[1] else "ok") for t in sent]


def fault(t, until=None, what="pause", nodes=((OTHER, None),)):
    return t, until, what, nodes


def record(directory, clients=(client(),), faults=(fault(2, 3),), states=ROLES, writes=(200, 0, 0),
           leaders=None, sql=""):
    directory.mkdir()
    shutil.copy(WORK / "empty/run.db", directory)
    db = sqlite3.connect(directory / "run.db")
    db.execute("PRAGMA synchronous = OFF")
    db.execute("REPLACE INTO meta VALUES('ended_ns', ?)", [ns(10)])
    for i, (kind, every, requests) in enumerate(clients, 1):
        db.execute("INSERT INTO client(id, name, node, kind, interval_ns) VALUES(?, 'w', ?, ?, ?)",
                   (i, C, kind, ns(every)))
        db.executemany("INSERT INTO request(client, t_ns, latency_ns, target, outcome)"
                       f" VALUES({i}, ?, ?, ?, ?)", requests)
    db.execute("INSERT INTO durability(client, acknowledged, lost, unverified) VALUES(1, ?, ?, ?)", writes)
    for i, (t, until, what, nodes) in enumerate(faults, 1):
        db.execute("INSERT INTO fault(id, t_ns, until_ns, what, title) VALUES(?, ?, ?, ?, ?)",
                   (i, ns(t), ns(until), what, what))
        db.executemany(f"INSERT INTO fault_node(fault, node, side) VALUES({i}, ?, ?)", nodes)
    db.executemany("INSERT INTO state_source VALUES(?, 'role', 'output', NULL, 'leader', ?)",
                   [(n, leaders) for n in (N1, N2, N3)])
    for n, t, value in states:
        reason = value if value in ("starting", "stopped", "no reply", "no match") else None
        db.execute("INSERT INTO state VALUES(?, ?, 'role', ?, ?, ?)",
                   (n, ns(t), None if reason else value, ns(t), reason))
    db.executescript(sql)
    db.commit()
    db.close()


def conclude(check, *directories):
    """Derive the tables of the recorded runs, and judge the check in each."""
    (WORK / "t.yaml").write_text(TOPOLOGY % check)
    subprocess.run([f"{TOOLS}/conclude", WORK / "t.yaml", *directories], check=True)


def summary(directory):
    return subprocess.check_output([f"{TOOLS}/print_summary", directory / "run.db"], text=True)


(WORK / "empty.yaml").write_text("""
nodes: [{name: n, count: 3}, {name: c}, {name: other}, {name: s, kind: switch}]
links: [{between: [n, s]}, {between: [c, s]}, {between: [other, s]}]""")
gn("sim", "empty.yaml", "--no-report", "-o", "empty")
