#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare the delays that gossipnet estimates between cities with measured round-trip times.

The table is a CSV matrix of round-trip times in ms whose row and column names are cities. The script also
fits the model's two constants, with and without each city, and a model of plain great circles.
"""
import argparse
import csv
import itertools
import math
import os
import statistics
import subprocess
import tempfile
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN") or TOP / "gossipnet"


def measured(path):
    """Return the mean of both directions by pair of cities."""
    with open(path) as file:
        (_, *names), *rows = csv.reader(line for line in file if not line.startswith("#"))
    ms = {(row[0], name): float(value) for row in rows for name, value in zip(names, row[1:])}
    return {(a, b): (ms[a, b] + ms[b, a]) / 2 for a, b in itertools.combinations(names, 2)}


def estimated(cities):
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        print(f"regions: [{', '.join(cities)}]\nnodes: [{{name: n, count: 2}}]", file=file, flush=True)
        plan = subprocess.check_output([GN, "plan", file.name], text=True, stderr=subprocess.DEVNULL)
    rows = [line.split()[1:] for line in plan.splitlines() if line.startswith("delays ")]
    return {(row[0], city): 2 * float(cell.strip("~ms"))
            for row in rows if row[0] in cities for city, cell in zip(cities, row[1:])}


def great_circles(pairs):
    """Return the angle between the cities of each pair."""
    rows = [line.split() for line in subprocess.check_output([GN, "regions"], text=True).splitlines()[1:]]
    at = {row[0].replace("-", ""): [math.radians(float(x)) for x in row[1:3]] for row in rows}

    def angle(a, b):
        return math.acos(math.sin(a[0]) * math.sin(b[0]) +
                         math.cos(a[0]) * math.cos(b[0]) * math.cos(a[1] - b[1]))
    return {pair: angle(*(at[city.replace("-", "")] for city in pair)) for pair in pairs}


def fit(x, y):
    """Return the intercept and slope that minimize the squared relative error over the keys of y."""
    s, sx, sxx, sy, sxy = (sum(x[p] ** i * y[p] ** (k - 2) for p in y)
                           for i, k in ((0, 0), (1, 0), (2, 0), (0, 1), (1, 1)))
    slope = (s * sxy - sx * sy) / (s * sxx - sx * sx)
    return (sy - slope * sx) / s, slope


def leave_one_out(x, real, cities):
    for city in cities:
        base, slope = fit(x, {pair: ms for pair, ms in real.items() if city not in pair})
        yield from ((pair, base + slope * x[pair]) for pair in real if city in pair)


def report(title, predictions, real):
    errors = sorted((abs(ms / real[pair] - 1), pair, ms) for pair, ms in predictions)
    worst, pair, ms = errors[-1]
    print(f"{title}: median error {statistics.median(e[0] for e in errors):.1%}, "
          f"90th percentile {errors[len(errors) * 9 // 10][0]:.1%}, "
          f"worst {worst:.1%} ({' - '.join(pair)}: {ms:.1f} ms instead of {real[pair]:.1f} ms)")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("table", nargs="?", default=TOP.parent / "shared/data/ibm-cloud-rtt-2024-10.csv")
    table = parser.parse_args().table
    if not os.path.exists(table):
        print(f"skipped: needs {table}")
        return
    real = measured(table)
    cities = sorted({city for pair in real for city in pair})
    model, circles = estimated(cities), great_circles(real)
    print(f"{len(cities)} cities, {len(real)} pairs")
    print("best fit: round-trip time = {:.2f} ms + {:.3f} * estimate".format(*fit(model, real)))
    report("gossipnet", ((pair, model[pair]) for pair in real), real)
    report("refitted without the city", leave_one_out(model, real, cities), real)
    base, slope = fit(circles, real)
    report("fitted great circles", ((pair, base + slope * circles[pair]) for pair in real), real)


if __name__ == "__main__":
    main()
