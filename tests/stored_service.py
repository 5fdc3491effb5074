# SPDX-License-Identifier: MIT
"""Stored results of a healthy service, which tests spoil with SQL.

The client `far` has a latency of 200 ms and `near` one of 5 ms. Both send 20 requests per second for 5 s, and
`near` reads its writes back. The derived tables are missing, so each reader computes them.
"""
import shutil
import sqlite3

from cases import WORK, gn

TOPOLOGY = """duration: 5s
nodes: [{name: s}, {name: c, count: 7}]
network: {delay: 1ms}
gossip: {period: 5s}
events: []
"""
HEALTHY = """DELETE FROM meta WHERE key IN ('derived', 'datagrams', 'bytes'); DELETE FROM node_stat;
UPDATE meta SET value = 0 WHERE key = 'members';
INSERT INTO client(id, name, node, kind, interval_ns, timeout_ns)
  VALUES(1, 'far', 2, 'http', 5e7, 1e9), (2, 'near', 3, 'http', 5e7, 1e9);
WITH RECURSIVE i(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM i WHERE i < 99)
INSERT INTO request(client, t_ns, latency_ns, target, outcome)
  SELECT id, i * 5e7, iif(id = 1, 2e8, 5e6), 1, 'ok' FROM i, client;
INSERT INTO durability(client, acknowledged, lost, unverified) VALUES(2, 100, 0, 0);
"""
LOST = "UPDATE durability SET lost = 9;"
CRASH = """REPLACE INTO meta VALUES('ended_by', 'failure'), ('failure', 'crash'),
  ('failure_reason', 'node s: the program terminated by signal 11');"""
TOLERATED = "INSERT INTO action VALUES(1e9, 'crash', 's', 'terminated by signal 11; tolerated');"
RESTARTED = "INSERT INTO meta VALUES('restarted_crash', 'node s: the program was restarted');"
FAILED_CHECK = "INSERT INTO grade(title, passed, points, possible, reason) VALUES('fast', 0, 0, 1, '9 s');"


def outage(client, start, end):
    return (f"UPDATE request SET outcome = 'refused', latency_ns = 1e6 WHERE client = {client}"
            f" AND t_ns >= {start}e9 AND t_ns < {end}e9;")


def change(directory, sql):
    db = sqlite3.connect(WORK / directory / "run.db")
    db.executescript(f"PRAGMA synchronous = OFF; {sql}")
    db.close()


def store(directory, sql=""):
    if not (WORK / "template").exists():
        (WORK / "template.yaml").write_text(TOPOLOGY)
        done = gn("sim", "-q", "--no-report", "template.yaml", "-o", "template")
        assert done.returncode == 0, done.stderr
        change("template", HEALTHY)
    shutil.copytree(WORK / "template", WORK / directory)
    change(directory, sql)
    return directory
