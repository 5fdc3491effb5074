#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure the gallery of published bugs (topo/gallery, docs/gallery.md). Run `make gallery` first.

`run` repeats each entry and its control with the written schedule. A run has reproduced its bug only if it
fails with the bug's symptom, and has passed only if all of its checks have. The exit status is 1 unless each
entry reproduces in 70% of its runs, and each control passes in all.

`hunt` removes the schedule, and hunts each entry, or each control, once per seed until the first finding.
The exit status is 1 if a hunt ends with an error, or if a control has a finding.

`retest` hunts each entry in virtual time, and runs its first finding as a regression test. The exit status
is 1 unless each test fails on the entry and passes on the control.
"""
import argparse
import json
import os
import re
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or ROOT / "gossipnet"
CONTROL = ["--set", "nodes.0.environment.FIXED=true"]
SEED_DISTANCE = 1_000_000  # a hunt uses consecutive seeds for its runs
PROGRESS_INTERVAL = 5  # seconds
INVALID = FINDINGS = 3  # the exit status of a run that passed with late timers, and of a hunt with findings

# The symptom of each entry: patterns that must all occur in its failed checks or its programs' output.
LOST = "^failed check: .*lost"
DEFECTS = {
    "badger-lost-table": ["file does not exist for table"],
    "etcd-early-ack": [LOST],
    "etcd-first-start": ["^panic: .*(invalid freelist page|failed to open database|self identifies as 0)"],
    "etcd-lease": ["^the lease of 2 s was revoked"],
    "etcd-no-voters": ["restarting local member.*commit-index.:0", "failed to publish local member"],
    "etcd-watch": ["^failed check: .*(duplicated|twice)", "restored mvcc store"],
    "nats-lost-stream": [LOST, r"RAFT \[\w+ - S-R3F-\w+\] Deleted"],
    "raft-pipeline": ["^failed check: .*converge", "failed to append to logs"],
    "redis-torn-log": ["Bad file format reading the append only file"],
    "seaweed-old-snapshot": ["^failed check: .*converge", "a snapshot shortens the list"],
    "seaweed-stuck-candidate": ["^failed check: .*converge", r"became candidate\n\Z"],
    "wal-sealed-tail": ["segment is sealed"],
}
TRADE_OFFS = {
    "dqlite-stale-read": ["^failed check: linearizable"],
    "etcd-lock": [LOST],
    "etcd-pre-vote": ["^failed check: .*needless", r"received a Msg\w+Resp message with higher term"],
    "etcd-serializable": ["^failed check: .*stale"],
    "galera-lazy-flush": [LOST],
    "memberlist-split": ["^failed check: .*agree"],
    "nats-lazy-sync": [LOST],
    "redis-empty-master": [LOST],
    "redis-sentinel": [LOST, r"\+switch-master"],
}
ENTRIES = DEFECTS | TRADE_OFFS
CHEAPEST = ["memberlist-split", "nats-lazy-sync", "redis-empty-master", "redis-sentinel", "redis-torn-log"]


def gossipnet(verb, name, control, seed, work, *options):
    """Return the exit status and the directory of the result, beside which the output is saved."""
    result = work / f"{name}{'-control' if control else ''}-{seed}"
    shutil.rmtree(result, ignore_errors=True)
    with result.with_suffix(".log").open("w") as log:
        status = subprocess.call([GN, verb, ROOT / f"topo/gallery/{name}.yaml", "--seed", str(seed),
                                  "-o", result, *(CONTROL if control else []), *options],
                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    return status, result


def complain(result):
    lines = result.with_suffix(".log").read_text(errors="replace").splitlines()
    reasons = [line for line in lines if line.lstrip().startswith("found:")] or lines[-3:]
    print(f"{result.name}:", *reasons, sep="\n  ", file=sys.stderr)


def has_symptom(name, result):
    if not (result / "run.db").exists():
        return False
    with closing(sqlite3.connect(result / "run.db")) as db:
        texts = [f"failed check: {title}"
                 for title, in db.execute("SELECT title FROM grade WHERE outcome = 'failed'")]
    texts += [path.read_text(errors="replace") for path in result.glob("nodes/*/output")]
    return all(any(re.search(pattern, text, re.MULTILINE) for text in texts) for pattern in ENTRIES[name])


def run_once(args, name, control, seed, work):
    status, result = gossipnet("run", name, control, seed, work, "--no-report", *args.time_options)
    if status != 0 and has_symptom(name, result):
        outcome = "reproduced"
    elif status == 0 or status == INVALID and has_passed(result):
        outcome = "passed"
    else:
        outcome = "other"
        complain(result)
    if outcome == ("passed" if control else "reproduced"):
        shutil.rmtree(result)
    return outcome


def has_passed(result):
    with closing(sqlite3.connect(result / "run.db")) as db:
        return not db.execute("SELECT 1 FROM grade WHERE outcome != 'passed'").fetchone()


def row(*cells):
    print("|", " | ".join(map(str, cells)), "|", flush=True)


def heading(*cells):
    row(*cells)
    print("|---" * len(cells) + "|")


def run(args, work):
    good = True
    heading("entry", "kind", "reproduced", "passed", "other", "control: reproduced", "passed", "other")
    with ThreadPoolExecutor(args.jobs) as pool:
        runs = {name: [[pool.submit(run_once, args, name, control, seed + 1, work)
                        for seed in range(args.runs)] for control in (False, True)] for name in args.entries}
        try:
            for name, sides in runs.items():
                entry, control = (Counter(future.result() for future in side) for side in sides)
                row(name, "defect" if name in DEFECTS else "trade-off",
                    *(side[outcome] for side in (entry, control)
                      for outcome in ("reproduced", "passed", "other")))
                good &= 10 * entry["reproduced"] >= 7 * args.runs and control["passed"] == args.runs
        finally:
            pool.shutdown(cancel_futures=True)
    return good


def describe(name, result, finding):
    saved = (result / finding["file"]).with_suffix("")
    symptom = "the symptom" if has_symptom(name, saved) else "another symptom"
    return (f"run {finding['run']}: {finding['property']} ({symptom if saved.is_dir() else 'no saved run'}); "
            f"{', '.join(finding['kinds']) or 'no fault'}; "
            f"{finding['failures']} of {finding['repeats']} repeats")


def seconds_after_search(result):
    """Return an upper bound on the time for shrinking and repeating, from the lines of progress."""
    lines = re.findall(r"^(\w+), .* (\d+):(\d+) left$", result.with_suffix(".log").read_text(), re.MULTILINE)
    left = [(phase, 60 * int(minutes) + int(seconds)) for phase, minutes, seconds in lines]
    return min((t for phase, t in left if phase == "hunting"), default=0) - left[-1][1] + PROGRESS_INTERVAL


def hunt_once(args, name, seed, work):
    start = time.monotonic()
    status, result = gossipnet("hunt", name, args.controls, seed * SEED_DISTANCE, work,
                               "--set", "schedule=[]", "--for", args.time, "--findings", "1",
                               *args.time_options)
    seconds = round(time.monotonic() - start)
    good = status == 0 or status == FINDINGS and not args.controls
    if not good:
        complain(result)
    if (result / "hunt.json").exists():
        summary = json.loads((result / "hunt.json").read_text())
        row(name, seed, status, seconds, seconds_after_search(result) if summary["findings"] else "",
            summary["runs"], summary["invalid"], len(summary["unconfirmed"]),
            " / ".join(describe(name, result, finding) for finding in summary["findings"]) or "none")
    return good


def hunt(args, work):
    heading("control" if args.controls else "entry", "seed", "status", "seconds", "after the sighting",
            "runs", "invalid", "unconfirmed", "found")
    with ThreadPoolExecutor(args.jobs) as pool:
        hunts = [pool.submit(hunt_once, args, name, seed, work)
                 for seed in args.seeds for name in args.entries]
        try:
            return all([future.result() for future in hunts])
        finally:
            pool.shutdown(cancel_futures=True)


def retest_once(finding, output, *options):
    """Return the exit status, and a cell with the verdict, the failed variations and the time."""
    shutil.rmtree(output, ignore_errors=True)
    start = time.monotonic()
    done = subprocess.run([GN, "retest", finding, "-o", output, *options], capture_output=True, text=True)
    output.with_suffix(".log").write_text(done.stderr + done.stdout)
    found = re.search(r"^this program failed in (\d+ of \d+).*^retest: (\w+)", done.stdout, re.M | re.S)
    text = f"{found[2].lower()}, {found[1]}" if found else "error"
    return done.returncode, f"{text}, {time.monotonic() - start:.0f} s"


def retest(args, work):
    good = True
    heading("entry", "finding", "broken version", "control")
    for name in args.entries:
        status, result = gossipnet("hunt", name, False, SEED_DISTANCE, work,
                                   "--set", "schedule=[]", "--findings", "1", "--virtual-time")
        if status != FINDINGS:
            complain(result)
            good = False
            continue
        finding = json.loads((result / "hunt.json").read_text())["findings"][0]
        saved = (result / finding["file"]).with_suffix("")
        statuses, cells = zip(retest_once(saved, work / f"{name}-broken"),
                              retest_once(saved, work / f"{name}-control", *CONTROL))
        row(name, describe(name, result, finding), *cells)
        good &= statuses == (FINDINGS, 0)
    return good


def seeds(text):
    return [int(seed) for seed in text.split(",")]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    runs, hunts = commands.add_parser("run"), commands.add_parser("hunt")
    runs.add_argument("--runs", type=int, default=10, help="of each entry and of each control (default: 10)")
    runs.add_argument("--jobs", type=int, default=4, help="runs at a time (default: 4)")
    hunts.add_argument("--seeds", type=seeds, default="1,2,3,4,5", help="default: %(default)s")
    hunts.add_argument("--for", dest="time", default="15m", help="the time of each hunt (default: 15m)")
    hunts.add_argument("--jobs", type=int, default=1, help="hunts at a time (default: 1)")
    hunts.add_argument("--controls", action="store_true", help="hunt the controls instead")
    retests = commands.add_parser("retest")
    retests.add_argument("entries", nargs="*", default=CHEAPEST, help="default: five cheap ones")
    for command in runs, hunts, retests:
        command.add_argument("--keep", type=Path, metavar="DIR", help="keep logs, hunts and unexpected runs")
    for command in runs, hunts:
        command.add_argument("entries", nargs="*", default=list(ENTRIES), help="default: all")
        command.add_argument("--virtual-time", dest="time_options", action="append_const", default=[],
                             const="--virtual-time")
    args = parser.parse_args()
    if unknown := set(args.entries) - set(ENTRIES):
        parser.error(f"the gallery has no entry {min(unknown)}")
    if not (ROOT / "build/gallery").is_dir():
        parser.error("run `make gallery` first")
    with tempfile.TemporaryDirectory() as temporary:
        work = args.keep or Path(temporary)
        work.mkdir(parents=True, exist_ok=True)
        return 0 if {"run": run, "hunt": hunt, "retest": retest}[args.command](args, work) else 1


if __name__ == "__main__":
    sys.exit(main())
