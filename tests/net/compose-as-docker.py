#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compose services see what they saw under Docker, as recorded by tests/bench/versus-docker.py --record."""
import json
import os
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
import compose_probe as probe  # noqa: E402
import crashes  # noqa: E402, F401

NEEDS_DOCKER = {"build"}
IN_REGIONS = {"networks", "addresses", "replicas"}  # regions must not change what the services see


def compare(name):
    docker = json.loads((project / f"expected/{name}.json").read_text())
    more = ["--regions", "frankfurt,zurich"] if name in IN_REGIONS else []
    try:
        ours = probe.under_gossipnet(project / f"{name}.yaml", docker["questions"], more)
        found = probe.differences(docker["containers"], ours)
    except RuntimeError as error:
        found = [str(error)]
    print("\n# ".join([f"{'not ok' if found else 'ok'} - {name}", *found]) + "\n", end="", flush=True)
    return bool(found)


if os.geteuid():
    print("skipped: needs root")
    sys.exit(77)
with tempfile.TemporaryDirectory() as directory, ThreadPoolExecutor(2) as pool:
    os.chmod(directory, 0o755)
    os.environ["XDG_CACHE_HOME"] = directory + "/cache"
    project = probe.prepare(directory)
    names = sys.argv[1:] or sorted({path.stem for path in project.glob("*.yaml")} - NEEDS_DOCKER)
    sys.exit(any(list(pool.map(compare, names))))
