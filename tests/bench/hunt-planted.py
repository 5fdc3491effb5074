#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure how reliably `gossipnet hunt` finds the ten bugs in tests/planted, and how far it shrinks them.

First, each bug's minimal schedule must break the buggy version. It must not break the corrected version, nor
the buggy one if any fault is left out. The hunts never see these schedules.

A trial is one hunt per bug with the same seed. A bug counts as found if the resulting file fails when it is
run again. The corrected versions are hunted with the first seeds.

The exit status is 1 if a trial misses more than one bug, if a finding has more than one fault more than
needed, if a corrected version has a finding, or if a hunt fails.
"""
import argparse
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or ROOT / "gossipnet"
SEED_DISTANCE = 1_000_000  # a hunt uses consecutive seeds for its runs
LIVE_ATTEMPTS = 5  # whether a live bug shows can depend on timing
FINDINGS = 3  # the exit status of a hunt with findings

# For each bug: the default property that judges its recovery, and a minimal schedule that triggers it.
SIMULATED = {
    "one-way": ("agreed", ["{at: 5s, cut: [n1, n2], one_way: true, for: 2s}"]),
    "overflow": ("informed", ["{at: 5s, pause: n1, for: 4s}"]),
    "lost-hello": ("informed", ["{at: 5s, kill: n15, for: 1s}", "{at: 5500ms, down: [n15, lan], for: 1s}"]),
    "late-goodbye": ("agreed", ["{at: 4900ms, set: [n1, lan], delay: 1s, for: 200ms}",
                                "{at: 5s, leave: n1, for: 500ms}"]),
    "stale-leader": ("informed", ["{at: 5s, kill: n1, for: 1s}", "{at: 5500ms, partition: [[n1]], for: 3s}"]),
    "epoch-bit": ("informed", ["{at: 5s, kill: n7, for: 1s}", "{at: 5500ms, partition: [[n7]], for: 2s}",
                               "{at: 7s, kill: n7, for: 1s}"]),
    "missed-retry": ("informed", ["{at: 5s, kill: n7, for: 1s}", "{at: 5500ms, partition: [[n7]], for: 2s}",
                                  "{at: 7s, pause: n7, for: 1s}"]),
}
LIVE = {
    "lost-retry": ("served", ["{at: 500ms, cut: [n1, n2], for: 300ms}"]),
    "early-ack": ("served", ["{at: 1s, kill: n1, for: 100ms}"]),
    "wall-lease": ("agreed", ["{at: 500ms, clock: +30s, node: n, for: 500ms}"]),
}
BUGS = SIMULATED | LIVE


def build(work):
    shutil.copytree(ROOT / "tests/planted", work, dirs_exist_ok=True)
    work.chmod(0o755)  # programs run as an unprivileged user
    for bug in SIMULATED:
        subprocess.run([os.environ.get("CC", "cc"), "-std=c11", "-O2", "-Wall", "-Wextra", "-Werror",
                        "-shared", "-fPIC", f"-I{ROOT}/include", "-o", f"{bug}.so", f"{bug}.c"],
                       cwd=work, check=True)


def gossipnet(work, *args):
    return subprocess.run([GN, *map(str, args)], cwd=work, text=True, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def correction(bug):
    return ["--set", "nodes.n.environment.FIXED=true" if bug in LIVE else "gossip.fixed=true"]


def fails(work, bug, file, *options):
    """Run a topology file, and return whether a check failed or the protocol crashed."""
    with tempfile.TemporaryDirectory(dir=work) as out:
        os.chmod(out, 0o755)
        done = gossipnet(work, "run" if bug in LIVE else "sim", file, "-o", out, "--no-report", *options)
    if done.returncode == 2:
        sys.exit(done.stdout)
    # Status 1 alone could also mean that the network did not start.
    failed = bool(re.search(r"^failed ", done.stdout, re.M))
    return done.returncode == 1 and (failed or "crashed" in done.stdout)


def can_fail(work, bug, file):
    return any(fails(work, bug, file) for _ in range(LIVE_ATTEMPTS if bug in LIVE else 1))


def with_schedule(work, bug, schedule):
    file = work / "trigger.yaml"
    file.write_text(f"include: {bug}.yaml\nschedule: [{', '.join(schedule)}]\n"
                    f"checks: [{{eventually: {BUGS[bug][0]}}}]\n")
    return file


def verify(work, bug):
    """Yield what is wrong with the bug's minimal schedule."""
    schedule = BUGS[bug][1]
    if not can_fail(work, bug, with_schedule(work, bug, schedule)):
        yield f"{bug}: the schedule does not trigger the bug"
    if fails(work, bug, with_schedule(work, bug, schedule), *correction(bug)):
        yield f"{bug}: the schedule breaks the corrected version"
    for fault in schedule:
        if fails(work, bug, with_schedule(work, bug, [other for other in schedule if other != fault])):
            yield f"{bug}: the run also fails without {fault}"


