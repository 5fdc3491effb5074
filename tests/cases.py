# SPDX-License-Identifier: MIT
"""For tests in Python: cases, the program, and a folder of their own."""
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

TOP = Path(__file__).resolve().parent.parent
GN = os.environ.get("GN", str(TOP / "gossipnet"))
folder = tempfile.TemporaryDirectory()
WORK = Path(folder.name)
os.environ["XDG_CACHE_HOME"] = str(WORK / "cache")
CRASHES = signal.SIGILL, signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGSEGV
failed = []


def case(name, holds, detail=""):
    print(f"ok - {name}" if holds else f"not ok - {name}: {detail}", flush=True)
    if not holds:
        failed.append(name)


def skip(why):
    print(f"skipped: {why}")
    sys.exit(77)


def finish():
    sys.exit(bool(failed))


def gn(*words):
    """Run gossipnet. If it crashes, the test fails, even if no case looks at the status."""
    run = subprocess.run([GN, *map(str, words)], cwd=WORK, capture_output=True, text=True, timeout=300)
    if -run.returncode in CRASHES:
        with open(Path(os.environ.get("GN_REPORTS", WORK)) / "crash", "a") as report:
            print(f"not ok - crashed with signal {-run.returncode}:", *run.args, file=report)
    return run
