#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The report of a run with transactions names the levels that are ruled out, and draws the cycle."""
import json
import os
import sqlite3
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from browser import Page, finish, gossipnet, has, same  # noqa: E402
from cases import WORK  # noqa: E402
from records import conclude, record  # noqa: E402

TRANSACTIONS = [
    (1.0, [["append", 2, 1]]),
    (2.0, [["r", 1, []], ["append", 2, 2]]),
    (2.001, [["r", 2, [1]], ["append", 1, 3]]),
    (3.0, [["r", 1, [3]], ["r", 2, [1, 2]]]),
]
ROWS = """UPDATE client SET history = 'list-append', model = 'list-append';
    INSERT INTO workload VALUES(1, 5, 1, 1, NULL, 1, NULL);""" + "".join(
    f"INSERT INTO operation VALUES(1, {t}e9, {t}e9 + 1e7, 1, 'txn', NULL, '{json.dumps(steps)}',"
    " NULL, 'ok', 0);" for t, steps in TRANSACTIONS)

record(WORK / "run", faults=(), sql=ROWS)
conclude("max_outage: 1s", WORK / "run")
with sqlite3.connect(WORK / "run/run.db") as db:
    db.execute("UPDATE grade SET outcome = 'failed', passed = 0, reason = (SELECT text FROM anomaly)")
gossipnet("report", str(WORK / "run"))
with Page(f"file://{WORK}/run/report.html") as page:
    has("the headline names the level", page.texts("#headline")[0],
        "rule out the level repeatable-read, by write skew (G2-item)")
    page.until(lambda: page.all(".cycle"))
    same("the cycle has a box for each transaction", page.texts("#finding .transaction"),
         ["T1 read key 1 as []; append 2 to key 2", "T2 read key 2 as [1]; append 3 to key 1"])
    same("and an arrow for each dependency", page.texts("#witness .dependency"),
         ["rw T1 read key 1 as [] before T2 appended 3.", "rw T2 read key 2 as [1] before T1 appended 2."])
    has("the timeline has the same names", page.texts(".witness .label")[0], "T1 at n1: read key 1 as []")
    has("levels with one witness share a row", page.one("#consistency").text,
        "repeatable-read, serializable, strong-session-serializable, strict-serializable")
    page.check_looks("the report of transactions")
finish()