def hunt(args, work, bug, seed, problems, fixed=False):
    """Return the number of runs, and the first finding or None."""
    name = f"{bug}{'-fixed' if fixed else ''}-{seed}"
    options = correction(bug) if fixed else []
    runs = args.live_runs if fixed and bug in LIVE else args.runs
    for option, value in ("--cores", args.cores), ("--runs", runs):
        options += [option, value] if value else []
    out = work / "hunts" / name
    done = gossipnet(work, "hunt", f"{bug}.yaml", "--seed", seed, "--findings", 1, "-o", out, *options)
    if done.returncode not in (0, FINDINGS):
        problems.append(f"{name}: the hunt ended with status {done.returncode}:\n{done.stdout}")
        return 0, None
    result = json.loads((out / "hunt.json").read_text())
    if not result["findings"]:
        return result["runs"], None
    finding = result["findings"][0]
    file = out / Path(finding["file"]).name
    if fixed:
        problems.append(f"{name}: the corrected version has a finding:\n{file.read_text()}")
    elif not can_fail(work, bug, file):
        print(f"{name}: the finding does not fail again, and is not counted", flush=True)
        return result["runs"], None
    elif finding["faults"] > len(BUGS[bug][1]) + 1:
        problems.append(f"{name}: {finding['faults']} faults remain after shrinking")
    return result["runs"], finding


def spread(findings, key):
    values = [finding[key] for finding in findings]
    return f"{statistics.median(values):g} / {max(values)}" if values else "-"


def measure(args, work, bugs, problems):
    seeds = [SEED_DISTANCE * (i + 1) for i in range(args.seeds)]
    found = dict.fromkeys(seeds, 0)
    row = "{:14}{:>10}{:>16}{:>8}{:>9}{:>14}{:>20}".format
    print("Pairs of numbers are the median and the maximum.")
    print(row("bug", "found", "runs to find", "needed", "shrunk", "shrink runs", "corrected: findings"))
    for bug in bugs:
        with ThreadPoolExecutor(args.jobs if bug in LIVE else 1) as pool:
            fixed = pool.map(lambda s: hunt(args, work, bug, s, problems, True), seeds[:args.fixed_seeds])
            results = pool.map(lambda s: hunt(args, work, bug, s, problems)[1], seeds)
        fixed, findings = list(fixed), []
        for seed, finding in zip(seeds, results):
            findings += [finding] if finding else []
            found[seed] += bool(finding)
        print(row(bug, f"{len(findings)} of {len(seeds)}", spread(findings, "run"), len(BUGS[bug][1]),
                  spread(findings, "faults"), spread(findings, "shrink_runs"),
                  f"{sum(bool(f) for _, f in fixed)} in {sum(runs for runs, _ in fixed)} runs"), flush=True)
    for seed, count in found.items():
        print(f"seed {seed}: {count} of {len(bugs)} bugs found")
        if count < max(1, len(bugs) - 1):
            problems.append(f"seed {seed}: too few bugs were found")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seeds", type=int, default=20, help="trials; 0 only verifies the schedules")
    parser.add_argument("--fixed-seeds", type=int, default=1, help="hunts per corrected version")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--only", nargs="+", choices=BUGS, metavar="BUG", help=", ".join(BUGS))
    which.add_argument("--simulated", dest="only", action="store_const", const=SIMULATED)
    which.add_argument("--live", dest="only", action="store_const", const=LIVE)
    parser.add_argument("--cores", type=int, help="passed to each hunt")
    parser.add_argument("--runs", type=int, help="passed to each hunt")
    parser.add_argument("--live-runs", type=int, default=100, help="the budget of a corrected program")
    parser.add_argument("--jobs", type=int, default=5, help="live hunts at a time")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="work in this directory, and keep the hunts")
    return parser.parse_args()


def main():
    args = parse_arguments()
    bugs = list(args.only or BUGS)
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(args.keep or temporary).resolve()
        build(work)
        problems = [problem for bug in bugs for problem in verify(work, bug)]
        if not problems:
            print(f"The minimal schedules of {len(bugs)} bugs are verified.", flush=True)
            if args.seeds:
                measure(args, work, bugs, problems)
    for problem in problems:
        print(problem, file=sys.stderr)
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
