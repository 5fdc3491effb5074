#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare go-libp2p-pubsub with the protocol gossipsub, live and simulated, on topo/interop.yaml.

For each seed, the three runs have the same connections, origins and times, but build their own random meshes.
The table gives means over all messages, with the standard error over the seeds. Duplicates, IWANTs and bytes
are per node and message. The bytes on the wire include all headers, control messages, retransmissions and
acknowledgments; a simulation does not count them. The exit status is 1 if a mean other than that of the
IWANTs differs from Go's by more than 15 %, or if a verdict is not "valid".
"""
import argparse
import collections
import json
import math
import os
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GN = os.environ.setdefault("GN", str(TOP / "gossipnet"))
TOPOLOGY = TOP / "topo/interop.yaml"
JUDGED, TOLERANCE = ("t50 (ms)", "t100 (ms)", "duplicates", "kB of payload", "kB on the wire"), 0.15
INVALID = 3  # the exit status of a complete run with that verdict


def command(side, binary, result):
    if side == "go":
        return [sys.executable, TOP / "topo/interop.py", binary, TOPOLOGY, "--params", f"{result}.json"]
    return [GN, "sim" if side == "sim" else "run", TOPOLOGY]


def one(db, query):
    return db.execute(query).fetchone()[0]


def first_copies(db):
    return one(db, "SELECT sum(informed - 1) FROM spread")


def logged_counts(db):
    """Return the numbers of duplicates and IWANTs in the output of the Go nodes."""
    lines = db.execute("SELECT line FROM output WHERE stream = 'stdout'")
    logged = collections.Counter(json.loads(line)["msg"] for line, in lines)
    return logged["Received Message"] - first_copies(db), logged["Received Iwant"]


def recorded_counts(db):
    return db.execute("SELECT sum(duplicates), sum(received * (kind = 'iwant')) FROM message_stat").fetchone()


def measure(side, db):
    deliveries, complete, t50, t100 = db.execute(
        "SELECT sum(nodes), min(informed = nodes), avg(t50_ns), avg(t100_ns) FROM spread").fetchone()
    if not complete:
        sys.exit(f"{side}: a message did not reach all nodes")
    duplicates, iwants = logged_counts(db) if side == "go" else recorded_counts(db)
    payload = (duplicates + first_copies(db)) * one(db, "SELECT avg(size) FROM event")
    wire = one(db, "SELECT sum(sent) FROM (SELECT max(sent_bytes) AS sent FROM resource GROUP BY node)")
    wire = wire or math.nan
    return {"t50 (ms)": t50 / 1e6, "t100 (ms)": t100 / 1e6, "duplicates": duplicates / deliveries,
            "kB of payload": payload / deliveries / 1000, "kB on the wire": wire / deliveries / 1000,
            "IWANTs": iwants / deliveries}


def run(side, seed, args, directory):
    """Return the metrics of one run, and whether its verdict is acceptable."""
    result = directory / f"{side}-{seed}"
    options = ["-q", "-o", result, f"--seed={seed}", *(f"--set={value}" for value in args.set)]
    status = subprocess.run(command(side, args.binary, result) + options).returncode
    if status not in (0, INVALID):
        sys.exit(f"{side}: the run with seed {seed} failed")
    with closing(sqlite3.connect(result / "run.db")) as db:
        metrics = measure(side, db)
        verdict = [value for value, in db.execute(
            "SELECT value FROM meta WHERE key IN ('verdict', 'verdict_reason') AND value != '' ORDER BY key")]
    print(f"seed {seed} {side:4}", *(f"{name} {value:.4g}," for name, value in metrics.items()
                                     if not math.isnan(value)),
          ": ".join(verdict) if side != "sim" else "simulated", flush=True)
    return metrics, side == "sim" or verdict[0] == "valid"


def print_table(runs):
    """Return whether the judged metrics agree."""
    agree = True
    print("\n| | go-libp2p-pubsub | live | simulated |\n|---|--:|--:|--:|")
    for name in runs["go"][0]:
        reference, cells = statistics.fmean(r[name] for r in runs["go"]), []
        for side, results in runs.items():
            values = [r[name] for r in results]
            mean = statistics.fmean(values)
            if math.isnan(mean):
                cells.append("")
                continue
            cell = f"{mean:.4g}"
            if len(values) > 1:
                cell += f" ± {statistics.stdev(values) / len(values) ** 0.5:.2g}"
            if side != "go" and name in JUDGED:
                cell += f" ({100 * (mean / reference - 1):+.1f} %)"
                agree &= abs(mean / reference - 1) <= TOLERANCE
            cells.append(cell)
        print(f"| {name} | {' | '.join(cells)} |")
    return agree


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=int, default=3, help="number of seeds (%(default)s)")
    parser.add_argument("--first-seed", type=int, default=1)
    parser.add_argument("--set", action="append", default=[], metavar="PATH=VALUE", help="as for gossipnet")
    parser.add_argument("--binary", help="the Go node (default: build it with make interop-node)")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the results in this directory")
    args = parser.parse_args()
    if not args.binary:
        subprocess.run(["make", "-s", "-C", TOP, "interop-node"], check=True)
        args.binary = TOP / "build/interop/node"
    began, runs, all_valid = time.monotonic(), {"go": [], "live": [], "sim": []}, True
    with tempfile.TemporaryDirectory() as temporary:
        os.chmod(temporary, 0o755)  # under root, the nodes read their parameters as other users
        directory = args.keep or Path(temporary)
        directory.mkdir(parents=True, exist_ok=True)
        for seed in range(args.first_seed, args.first_seed + args.seeds):
            for side, results in runs.items():
                metrics, valid = run(side, seed, args, directory)
                results.append(metrics)
                all_valid &= valid
    agree = print_table(runs)
    print(f"\nwithin {100 * TOLERANCE:.0f} %: {'yes' if agree else 'no'}; all verdicts valid: "
          f"{'yes' if all_valid else 'no'}; {time.monotonic() - began:.0f} s")
    return 0 if agree and all_valid else 1


if __name__ == "__main__":
    sys.exit(main())
