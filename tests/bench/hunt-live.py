#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure live hunts.

`rate` hunts three small, correct nodes with runs of 10 s: once with one run per CPU, and once with as many as
the hunt chooses. The exit status is 1 unless the latter has 60 valid runs a minute.

`first FILE...` hunts each topology without its schedule, with and without the opening scenarios, and prints
the number of the first run that breaks a property for each seed. It does not shrink that failure.

`scaled` hunts each bug of tests/planted/store.py with timeouts of 1, 10 and 50 times the usual length.

`busy` hunts the programs in tests/planted alone and beside four busy loops. The exit status is 1 if the
second hunt misses the bug or takes more than five times as long.

`defaults` hunts Redis Sentinel, Patroni and Galera with their default timeouts. Run `make gallery` first.

With --controls, these three hunt the corrected programs, and the exit status is 1 if one has a finding.
With --sighting, they end each hunt at its first failure.

`starts` compares three ways to get a healthy Galera cluster: a first start, a start from saved data, and a
recovery from the loss of a node.
"""
import argparse
import contextlib
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or ROOT / "gossipnet"
SEED_DISTANCE = 1_000_000  # a hunt uses consecutive seeds for its runs
STORE_BUGS = ["stale-read", "lone-ack", "no-sync", "promotion", "catch-up"]
# The file, the parts of it that shorten timeouts, and the settings for the bug and for the control.
RECIPES = {
    "sentinel": ("gallery/redis-sentinel.yaml",
                 [r"'down-after.*?1000' ", r" +until redis-cli.*?done\n"],
                 "nodes.0.environment.FIXED=false", "nodes.0.environment.FIXED=true"),
    "patroni": ("patroni.yaml", [r"ttl: 20.*?5,\s+", ", wal_sender_timeout: 10s"],
                "nodes.db.environment.SYNCHRONOUS=false", "nodes.db.environment.SYNCHRONOUS=true"),
    "galera": ("galera.yaml", [], "nodes.db.environment.FLUSH=0", "nodes.db.environment.FLUSH=1"),
}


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


def hunt_for_bug(args, name, file, *settings, seed=1):
    """Print a row about one hunt. Return its seconds, or None if its result is not the expected one."""
    with tempfile.TemporaryDirectory() as temporary:
        out = (args.keep or Path(temporary)) / f"{name}-{seed}"
        start, sighting = time.monotonic(), ""
        with subprocess.Popen([GN, "hunt", file, "-o", out, "--fresh", "--findings", "1", "--for", args.time,
                               "--seed", str(seed * SEED_DISTANCE), *(f"--set={s}" for s in settings),
                               *["--virtual-time"] * args.virtual_time],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as hunt:
            for line in hunt.stdout:
                if line.startswith(("gossipnet:", "inconclusive:")):
                    print(f"{name}, {time.monotonic() - start:.0f} s: {line}", end="", file=sys.stderr)
                if not sighting and (seen := re.search(r'broke (".*")', line)):
                    sighting = f"{seen[1]} after {time.monotonic() - start:.0f} s"
                    if args.sighting:
                        hunt.terminate()
        seconds, result = time.monotonic() - start, json.loads((out / "hunt.json").read_text())
    repeats = "".join(f", {f['failures']} of {f['repeats']} repeats" for f in result["findings"])
    print(f"| {name} | seed {seed} | status {hunt.returncode} | {seconds:.0f} s | {result['runs']} runs,",
          f"{result['invalid']} invalid | {sighting or 'no failure'}{repeats} |", flush=True)
    is_found = hunt.returncode == 3 or args.sighting and sighting
    return seconds if (hunt.returncode == 0 if args.controls else is_found) else None


def planted(args, name, label, *settings):
    settings += (f"nodes.n.environment.FIXED={str(args.controls).lower()}",)
    if name in STORE_BUGS:
        return hunt_for_bug(args, f"{name}-{label}", ROOT / "tests/planted/store.yaml",
                            f"nodes.n.environment.BUG={name}", *settings)
    return hunt_for_bug(args, f"{name}-{label}", ROOT / f"tests/planted/{name}.yaml", *settings)


def scaled(args):
    return None in [planted(args, bug, scale, f"nodes.n.environment.SCALE={scale}")
                    for scale in args.scales for bug in args.names or STORE_BUGS]


@contextlib.contextmanager
def busy_loops():
    loops = [subprocess.Popen(["sh", "-c", "while kill -0 $PPID; do :; done"]) for _ in range(4)]
    try:
        yield
    finally:
        for loop in loops:
            loop.terminate()


def busy(args):
    names = args.names or ["early-ack", "lost-retry", "wall-lease", *STORE_BUGS]
    alone = [float("inf") if args.controls else planted(args, name, "alone") for name in names]
    with busy_loops():
        beside = [planted(args, name, "busy") for name in names]
    return not all(a and b and b <= 5 * a for a, b in zip(alone, beside))


def defaults(args):
    results = []
    for name in args.names or RECIPES:
        file, tuning, bug, control = RECIPES[name]
        with tempfile.TemporaryDirectory() as copy:
            shutil.copytree(ROOT / "topo", copy, dirs_exist_ok=True)
            text = Path(copy, file).read_text()
            for pattern in tuning:
                text, n = re.subn(pattern, "", text, flags=re.DOTALL)
                assert n == 1, pattern
            if args.controls:  # With etcd3, Patroni 3.0.2 loses commits in any mode; see docs/hunts.md.
                text = text.replace("etcd3: {", "etcd: {").replace("exec etcd ", "exec etcd --enable-v2 ")
            Path(copy, file).write_text(text)
            results += [hunt_for_bug(args, name, Path(copy, file), "schedule=[]",
                                     control if args.controls else bug, seed=seed) for seed in args.seeds]
    return None in results


def starts(_):
    schedule = "schedule=[{at: 2s, kill: db, for: 100ms}, {at: 30s, power-off: db1, for: 10s}]"
    with tempfile.TemporaryDirectory() as out:
        subprocess.run([GN, "run", ROOT / "topo/galera.yaml", "-q", "-o", out, "--set", schedule, "--set",
                        "duration=60s"], check=True)
        times = sqlite3.connect(f"{out}/run.db").execute("""
            SELECT value FROM meta WHERE key = 'ready_ns' UNION ALL
            SELECT (SELECT max(t_ns) FROM state WHERE t_ns < until_ns + 27e9) - until_ns FROM fault""")
        for way, (ns,) in zip(["first start", "start from saved data", "recovery"], times):
            print(f"{way}: {int(ns) / 1e9:.1f} s")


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
    commands.add_parser("starts")
    hunts = {name: commands.add_parser(name) for name in ("scaled", "busy", "defaults")}
    for command in hunts.values():
        command.add_argument("names", nargs="*", help="default: all")
        command.add_argument("--for", dest="time", default="20m", help="the budget of each hunt")
        command.add_argument("--controls", action="store_true")
        command.add_argument("--sighting", action="store_true")
        command.add_argument("--virtual-time", action="store_true")
        command.add_argument("--keep", type=Path, metavar="DIR", help="keep the hunts")
    hunts["scaled"].add_argument("--scales", nargs="+", type=int, default=[1, 10, 50])
    hunts["defaults"].add_argument("--seeds", nargs="+", type=int, default=[1, 2])
    args = parser.parse_args()
    return {f.__name__: f for f in (rate, first, scaled, busy, defaults, starts)}[args.command](args)


if __name__ == "__main__":
    sys.exit(main())
