#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure how long hunts take until their first failure.

A BUG is a name from tests/planted/deep, or a topology file, which is hunted without its schedule. A SEARCH
is `default`, a value of hunt.feedback such as `none` or `[files]`, or the path of another gossipnet. A miss
counts as the whole budget.

The hunts run in virtual time, and their times are CPU times. A cgroup counts those, so run the script as root
or with `systemd-run --user --scope`. With --live, the times are elapsed times.
"""
import argparse
import concurrent.futures
import contextlib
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
POLL_INTERVAL = 0.1  # seconds


@contextlib.contextmanager
def cpu_clock():
    """Yield a prefix for a command, and a function that returns the CPU seconds of all its processes."""
    mount = re.search(r"(\S+) cgroup2 ", Path("/proc/mounts").read_text())[1]
    own = re.search("^0::(.*)", Path("/proc/self/cgroup").read_text(), re.MULTILINE)[1]
    group = Path(tempfile.mkdtemp(prefix="hunt-search-", dir=mount + own))
    try:
        yield (["sh", "-c", 'echo $$ >"$0" && exec "$@"', group / "cgroup.procs"],
               lambda: int(re.search(r"usage_usec (\d+)", (group / "cpu.stat").read_text())[1]) / 1e6)
    finally:
        while "populated 1" in (group / "cgroup.events").read_text():
            time.sleep(POLL_INTERVAL)
        group.rmdir()


@contextlib.contextmanager
def wall_clock():
    start = time.monotonic()
    yield [], lambda: time.monotonic() - start


def hunt(args, store, bug, search, seed):
    """Print a row about one hunt, and return its seconds."""
    subject = [bug, "--set=schedule=[]"] if bug.endswith(".yaml") else [
        store / "store.yaml", f"--set=nodes.db.environment.BUG={bug}"]
    feedback = [] if search == "default" or "/" in search else [f"--set=hunt.feedback={search}"]
    out = Path(tempfile.mkdtemp(prefix=f"{Path(bug).stem}-{seed}-", dir=args.keep or store.parent))
    log, failure = out.with_suffix(".log"), None
    mode = [f"--for={args.seconds}s"] if args.live else ["--virtual-time", "--cores=1"]
    command = [search if "/" in search else GN, "hunt", *subject, *feedback, f"--runs={args.runs}", "-o", out,
               f"--seed={seed * SEED_DISTANCE}", *mode, *(f"--set={setting}" for setting in args.set)]
    with (wall_clock if args.live else cpu_clock)() as (prefix, clock), log.open("w") as output, \
            subprocess.Popen(prefix + command, stdout=output, stderr=output) as process:
        while not failure and clock() < args.seconds and process.poll() is None:
            time.sleep(POLL_INTERVAL)
            failure = re.search(r'run \d+ .*broke ".*"', log.read_text())
        seconds = min(clock(), args.seconds) if failure else args.seconds
        process.terminate()
    if not (out / "hunt.json").exists():
        sys.exit(f"{bug}: {log.read_text()}")
    runs = json.loads((out / "hunt.json").read_text())["runs"]
    result = failure[0] if failure else f"missed in {runs} runs"
    print(f"| {Path(bug).stem} | {search} | {seed} | {seconds:.1f} s | {result} |", flush=True)
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("bugs", nargs="*", metavar="BUG", help="default: those that are not held out")
    parser.add_argument("--held-out", action="store_true", help="hunt the bugs that must not guide tuning")
    parser.add_argument("--searches", nargs="+", metavar="SEARCH", default=["default", "none"])
    parser.add_argument("--seeds", nargs="+", type=int, default=[1, 2, 3])
    parser.add_argument("--seconds", type=int, default=300, help="the budget of each hunt")
    parser.add_argument("--runs", type=int, default=10000, help="a further limit of each hunt")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="for each hunt")
    parser.add_argument("--live", action="store_true", help="hunt in real time; use it with --jobs 1")
    parser.add_argument("--coverage", action="store_true", help="build the store with coverage counters")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the hunts in this directory")
    args = parser.parse_args()
    held_out = set((DEEP / "held-out").read_text().split())
    others = {file.stem for file in DEEP.glob("*.yaml")} - held_out - {"store"}
    bugs = args.bugs or sorted(held_out if args.held_out else others)
    with tempfile.TemporaryDirectory() as work, concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        os.chmod(work, 0o755)
        store = shutil.copytree(DEEP, Path(work, "deep"))
        compiler = ["clang", "-fsanitize-coverage=inline-8bit-counters"] if args.coverage else ["cc"]
        subprocess.run([*compiler, "-O2", "-o", store / "store", *store.glob("*.c")], check=True)
        hunts = [(search, pool.submit(hunt, args, store, bug, search, seed))
                 for seed, bug, search in itertools.product(args.seeds, bugs, args.searches)]
        times = {search: [h.result() for s, h in hunts if s == search] for search in args.searches}
    for search, seconds in times.items():
        print(f"{search}: median {statistics.median(seconds):.0f} s,",
              f"{sum(s < args.seconds for s in seconds)} of {len(seconds)} found")


if __name__ == "__main__":
    main()
