#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure the CPU time and the peak memory of simulating topo/blobs.yaml: GossipSub with messages of 1 MB.

Usage: stream-speed.py [NODES ...]. The default is 1500 and 15000 nodes. Exit status 1 means that the first
size is not twice as fast as real time in 1 GiB, or that a larger one costs over 1.5 times as much per node.
"""
import os
import sqlite3
import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN", TOP / "gossipnet")


def measure(nodes):
    """Return the simulated seconds, the CPU seconds, the peak MiB and the GB that the members sent."""
    with tempfile.TemporaryDirectory() as work:
        child = subprocess.Popen([GN, "sim", TOP / "topo/blobs.yaml", "-q", "--fresh", "--no-report", "-o",
                                  f"{work}/result", "--set", f"nodes.node.count={nodes}",
                                  "--set", "until=informed"],
                                 env=os.environ | {"GOSSIPNET_CACHE_SIZE": "0"})
        _, status, usage = os.wait4(child.pid, 0)
        if status:
            sys.exit(f"the simulation of {nodes} nodes failed")
        with closing(sqlite3.connect(f"{work}/result/run.db")) as db:
            meta = dict(db.execute("SELECT key, value FROM meta"))
    return (int(meta["ended_ns"]) / 1e9, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024,
            int(meta["bytes"]) / 1e9)


def main():
    sizes = [int(word) for word in sys.argv[1:]] or [1500, 15000]
    first, is_fast = None, True
    print("  nodes  simulated, s  CPU, s  x real time  peak MiB  sent GB  x CPU of the first")
    for nodes in sizes:
        simulated, cpu, mib, gb = measure(nodes)
        if not first:
            first, is_fast = cpu, simulated >= 2 * cpu and mib <= 1024
        is_fast &= cpu / first <= 1.5 * nodes / sizes[0]
        print(f"{nodes:7} {simulated:13.1f} {cpu:7.2f} {simulated / cpu:12.1f} {mib:9.0f} {gb:8.1f} "
              f"{cpu / first:19.1f}", flush=True)
    return 0 if is_fast else 1


sys.exit(main())
