#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare the simulator's model of TCP with the kernel's TCP, on the same topologies.

"pairs" measures the time from sending a message on a new stream to the arrival of its last byte, over a link
of 50 Mbit/s with 0 and 1 % loss in each direction. One run holds many independent links. Their senders form a
chain along which the event is flooded, so that only a few of them transmit at a time. Under loss, the
times of 1 MB vary so much that the median of 400 links has a standard error of about 7 %, so several runs are
pooled.

"uplink" measures when each of eight receivers behind one uplink has its copy. With an eighth of the rate
each, all finish when the uplink has carried the eight copies. TCP is not exactly that fair: the first streams
meet a shorter queue, leave slow start a round trip later, and keep their larger windows.

The exit status is 1 if a live and a simulated median differ by more than 10 %, if the times of the k-th
receiver behind the uplink do so for any k, or if the share of any receiver is not between 1/9 and 1/6.
"""
import argparse
import json
import os
import sqlite3
import statistics
import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path

GN = os.environ.get("GN") or Path(__file__).resolve().parents[2] / "gossipnet"
TOLERANCE = 0.1
GOODPUT = 1448 / 1514  # of an Ethernet frame with TCP timestamps
LINKS_PER_SENDER = 8
UPLINK_RATE, UPLINK_SIZE = 20e6, 2_000_000
SHARE_MIN, SHARE_MAX = 1 / 9, 1 / 6


def flood(args, nodes, links, size):
    gossip = {"protocol": "flood", "overlay": "neighbours"}
    if args.congestion_control:
        gossip["congestion_control"] = args.congestion_control
    return {"nodes": nodes, "links": links, "gossip": gossip, "until": "informed", "duration": "120s",
            "events": [{"at": "100ms", "from": "s0", "size": size}]}


def pairs(args, size, loss):
    n = args.pairs if loss else 2 * LINKS_PER_SENDER
    senders = [f"s{i}" for i in range(-(-n // LINKS_PER_SENDER))]
    links = [{"between": pair, "delay": "10ms" if loss else "60ms", "rate": "200mbit"}
             for pair in zip(senders, senders[1:])]
    links += [{"between": [senders[i // LINKS_PER_SENDER], f"r{i}"], "delay": args.delay, "rate": "50mbit",
               "loss": f"{loss}%"} for i in range(n)]
    return flood(args, [{"name": name} for name in senders + [f"r{i}" for i in range(n)]], links, size)


def uplink(args):
    """Return a topology in which the sender is the only peer of the receivers."""
    receivers = [f"r{i}" for i in range(8)]
    links = [{"between": ["s0", "switch"], "rate": f"{UPLINK_RATE / 1e6:.0f}mbit"}]
    links += [{"between": ["switch", name], "delay": args.delay} for name in receivers]
    nodes = [{"name": name} for name in ["s0"] + receivers] + [{"name": "switch", "kind": "switch"}]
    topology = flood(args, nodes, links, UPLINK_SIZE)
    (args.work / "star").write_text("".join(f"s0 {name}\n" for name in receivers))
    topology["gossip"].update(overlay="file", file="star")
    return topology


def completion_times(args, command, seed, directory):
    """Return the receivers' sorted completion times in ms, and the run's verdict."""
    result = Path(directory, f"{command}-{seed}")
    options = ["--kernel", args.kernel] if command == "run" else []
    done = subprocess.run([GN, command, args.work / "topology.yaml", "-q", "--no-report", "-o", result,
                           "--seed", str(seed), *options], stderr=subprocess.PIPE, text=True, check=False)
    if done.returncode not in (0, 3):
        sys.exit(done.stderr)
    with closing(sqlite3.connect(result / "run.db")) as db:
        times = [ms for ms, in db.execute("SELECT (t_ns - sent_ns) / 1e6 FROM arrival JOIN node ON id = node "
                                          "WHERE first AND name LIKE 'r%' ORDER BY 1")]
        return times, dict(db.execute("SELECT key, value FROM meta")).get("verdict", "")


def pooled(args, command, runs):
    """Return the times of several runs together, and their worst verdict."""
    with tempfile.TemporaryDirectory(dir=args.work) as directory:
        results = [completion_times(args, command, seed, directory) for seed in range(1, runs + 1)]
    return (sorted(t for times, _ in results for t in times),
            max((verdict for _, verdict in results), key=["", "valid", "suspect", "invalid"].index))


def measure(args, name, topology, is_random):
    """Return the live and the simulated times, and the verdict. --keep saves and reuses live results."""
    (args.work / "topology.yaml").write_text(json.dumps(topology))
    kept = args.keep and args.keep / f"{name}.json"
    if kept and kept.exists():
        live, verdict = json.loads(kept.read_text())
    else:
        live, verdict = pooled(args, "run", args.runs if is_random else 1)
    if kept:
        kept.write_text(json.dumps([live, verdict]))
    return live, [] if args.live_only else pooled(args, "sim", args.seeds if is_random else 1)[0], verdict


def quartiles(times):
    return " ".join(f"{q:6.0f}" for q in statistics.quantiles(times)) if times else " " * 20


def compare(label, live, simulated, verdict):
    """Print one row. Return whether the medians agree."""
    error = statistics.median(simulated) / statistics.median(live) - 1 if simulated else 0
    shown = f"{100 * error:+.1f} %" if simulated else ""
    print(f"{label:18} {len(live):5}  {quartiles(live)}  {quartiles(simulated)}  {shown:>8}  {verdict}",
          flush=True)
    return abs(error) <= TOLERANCE


def compare_uplink(args):
    live, simulated, verdict = measure(args, "uplink", uplink(args), False)
    agrees = compare("uplink, 8 x 2 MB", live, simulated, verdict)
    alone = 8 * UPLINK_SIZE / (UPLINK_RATE * GOODPUT) * 1e3
    for name, times in ("live", live), ("simulated", simulated):
        if times:
            print(f"  shares of the uplink, {name}:", *(f"1/{ms / alone:.1f}" for ms in times))
            agrees &= len(times) == 8 and all(SHARE_MIN <= alone / ms <= SHARE_MAX for ms in times)
    errors = [ms / live_ms - 1 for ms, live_ms in zip(simulated, live)]
    if errors:
        print(f"  largest difference for one receiver: {100 * max(errors, key=abs):+.1f} %")
    return agrees and all(abs(error) <= TOLERANCE for error in errors)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", help="pairs or uplink; default: both")
    parser.add_argument("--sizes", nargs="+", type=int, default=[10, 100, 1000], help="kB")
    parser.add_argument("--losses", nargs="+", type=float, default=[0, 1], help="percent")
    parser.add_argument("--delay", default="50ms", help="in each direction")
    parser.add_argument("--pairs", type=int, default=400, help="number of links in a run with loss")
    parser.add_argument("--runs", type=int, default=5, help="number of live runs with loss")
    parser.add_argument("--seeds", type=int, default=10, help="number of simulations with loss")
    parser.add_argument("--congestion-control", choices=["cubic", "reno"])
    parser.add_argument("--kernel", default="auto", help="as for gossipnet run")
    parser.add_argument("--live-only", action="store_true")
    parser.add_argument("--keep", type=Path, metavar="DIR",
                        help="save the live times in DIR, and reuse those that it has")
    args = parser.parse_args()
    if set(args.parts) - {"pairs", "uplink"}:
        parser.error("the parts are pairs and uplink")
    if args.keep:
        args.keep.mkdir(parents=True, exist_ok=True)
    agrees = True
    print(f"{'':18} {'links':>5}  {'live quartiles, ms':>20}  {'simulated':>20}  {'medians':>8}  verdict")
    with tempfile.TemporaryDirectory() as work:
        args.work = Path(work)
        for loss in args.losses if args.parts != ["uplink"] else []:
            for kb in args.sizes:
                times = measure(args, f"{kb}kB-{loss:g}", pairs(args, 1000 * kb, loss), loss > 0)
                agrees &= compare(f"{kb} kB, {loss:g} % loss", *times)
        if args.parts != ["pairs"]:
            agrees &= compare_uplink(args)
    return 0 if agrees else 1


sys.exit(main())
