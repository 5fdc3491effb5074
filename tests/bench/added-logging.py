#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Count the failing seeds that still fail with more logging (docs/virtual-time.md). Run `make kernel gallery`
first. The exit status is 1 unless 9 of 10 do so for each planted program."""
import argparse
import contextlib
import os
import re
import shutil
import sqlite3
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or ROOT / "gossipnet"
GALLERY = {"raft-pipeline": "raft-1.7.3", "etcd-early-ack": "etcd-3.5.4", "etcd-serializable": "etcd-3.5.13"}
SEEDS_MAX = 100


def tutorial(work):
    text = (ROOT / "docs/tutorials/replay.md").read_text()
    for name, body in re.findall(r"^```\w+ file=(\S+)\n(.*?)^```", text, re.DOTALL | re.MULTILINE):
        (work / name).write_text(body)
    (work / "verbose.py").write_text((work / "lock.py").read_text().replace(
        ".split()\n", ".split(); print(time.time(), verb, worker, holder, flush=True)\n"))
    return work / "lock.yaml", "exec /usr/bin/python3 verbose.py server"


def threads(work):
    subprocess.run(["gcc", "-pthread", "-o", work / "tickets", ROOT / "tests/virtual/tickets.c"], check=True)
    (work / "t.yaml").write_text("{duration: 5s, network: {},"
                                 " nodes: [{name: a, command: exec ./tickets}, {name: b}]}")
    return work / "t.yaml", "LOG=1 exec ./tickets"


def election(work):
    subprocess.run(["go", "build", "-o", work, ROOT / "tests/bench/virtual-time/election.go"], check=True)
    (work / "t.yaml").write_text("{duration: 2s, network: {delay: 10ms, jitter: 5ms},"
                                 " nodes: [{name: n, count: 3, command: exec ./election}]}")
    return work / "t.yaml", "LOG=1 exec ./election"


def run(file, result, *options):
    """Return the failures of a run, the same with their details, and the number of its lines of output."""
    shutil.rmtree(result, ignore_errors=True)
    subprocess.run([GN, "run", file, "--virtual-time", "--no-report", "-o", result, *options],
                   cwd=file.parent, capture_output=True)
    with contextlib.closing(sqlite3.connect(result / "run.db")) as db:
        rows = db.execute("SELECT title, reason FROM grade WHERE outcome = 'failed' UNION"
                          " SELECT status, min(t_ns) / 1000000 FROM crash GROUP BY status").fetchall()
        return {what for what, _ in rows}, rows, db.execute("SELECT count(*) FROM output").fetchone()[0]


def measure(name, file, verbose, result):
    pairs, group = [], name.split("-")[0] if name in GALLERY else 0
    for seed in range(1, SEEDS_MAX + 1):
        plain = run(file, result, f"--seed={seed}")
        if plain[0]:
            option = f"--set=nodes.{group}.command={verbose}"
            pairs.append((plain, run(file, result, f"--seed={seed}", option)))
        if len(pairs) == 10:
            break
    recurred = sum(a[0] <= b[0] for a, b in pairs)
    print("", name, f"{len(pairs)} of {seed}", recurred, sum(a[1] == b[1] for a, b in pairs),
          sum(b[2] - a[2] for a, b in pairs) // max(len(pairs), 1), "", sep=" | ", flush=True)
    return recurred >= 9


def main():
    planted = {f.__name__: f for f in (tutorial, threads, election)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", default=[*planted, *GALLERY])
    names, good = parser.parse_args().names, True
    print(" | program | failing seeds | still fail | with the same witness | added lines |")
    for name in names:
        with tempfile.TemporaryDirectory() as work:
            os.chmod(work, 0o755)
            if name in planted:
                good &= measure(name, *planted[name](Path(work)), Path(work, "result"))
            else:
                measure(name, ROOT / f"topo/gallery/{name}.yaml",
                        f"exec build/gallery/{GALLERY[name]} -log-level debug", Path(work, "result"))
    return not good


if __name__ == "__main__":
    sys.exit(main())
