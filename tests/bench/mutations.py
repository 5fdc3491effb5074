#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""mutations.py [SEED [PER_AREA]]: break random lines of the product, and see whether the tests notice.

It breaks PER_AREA lines (default: 5) in the code for outages, checks, faults and the gate, one at a time,
while a busy loop runs on each CPU. A missed time bound does not count as noticing. The script edits the
sources of this checkout and restores them, so run it in a clone, after `make tools`. The exit status is 1 if
more than a tenth of the mutations survive.
"""
import os
import random
import re
import subprocess
import sys
from pathlib import Path

os.chdir(Path(__file__).resolve().parents[2])
OUTAGES, MODEL = "build/plain/tests/unit/store/service/outages_test", "build/plain/tests/sim/service"
# The sources of each area, and its tests in groups. The tests of a group run side by side.
AREAS = {
    "outages": ("store/service/outages store/service/causes store/service/impact store/service/faults",
                [f"{OUTAGES} {MODEL} tests/cli/outages.py", "tests/net/outages.sh tests/net/service.sh"]),
    "checks": ("store/service/agreement metrics/elections judge/bounds metrics/metrics"
               " judge/observation judge/recovery judge/gaps"
               " store/service/largest_part judge/judgment judge/judge",
               [f"{OUTAGES} tests/cli/checks.py tests/cli/elections.py tests/cli/agreement.py",
                "tests/cli/eventually.py tests/net/eventually.sh tests/net/service.sh"]),
    "faults": ("live/faults/actions live/faults/faults live/faults/network live/faults/nodes"
               " live/faults/manual live/faults/signals"
               " live/faults/programs live/faults/end judge/no_effect store/fault_log",
               ["tests/cli/no-effect.sh tests/net/restarts.sh tests/net/fault-table.sh tests/cli/faults.py",
                "tests/net/schedule.sh tests/net/cuts.sh tests/net/power-loss.sh tests/net/crashes.sh",
                "tests/net/schedule-netem.sh",
                "tests/net/selectors.sh tests/net/change.sh tests/net/lifecycle.sh tests/net/outages.sh"]),
    "gate": ("study/compare/changes study/compare/ratios study/compare/costs study/compare/limits",
             ["build/plain/tests/unit/study/compare/costs_test",
              "tests/cli/worse-than-service.py tests/cli/worse-than.sh tests/cli/compare.sh"]),
}
SWAPS = [(" && ", " || "), (" || ", " && "), (" == ", " != "), (" != ", " == "), (" < ", " >= "),
         (" > ", " <= "), (" <= ", " > "), (" >= ", " < "), (" + ", " - "), (" - ", " + "),
         ("GN_MAX(", "GN_MIN("), ("GN_MIN(", "GN_MAX("), ("= true;", "= false;"), ("= false;", "= true;")]
# Comments, and the lines that pass errors on or bound a loop, whose mutations nearly any test would notice.
IGNORED = re.compile(r"^\s*(/?\*|#|for |while )|\br\b|alloc\(|SQLITE_")


def mutations(names):
    for path in (Path(f"src/{name}.c") for name in names.split()):
        for number, line in enumerate(path.read_text().split("\n")):
            code = line.split("/*")[0]
            swaps = [(a, b) for a, b in SWAPS if a in code and not IGNORED.search(code)]
            if swaps:
                yield path, number, swaps


def run(command):
    return subprocess.run(command, shell=True, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          env={**os.environ, "GN_JOBS": "4", "GN_TIMEOUT": "300"})


def noticed_by(groups):
    """Return the first case that fails, or None."""
    for tests in groups:
        result = run(f"tests/run {tests}")
        cases = re.findall(r"^FAIL  (\S+).*\n((?: +.*\n)*)", result.stdout, re.M)
        for test, log in cases:
            failures = re.findall(r"not ok.*", log)
            for failure in [f for f in failures if "# TIMING" not in f] if failures else ["crashed"]:
                return f"{test}: {failure[:100]}"
    return None


def try_mutation(path, number, swap, groups):
    """Return whether the tests notice the mutation, or None if it does not compile."""
    original = path.read_text()
    lines = original.split("\n")
    lines[number] = lines[number].replace(*swap, 1)
    try:
        path.write_text("\n".join(lines))
        programs = {t for t in " ".join(groups).split() if t.startswith("build/")}
        tools = (f"build/plain/tests/tools/{name}" for name in ("conclude", "derive_states", "print_summary"))
        if run(f"make -j2 all {' '.join([*programs, *tools])}").returncode:
            return None
        case = noticed_by(groups)
    finally:
        path.write_text(original)
    print(f"{path}:{number + 1}: '{swap[0].strip()}' -> '{swap[1].strip()}': {case or 'SURVIVED'}",
          flush=True)
    return bool(case)


def main(seed=1, per_area=5):
    rng, results = random.Random(seed), []
    loops = [subprocess.Popen(["sh", "-c", "while kill -0 $PPID; do :; done"]) for _ in range(os.cpu_count())]
    try:
        for names, groups in AREAS.values():
            candidates = list(mutations(names))
            rng.shuffle(candidates)
            tried = (try_mutation(path, n, rng.choice(swaps), groups) for path, n, swaps in candidates)
            compiled = (result for result in tried if result is not None)
            results += [next(compiled) for _ in range(per_area)]
    finally:
        for loop in loops:
            loop.kill()
    print(f"the tests noticed {sum(results)} of {len(results)} mutations")
    sys.exit(10 * sum(results) < 9 * len(results))


main(*map(int, sys.argv[1:]))
