# SPDX-License-Identifier: MIT
"""For tests in Python: cases, the program, and a folder of their own."""
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import crashes  # noqa: F401

TOP = Path(__file__).resolve().parent.parent
GN = os.environ.get("GN", str(TOP / "gossipnet"))
folder = tempfile.TemporaryDirectory()
WORK = Path(folder.name)
os.environ["XDG_CACHE_HOME"] = str(WORK / "cache")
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
    return subprocess.run([GN, *map(str, words)], cwd=WORK, capture_output=True, text=True, timeout=300)
