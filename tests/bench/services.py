#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Run real services as an ordinary user, with a delay of 20 ms and 1 % loss on every host's link.

  serf    every Serf agent must receive every event
  busy    the links must keep their delays while the nodes saturate the CPUs
  gossip  likewise beside 1000 gossip processes, a load at the limit of two CPUs; runs only if named
  etcd    services/etcd.yaml: five members, a killed leader and a partition
  redis   services/redis.yaml: a cluster forms and detects the failure of a master

With --load, busy loops compete with the runs from the same session, as a compiler would. With --cgroup,
everything runs in a CPU cgroup without a limit, as in a container; that needs root. To compare two versions,
name the other one in the environment variable GN.

Each service also runs without shaping, to compare the verdicts. Root runs everything as the user nobody.
`make deps-bench` installs the services. The exit status is 1 if a row fails.
"""
import contextlib
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
from networks import (TOP, Failed, Network, Report, Run, argument_parser, machine_cpu,  # noqa: E402
                      quantile, run_parts, settle)

SHAPE = {"delay": "20ms", "loss": "1%"}
ROUND_TRIP_MS = 80
HOST = ["--kernel", "host"]
EVENTS = 5
FILES = TOP / "tests/bench/services"


def available(program):
    if not shutil.which(program):
        print(f"# skipped: needs {program}")
    return shutil.which(program)


def lan(group, shaped, **keys):
    """Return a topology with a group of nodes, and two more hosts that keep measuring the round trip."""
    nodes = [{"name": "pinger", "command": ["ping", "-n", "-i", "0.02", "target"]}, {"name": "target"}, group]
    return {"nodes": [*nodes, {"name": "lan", "kind": "switch"}], **keys,
            "links": [{"between": [node["name"], "lan"], **(SHAPE if shaped else {})} for node in nodes]}


def round_trips(run, condition):
    lines = "\n".join(line for line, in run.query(
        f"SELECT line FROM output JOIN node ON node.id = output.node WHERE name = 'pinger' AND {condition}"))
    return list(map(float, re.findall(r"time=([\d.]+) ms", lines)))


def report_round_trip(report, what, run):
    times, judged = round_trips(run, "1"), round_trips(run, "t_ns >= 0")
    if judged:
        report.row(f"{what}: round trip after time zero", f"p99 {quantile(judged, 0.99)} ms",
                   "the period of the verdict")
    if not times:
        raise Failed(f"{what}: no ping was answered")
    middle, high = quantile(times, 0.5), quantile(times, 0.99)
    report.row(f"{what}: round trip of {ROUND_TRIP_MS} ms",
               f"median {middle}, p99 {high}, max {max(times)} ms", "within 1 %, 5 %",
               abs(middle / ROUND_TRIP_MS - 1) <= 0.01 and high <= 1.05 * ROUND_TRIP_MS)


def compare_verdicts(report, arguments, what, shaped, unshaped_run):
    if arguments.shaped_only:
        report.row(f"{what}: verdict", shaped["verdict"], shaped.get("verdict_reason", ""))
        return
    settle()
    with unshaped_run() as run:
        run.wait()
        report.verdicts(what, shaped, run.meta())


def serf(report, arguments):
    def start(shaped):
        agents = {"name": "agent", "count": arguments.agents,
                  "command": "exec serf agent -node $NAME -bind $IP -retry-join agent1 -retry-interval 1s",
                  "ready": {"output": "Join completed", "timeout": "60s"},
                  "informed": {"output": "user-event: $EVENT$"}}
        events = [{"at": "12s", "from": "agent1", "repeat": EVENTS, "every": "1037ms",
                   "command": "serf event -coalesce=false $EVENT"}]
        return Run(lan(agents, shaped, duration="40s", until="informed", events=events), HOST, ordinary=True)

    if not available("serf"):
        return
    what = f"{arguments.agents} Serf agents"
    with start(True) as run:
        run.wait()
        meta = run.meta()
        (informed, slowest), = run.query("SELECT total(informed), max(t100_ns) / 1e9 FROM spread")
        report.row(f"{what}: ready after {int(meta['ready_ns']) / 1e9:.1f} s",
                   f"{informed:.0f} of {EVENTS * arguments.agents} arrivals, T100 up to {slowest or 0:.2f} s",
                   "all", informed == EVENTS * arguments.agents)
        report_round_trip(report, what, run)
    compare_verdicts(report, arguments, what, meta, lambda: start(False))


def busy(report, _):
    loops = {"name": "loop", "count": 25 * os.cpu_count(), "command": "while :; do :; done"}
    with Network(lan(loops, True, duration="8s"), HOST, ordinary=True) as run:
        before, begin = machine_cpu(), time.monotonic()
        time.sleep(4)
        load = (machine_cpu() - before) / (time.monotonic() - begin) / os.cpu_count()
        run.wait()
        report_round_trip(report, f"{loops['count']} busy loops, CPUs {100 * load:.0f} % busy", run)


def gossip(report, _):
    topology = lan({"name": "n", "count": 1000}, True, duration="10s", gossip={"on": "n", "period": "200ms"},
                   events=[{"at": "1s", "from": "n1"}])
    with Run(topology, HOST, ordinary=True) as run:
        run.wait()
        meta = run.meta()
        report_round_trip(report, "1000 gossip nodes", run)
    report.row(f"1000 gossip nodes: ready after {int(meta['ready_ns']) / 1e9:.1f} s", meta["verdict"],
               meta.get("verdict_reason", ""))


def settings(**values):
    return [word for key, value in values.items() for word in ("--set", f"{key}={value}")]


def shaping(*entries):
    return settings(**{f"links.{entry}.{key}": value for entry in entries for key, value in SHAPE.items()})


def no_shaping(*entries):
    return settings(**{f"links.{entry}.delay": "0ms" for entry in entries})


def etcd(report, arguments):
    def start(options):
        return Run(topology.read_text(), HOST + options, {writer.name: writer.read_text()}, ordinary=True)

    topology, writer = FILES / "etcd.yaml", FILES / "writer.py"
    if not available("etcd"):
        return
    # These runs hardly load the machine, so they can share it.
    with start(shaping(0, 1)) as run, start(no_shaping(2, 3, 4)) as plain:
        run.wait()
        plain.wait()
        (writes, errors, outage, last), = run.query("""SELECT total(name = 'latency'), total(name = 'error'),
            total(value) FILTER (WHERE name = 'outage'),
            max(t_ns) FILTER (WHERE name = 'latency') FROM sample""")
        report.row(f"5 etcd members: ready after {int(run.meta()['ready_ns']) / 1e9:.1f} s",
                   f"{writes:.0f} writes, {errors:.0f} errors, outages of {outage:.1f} s",
                   "writes after the last fault", (last or 0) > 45e9)
        report.verdicts("5 etcd members", run.meta(), plain.meta())


def redis(report, arguments):
    def start(options):
        return Run(topology.read_text(), HOST + settings(**{"nodes.r.count": arguments.redis}) + options,
                   ordinary=True)

    topology = FILES / "redis.yaml"
    if not available("redis-server"):
        return
    what = f"{arguments.redis} Redis nodes"
    with start(shaping(0)) as run:
        run.wait()
        meta = run.meta()
        steps = run.query("""SELECT min(outcome = 'passed'), min(t_ns) / 1e9, max(ended_ns) / 1e9 FROM command
                             GROUP BY id ORDER BY id""")
        report.row(what, f"formed in {steps[1][2]:.1f} s, failure seen in {steps[2][2] - steps[2][1]:.1f} s",
                   "all commands pass", all(passed for passed, _, _ in steps))
    compare_verdicts(report, arguments, what, meta, lambda: start(no_shaping(0)))


@contextlib.contextmanager
def outside_load(count):
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(count)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


@contextlib.contextmanager
def cpu_cgroup():
    """Move this process into a new cgroup of the CPU controller, where autogroup scheduling has no effect."""
    groups = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    controllers = next((names for names in groups if "cpu" in names.split(",")), "")  # "" is cgroup v2
    root = Path("/sys/fs/cgroup", controllers)
    group = root / f"bench-{os.getpid()}"
    group.mkdir()
    try:
        if not controllers and not (group / "cpu.weight").exists():
            sys.exit(f"The CPU controller is not enabled in {root}/cgroup.subtree_control.")
        (group / "cgroup.procs").write_text("0")
        yield
    finally:
        (root / groups[controllers].lstrip("/") / "cgroup.procs").write_text("0")
        group.rmdir()


def main():
    parts = {"serf": serf, "busy": busy, "gossip": gossip, "etcd": etcd, "redis": redis}
    parser, report = argument_parser(__doc__, parts), Report()
    parser.add_argument("--agents", type=int, default=150, help="of Serf (default: %(default)s)")
    parser.add_argument("--redis", type=int, default=30, metavar="NODES", help="(default: %(default)s)")
    parser.add_argument("--shaped-only", action="store_true", help="skip the unshaped runs of Serf and Redis")
    parser.add_argument("--load", type=int, default=0, metavar="LOOPS", help="busy loops outside the nodes")
    parser.add_argument("--cgroup", action="store_true", help="run in a CPU cgroup")
    parser.set_defaults(parts=[name for name in parts if name != "gossip"])
    arguments = parser.parse_args()
    with cpu_cgroup() if arguments.cgroup else contextlib.nullcontext(), outside_load(arguments.load):
        run_parts(parser, parts, report)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
