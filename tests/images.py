# SPDX-License-Identifier: MIT
"""For the tests of images: a private cache, stand-ins for Docker and Podman, and tests/tools/get_image."""
import importlib
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from cases import TOP, WORK, case, skip

sys.path.insert(0, str(TOP / "tests/tools"))
make = importlib.import_module("make-image")

if os.geteuid():
    skip("needs root")
WORK.chmod(0o755)
os.chdir(WORK)
BIN = WORK / "bin"
BIN.mkdir()
TOOL = shutil.copy(Path(os.environ.get("GN_TOOLS", TOP / "build/plain/tests/tools")) / "get_image", BIN)
CACHE = WORK / "cache/gossipnet/images"
for name in ("SUDO_UID", "GOSSIPNET_IMAGE_CACHE_SIZE", "DOCKER_CONFIG", "REGISTRY_AUTH_FILE"):
    os.environ.pop(name, None)
os.environ["PATH"] = f"{BIN}:{os.environ['PATH']}"


def install(name, script):
    (BIN / name).write_text("#!/bin/sh\n" + script + "\n")
    (BIN / name).chmod(0o755)


def stop_engines():
    for engine in ("docker", "podman"):
        install(engine, "echo cannot connect >&2; exit 1")


stop_engines()


def start(*words, prefix=(), stdin=subprocess.DEVNULL, **variables):
    return subprocess.Popen([*prefix, TOOL, *map(str, words)], stdin=stdin, stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE, text=True, errors="surrogateescape",
                            env={**os.environ, **variables})


def result_of(process):
    """Return the image as a dictionary, with the messages in "log" and, after a failure, only those."""
    output, log = process.communicate(timeout=300)
    return {**(json.loads(output) if process.returncode == 0 else {}), "log": log}


def get(*words, **options):
    return result_of(start(*words, **options))


def same(name, got, wanted):
    case(name, got == wanted, f"got {got!r}, wanted {wanted!r}")


def refused(name, result, reason):
    """The last line has the reason, and everything before it is progress."""
    lines = result["log"].splitlines() or [""]
    case(name, "id" not in result and lines[-1].startswith("error: image ") and reason in lines[-1] and
         all(line.startswith("gossipnet: ") for line in lines[:-1]) and "\033" not in result["log"], result)


def archive(*layers, name="image.tar", **options):
    """Write an image whose layers are lists of entries or tar archives, and return its source."""
    make.write_image(WORK / name, [x if isinstance(x, bytes) else make.layer(x) for x in layers], **options)
    return f"{options.get('format', 'docker-archive')}:{WORK / name}"
