#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure how long hunts in virtual time take until their first failure.

A BUG is a name from tests/planted/deep, or a topology file, which is hunted without its schedule. A SEARCH
is `default`, a value of hunt.feedback such as `none` or `[files]`, or the path of another gossipnet. Each
hunt has one core, so its time on an idle machine is its CPU time. A miss counts as the whole budget.
"""
import argparse
import concurrent.futures
import itertools
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or ROOT / "gossipnet"
DEEP = ROOT / "tests/planted/deep"
SEED_DISTANCE = 1_000_000  # a hunt uses consecutive seeds for its runs


def hunt(args, store, bug, search, seed):
    """Print a row about one hunt, and return its seconds."""
    subject = [bug, "--set=schedule=[]"] if bug.endswith(".yaml") else [
        store / "store.yaml", f"--set=nodes.db.environment.BUG={bug}"]
    feedback = [] if search == "default" or "/" in search else [f"--set=hunt.feedback={search}"]
    out = Path(tempfile.mkdtemp(prefix=f"{Path(bug).stem}-{seed}-", dir=args.keep or store.parent))
    start, seconds, result = time.monotonic(), args.seconds, None
    with subprocess.Popen([search if "/" in search else GN, "hunt", *subject, *feedback, "--virtual-time",
                           "--cores=1", f"--for={args.seconds}s", f"--runs={args.runs}", "-o", out,
                           f"--seed={seed * SEED_DISTANCE}"],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        for line in process.stdout:
            if not result and (seen := re.search(r'run \d+ .*broke ".*"', line)):
                seconds, result = min(time.monotonic() - start, args.seconds), seen[0]
                process.terminate()
    if not (out / "hunt.json").exists():
        sys.exit(f"{bug}: {line}")
    result = result or f"missed in {json.loads((out / 'hunt.json').read_text())['runs']} runs"
    print(f"| {Path(bug).stem} | {search} | {seed} | {seconds:.0f} s | {result} |", flush=True)
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("bugs", nargs="*", metavar="BUG", help="default: those that are not held out")
    parser.add_argument("--held-out", action="store_true", help="hunt the bugs that must not guide tuning")
    parser.add_argument("--searches", nargs="+", metavar="SEARCH", default=["default", "none"])
    parser.add_argument("--seeds", nargs="+", type=int, default=[1, 2, 3])
    parser.add_argument("--seconds", type=int, default=300, help="the budget of each hunt")
    parser.add_argument("--runs", type=int, default=10000, help="a further limit of each hunt")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the hunts in this directory")
    args = parser.parse_args()
    held_out = set((DEEP / "held-out").read_text().split())
    others = {file.stem for file in DEEP.glob("*.yaml")} - held_out - {"store"}
    bugs = args.bugs or sorted(held_out if args.held_out else others)
    with tempfile.TemporaryDirectory() as work, concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        os.chmod(work, 0o755)
        store = shutil.copytree(DEEP, Path(work, "deep"))
        subprocess.run(["cc", "-O2", "-o", store / "store", *store.glob("*.c")], check=True)
        hunts = [(search, pool.submit(hunt, args, store, bug, search, seed))
                 for seed, bug, search in itertools.product(args.seeds, bugs, args.searches)]
        times = {search: [h.result() for s, h in hunts if s == search] for search in args.searches}
    for search, seconds in times.items():
        print(f"{search}: median {statistics.median(seconds):.0f} s,",
              f"{sum(s < args.seconds for s in seconds)} of {len(seconds)} found")


if __name__ == "__main__":
    main()
