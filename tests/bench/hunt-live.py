#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure live hunts.

`rate` hunts three small, correct nodes with runs of 10 s: once with one run per CPU, and once with as many as
the hunt chooses. The exit status is 1 unless the latter has 60 valid runs a minute.

`first FILE...` hunts each topology without its schedule, with and without the opening scenarios, and prints
the number of the first run that breaks a property for each seed. It does not shrink that failure.
"""
import argparse
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or ROOT / "gossipnet"
SEED_DISTANCE = 1_000_000  # a hunt uses consecutive seeds for its runs


def runs_per_minute(seconds, *options):
    with tempfile.TemporaryDirectory() as out:
        subprocess.run([GN, "hunt", ROOT / "tests/planted/wall-lease.yaml", "--set", "duration=10s", "--set",
                        "nodes.n.environment.FIXED=true", "--for", f"{seconds}s", "-q", "-o", out, *options],
                       check=True)
        result = json.loads(Path(out, "hunt.json").read_text())
    return (result["runs"] - result["invalid"] - result["refused"]) * 60 / seconds


def rate(args):
    fixed = runs_per_minute(args.seconds, "--cores", str(len(os.sched_getaffinity(0))))
    chosen = runs_per_minute(args.seconds)
    print(f"valid runs a minute: {fixed:.0f} with one per CPU, {chosen:.0f} by default"
          f" ({chosen / fixed:.1f} times as many)")
    return chosen < 60


def first_failure(args, file, openings, seed):
    with tempfile.TemporaryDirectory() as out, subprocess.Popen(
            [GN, "hunt", file, "--set", "schedule=[]", "--set", f"hunt.openings={openings}", "-o", out,
             "--seed", str(seed * SEED_DISTANCE), "--runs", str(args.runs),
             *(["--cores", args.cores] if args.cores else [])],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as hunt:
        for line in hunt.stdout:
            if seen := re.search(r"run (\d+) (of \d+ )?broke ", line):
                hunt.send_signal(signal.SIGTERM)
                reasons = re.findall("found.*", hunt.stdout.read())
                print(f"{file.stem}, run {seen[1]}:", *reasons[:1], file=sys.stderr)
                return seen[1]
        return f"over {args.runs}" if Path(out, "hunt.json").exists() else line.strip()


def first(args):
    print("| topology |", *(f"openings: {value} |" for value in args.openings))
    for file in args.files:
        cells = [", ".join(first_failure(args, file, value, seed + 1) for seed in range(args.seeds))
                 for value in args.openings]
        print(f"| {file.stem} |", *(f"{cell} |" for cell in cells), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("rate").add_argument("--seconds", type=int, default=120, help="of each hunt")
    firsts = commands.add_parser("first")
    firsts.add_argument("files", nargs="+", type=Path)
    firsts.add_argument("--seeds", type=int, default=5)
    firsts.add_argument("--runs", type=int, default=100, help="the budget of each hunt")
    firsts.add_argument("--cores", help="passed to each hunt")
    firsts.add_argument("--openings", nargs="+", default=["false", "true"])
    args = parser.parse_args()
    return {"rate": rate, "first": first}[args.command](args)


if __name__ == "__main__":
    sys.exit(main())
