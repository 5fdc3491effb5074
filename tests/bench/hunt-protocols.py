#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Hunt each built-in protocol in the simulator, and compare the findings with its documented limits.

A finding hides all later failures that contain the same kinds of fault. Each protocol with a limit is
therefore hunted again, with a twentieth of the runs, under conditions in which it must lose no event.

The exit status is 1 if a finding is not a documented limit, or if a hunt fails.
"""
import argparse
import json
import os
import resource
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or ROOT / "gossipnet"
FINDINGS = 3  # the exit status of a hunt with findings
NARROW_SHARE = 20
ROW = "{:26}{:>8}{:>10}{:>10}".format
INFORMED = "every event reaches every live node"

TOPOLOGY = """\
duration: 10s
nodes: [{name: n, count: 8}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 1ms}]
events: [{at: 3s, from: random, repeat: 3, every: 1537ms}]
"""
PROTOCOLS = ["push", "pull", "push-pull", "power-law", "tree", "memberlist", "swim", "plumtree", "flood",
             "gossipsub", "median-counter", "haeupler-malkhi"]
SETTINGS = {"memberlist": ["gossip.membership=true"]}

NO_FAULT = {"no fault"}
RESTARTS = {"kill", "leave"}
LOSSES = {"partition", "cut", "one-way", "down", "flap", "loss", "drop-next"}
DELAYS = {"pause", "delay", "reorder", "rate"}

# The kinds of fault after which a protocol may lose an event; see PROTOCOLS in gossipnet-gossip(5).
LIMITS = {
    "plumtree": RESTARTS,
    "flood": RESTARTS | LOSSES,
    "gossipsub": RESTARTS | LOSSES | DELAYS | {"reset-connections"},
    "median-counter": NO_FAULT | RESTARTS | LOSSES | DELAYS,
    "haeupler-malkhi": NO_FAULT | RESTARTS | LOSSES | DELAYS,
}
# In these protocols, nobody contacts a member again that is believed to have left.
FORGET_DEPARTED = {"memberlist", "swim"}
# The settings under which these protocols must have no finding.
NARROWED = {
    "memberlist": ["hunt.except=leave"],
    "swim": ["hunt.except=leave"],
    "plumtree": ["hunt.except=[kill, leave]"],
    "flood": ["hunt.kinds=[pause, delay, reorder, duplicate, rate]"],
    "gossipsub": ["hunt.except=[kill, leave, drop-next]", "gossip.gossip_windows=60",
                  "gossip.cache_windows=62"],
    "median-counter": ["gossip.counter_max=100"],
    # Only two members are certain to form one cluster.
    "haeupler-malkhi": ["nodes.n.count=2", "gossip.c=0.1", "hunt.after=2s", "hunt.except=[kill, leave]"],
}


def cpu_time():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def gossipnet(work, *args):
    return subprocess.run([GN, *map(str, args)], cwd=work, text=True, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def shape(finding):
    return set(finding["kinds"]) or NO_FAULT


def is_limit(protocol, finding, file):
    if protocol in FORGET_DEPARTED:
        return "leave" in shape(finding) and "departed" in gossipnet(file.parent, "sim", file).stdout
    return finding["property"] == INFORMED and shape(finding) <= LIMITS.get(protocol, set())


def hunt(args, work, protocol, narrowed):
    """Print the result of one hunt, and yield its problems."""
    name = f"{protocol}-narrowed" if narrowed else protocol
    runs = max(args.runs // NARROW_SHARE, 100) if narrowed else args.runs
    settings = [f"gossip.protocol={protocol}", *SETTINGS.get(protocol, [])]
    settings += NARROWED[protocol] if narrowed else []
    options = [word for setting in settings for word in ("--set", setting)]
    options += ["--cores", args.cores] if args.cores else []
    before = cpu_time()
    done = gossipnet(work, "hunt", "cluster.yaml", "--runs", runs, "--fresh", "-o", name, *options)
    if done.returncode not in (0, FINDINGS):
        yield f"{name}: the hunt ended with status {done.returncode}:\n{done.stdout}"
        return
    result = json.loads((work / name / "hunt.json").read_text())
    print(ROW(name, result["runs"], f"{cpu_time() - before:.1f}", len(result["findings"])), flush=True)
    if result["runs"] < runs:
        yield f"{name}: the hunt ended after {result['runs']} of {runs} runs"
    for finding in result["findings"]:
        file = work / name / finding["file"]
        kinds = " + ".join(sorted(shape(finding)))
        print(f"    {finding['property']}: {kinds} (run {finding['run']})", flush=True)
        if narrowed or not is_limit(protocol, finding, file):
            yield f"{name}: this finding is not a documented limit:\n{file.read_text()}"


def measure(args, work):
    print(ROW("hunt", "runs", "CPU (s)", "findings"), flush=True)
    for protocol in args.only or PROTOCOLS:
        yield from hunt(args, work, protocol, narrowed=False)
        if protocol in NARROWED:
            yield from hunt(args, work, protocol, narrowed=True)
    print(f"{cpu_time():.0f} s of CPU time in total")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--runs", type=int, default=100_000, help="runs per protocol; default: %(default)s")
    parser.add_argument("--only", nargs="+", choices=PROTOCOLS, metavar="PROTOCOL", help=", ".join(PROTOCOLS))
    parser.add_argument("--cores", type=int, help="passed to each hunt")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="work in this directory, and keep the hunts")
    return parser.parse_args()


def main():
    args = parse_arguments()
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(args.keep or temporary).resolve()
        work.mkdir(parents=True, exist_ok=True)
        (work / "cluster.yaml").write_text(TOPOLOGY)
        problems = list(measure(args, work))
    for problem in problems:
        print(problem, file=sys.stderr)
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
