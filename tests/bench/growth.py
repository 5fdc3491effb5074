#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure how the CPU time and the peak memory of commands grow when their input is ten times as large.

Usage: growth.py [PATTERN]. The pattern selects inputs by name. Exit status 1 means that a ratio is above 15.
"""
import os
import subprocess
import sys
import tempfile

GN = os.environ.get("GN", os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../gossipnet"))
LIMIT = 15
REPEATS = int(os.environ.get("REPEATS", 3))
SHORTEST = 0.01  # seconds; below this time, the start of the process dominates


def lan(nodes, seconds, *lines):
    return "\n".join([f"duration: {seconds}s", "until: duration", "log: first",
                      f"nodes: [{{name: n, count: {nodes}}}, {{name: lan, kind: switch}}]",
                      "links: [{between: [n, lan], delay: 5ms}]", *lines, ""])


def nodes(n):
    return lan(n, 5, "events: [{at: 1s, from: n1}]")


def events(n):
    return lan(50, 45, f"events: [{{at: 1ms, from: random, repeat: {n}, every: {40000 // n}ms}}]",
               "schedule: [{at: 1ms, churn: n, every: 100ms, down_for: 100ms}]")


def churn(n):
    return lan(50, 5 + n // 10, "events: [{at: 1ms, from: random, repeat: 40, every: 100ms}]",
               "schedule: [{at: 1ms, churn: n, every: 100ms, down_for: 100ms}]")


def schedule(entry):
    return lambda n: lan(20, 2 + n // 400, "events: [{at: 1s, from: n1}]", "schedule:",
                         *(f"  - {{at: {1 + i}ms, {entry(i, n)}}}" for i in range(n)))


def routers(n):
    return "\n".join(["duration: 5s", "log: first", "events: [{at: 1s, from: a}]",
                      f"nodes: [{{name: r, count: {n}, kind: router}}, {{name: a}}, {{name: b}}]", "links:",
                      "  - {between: [a, r1]}", f"  - {{between: [b, r{n}]}}",
                      *(f"  - {{between: [r{i}, r{i // 2}]}}" for i in range(2, n + 1)), ""])


def campus(n):
    """A tree of n / 3 triangles of routers, each of which has a LAN with one host."""
    sites = range(1, n // 3 + 1)
    return "\n".join(["duration: 5s", "log: first", "routes: delay", "events: [{at: 1s, from: h1}]",
                      "gossip: {on: [h1, h2]}", "nodes:",
                      *(f"  - {{name: {name}, count: {len(sites)}, kind: {kind}}}" for name, kind in
                        zip("abcsh", ["router"] * 3 + ["switch", "host"])), "links:",
                      *(f"  - {{between: [{u}{i}, {v}{i}], delay: 1ms}}" for i in sites
                        for u, v in ("ab", "bc", "ca", "bs", "cs", "sh")),
                      *(f"  - {{between: [a{i}, b{i // 2}], delay: 5ms}}" for i in sites[1:]), ""])


def dot(n):
    return "graph {\n" + "".join(f'n{i} -- n{i // 2} [delay="5ms"];\n' for i in range(2, n + 1)) + "}\n"


RUN = {
    "validate": ["validate", "-q", "input"],
    "sim": ["sim", "input", "-o", "result", "--no-report"],
    "report": ["report", "-q", "result"],
    "export": ["export", "result", "-o", "exported"],
}
IMPORT = {"import": ["import", "input", "-o", "imported.yaml"]}
# Each input has a name, a smaller size, a function that writes it, and the commands that read it.
INPUTS = [
    ("nodes", 1000, nodes, RUN),
    ("events", 400, events, RUN),
    ("churn", 100, churn, RUN),
    ("overlapping set", 1000, schedule(lambda i, n: f"set: [n1, lan], delay: {i % 9}ms, for: {n}ms"), RUN),
    ("overlapping down", 1000, schedule(lambda i, n: f"down: [n{1 + i % 10}, lan], for: {n}ms"), RUN),
    ("overlapping partition", 1000, schedule(lambda i, n: f"partition: [[n{1 + i % 10}]], for: {n}ms"), RUN),
    ("overlapping kill", 1000, schedule(lambda i, n: f"kill: n{2 + i % 10}, for: {n}ms"), RUN),
    ("overlapping pause", 1000, schedule(lambda i, n: f"pause: n{2 + i % 10}, for: {n}ms"), RUN),
    ("pause", 1000, schedule(lambda i, n: f"pause: n{1 + i % 20}, for: 10ms"), RUN),
    ("router tree", 1000, routers, RUN),
    ("router campus", 1000, campus, RUN),
    ("DOT tree", 1000, dot, IMPORT),
]


def cost(arguments, directory):
    """Run gossipnet, and return its CPU seconds and its peak memory in MB, at least that of Python."""
    with tempfile.TemporaryFile() as errors:
        child = subprocess.Popen([GN, *arguments], cwd=directory, stdout=subprocess.DEVNULL, stderr=errors,
                                 env={**os.environ, "GOSSIPNET_CACHE_SIZE": "0"})
        _, status, usage = os.wait4(child.pid, 0)
        if status:
            errors.seek(0)
            sys.exit(f"gossipnet {' '.join(arguments)} failed: {errors.read(1000).decode()}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def measure(text, commands):
    """Return the lowest cost of each command over several repetitions."""
    costs = {name: [] for name in commands}
    for _ in range(REPEATS):
        with tempfile.TemporaryDirectory() as directory:
            with open(f"{directory}/input", "w", encoding="utf-8") as file:
                file.write(text)
            for name, arguments in commands.items():
                costs[name].append(cost(arguments, directory))
    return {name: min(values) for name, values in costs.items()}


def main():
    worst = 0
    print(f"{'input':28}{'command':10}   CPU s  at 10x  ratio     MB  at 10x  ratio")
    for name, size, write, commands in INPUTS:
        if "".join(sys.argv[1:]) not in name:
            continue
        small, large = measure(write(size), commands), measure(write(10 * size), commands)
        for command in commands:
            (time, memory), (time10, memory10) = small[command], large[command]
            ratios = time10 / max(time, SHORTEST), memory10 / memory
            worst = max(worst, *ratios)
            print(f"{f'{name}, {size}':28}{command:10}{time:8.2f}{time10:8.2f}{ratios[0]:7.1f}"
                  f"{memory:7.0f}{memory10:8.0f}{ratios[1]:7.1f}", flush=True)
    return worst > LIMIT


sys.exit(main())
