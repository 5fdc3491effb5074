#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Kill, freeze or cut off one part of a distributed run at a random moment, and check how the run ends.

Each run has three new machines from tests/machines, so this needs root. It must end within 15 s of the
failure and name the cause. Its run.db must be whole and say so too, and nothing may be left by then. What
nobody could remove, because its whole machine is frozen or the engine cannot reach it, is checked after the
machine has come back. Every third run is so short that the failure may hit its teardown; it may then
complete. The exit status is 1 if any run violates this.
"""
import argparse
import os
import random
import re
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
GN = os.environ.get("GN") or TESTS.parent / "gossipnet"
FREEZER = Path("/sys/fs/cgroup/freezer")
LIMIT = 15
TOPOLOGY = """duration: %ds
nodes:
  - {name: n, count: 9}
  - {name: p, count: 3, command: [sleep, "1000"]}
  - {name: lan, kind: switch}
links: [{between: [n, lan], delay: 20ms}, {between: [p, lan], delay: 20ms}]
events: [{at: 100ms, from: n1, repeat: 4, every: 200ms}]
"""
# "agent" is all processes of an agent. "stop" is SIGSTOP, and "freeze" is the cgroup freezer.
PARTS = ["coordinator", "watchdog", "guard", "monitor", "worker", "agent"]
CASES = [f"{action}:{part}" for action in ("kill", "stop", "freeze") for part in PARTS]
CASES += ["cut:coordinator", "cut:agent"]


def output(*command):
    return subprocess.run(command, capture_output=True, text=True).stdout


def wait_until(condition, deadline):
    while not (result := condition()) and time.monotonic() < deadline:
        time.sleep(0.05)
    return result


def send(pids, number):
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, number)


def processes():
    """Return the parent and the name of each live process, by PID."""
    found = {}
    for path in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            name, state, parent = re.match(r"\d+ \((.*)\) (\S) (\d+)", (path / "stat").read_text()).groups()
            if state != "Z":
                found[int(path.name)] = int(parent), name
    return found


class Run:
    def __init__(self, args, case, machine, duration, work):
        self.duration = duration
        self.args, self.machine, self.work, self.dir = args, machine, work, work / "m"
        self.action, self.part = case.split(":")
        self.harness = TESTS / ("swarm" if args.engine == "swarm" else "machines")
        self.cgroup = FREEZER / f"gossipnet-test-{work.name}"
        self.place = "coordinator" if self.part in ("coordinator", "watchdog") else machine
        self.victims = []

    def machines(self, action, *rest):
        return output(TESTS / "machines", action, self.dir, *rest)

    def start(self):
        engine = self.args.engine
        (self.work / "t.yaml").write_text(TOPOLOGY % self.duration)
        started = subprocess.run([self.harness, "start", self.dir, *["--slurm"] * (engine == "slurm")])
        if started.returncode:
            sys.exit(started.returncode)
        on = {"ssh": "m1,m2,m3", "ssh-user": "u1,u2,u3"}.get(engine, engine)
        command = [GN, "run", "t.yaml", "-o", "out", "--on", on]
        if engine == "slurm":  # The allocation outlives the run, so that its end cleans nothing up.
            command[:0] = ["salloc", "-Q", "-N3", "sh", "-c", '"$@"; echo $? >status; exec sleep 60', "sh"]
        with open(self.work / "errors", "w") as errors:
            self.process = subprocess.Popen([self.harness, "coordinator", self.dir, *command], cwd=self.work,
                                            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                            stderr=errors)

    def status(self):
        with suppress(OSError, ValueError):
            return int((self.work / "status").read_text())
        return self.process.poll()

    def find_victims(self):
        pids = [int(line.split()[1]) for line in self.machines("ps", self.place).splitlines()]
        table = processes()
        names = {pid: table[pid][1] for pid in pids if pid in table}

        def first(name):
            return [pid for pid in names if names[pid] == name][:1]

        guard = [table[pid][0] for pid in first("agent-super")]
        family = list(guard)
        for member in family:
            family += [pid for pid in names if table[pid][0] == member]
        return {"coordinator": [table[pid][0] for pid in first("watchdog")], "watchdog": first("watchdog"),
                "guard": guard, "monitor": first("agent-super"), "worker": first("agent-worker"),
                "agent": family}[self.part]

    def are_admitted(self):
        """Before that, a cut cannot be told from a slow login, and longer timeouts apply."""
        table = processes()
        rows = [line.split() for line in self.machines("ps").splitlines()]
        return len({row[0] for row in rows if table.get(int(row[1]), (0, ""))[1] == "agent-worker"}) == 3

    def strike(self, moment):
        """Wait for the moment, which is None for "once the run records", and for the part to exist."""
        deadline = time.monotonic() + 60
        if moment is None:
            wait_until(lambda: self.read_result().get("arrivals") or self.status() is not None, deadline)
        else:
            time.sleep(moment)
        is_ready = self.are_admitted if self.action == "cut" else self.find_victims
        wait_until(lambda: is_ready() or self.status() is not None, deadline)
        self.victims = self.find_victims()
        if self.action == "cut":
            self.machines("cut", self.place)
        elif self.action == "freeze":
            self.cgroup.mkdir()
            (self.cgroup / "freezer.state").write_text("FROZEN")
            for pid in self.victims:
                with suppress(ProcessLookupError):
                    (self.cgroup / "cgroup.procs").write_text(str(pid))
        else:
            send(self.victims, signal.SIGKILL if self.action == "kill" else signal.SIGSTOP)

    def come_back(self):
        if self.action == "cut":
            self.machines("reconnect", self.place)
        elif self.cgroup.exists():
            (self.cgroup / "freezer.state").write_text("THAWED")
        elif self.action == "stop":
            send(self.victims, signal.SIGCONT)

    def left(self, is_back):
        lines = self.machines("left").splitlines()
        if self.args.engine == "swarm":
            lines = [line for line in lines if re.search(r"gossipnet (run|agent)", line)]
            if is_back or self.action != "cut":
                lines += output(self.harness, "left", self.dir).splitlines()
        if self.args.engine == "slurm":
            lines = [line for line in lines if not re.search(r"salloc|sleep 60", line)]
            lines += self.machines("coordinator", "squeue", "-hs").splitlines()
        if not is_back and self.action == "cut":  # sshd and Slurm wait for their own connections
            return [line for line in lines if re.search(r"gossipnet( run| agent|-job)", line)]
        if not is_back and self.part == "agent" and self.action != "kill":
            return [line for line in lines if re.match(r"coordinator |m\d ", line)
                    and not line.startswith(self.machine)]
        return lines

    def read_result(self):
        with suppress(sqlite3.Error):
            with closing(sqlite3.connect(f"file:{self.work}/out/run.db?mode=ro", uri=True)) as db:
                return {**dict(db.execute("SELECT key, value FROM meta")),
                        "integrity": db.execute("PRAGMA integrity_check").fetchone()[0],
                        "arrivals": db.execute("SELECT count(*) FROM arrival").fetchone()[0]}
        return {}

    def judge(self, had_recorded):
        """Return the cause, and what is wrong with it or with the result."""
        meta, errors = self.read_result(), (self.work / "errors").read_text()
        if meta.get("ended_by") == "duration" and meta["integrity"] == "ok":
            return "(the run was complete)", []
        wanted = {"coordinator": "coordinator" if self.action != "cut" else r"[mu]\d|Swarm",
                  "watchdog": "watchdog"}.get(self.part, f"[mu]{self.machine[1:]}")
        cause = re.search(f"^gossipnet: (?!warning|.*nodes on )(.*({wanted}).*)", errors, re.M)
        problems = [f"no cause in {errors!r}"] * (not cause) + ["exit status 0"] * (self.status() == 0)
        if (self.work / "out/run.db").exists():
            got = [meta.get(key) for key in ("integrity", "ended_by", "failure")]
            if got != ["ok", "failure", "machine"] or not re.search(wanted, meta.get("failure_reason", "")):
                problems.append(f"run.db has {got} and {meta.get('failure_reason')!r}")
        if had_recorded and not meta.get("arrivals"):
            problems.append("the recorded arrivals are gone")
        return cause[1] if cause else "", problems

    def execute(self, moment):
        self.start()
        self.strike(moment)
        struck = time.monotonic()
        has_ended = wait_until(lambda: self.status() is not None, struck + LIMIT)
        ended = time.monotonic() - struck
        problems = [] if has_ended else ["the run has not ended"]
        if not wait_until(lambda: not self.left(False), struck + LIMIT):
            problems.append(f"left: {self.left(False)}")
        clean = time.monotonic() - struck
        self.come_back()
        if self.args.wait and not wait_until(lambda: not self.left(True), time.monotonic() + self.args.wait):
            problems.append(f"left after the return: {self.left(True)}")
        cause, more = self.judge(moment is None)
        return ended, clean, cause, problems + more

    def close(self):
        if self.cgroup.exists():
            (self.cgroup / "freezer.state").write_text("THAWED")
        subprocess.run([self.harness, "stop", self.dir])
        if self.cgroup.exists():
            wait_until(lambda: not (self.cgroup / "tasks").read_text(), time.monotonic() + LIMIT)
            self.cgroup.rmdir()


def try_case(args, case, machine, duration, moment):
    with tempfile.TemporaryDirectory() as work:
        with closing(Run(args, case, machine, duration, Path(work))) as run:
            ended, clean, cause, problems = run.execute(moment)
    when = "during the run" if moment is None else f"at {moment:.2f} s"
    print(f"{'not ok' if problems else 'ok'} - {case} on {run.place} {when}: ended after {ended:.1f} s, "
          f"clean after {clean:.1f} s: {cause}", *problems, sep="; ", flush=True)
    return bool(problems)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--engine", choices=["ssh", "ssh-user", "slurm", "swarm"], default="ssh")
    parser.add_argument("--runs", type=int, default=30)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=1, help="runs at a time")
    parser.add_argument("--span", type=float, default=3, help="the latest moment, in seconds after the start")
    parser.add_argument("--wait", type=float, default=60,
                        help="seconds for a machine that has come back to become clean; 0 skips that check")
    parser.add_argument("cases", nargs="*", metavar="ACTION:PART",
                        help=f"instead of random cases, try these during the run: {' '.join(CASES)}")
    args = parser.parse_args()
    if set(args.cases) - set(CASES):
        parser.error("unknown case")
    rng = random.Random(args.seed)
    cases = [case for case in CASES if FREEZER.exists() or not case.startswith("freeze")]
    rng.shuffle(cases)
    # In the Swarm, m1 is the manager, without which nothing can be removed.
    plan = [(case, "m2", 60, None) for case in args.cases] or [
        (cases[i % len(cases)], f"m{rng.randint(1 + (args.engine == 'swarm'), 3)}", 60 if i % 3 else 1,
         rng.uniform(0, args.span)) for i in range(args.runs)]
    with ThreadPoolExecutor(args.jobs) as pool:
        failed = sum(pool.map(lambda entry: try_case(args, *entry), plan))
    print(f"# {len(plan) - failed} of {len(plan)} runs ended as they must")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
