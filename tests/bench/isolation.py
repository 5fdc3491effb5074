#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Print the anomalies of real databases at each level of SQL. All levels share a run, with a history each.

  postgres  PostgreSQL alone, which must show what its manual says in every run
  mariadb   MariaDB alone, and three servers with Galera
  patroni   PostgreSQL with Patroni across a failover, with asynchronous and synchronous replication

The comments of the examples in topo/ name the packages. The exit status is 1 if a row fails.
"""
import json
import sqlite3
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

sys.dont_write_bytecode = True
from networks import GOSSIPNET, Failed, Report, argument_parser, run_parts  # noqa: E402

TOPO = Path(__file__).resolve().parents[2] / "topo"
LEVELS = "read-committed", "repeatable-read", "serializable"


def read_history(db, name):
    outcomes = db.execute("SELECT outcome FROM consistency WHERE history = ?", [name])
    kinds = db.execute("SELECT kind FROM anomaly WHERE history = ?", [name])
    return "".join(outcome[0] for outcome, in outcomes), Counter(kind for kind, in kinds)


def measure(example, levels, settings, **client):
    """Return for each level of SQL its outcomes, and the number of anomalies of each kind."""
    clients = [{"name": level, "history": level, "node": "app", "target": "db", "isolation": level, **client}
               for level in levels]
    settings = [f"clients={json.dumps(clients)}", "checks=[{isolation: read-committed}]", *settings]
    with tempfile.TemporaryDirectory() as directory:
        Path(directory).chmod(0o755)
        run = subprocess.run([GOSSIPNET, "run", example, "-q", "--no-report", "-o", f"{directory}/out",
                              *(f"--set={s}" for s in settings)],
                             cwd=TOPO, capture_output=True, text=True, check=False)
        if not Path(directory, "out/run.db").exists():
            raise Failed(run.stderr.strip())
        db = sqlite3.connect(f"{directory}/out/run.db")
        return {level: read_history(db, level) for level in levels}


def show(report, name, results):
    for level, (outcomes, kinds) in results.items():
        report.row(f"{name}, {level}", f"{outcomes}: {', '.join(f'{n} {k}' for k, n in kinds.items())}")


def postgres(report, arguments):
    runs = [measure("write-skew.yaml", LEVELS, [f"seed={seed}"], timeout="5s")
            for seed in range(1, arguments.runs + 1)]
    show(report, "the first run", runs[0])
    for level, outcomes, kind in (("read-committed", "hvvvvvvv", "G-single"),
                                  ("repeatable-read", "hhvvhvhv", "G2-item"),
                                  ("serializable", "hhhhhhhh", None)):
        right = sum(run[level][0] == outcomes and (not kind or kind in run[level][1]) for run in runs)
        report.row(f"{level} shows {kind or 'nothing'}", f"{right} of {len(runs)} runs", "all",
                   right == len(runs))


def mariadb(report, arguments):
    for name, count in ("MariaDB", 1), ("Galera", 3):
        show(report, name, measure("galera-transactions.yaml", ("read-uncommitted", *LEVELS),
                                   [f"nodes.db.count={count}", "duration=30s"], spread=True, rate=15, keys=10,
                                   timeout="5s", driver="/usr/bin/python3 transactions.py mariadb"))


def patroni(report, arguments):
    for name, synchronous in ("asynchronous", "false"), ("synchronous", "true"):
        show(report, name, measure("patroni.yaml", ["serializable"],
                                   [f"nodes.db.environment.SYNCHRONOUS={synchronous}"],
                                   rate=20, timeout="3s", final={"timeout": "1m"}))


def main():
    parts = {"postgres": postgres, "mariadb": mariadb, "patroni": patroni}
    parser = argument_parser(__doc__, parts)
    parser.add_argument("--runs", type=int, default=10, help="of postgres (default: 10)")
    report = Report()
    print("# The letters say for each level, from the weakest on: holds, violated or unjudged.")
    run_parts(parser, parts, report)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
