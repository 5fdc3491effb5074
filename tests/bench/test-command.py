#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure what `gossipnet run -- COMMAND` adds to a test suite, and check that SIGKILL leaves nothing.

Start it as root. It runs topo/compose/postgres as an ordinary user, and fails if a median misses its target.
"""
import collections
import json
import os
import pathlib
import sqlite3
import statistics
import subprocess
import sys
import time

RUN = "gossipnet run compose.yaml --regions frankfurt,tokyo --free-ports -q -o".split()
FAULTS = ["fault partition tokyo", "fault heal", "set frankfurt-tokyo delay=100ms", "fault pause replica",
          "fault resume replica", "fault kill replica", "fault restart replica"]
SUITE = """
import json, subprocess, sys, time
times = {"began": time.monotonic()}
for words in sys.argv[1:]:
    before = time.monotonic()
    subprocess.run(["gossipnet", *words.split(), "-q"], check=True)
    times[words] = time.monotonic() - before
subprocess.run("gossipnet await ready -q".split(), check=True)
print(json.dumps({**times, "ended": time.monotonic()}))
"""


def measure(name):
    began = time.monotonic()
    times = json.loads(subprocess.check_output([*RUN, name, "--", sys.executable, "-c", SUITE, *FAULTS]))
    end = time.monotonic() - times.pop("ended")
    servers, = sqlite3.connect(f"{name}/run.db").execute(
        "SELECT sum(iif(key = 'ready_ns', value, -value)) / 1e9 FROM node_stat"
        " WHERE key IN ('started_ns', 'ready_ns')").fetchone()
    start = times.pop("began") - began - servers
    return {"PostgreSQL's own start": servers, "start": start, "end": end, "start and end": start + end,
            **times}


def processes():
    """Return the parent of each process that is not a zombie."""
    rows = map(str.split, subprocess.check_output(["ps", "-eo", "pid=,ppid=,stat="], text=True).splitlines())
    return {int(pid): int(parent) for pid, parent, state in rows if state[0] != "Z"}


def left_after_kill(victim):
    run = subprocess.Popen([*RUN, victim, "--", "sh", "-c", "(setsid sleep 60 &); echo $$; sleep 60"],
                           stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    command, family = int(run.stdout.readline()), [run.pid]
    parents = processes()
    for pid in family:
        family += [child for child in parents if parents[child] == pid]
    os.kill(command if victim == "command" else run.pid, 9)
    run.wait()
    deadline = time.monotonic() + 10
    while (left := processes().keys() & family) and time.monotonic() < deadline:
        time.sleep(0.05)
    print(f"kill -9 {victim}: {len(left)} of {len(family)} processes are left")
    return bool(left)


def main():
    samples, failed = collections.defaultdict(list), False
    for i in range(5):
        for name, seconds in measure(f"run{i}").items():
            samples[name].append(1000 * seconds)
    for name, values in samples.items():
        median = statistics.median(values)
        missed = median > 50 if name in FAULTS else name == "start and end" and median > 1000
        print(f"{name:32} median {median:7.1f} ms, at most {max(values):7.1f} ms{' MISSED' * missed}")
        failed |= missed
    return failed | left_after_kill("command") | left_after_kill("gossipnet")


if sys.argv[0] == "-c":
    sys.exit(main())
own = pathlib.Path(__file__).resolve()  # the ordinary user may be unable to read this file
sys.exit(subprocess.call([own.parents[1] / "net/test-suites.sh", "--then", sys.executable, "-c",
                          own.read_text()]))
