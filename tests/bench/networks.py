# SPDX-License-Identifier: MIT
"""Running networks, CPU meters and result tables for the benchmarks of links."""
import argparse
import contextlib
import itertools
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GOSSIPNET = os.environ.get("GN", str(TOP / "gossipnet"))
TOOLS = Path(os.environ.get("GN_TOOLS", TOP / "build/plain/tests/tools"))
SHAPERS = {"netem": ["--kernel", "uml"], "user": ["--kernel", "host", "--shaper", "user"]}
VERDICTS = ["valid", "suspect", "invalid"]
NOBODY = 65534
serial = itertools.count()


class Failed(Exception):
    pass


def output_of(command, **options):
    done = subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=300,
                          **options)
    if done.returncode:
        raise Failed(f"{' '.join(map(str, command))}: {(done.stderr or done.stdout).strip()}")
    return done.stdout


def quantile(values, q):
    return sorted(values)[min(int(q * len(values)), len(values) - 1)]


class Run:
    """One `gossipnet run` in a temporary directory. Leaving the context ends it and removes the result.

    The topology is YAML text or a dictionary, and `files` maps further file names to their text. With
    `ordinary`, root starts the run as the user nobody.
    """

    def __init__(self, topology, options=(), files=None, ordinary=False):
        self.name = f"bench-{os.getpid()}-{next(serial)}"
        self.directory = Path(tempfile.mkdtemp(prefix="gossipnet-bench-"))
        text = topology if isinstance(topology, str) else json.dumps(topology)
        for name, content in {f"{self.name}.yaml": text, **(files or {})}.items():
            (self.directory / name).write_text(content)
        self.options = list(options)
        self.gossipnet = [GOSSIPNET]
        self.directory.chmod(0o755)
        if ordinary and os.getuid() == 0:
            os.chown(self.directory, NOBODY, NOBODY)
            self.gossipnet = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups",
                              "--reset-env", shutil.copy(GOSSIPNET, self.directory)]

    def __enter__(self):
        with open(self.directory / "output", "w") as output:
            self.process = subprocess.Popen(
                [*self.gossipnet, "run", "-q", "--no-report", "-o", "result", "--set", f"name={self.name}",
                 *self.options, f"{self.name}.yaml"],
                cwd=self.directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        return self

    def __exit__(self, *_):
        self.stop()
        shutil.rmtree(self.directory)

    def stop(self):
        self.process.terminate()
        self.process.wait()

    def failure(self):
        return Failed(f"the run failed: {(self.directory / 'output').read_text().strip()[-1000:]}")

    def wait(self):
        """Wait for the end of the run. Status 3 only means that the verdict is invalid."""
        if self.process.wait() not in (0, 3):
            raise self.failure()

    def query(self, sql):
        path = self.directory / "result/run.db"
        with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as db:
            return db.execute(sql).fetchall()

    def meta(self):
        return dict(self.query("SELECT key, value FROM meta"))


class Nodes:
    """Measurements in the nodes of any network that defines command()."""

    def execute(self, node, *command):
        return output_of(self.command(node, *command))

    @contextlib.contextmanager
    def background(self, node, *command, **options):
        with subprocess.Popen(self.command(node, *command), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True, **options) as process:
            try:
                yield process
            finally:
                process.terminate()

    @contextlib.contextmanager
    def iperf3_server(self, node):
        with self.background(node, "iperf3", "-s", "-i", "0", "--forceflush",
                             stderr=subprocess.DEVNULL) as server:
            if not any("listening" in line for line in server.stdout):
                raise Failed(f"iperf3 does not start in {node}")
            yield

    def iperf3_client(self, node, server, *options):
        report = json.loads(self.execute(node, "iperf3", "-J", "-c", server, *options))
        if "error" in report:
            raise Failed(f"iperf3 in {node}: {report['error']}")
        return report["end"]

    def iperf3(self, a, b, *options):
        """Send from a to b, and return iperf3's summary."""
        with self.iperf3_server(b):
            return self.iperf3_client(a, b, *options)


class Network(Run, Nodes):
    """A run that has started when the context is entered."""

    def __enter__(self):
        super().__enter__()
        end = time.monotonic() + 120
        while not self.is_running():
            if self.process.poll() is not None or time.monotonic() > end:
                failure = self.failure()
                self.__exit__()
                raise failure
            time.sleep(0.1)
        return self

    def is_running(self):
        rows = map(str.split, output_of([*self.gossipnet, "ls"]).splitlines())
        return any(row[0] == self.name and "running" in row for row in rows)

    def command(self, node, *command):
        return [*self.gossipnet, "exec", self.name, node, "--", *command]

    def probe(self, a, b, *options):
        return json.loads(output_of([*self.gossipnet, "probe", self.name, a, b, "--json", *options]))


def quiet_topology(nodes, links):
    """Return a topology without traffic of its own. Its scheduled command switches gossip off."""
    return {"duration": "60m", "until": "duration", "lan": "direct", "nodes": nodes, "links": links,
            "schedule": [{"run": ["true"], "node": nodes[0]["name"]}]}


def machine_cpu():
    """Return a counter of the CPU seconds that the machine has used.

    The kernel measures idle time exactly but only samples the other times, so the counter is what remains
    after idle and stolen time.
    """
    ticks = Path("/proc/stat").read_text().split()
    unused = sum(int(ticks[i]) for i in (4, 5, 8)) / os.sysconf("SC_CLK_TCK")
    return time.monotonic() * os.cpu_count() - unused


def settle():
    """Wait, for at most 15 s, until the kernel has removed the previous network."""
    for _ in range(50):
        before = machine_cpu()
        time.sleep(0.3)
        if machine_cpu() - before < 0.1:
            return


class Report:
    """A table of measurements and their bounds, printed row by row."""

    def __init__(self):
        self.good = True

    def row(self, what, measured, bound="", ok=None):
        self.good &= ok is not False
        status = {True: "ok", False: "FAIL", None: ""}[ok]
        print(f"{status:4}  {what:50} {measured:44} {bound}".rstrip(), flush=True)

    def verdicts(self, what, shaped, unshaped):
        """Compare the verdicts in the meta tables of two runs."""
        self.row(f"{what}: verdict", f"{shaped['verdict']}; unshaped {unshaped['verdict']}", "no worse",
                 VERDICTS.index(shaped["verdict"]) <= VERDICTS.index(unshaped["verdict"]))
        for name, meta in (("shaped", shaped), ("unshaped", unshaped)):
            if meta["verdict"] != "valid":
                print(f"#       {name}: {meta.get('verdict_reason')}", flush=True)


def argument_parser(description, parts):
    parser = argparse.ArgumentParser(description=description,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(parts)} (default: all)")
    return parser


def run_parts(parser, parts, report):
    """Call each selected part with the report and the arguments. Return the arguments."""
    arguments = parser.parse_args()
    for name in arguments.parts:
        if name not in parts:
            parser.error(f"{name}: expected one of {', '.join(parts)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # The networks end on the way out.
    for name in arguments.parts or parts:
        begin = time.monotonic()
        try:
            parts[name](report, arguments)
        except (Failed, subprocess.TimeoutExpired) as error:
            report.row(name, str(error), ok=False)
        print(f"# {name}: {time.monotonic() - begin:.0f} s, load {os.getloadavg()[0]:.1f}", flush=True)
    return arguments
