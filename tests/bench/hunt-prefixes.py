#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Estimate how much faster finished hunts in virtual time could have been with free snapshots of the guest.

A snapshot would save the start of each run, and its time until the first fault in which it differs from the
most similar earlier run, whatever their seeds. The start is timed in a run of the hunt's baseline, and the
remaining cost counts as proportional to the virtual time.
"""
import argparse
import os
import re
import sqlite3
import subprocess
import tempfile
import time
from contextlib import closing
from pathlib import Path

GN = os.environ.get("GN") or Path(__file__).resolve().parents[2] / "gossipnet"
UNITS = {"ms": 1e6, "s": 1e9, "m": 60e9, "h": 3600e9}


def events(faults):
    """Return the times at which the faults are due and end, each with its entry."""
    result = set()
    for line in faults.splitlines():
        times = {key: int(n) * UNITS[unit] for key, n, unit in re.findall(r"\b(at|for): (\d+)(\w+)", line)}
        result |= {(times["at"], line.split(", for:")[0]), (sum(times.values()), line)}
    return result


def cost_of_start(hunt):
    start, seconds = time.monotonic(), None
    with tempfile.TemporaryDirectory() as out, subprocess.Popen(
            [GN, "run", hunt / "baseline/topology.yaml", "--virtual-time", "--no-report", "-v", "-o", out],
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as run:
        for line in run.stderr:
            if "phase: running" in line:
                seconds = time.monotonic() - start
    if not seconds:
        raise SystemExit(f"{hunt}: the baseline does not start")
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hunts", nargs="+", type=Path, metavar="DIR", help="of a hunt with --cores 1")
    for hunt in parser.parse_args().hunts:
        with closing(sqlite3.connect(f"{hunt.resolve().as_uri()}/hunt.db?mode=ro", uri=True)) as db:
            seconds, = db.execute("SELECT value / 1e9 FROM meta WHERE key = 'spent_ns'").fetchone()
            runs = [(end, events(faults) | {(end, "")})
                    for end, faults in db.execute("SELECT duration_ns, faults FROM trial ORDER BY rowid")]
        shared = sum(max(min(own ^ other, default=(end,))[0] for _, other in runs[:i])
                     for i, (end, own) in enumerate(runs) if i)
        starts = cost_of_start(hunt) * len(runs) / seconds
        prefixes = (1 - starts) * shared / sum(end for end, _ in runs)
        print(f"{hunt}: {len(runs)} runs, {starts:.0%} in starts, {prefixes:.0%} in prefixes,",
              f"{1 / (1 - starts - prefixes):.1f} times as fast without both")


if __name__ == "__main__":
    main()
