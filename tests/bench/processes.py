#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare shared gossip processes with a process per node. Needs root and an idle machine.

  cost      the CPU time of the whole machine per datagram, for 1000 hosts that send 20 a second
  large     the verdict and the memory of topo/lan-10000.yaml, also with 10 ms and 1 % loss on each link
  agree     whether `gossipnet compare` finds a difference, for 300 hosts with a kill and a pause

The exit status is 1 if a row fails.
"""
import json
import sqlite3
import subprocess
import sys
import tempfile
import textwrap
import time
from itertools import product
from pathlib import Path
from statistics import median

sys.dont_write_bytecode = True
from networks import GOSSIPNET, Failed, Report, argument_parser, machine_cpu, run_parts, settle  # noqa: E402

LARGE = Path(__file__).resolve().parents[2] / "topo/lan-10000.yaml"
SHAPED = ["links.n-lan.delay=10ms", "links.n-lan.loss=1%"]


def lan(hosts, **keys):
    return {"nodes": [{"name": "n", "count": hosts}, {"name": "lan", "kind": "switch"}],
            "links": [{"between": ["n", "lan"]}], **keys}


def used_memory():
    fields = dict(line.split()[:2] for line in Path("/proc/meminfo").read_text().splitlines())
    return (int(fields["MemTotal:"]) - int(fields["MemAvailable:"])) / 2**20


AT_REST = used_memory()


def await_cleanup():
    """The kernel can take a minute to free the namespaces of a large run."""
    deadline = time.monotonic() + 180
    while used_memory() > AT_REST + 0.25:
        if time.monotonic() > deadline:
            raise Failed("the memory of the previous run was not freed")
        time.sleep(0.5)
    settle()


class Result:
    """A finished run. `samples` has the time, the machine's CPU seconds and its GiB of memory in use."""

    def __init__(self, topology, processes, settings=()):
        with tempfile.TemporaryDirectory() as directory:
            if isinstance(topology, dict):
                Path(directory, "t.yaml").write_text(json.dumps(topology))
            command = [GOSSIPNET, "run", "t.yaml" if isinstance(topology, dict) else topology, "--no-report",
                       "-o", "out", *(f"--set={s}" for s in (f"gossip.processes={processes}", *settings))]
            await_cleanup()
            self.sample(command, Path(directory))
            self.db = sqlite3.connect(":memory:")
            sqlite3.connect(f"{directory}/out/run.db").backup(self.db)
        self.meta = dict(self.db.execute("SELECT key, value FROM meta"))
        self.verdict = self.meta["verdict"]
        if self.verdict != "valid":
            print(f"#       {processes}: {self.meta['verdict_reason']}", flush=True)

    def sample(self, command, directory):
        self.samples, self.running = [], []
        log = directory / "log"
        with open(log, "w") as output:
            run = subprocess.Popen(command, cwd=directory, stdout=output, stderr=output)
            while run.poll() is None:
                self.samples.append((time.monotonic(), machine_cpu(), used_memory()))
                said = log.read_text()
                if "running" in said and "stopping" not in said:
                    self.running.append(self.samples[-1])
                time.sleep(0.5)
        if run.returncode not in (0, 3):
            raise Failed(log.read_text().splitlines()[-1])
        self.memory = max(memory for _, _, memory in self.samples) - AT_REST

    def value(self, query):
        return self.db.execute(query).fetchone()[0]


def count_valid(results):
    return sum(r.verdict == "valid" and r.value("SELECT informed = nodes FROM spread") for r in results)


def microseconds_per_datagram(result):
    """Leave out the first two seconds, in which the event has not reached all hosts."""
    (began, before, _), (ended, after, _) = result.running[4], result.running[-2]
    datagrams = result.value("SELECT count(*) / 7.0 FROM arrival WHERE t_ns BETWEEN 2e9 AND 9e9")
    return (after - before) / (ended - began) / datagrams * 1e6


