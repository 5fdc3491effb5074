#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Simulate a published GossipSub experiment, and print the results beside the published figures.

The source is Vac Research, "Scaling libp2p GossipSub for Large Messages", 12 Aug 2025, scenario 2, v1.2: 1500
nodes of nim-libp2p in Shadow. Ten nodes publish one message each, 10 s apart, after two messages that warm up
TCP. The figures are read off the article's plots. topo/blobs.yaml has the network and the parameters.

Each part is a variant of the scenario. The first is the default; the others show the causes of differences:

  plain    blobs.yaml as it is: Linux's TCP, tail-drop queues, and five dials per node.
  dials    Eleven dials per node. The article gives no number; its author's script of 1 Sep 2025, in
           vacp2p/dst-libp2p-test-node, dials eleven. Only peers outside the mesh cause IWANT.
  warm     No slow start after a pause. Shadow's TCP keeps the window of the previous message.
  yamux    At most 256000 bytes in flight per stream, which is the window of nim-libp2p's multiplexer.
  half     At most 128000 bytes in flight. The multiplexer renews its window when half of it is used, so
           its real limit lies between this part and the previous one.
  reno     Shadow's congestion control.
  codel    Shadow's queues: no limit, and CoDel with a target of 10 ms on the downlink. This part is slow.

Join parts with + to combine them, as in dials+reno. The time to the last node and the duplicates must be
within 25 % of the published ones; otherwise the exit status is 1. The published bytes include the headers of
TCP and IP, and ours do not. The IWANTs, the bytes and the size of the mesh are means over all messages,
including those of the warm-up.
"""
import argparse
import contextlib
import os
import resource
import sqlite3
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN", str(TOP / "gossipnet"))
NODES, MESSAGES, WARM_UP, BOUND = 1500, 10, 2, 0.25
COLUMNS = ("last node, s", "duplicates", "IWANTs", "total GB")
BOUNDED = COLUMNS[:2]
PUBLISHED = {200: (0.9, 4.5, 0.1, 17), 600: (3.1, 4.7, 0.9, 53), 1000: (5.8, 5.6, 1.5, 104),
             1800: (12.6, 7.2, 3.1, 238)}


def of_classes(key, value):
    return {f"nodes.node.classes.{i}.{key}": value for i in range(5)}


PARTS = {
    "plain": {},
    "dials": {"gossip.degree": 11},
    "warm": {"sysctl": "net.ipv4.tcp_slow_start_after_idle=0"},
    "yamux": {"sysctl": "net.ipv4.tcp_wmem=4096 16384 256000"},
    "half": {"sysctl": "net.ipv4.tcp_wmem=4096 16384 128000"},
    "reno": {"gossip.congestion_control": "reno"},
    "codel": of_classes("limit", 1000000) | of_classes("down.queue.kind", "codel")
    | of_classes("down.queue.target", "10ms"),
}


def measure(db, events):
    """Return the values of COLUMNS, and the mean size of the mesh."""
    rows = db.execute("SELECT sum(first), max(arrival.t_ns * first) - event.t_ns, sum(NOT first) FROM arrival"
                      " JOIN event ON id = event GROUP BY id ORDER BY id").fetchall()[WARM_UP:]
    if any(informed != NODES for informed, _, _ in rows):
        sys.exit(f"a message missed some nodes: {[row[0] for row in rows]} of {NODES} were informed")
    sent = dict(db.execute("SELECT kind, sum(sent) FROM message_stat GROUP BY kind"))
    (total,), = db.execute("SELECT sum(sent_bytes) FROM message_stat")
    return (statistics.mean(row[1] for row in rows) / 1e9, statistics.mean(row[2] for row in rows) / NODES,
            sent["iwant"] / NODES / events, total / events * MESSAGES / 1e9,
            sent["idontwant"] / NODES / events + 1)  # IDONTWANT goes to the mesh, except to the sender


def simulate(settings, kilobytes, messages, seed):
    events = WARM_UP + messages
    settings = settings | {"events.0.size": 1000 * kilobytes, "events.0.repeat": events, "until": "duration",
                           "duration": f"{15 + 10 * events}s"}
    options = [word for key, value in settings.items() for word in ("--set", f"{key}={value}")]
    with tempfile.TemporaryDirectory() as directory:
        done = subprocess.run([GN, "sim", TOP / "topo/blobs.yaml", "--seed", str(seed), "-q", "--no-report",
                               "-o", f"{directory}/out", *options], capture_output=True, text=True,
                              env=os.environ | {"GOSSIPNET_CACHE_SIZE": "0"})
        if done.returncode:
            sys.exit(done.stderr)
        with contextlib.closing(sqlite3.connect(f"{directory}/out/run.db")) as db:
            return measure(db, events)


def cpu_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def compare(part, arguments):
    """Print the table of one part. Return whether all its figures are within the bound."""
    pairs = [pair for name in part.split("+") for pair in PARTS[name].items()]
    sysctls = [value for key, value in pairs if key == "sysctl"]
    settings = {key: value for key, value in pairs if key != "sysctl"}
    settings |= {f"nodes.node.sysctl.{i}": value for i, value in enumerate(sysctls)}
    good = True
    print(f"# {part}: means of {arguments.seeds} seeds, the published figures and the differences")
    print(f"{'kB':>10}{''.join(f'{column:>24}' for column in COLUMNS)}   mesh  CPU, s", flush=True)
    for kilobytes in arguments.sizes:
        began = cpu_seconds()
        with ThreadPoolExecutor(arguments.jobs) as pool:
            runs = pool.map(lambda seed: simulate(settings, kilobytes, arguments.messages, seed),
                            range(1, arguments.seeds + 1))
            *means, mesh = map(statistics.mean, zip(*runs))
        figures = list(zip(COLUMNS, means, PUBLISHED[kilobytes]))
        ok = all(abs(ours / theirs - 1) <= BOUND for column, ours, theirs in figures if column in BOUNDED)
        cells = "".join(f"{ours:11.2f}{theirs:6}{ours / theirs - 1:+7.0%}" for _, ours, theirs in figures)
        print(f"{'ok' if ok else 'FAIL':4}{kilobytes:6}{cells}{mesh:7.1f}{cpu_seconds() - began:8.0f}",
              flush=True)
        good &= ok
    return good


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", default=["plain"])
    parser.add_argument("--seeds", type=int, default=30, metavar="N", help="runs per size (default: 30)")
    parser.add_argument("--messages", type=int, default=MESSAGES, metavar="N",
                        help=f"measured messages per run (default: {MESSAGES})")
    parser.add_argument("--sizes", type=int, nargs="+", choices=PUBLISHED, default=list(PUBLISHED),
                        help="sizes in kB (default: all)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), metavar="N",
                        help="simultaneous runs (default: one per CPU)")
    arguments = parser.parse_args()
    if min(arguments.seeds, arguments.messages, arguments.jobs) < 1:
        parser.error("--seeds, --messages and --jobs must be at least 1")
    for name in "+".join(arguments.parts).split("+"):
        if name not in PARTS:
            parser.error(f"{name}: expected one of {', '.join(PARTS)}")
    return not all([compare(part, arguments) for part in arguments.parts])


if __name__ == "__main__":
    sys.exit(main())
