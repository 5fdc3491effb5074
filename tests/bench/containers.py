#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure the start, the end and the memory of containers. Run it as root on an idle machine.

    containers.py [compose] [memory] [crun]

compose  5 and 50 containers, from the same file as Docker Compose. The variable COMPOSE has its command.
memory   500 containers, and the memory that each needs on top of its program.
crun     the cost of one container under crun, and under gossipnet's own code. crun refuses to run on
         a machine with hybrid cgroups. The variable OCI_RUNTIME selects another runtime, such as runc.

A comparison is skipped if the other tool is missing or cannot start a container.
"""
import json
import os
import shlex
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GN = os.environ.get("GN", str(TOP / "gossipnet"))
COMPOSE = shlex.split(os.environ.get("COMPOSE", "docker compose"))
RUNTIME = os.environ.get("OCI_RUNTIME", "crun")
REPEATS = int(os.environ.get("REPEATS", 3))
NAME = f"gossipnet-bench-{os.getpid()}"
PROGRAM = ["sh", "-c", "trap exit TERM; echo up; sleep 9999 & wait"]
KERNEL_AND_PRIVATE = ("AnonPages", "Shmem", "Slab", "KernelStack", "PageTables", "Percpu")


class Unavailable(Exception):
    """A tool other than gossipnet is missing or has failed."""


def timed(*command):
    """Run another tool. Return the seconds that it took."""
    if not shutil.which(command[0]):
        raise Unavailable(f"{command[0]} is not installed")
    began = time.monotonic()
    with tempfile.TemporaryFile("w+") as errors:  # a detached container would keep a pipe open
        if subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                          stderr=errors).returncode:
            errors.seek(0)
            raise Unavailable(f"{shlex.join(command)}: {' '.join(errors.read().split())[:300]}")
    return time.monotonic() - began


def kilobytes(path, *fields):
    rows = (line.split() for line in Path(path).read_text().splitlines())
    return sum(int(row[1]) for row in rows if row[0].rstrip(":") in fields)


def descendants(pid):
    children = [int(child) for task in Path(f"/proc/{pid}/task").iterdir()
                for child in (task / "children").read_text().split()]
    return children + [below for child in children for below in descendants(child)]


def memory_without_programs(pid):
    """Return the kB that the machine uses, apart from the page cache and the programs below `pid`."""
    programs = [p for p in descendants(pid) if Path(f"/proc/{p}/comm").read_text() in ("sh\n", "sleep\n")]
    return kilobytes("/proc/meminfo", *KERNEL_AND_PRIVATE) - sum(
        kilobytes(f"/proc/{p}/smaps_rollup", "Pss_Anon") + kilobytes(f"/proc/{p}/status", "VmPTE")
        for p in programs)


def gossipnet(n, image="docker-archive:image.tar", duration="100ms"):
    """Measure a topology with `n` containers, or with `n` programs if `image` is None."""
    node = {"name": "n", "count": n, "command": PROGRAM, "ready": {"output": "up"}}
    if image:
        node.update(image=image, container={"pull": "never"})
    Path("bench.yaml").write_text(json.dumps({"duration": duration, "links": [{"between": ["n", "lan"]}],
                                              "nodes": [node, {"name": "lan", "kind": "switch"}]}))
    return measure(n, "bench.yaml", with_memory=duration != "100ms")


def measure(n, file, with_memory=False):
    """Return the seconds until all programs have printed, the seconds of the shutdown, and kB per node."""
    before, seen, memory, lines = kilobytes("/proc/meminfo", *KERNEL_AND_PRIVATE), {}, 0, []
    began = time.monotonic()
    with subprocess.Popen([GN, "run", file], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                          text=True) as run:
        for line in run.stderr:
            lines.append(line)
            seen.setdefault(line.split(",")[0].strip(), time.monotonic())
            if "running" in seen and with_memory and not memory:
                memory = memory_without_programs(run.pid) - before
    if run.returncode not in (0, 3):
        raise OSError("".join(lines))
    return seen["running"] - began, time.monotonic() - seen["stopping"], memory / n


def medians(sample):
    return [statistics.median(column) for column in zip(*(sample() for _ in range(REPEATS)))]


def compose():
    command = [*COMPOSE, "-p", NAME, "-f", "compose.yaml"]
    timed(*COMPOSE, "version")
    timed("docker", "load", "-i", "image.tar")
    try:
        gossipnet(1, NAME)
        for n in 5, 50:
            service = {"image": NAME, "pull_policy": "never", "command": PROGRAM,
                       "x-gossipnet": {"ready": {"output": "up"}}}
            Path("compose.yaml").write_text(json.dumps({"services": {f"s{i}": service for i in range(n)},
                                                        "x-gossipnet": {"duration": "100ms"}}))
            up, down = medians(lambda: (timed(*command, "up", "-d"), timed(*command, "down")))
            ready, gone, _ = medians(lambda: measure(n, "compose.yaml"))
            print(f"{n} containers: ready in {ready:.3f} s (Compose {up:.2f} s, ratio {ready / up:.3f}), "
                  f"gone in {gone:.3f} s (Compose {down:.2f} s, ratio {gone / down:.3f})")
    finally:
        subprocess.run([*command, "down"], capture_output=True)
        timed("docker", "rmi", NAME)


def memory():
    ready, gone, kb = gossipnet(500, duration="3s")
    print(f"500 containers: ready in {ready:.2f} s, gone in {gone:.2f} s, "
          f"{kb * 1.024 / 1000:.2f} MB each on top of their programs, network and supervisor included")


def crun():
    """crun gets an unpacked root and no overlay, volumes, network or seccomp filter, which favors it."""
    n, runtime = 50, [RUNTIME, "--root", os.path.abspath("state")]
    timed(RUNTIME, "spec")
    ours, plain = (medians(lambda: gossipnet(n, image, "1s")) for image in ("docker-archive:image.tar", None))
    print(f"gossipnet: a container adds {(ours[0] - plain[0]) / n * 1000:.1f} ms and "
          f"{ours[2] - plain[2]:.0f} kB to a node with a program")
    os.mkdir("rootfs")
    layer = json.loads(subprocess.check_output(["tar", "-xOf", "image.tar", "manifest.json"]))[0]["Layers"][0]
    timed("sh", "-c", f"tar -xOf image.tar {layer} | tar -xC rootfs")
    config = json.loads(Path("config.json").read_text())
    config["process"].update(terminal=False, args=PROGRAM)
    Path("config.json").write_text(json.dumps(config))
    before = kilobytes("/proc/meminfo", *KERNEL_AND_PRIVATE)
    try:
        took = sum(timed(*runtime, "run", "-d", f"{NAME}-{i}") for i in range(n))
        used = kilobytes("/proc/meminfo", *KERNEL_AND_PRIVATE) - before
        print(f"{RUNTIME}: a container takes {took / n * 1000:.1f} ms, "
              f"and {used / n:.0f} kB with its program")
    finally:
        for i in range(n):
            subprocess.run([*runtime, "delete", "-f", f"{NAME}-{i}"], capture_output=True)


def main():
    parts, status = {part.__name__: part for part in (compose, memory, crun)}, 0
    if not set(sys.argv[1:]) <= set(parts):
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as work:
        os.chdir(work)
        os.chmod(work, 0o755)
        os.environ["XDG_CACHE_HOME"] = f"{work}/cache"
        timed(sys.executable, str(TOP / "tests/tools/make-image.py"), "--tag", f"{NAME}:latest", "image.tar")
        gossipnet(1)
        for name in sys.argv[1:] or parts:
            try:
                parts[name]()
            except Unavailable as error:
                print(f"{name}: skipped: {error}")
            except OSError as error:
                print(f"{name}: {error}", file=sys.stderr)
                status = 1
    sys.exit(status)


if __name__ == "__main__":
    main()