def cost(report, arguments):
    topology = lan(1000, duration="10s", gossip={"protocol": "push", "period": "50ms"},
                   events=[{"at": "0s", "from": "n1", "size": 0}])
    for processes, runs in (("separate", 1), ("shared", arguments.runs)):
        results = [Result(topology, processes) for _ in range(runs)]
        spent, is_shared = median(map(microseconds_per_datagram, results)), processes == "shared"
        report.row(f"{processes}: CPU time per datagram", f"{spent:.1f} us", "at most 25 us" * is_shared,
                   spent <= 25 if is_shared else None)
        report.row(f"{processes}: valid runs", f"{count_valid(results)} of {runs}", "all" * is_shared,
                   count_valid(results) == runs if is_shared else None)


def large(report, arguments):
    size = [f"nodes.n.count={arguments.hosts}"]
    separate = Result(LARGE, "separate", size)
    report.row("separate", f"{separate.verdict}, {separate.memory:.2f} GiB")
    for name, settings in (("shared", size), ("shared, shaped", size + SHAPED)):
        results = [Result(LARGE, "shared", settings) for _ in range(arguments.runs)]
        ready = median(int(r.meta["ready_ns"]) for r in results) / 1e9
        memory = median(r.memory for r in results)
        report.row(f"{name}: valid runs", f"{count_valid(results)} of {len(results)}, ready in {ready:.1f} s",
                   "all", count_valid(results) == len(results))
        report.row(f"{name}: memory, with the kernel's", f"{memory:.2f} GiB",
                   *(("at most half", memory <= separate.memory / 2) if name == "shared" else ()))


def agree(report, arguments):
    for protocol in arguments.protocols:
        # The start of GossipSub's connections overloads separate processes for a moment.
        begin, period = (3000, "1s") if protocol == "gossipsub" else (200, "200ms")
        topology = lan(300, duration="20s", until="informed", log="first",
                       gossip={"protocol": protocol, "period": period},
                       events=[{"at": f"{begin + 400}ms", "from": "n1"}],
                       schedule=[{"at": f"{begin}ms", "kill": "n2", "for": "200ms"},
                                 {"at": f"{begin + 300}ms", "pause": "n3", "for": "300ms"}])
        topology["links"][0]["delay"] = "10ms"
        if protocol == "gossipsub":
            # With equal delays, each hop of the flood would be one burst that waits for the CPUs.
            topology["links"][0].update(delay="100ms", jitter="80ms", order="kept")
            topology["gossip"].update(overlay="k-out", degree=5)
        with tempfile.TemporaryDirectory() as directory:
            Path(directory, "t.yaml").write_text(json.dumps(topology))
            for seed, processes in product(range(1, arguments.seeds + 1), ("separate", "shared")):
                Path(directory, processes).mkdir(exist_ok=True)
                subprocess.run([GOSSIPNET, "run", "t.yaml", "-q", "--no-report", f"--seed={seed}",
                                f"--set=gossip.processes={processes}", "-o", f"{processes}/{seed}"],
                               cwd=directory, check=False)
            compared = subprocess.run([GOSSIPNET, "compare", "separate", "shared"], cwd=directory,
                                      capture_output=True, text=True, check=False)
        rows = [line for line in compared.stdout.splitlines() if f" {arguments.seeds}, " in line]
        print(textwrap.indent(compared.stdout.rpartition("\nEach value")[0] or compared.stderr, "#       "))
        report.row(protocol, f"{len(rows)} metrics over {arguments.seeds} seeds", "no difference",
                   bool(rows) and all(row.endswith("no difference shown") for row in rows))


def main():
    parts = {"cost": cost, "large": large, "agree": agree}
    parser = argument_parser(__doc__, parts)
    parser.add_argument("--runs", type=int, default=5, help="of cost and large (default: 5)")
    parser.add_argument("--hosts", type=int, default=10000, help="of large (default: 10000)")
    parser.add_argument("--seeds", type=int, default=20, help="of agree (default: 20)")
    parser.add_argument("--protocols", nargs="+", default=["push-pull", "memberlist", "gossipsub"],
                        help="of agree")
    report = Report()
    run_parts(parser, parts, report)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
