# SPDX-License-Identifier: MIT
"""Tests of many random schedules: -n how many, -s from which seed, --live instead of simulated."""
import argparse
import os
import tempfile
from concurrent.futures import ThreadPoolExecutor


def run(description, try_one, holds, at_once=1):
    """try_one(program, seed, live, folder) says what is wrong, or nothing; @holds: what is proved;
    @at_once: so many live runs side by side, where their times do not matter."""
    options = argparse.ArgumentParser(description=description)
    options.add_argument("-n", type=int, default=100)
    options.add_argument("-s", type=int, default=1)
    options.add_argument("--live", action="store_true")
    o = options.parse_args()
    program = os.environ.get("GN", os.path.join(os.path.dirname(os.path.abspath(__file__)), "../gossipnet"))
    bad = 0
    seeds = range(o.s, o.s + o.n)
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(at_once if o.live else 1) as pool:
        for seed, wrong in zip(seeds, pool.map(lambda s: try_one(program, s, o.live, folder), seeds)):
            if wrong:
                bad += 1
                print(f"not ok - schedule {seed}: {wrong}")
    if not bad:
        print(f"ok - {o.n} random schedules, {'live' if o.live else 'simulated'}: {holds}")
    return bad > 0
