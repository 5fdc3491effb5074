#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare the CPU time of a simulated run in a hunt with that of a run in a study.

Each topology has 20 nodes on a switch and lasts 60 virtual seconds. The hunt's time includes everything that
it does for its runs, such as confirming slow recoveries. The last row is a plugin, whose runs a hunt isolates
in child processes, so that row mostly measures the machine's fork(). The exit status is 1 if a built-in
protocol has fewer than 200 runs per CPU second and also costs more than 1.5 times as much as the study.
"""
import argparse
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or ROOT / "gossipnet"
TOPOLOGY = """duration: 60s
nodes: [{name: n, count: 20}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 5ms}]
events: [{at: 1s, from: random, repeat: 3, every: 10s}]
"""
PROTOCOLS = {
    "push-pull": "{protocol: push-pull}",
    "swim": "{protocol: swim}",
    "plugin": "{protocol: ./lost-hello.so, fixed: true, period: 1s}",
}


def cpu_time(work, *args):
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    with tempfile.TemporaryDirectory(dir=work) as parent:
        status = subprocess.run([GN, *args, "-q", "-o", f"{parent}/out"], cwd=work).returncode
    if status not in (0, 3):
        sys.exit(f"gossipnet {args[0]} ended with status {status}")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def study_time(work, runs):
    (work / "s.study.yaml").write_text(f"topology: {{include: t.yaml}}\nseeds: {runs}\n")
    return cpu_time(work, "study", "s.study.yaml")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=3000)
    parser.add_argument("--repeats", type=int, default=3)
    args = parser.parse_args()
    slow = False
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        subprocess.run([os.environ.get("CC", "cc"), "-O2", "-shared", "-fPIC", f"-I{ROOT}/include", "-o",
                        work / "lost-hello.so", ROOT / "tests/planted/lost-hello.c"], check=True)
        print(f"{'protocol':12}{'hunt: runs per CPU second':>26}{'study':>8}{'cost of the hunt':>18}")
        for name, gossip in PROTOCOLS.items():
            (work / "t.yaml").write_text(f"{TOPOLOGY}gossip: {gossip}\n")
            # A study of two runs measures the fixed cost of its analysis, which is subtracted.
            pairs = [(cpu_time(work, "hunt", "t.yaml", "--runs", str(args.runs)),
                      study_time(work, args.runs + 2) - study_time(work, 2)) for _ in range(args.repeats)]
            hunt, study = map(statistics.median, zip(*pairs))
            print(f"{name:12}{args.runs / hunt:26.0f}{args.runs / study:8.0f}{hunt / study:17.2f}x")
            slow |= name != "plugin" and args.runs / hunt < 200 and hunt > 1.5 * study
    return slow


if __name__ == "__main__":
    sys.exit(main())
