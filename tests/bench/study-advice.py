#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""study-advice.py [SEED...]: how often does the --runs that an undecided study advises lead to a verdict?

Each seed (default: 1 and 2) simulates one study of each variant below, with 100 to 10,000 nodes.
"""
import collections
import contextlib
import pathlib
import sqlite3
import subprocess
import sys
import tempfile

GOSSIPNET = pathlib.Path(__file__).resolve().parents[2] / "gossipnet"
VARIANTS = ["clock: rounds, protocol: push", "clock: rounds, protocol: pull", "clock: rounds",
            "clock: poisson", "clock: rounds, protocol: power-law, beta: 2.5",
            "clock: rounds, overlay: chung-lu, exponent: 2.5"]
STUDY = """topology:
  until: informed
  duration: 60s
  nodes: [{{name: n, count: 100}}]
  gossip: {{{variant}}}
  events: [{{at: 0s, from: random}}]
seed: {seed}000000
vary: {{nodes.n.count: {{from: 100, to: 10000, per_decade: 3}}}}
"""


def undecided(directory, *options):
    """Run or extend the study. Return the advised runs (or None) and the finding by undecided quantile."""
    subprocess.run([GOSSIPNET, "study", "-q", "s.yaml", *options], cwd=directory, check=True)
    with contextlib.closing(sqlite3.connect(f"{directory}/results/s/study.db")) as db:
        rows = db.execute("SELECT quantile, runs, v.sentence FROM advice JOIN verdict v USING(quantile)")
        return {quantile: (runs, finding) for quantile, runs, finding in rows}


total = collections.Counter()
for seed in sys.argv[1:] or (1, 2):
    for variant in VARIANTS:
        with tempfile.TemporaryDirectory() as directory:
            pathlib.Path(directory, "s.yaml").write_text(STUDY.format(variant=variant, seed=seed))
            advice = undecided(directory)
            total["undecided"] += len(advice)
            for runs, quantile in sorted((runs, q) for q, (runs, _) in advice.items() if runs):
                left = undecided(directory, "--runs", str(runs)).get(quantile)
                total.update(advised=1, decided=not left)
                print(f"seed {seed}, {variant}, T{quantile}: {runs} runs:", left or "decided", flush=True)
print("{0[undecided]} undecided, {0[advised]} with advised runs, {0[decided]} decided by them".format(total))
