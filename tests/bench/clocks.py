#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure how exactly clock faults reach programs in seven languages, as an ordinary user.

Each probe in clocks/ prints its wall clock, its monotonic clock and its time for 1000 readings, all in ns,
and then waits for a second. The lines are compared with the times at which gossipnet received them. Each
probe runs on the host, and in a container behind gosu, with the machine's programs as bind mounts.
Run this as root, after `make deps-bench`. It takes about two minutes.
"""
import os
import re
import shutil
import sqlite3
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
STEP, DRIFTS = 100, (100, -30)
BUILDS = ("go build -o go probe.go", "cc -O2 -static -pthread -o static probe.c",
          "musl-gcc -O2 -static -o musl-static probe.c", "musl-gcc -O2 -o musl probe.c",
          "cc -O2 -DDLSYM -o dlsym probe.c", "rustc -O -o rust probe.rs", "javac Probe.java",
          "erlc probe.erl")
PROBES = {**{name: f"./{name}" for name in ("go", "static", "musl-static", "musl", "dlsym", "rust")},
          "python": "/usr/bin/python3 probe.py", "erlang": "/usr/bin/erl -noshell -s probe main",
          "java": "/usr/bin/java -Xshare:auto -XX:-UsePerfData Probe"}
READY = "ready: {output: ., timeout: 60s}"


def run(work, nodes, schedule, duration):
    """Return the lines of each node with their times, and the time of the first clock fault."""
    (work / "t.yaml").write_text("\n".join([f"duration: {duration}s", "network: {delay: 1ms}", "nodes:",
                                            *(f"  - {{{n}}}" for n in nodes), f"schedule: [{schedule}]", ""]))
    subprocess.run(["bash", "-c", f'. "{TOP}/tests/lib.sh"; cd "{work}" && as_user 65536 "$@"', __file__,
                    "gossipnet", "run", "t.yaml", "-q", "--no-report", "-o", "result"],
                   env={"GN": str(TOP / "gossipnet"), **os.environ}, check=False)
    db, lines = sqlite3.connect(work / "result/run.db"), {}
    for name, t, line in db.execute("SELECT name, t_ns / 1e9, line FROM output JOIN node ON id = node"):
        if re.fullmatch(r"[-0-9 ]+|granted|expired", line):
            lines.setdefault(name, []).append((t, *line.split()))
    (start,) = db.execute("SELECT min(t_ns) / 1e9 FROM action WHERE what = 'clock'").fetchone()
    db.close()
    shutil.rmtree(work / "result")
    return lines, start


def node(work, name, command, in_container):
    if not in_container:
        return f"name: {name}, command: exec {command}, folder: {work}, {READY}"
    paths = ("/usr", "/lib", "/lib64", "/etc/alternatives", *Path("/etc").glob("java-*"), work)
    mounts = ", ".join(f"'{path}:{path}:ro'" for path in paths)
    return (f"name: {name}, image: 'docker-archive:{work}/image.tar', working_dir: {work}, {READY}, "
            f"volumes: [{mounts}], command: [/usr/sbin/gosu, '1000', {', '.join(command.split())}]")


def errors(lines, start, drift):
    """Return the relative errors of the step, of the monotonic clock's rate, and of the waits."""
    rate = 1 + drift / 100
    rows = [(t, int(wall) / 1e9, int(monotonic) / 1e9) for t, wall, monotonic, _ in lines]
    before, after = [r for r in rows if r[0] < start - 0.01], [r for r in rows if r[0] > start + 0.01]
    step = (statistics.median(wall - t - (t - start) * (rate - 1) for t, wall, _ in after)
            - statistics.median(wall - t for t, wall, _ in before))
    pairs = list(zip(after, after[1:]))
    return (step / STEP - 1, statistics.median((b[2] - a[2]) / (b[0] - a[0]) for a, b in pairs) / rate - 1,
            statistics.median(b[0] - a[0] for a, b in pairs) * rate - 1)


def cost(work, name):
    """Return the time of a reading in ns: without clock faults, and during a step with a tiny drift."""
    nodes = [node(work, n, PROBES[name], False).replace(READY, f"start: {start}ms")
             for n, start in (("plain", 0), ("faulty", 1000))]
    lines, _ = run(work, nodes, "{clock: +1h, drift: 0.01%, node: faulty}", 2.5)
    return [int(lines[n][0][3]) / 1000 for n in ("plain", "faulty")]


def main(work):
    shutil.copytree(TOP / "tests/bench/clocks", work, dirs_exist_ok=True)
    work.chmod(0o777)
    for command in (*BUILDS, f"{TOP}/tests/tools/make-image.py image.tar"):
        subprocess.run(command.split(), cwd=work, check=True, stdout=subprocess.DEVNULL)
    worst = 0
    for place in "host", "container":
        for drift in DRIFTS:
            print(f"{place}, step {STEP} s, drift {drift} %: errors of the step, the rate and a wait of 1 s")
            entry = f"{{at: 2s, clock: +{STEP}s, drift: {drift}%, node: [{', '.join(PROBES)}]}}"
            lines, start = run(work, [node(work, *p, place != "host") for p in PROBES.items()], entry, 11)
            for name in PROBES:
                found = errors(lines[name], start, drift)
                worst = max(worst, *map(abs, found))
                print(f"  {name:12}", *(f"{e * 100:7.3f} %" for e in found), flush=True)
    steps = {"ahead": 3, "behind": -2}
    lines, _ = run(work, [node(work, name, "./go lease", False) + ", expect: exit 0" for name in steps],
                   ", ".join(f"{{at: 1s, clock: {step}s, node: {name}}}" for name, step in steps.items()), 9)
    for name, step in steps.items():
        length = lines[name][1][0] - lines[name][0][0]
        worst = max(worst, abs(length / (6 - step) - 1))
        print(f"a lease of 6 s in Go with a step of {step:+} s lasts {length:.3f} s")
    ratios = []
    for name in PROBES:
        plain, faulty = cost(work, name)
        ratios.append(faulty / plain)
        print(f"a reading, {name:12} {plain:5.1f} ns, with a fault {faulty:5.1f} ns: {ratios[-1]:.2f}")
    return worst > 0.01 or max(ratios) > 1.5


with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
    sys.exit(main(Path(directory)))
