#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure a link between two machines beside the same link on one. Needs root and an idle machine.

  delay     the one-way delay of a link of 20 ms, with 2 ms between the machines
  tcp       the throughput of one TCP stream, at path MTUs of 1500 and 1280
  frames    the shapers' CPU time per small and per large frame

The machines are those of tests/machines, so both agents share the processors of this one. The measuring
programs enter only the nodes' network namespaces. They therefore read one clock, while the agents' clocks are
hours apart. The exit status is 1 if a row fails.
"""
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from statistics import median

sys.dont_write_bytecode = True
from networks import (SHAPERS, TOP, Failed, Nodes, Report, Run, argument_parser, output_of,  # noqa: E402
                      quantile, run_parts, serial)
from shaper import in_turns, process_cpu  # noqa: E402

MACHINES = str(TOP / "tests/machines")
DATAGRAMS = 1000
# The receiver uses the kernel's timestamp (SO_TIMESTAMPNS), so that its own wakeup does not count.
RECEIVER = f"""
import socket, struct
s = socket.socket(type=socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, 35, 1)
s.settimeout(5)
s.bind(("", 5000))
print(flush=True)
for _ in range({DATAGRAMS}):
    data, [(_, _, stamp)], _, _ = s.recvmsg(64, 64)
    seconds, nanoseconds = struct.unpack("ll", stamp)
    print(seconds * 10**9 + nanoseconds - int(data))
"""
SENDER = f"""
import socket, sys, time
s = socket.socket(type=socket.SOCK_DGRAM)
s.connect((sys.argv[1], 5000))
for _ in range({DATAGRAMS}):
    time.sleep(0.003)
    s.send(b"%d" % time.time_ns())
"""


def processes():
    """Return the parent and the command line of each process."""
    rows = (line.split(None, 2) for line in output_of(["ps", "-eww", "-o", "pid=,ppid=,args="]).splitlines())
    return {int(pid): (int(parent), command) for pid, parent, command in rows}


class Link(Run, Nodes):
    """The hosts a and b on one link. Each runs a `sleep` of a unique length, which reveals its namespace."""

    def __init__(self, delay, machines=None):
        self.sleeps = {name: f"3600.{os.getpid()}{next(serial)}" for name in "ab"}
        nodes = [{"name": "a", "machine": "m1"}, {"name": "b", "machine": "m2"}]
        super().__init__(
            {"duration": "60m", "lan": "direct", "nodes": nodes if machines else [{"name": n} for n in "ab"],
             "links": [{"between": ["a", "b"], "delay": delay}],
             "schedule": [{"at": "0s", "run": ["sleep", length], "node": name}
                          for name, length in self.sleeps.items()]},
            ["--on", "m1,m2"] if machines else SHAPERS["user"])
        if machines:
            self.gossipnet = [MACHINES, "coordinator", machines, *self.gossipnet]

    def __enter__(self):
        super().__enter__()
        end = time.monotonic() + 60
        while self.process.poll() is None and time.monotonic() < end:
            pids = {command: pid for pid, (_, command) in processes().items()}
            self.pids = {name: pids.get(f"sleep {length}") for name, length in self.sleeps.items()}
            if all(self.pids.values()):
                return self
            time.sleep(0.1)
        failure = self.failure()
        self.__exit__()
        raise failure

    def command(self, node, *command):
        return ["nsenter", "--net", "--target", str(self.pids[node]), *command]

    def address(self, node):
        words = self.execute(node, "ip", "-4", "-brief", "address", "show", "scope", "global").split()
        return words[2].split("/")[0]

    def iperf3_client(self, node, server, *options):
        return super().iperf3_client(node, self.address(server), *options)

    def shapers(self):
        """Return the shaper that is the child of the closest ancestor of each host's process."""
        parents = {pid: parent for pid, (parent, _) in processes().items()}
        shapers = {parents.get(int(pid)): int(pid) for pid in output_of(["pgrep", "link shaper"]).split()}
        found = set()
        for pid in self.pids.values():
            while pid not in shapers:
                pid = parents[pid]
            found.add(shapers[pid])
        return found


@contextlib.contextmanager
def both_links(delay, transit_us, mtu):
    with tempfile.TemporaryDirectory() as directory:
        machines = f"{directory}/machines"
        output_of([MACHINES, "start", machines, "--count", "2", "--delay", str(transit_us),
                   "--mtu", str(mtu)])
        try:
            with Link(delay) as local, Link(delay, machines) as crossing:
                yield {"local": (local,), "crossing": (crossing,)}
        finally:
            output_of([MACHINES, "stop", machines])


def one_way_delays(link, a, b):
    with link.background(b, sys.executable, "-c", RECEIVER, stderr=subprocess.DEVNULL) as receiver:
        receiver.stdout.readline()
        link.execute(a, sys.executable, "-c", SENDER, link.address(b))
        delays = [int(line) / 1e6 for line in receiver.stdout]
    if len(delays) != DATAGRAMS:
        raise Failed(f"{len(delays)} of {DATAGRAMS} datagrams arrived")
    return delays


def measure_delay(report, _):
    with both_links("20ms", 2000, 1280) as links:
        for name, (link,) in links.items():
            for a, b in ("ab", "ba"):
                delays = one_way_delays(link, a, b)
                report.row(f"delay of 20 ms, {name}, {a} to {b}",
                           f"min {min(delays):.3f}, median {median(delays):.3f}, "
                           f"p99 {quantile(delays, 0.99):.3f} ms", "within 0.3 ms",
                           min(delays) >= 19.7 and median(delays) <= 20.3)


def measure_tcp(report, _):
    def throughput(link):
        return [link.iperf3("a", "b", "-C", "reno", "-t", "2")["sum_received"]["bits_per_second"] / 1e9]

    for mtu in (1500, 1280):
        with both_links("1ms", 0, mtu) as links:
            (local,), (crossing,) = in_turns(links, throughput).values()
        report.row(f"one TCP stream, path MTU {mtu}",
                   f"{crossing:.2f} Gbit/s; local {local:.2f}; {crossing / local:.2f} times",
                   "at least 0.5 times", crossing >= local / 2)


def measure_frames(report, _):
    def cost(link):
        shapers = link.shapers()
        with link.iperf3_server("b"):
            before = sum(map(process_cpu, shapers))
            total = link.iperf3_client("a", "b", "-u", f"-l{size}", f"-b{pps * size * 8}", "-w2M",
                                       "-t1")["sum"]
            used = sum(map(process_cpu, shapers)) - before
        return [1e6 * used / total["packets"], total["lost_percent"]]

    with both_links("10ms", 0, 1500) as links:
        for size, pps in ((64, 1000), (64, 50_000), (1472, 50_000)):
            (local, _), (crossing, lost) = in_turns(links, cost).values()
            report.row(f"CPU per frame, {size} bytes, {pps} per second",
                       f"{crossing:.2f} us in both shapers; local {local:.2f} us", f"{lost:.1f} % lost")


def main():
    parts = {"delay": measure_delay, "tcp": measure_tcp, "frames": measure_frames}
    report = Report()
    os.environ["PATH"] += ":/usr/sbin"
    run_parts(argument_parser(__doc__, parts), parts, report)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
