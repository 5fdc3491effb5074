#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# The healthy servers must keep up with their clients.
# tests/run: alone
"""Each fault verb breaks a program that depends on what the verb takes away. The same fault, aimed at a node
that the check does not concern, draws a warning. Each verb that ends a fault ends it only where it is aimed.
"""
import os
import re
import sqlite3
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cases import GN, WORK, case, finish, skip  # noqa: E402

SERVER = """
import mmap, os, signal, socketserver, time
skew = time.time() - time.monotonic()
signal.signal(signal.SIGUSR1, lambda *_: globals().update(skew=0))
with open("/var/lib/data", "w") as data:
    data.write("intact")
log = open("/var/lib/log", "wb", buffering=0)
def neighbors():
    return {line.split()[0] for line in open("/proc/net/arp")}
os.system("ping -c 1 witness")
known = neighbors()
class Handler(socketserver.BaseRequestHandler):
    def handle(self):
        while self.request.recv(9):  # the client reuses a connection until it is closed
            self.answer()
    def answer(self):
        log.write(b"x")
        mmap.mmap(-1, 4_000_000).write(b"x" * 4_000_000)
        busy_until = time.thread_time() + 0.002
        while time.thread_time() < busy_until:
            pass
        time.sleep(0.1)
        assert open("/var/lib/data").read() == "intact" and known <= neighbors()
        assert abs(time.time() - time.monotonic() - skew) < 60
        self.request.send(b"OK\\n")
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer.request_queue_size = 99
socketserver.ThreadingTCPServer(("", 7), Handler).serve_forever()
"""
SERVICE = """
duration: 4s
lan: ethernet
nodes:
  - {name: db, command: exec /usr/bin/python3 server.py, ready: {port: 7}, expect: any}
  - {name: spare, command: exec /usr/bin/python3 server.py, ready: {port: 7}, expect: any}
  - {name: app}
  - {name: witness}
  - {name: lan, kind: switch}
links: [{between: [db, lan]}, {between: [spare, lan]}, {between: [app, lan]}, {between: [witness, lan]}]
clients:
  - {name: c, node: app, target: db, rate: 20, timeout: 1s, tcp: {port: 7, send: x, end: '\\n'}, expect: ^OK}
"""
GOSSIP = """
duration: 2s
until: duration
network: {}
nodes: [{name: app}, {name: db}]
gossip: {protocol: flood}
events: [{at: 500ms, from: app}]
"""
NO_ERRORS, RECOVERS = "max_error_rate: 0%", "eventually: served"

# For each verb: its schedule, in which N is the node that it is aimed at.
BREAKS = {
    "set": "set: [N, lan], delay: 2s, for: 1s",
    "down": "down: [N, lan], for: 1500ms",
    "flap": "flap: [N, lan], every: 2s, down_for: 1500ms, repeat: 1",
    "partition": "partition: [[N]], for: 1500ms",
    "cut": "cut: [[N], [app]], for: 1500ms",
    "kill": "kill: N, for: 500ms",
    "leave": "leave: N, for: 500ms",
    "restart": "restart: N",
    "roll": "roll: N, settle: 100ms",
    "churn": "churn: N, every: 300ms, down_for: 200ms, until: 2500ms",
    "pause": "pause: N, for: 1500ms",
    "power-off": "power-off: N, for: 1500ms",
    "reset-connections": "reset-connections: N",
    "signal": "signal: USR1, node: N",
    "flush-arp": "flush-arp: N",
    "cpu": "cpu: 1%, node: N, for: 3s",
    "memory": "memory: 2m, node: N",
    "clock": "clock: +1h, node: N, for: 500ms",
    "disk": "disk: full, node: N, for: 500ms",
    "flip-bit": "flip-bit: data, node: N",
    "truncate": "truncate: data, node: N",
}
# For each verb that ends a fault: the fault on db, and the entry that ends it.
ENDS = {
    "up": ("down: [db, lan]", "up: [N, lan]"),
    "resume": ("pause: db", "resume: N"),
    "power-on": ("power-off: db", "power-on: N"),
}
# These verbs have no target. tests/net/clear.sh tries the second one on every kind of fault.
UNAIMED = {"heal": ("partition: [[db]]", "heal: true"), "clear": None}


def run(name, topology, check, *entries):
    """Return the outcome of the check, and the output."""
    schedule = ", ".join(f"{{at: {at}, {entry}}}" for at, entry in entries)
    (WORK / f"{name}.yaml").write_text(f"{topology}schedule: [{schedule}]\nchecks: [{{{check}}}]\n")
    said = subprocess.run([GN, "run", f"{name}.yaml", "-o", name, "--no-report"], cwd=WORK, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout
    if not (WORK / name / "run.db").exists():
        return "no result", said
    return sqlite3.connect(WORK / name / "run.db").execute("SELECT outcome FROM grade").fetchone()[0], said


def bite(verb):
    hit, said = run(verb, SERVICE, NO_ERRORS, ("500ms", BREAKS[verb].replace("N", "db")))
    _, beside = run(verb + "-beside", SERVICE, NO_ERRORS, ("500ms", BREAKS[verb].replace("N", "spare")))
    return [(f"{verb} fails the check", hit == "failed", said),
            (f"{verb} beside its target draws a warning", is_warned_of("spare", beside), beside)]


def drop_next():
    check = "eventually: informed"
    hit, said = run("drop", GOSSIP, check, ("100ms", "drop-next: 9, node: db"))
    _, beside = run("drop-beside", GOSSIP, check, ("100ms", "drop-next: 9, node: app"))
    return [("drop-next fails the check", hit == "failed", said),
            ("drop-next beside its target draws a warning", is_warned_of("app", beside), beside)]


def end(verb):
    fault, entry = ENDS.get(verb) or UNAIMED[verb]
    results = []
    for node in ("db", "spare") if verb in ENDS else ("db",):
        entries = ("200ms", fault), ("500ms", entry.replace("N", node))
        outcome, said = run(f"{verb}-{node}", SERVICE, RECOVERS, *entries)
        results.append((f"{verb} on {node}", (outcome == "passed") == (node == "db"), said))
    return results


def control():
    outcome, said = run("control", SERVICE, NO_ERRORS)
    is_silent = not re.search("^warning", said, re.M)
    return [("without a fault, the check passes silently", outcome == "passed" and is_silent, said)]


def is_warned_of(node, said):
    return bool(re.search(f"^warning: .*{node}.*(no check covers|met no packet|had no effect)", said, re.M))


if os.getuid():
    skip("needs root")
WORK.chmod(0o755)
(WORK / "server.py").write_text(SERVER)
usage = subprocess.run([GN, "fault", "--help"], capture_output=True, text=True, check=True).stdout
verbs = {"set", *re.findall(r"^  ([a-z][a-z-]+) ", usage, re.M)}
rows = {*BREAKS, *ENDS, *UNAIMED, "drop-next"}
case("each verb has a row", verbs == rows, str(verbs ^ rows))
with ThreadPoolExecutor(4) as pool:
    jobs = [pool.submit(control), pool.submit(drop_next), *(pool.submit(bite, verb) for verb in BREAKS),
            *(pool.submit(end, verb) for verb in (*ENDS, "heal"))]
    for job in jobs:
        for result in job.result():
            case(*result)
finish()
