#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The simulator's model of TCP: closed forms, faults, and reliable delivery over random bad networks.
GN_SCENARIOS sets the number of random networks."""
import json
import math
import os
import random
import shutil
import sqlite3
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from cases import WORK, case, finish, gn  # noqa: E402

MSS, FRAME = 1448, 1514
PATH = {"delay": "50ms", "rate": "50mbit"}


class Run:
    """Simulate flooding from n1. An event is (time in ms, bytes). A list of shapes is a chain of routers."""

    def __init__(self, shapes, events, gossip=None, **keys):
        shapes = shapes if isinstance(shapes, list) else [shapes]
        chain = ["n1", *(f"r{i}" for i in range(1, len(shapes))), "n2"]
        nodes = [{"name": "n", "count": 2}] + [{"name": r, "kind": "router"} for r in chain[1:-1]]
        topology = {"duration": "3000s", "until": "informed", "nodes": nodes,
                    "links": [{"between": chain[i:i + 2], **shape} for i, shape in enumerate(shapes)],
                    "gossip": {"protocol": "flood", "on": "n", **(gossip or {})},
                    "events": [{"at": f"{at}ms", "from": "n1", "size": size} for at, size in events], **keys}
        self.text = json.dumps({key: value for key, value in topology.items() if value})
        (WORK / "t.yaml").write_text(self.text)
        shutil.rmtree(WORK / "result", ignore_errors=True)
        done = gn("sim", "t.yaml", "--fresh", "--no-report", "-o", "result")
        assert done.returncode == 0, self.text + done.stderr
        db = sqlite3.connect(WORK / "result/run.db")
        self.warnings = done.stderr
        self.rows = db.execute("SELECT event - (SELECT min(event) FROM arrival), t_ns / 1e6, wait_ns / 1e6 "
                               "FROM transfer ORDER BY rowid").fetchall()
        self.events, self.ms, self.waits = ([row[i] for row in self.rows] for i in range(3))
        self.queued = db.execute("SELECT sent_ns FROM arrival WHERE hop ORDER BY rowid").fetchall()
        self.totals = db.execute("SELECT sum(sent), sum(sent_bytes), sum(received), sum(received_bytes) "
                                 "FROM message_stat").fetchone()
        self.meta = dict(db.execute("SELECT key, value FROM meta"))
        db.close()


def near(name, got, wanted, tolerance):
    case(name, abs(got - wanted) <= tolerance, f"{got} instead of {wanted}")


def ideal(shape):
    return {"links": None, "network": shape}


def closed_forms():
    for segments, rounds in (10, 1), (11, 2), (30, 2), (31, 3), (60, 3):
        for name, keys in ("a link", {}), ("an ideal network", ideal({"delay": "50ms"})):
            run = Run({"delay": "50ms"}, [(0, segments * MSS - 100)], **keys)
            near(f"{segments} segments take a handshake and {rounds} flights on {name}", run.ms[0],
                 50 + 100 * rounds, 0.001)
    size = 8_000_000
    for name, shapes, frame, mss in (
            ("the first link", [{"rate": "10mbit"}, {"rate": "1gbit", "delay": "1ms"}], FRAME, MSS),
            ("the last link", [{"rate": "40mbit"}, {"rate": "10mbit", "delay": "1ms"}], FRAME, MSS),
            ("a full queue", [{"rate": "10mbit", "delay": "1ms", "limit": 30}], FRAME, MSS),
            ("CoDel", [{"rate": "10mbit", "delay": "1ms", "queue": "codel"}], FRAME, MSS),
            ("a small MTU", [{"delay": "1ms"}, {"rate": "10mbit", "mtu": 576}, {}], 590, 524)):
        run, wanted = Run(shapes, [(0, size)]), size / mss * frame * 8 / 1e4
        near(f"the rate limits a stream at {name}", run.ms[0], wanted * 1.01, wanted * 0.01)
        case("and only a limited queue drops",
             bool(int(run.meta["queue_drops"])) == (name in ("a full queue", "CoDel")))
    # Mathis et al., CCR 27(3), 1997: sqrt(3 / 2p) segments per round trip; 1.31 / sqrt(p) for random loss.
    run = Run({"delay": "50ms", "a_to_b": {"loss": "0.5%"}}, [(0, 16_000_000)] * 4,
              {"congestion_control": "reno"})
    near("Reno follows the Mathis formula", 64e6 / MSS / (run.ms[-1] / 100) * math.sqrt(0.005), 1.25, 0.15)
    times = [Run({"delay": "100ms", "a_to_b": {"loss": "0.02%"}}, [(0, 16_000_000)] * 20,
                 {"congestion_control": name}).ms[-1] for name in ("cubic", "reno")]
    case("CUBIC is faster than Reno on a long path", times[0] < 0.9 * times[1], times)
    run = Run({"delay": "50ms"}, [(0, 1_000_000), (950, 50_000), (20000, 50_000)])
    near("a busy connection keeps its window", run.ms[1], 1000, 0.001)
    near("an idle one begins with slow start again", run.ms[2], 20250, 0.001)


def sysctls():
    def second_message(*settings):
        run = Run({"delay": "50ms"}, [(0, 1000 * MSS), (20000, 100 * MSS - 100)],
                  nodes=[{"name": "n", "count": 2, "sysctl": settings}])
        return round(run.ms[1] - 20000), "no effect" in run.warnings

    warm, small = "net.ipv4.tcp_slow_start_after_idle=0", f"net.ipv4.tcp_wmem=4096 16384 {20 * MSS}"
    for name, settings, wanted in (("an idle connection returns to slow start", [], (350, False)),
                                   ("unless a sysctl prevents that", [warm], (50, False)),
                                   ("the send buffer limits the window", [warm, small], (450, False)),
                                   ("but not its minimum", [warm, "net.ipv4.tcp_wmem=4096"], (50, False)),
                                   ("other sysctls are ignored", [warm, "net.core.somaxconn=9"], (50, True))):
        got = second_message(*settings)
        case(name, got == wanted, got)


def shared_uplink():
    (WORK / "star").write_text("".join(f"n1 n{i}\n" for i in range(2, 10)))
    nodes = [{"name": "n", "count": 9}, {"name": "s", "kind": "switch"}]
    links = [{"between": [f"n{i}", "s"], **({"delay": "50ms"} if i > 1 else {"rate": "20mbit"})}
             for i in range(1, 10)]
    run = Run({}, [(0, 2_000_000)], {"overlay": "file", "file": "star"}, nodes=nodes, links=links)
    all_eight = 8 * 2e6 / MSS * FRAME * 8 / 2e4
    near("eight receivers fill one uplink", run.ms[-1], all_eight + 200, 50)
    linux = 5213, 5277, 5339, 6727, 6775, 6821, 6860, 6900  # from tests/bench/stream-model.py uplink
    case("and each gets the share that it gets in Linux",
         len(run.ms) == 8 and all(abs(got / wanted - 1) < 0.05 for got, wanted in zip(run.ms, linux)), run.ms)


def faults():
    def run(*schedule, events=((0, 4_000_000), (1, 2000), (5000, 2000))):
        return Run(PATH, events, schedule=list(schedule), duration="200s")

    for what, entry in (("a restart of the receiver", {"kill": "n2", "for": "1s"}),
                        ("a restart of the sender", {"kill": "n1", "for": "1s"}),
                        ("a reset at the sender", {"reset-connections": "n1"}),
                        ("a reset at the receiver", {"reset-connections": "n2", "peer": "n1"})):
        r = run({"at": "500ms", **entry})
        case(f"{what} loses the queue, and the next message connects again",
             r.events == [2] and 5150 < r.ms[0] < 5152 and "no effect" not in r.warnings, r.rows)
    case("a reset of another port has no effect",
         run({"at": "500ms", "reset-connections": "n1", "port": 80}).events == [0, 1, 2])
    r = run({"at": "500ms", "power-off": "n2", "for": "10s"}, events=[(0, 2000), (5000, 2000), (60000, 2000)])
    case("a node without power sends no reset until it is back", r.totals[0] == 3 and r.events == [0, 2])
    r = run({"at": "0ms", "kill": "n2", "for": "1s"}, events=[(10, 2000), (2000, 2000)])
    case("a stopped member refuses a connection", r.events == [1] and r.totals[0] == 1, r.rows)
    r = run({"at": "0ms", "down": ["n1", "n2"], "for": "3500ms"}, events=[(10, 2000)])
    # After several lost SYNs, the initial window is one segment, so the message takes two flights.
    near("a lost SYN is repeated after 1, 3 and 7 s", r.ms[0], 10 + 7000 + 250, 1)
    for node in "n1", "n2":
        r = run({"at": "300ms", "pause": node, "for": "3s"})
        case(f"a pause of {node} stops the stream", r.events == [0, 1, 2] and r.waits[1] > 3900, r.rows)
    r = run({"at": "300ms", "pause": "n2", "for": "3s"}, events=[(0, 2000), (1000, 2000)])
    case("a paused member reads when it resumes", r.ms[1] == 3300, r.rows)
    case("drop-next discards one message", run({"at": "1ms", "drop-next": 1, "node": "n2"}).events == [1, 2])
    for verb, wanted in ("leave", [0]), ("kill", []):
        r = run({"at": "120ms", verb: "n1"}, events=[(0, 50_000)])
        case(f"after {verb}, {len(wanted)} written messages arrive", r.events == wanted, r.rows)
    r = run({"at": "900ms", "down": ["n1", "n2"], "for": "150ms"}, events=[(0, 2000), (1000, 2000)])
    near("a tail loss probe follows two round trips", r.ms[1], 1000 + 202 + 150, 55)
    r = run({"at": "0ms", "set": ["n1", "n2"], "delay": "10ms"}, events=[(10, 2000)])
    near("a new delay applies to streams", r.ms[0], 40, 1)
    r = Run([PATH, PATH], [(10, 10_000)], schedule=[{"at": "0ms", "set": ["n1", "n2"], "delay": "10ms"}])
    near("and so does the delay of a pair", r.ms[0], 42, 1)
    for protocol, wanted in ("tcp", []), ("udp", [0]):
        nodes = [{"name": "n", "count": 2}, {"name": "r1", "kind": "router", "drop": [f"7000/{protocol}"]}]
        r = Run([PATH, PATH], [(0, 2000)], {"port": 7000}, nodes=nodes)
        case(f"a firewall for {protocol} lets {len(wanted)} messages pass", r.events == wanted, r.rows)
    case("a capture says that it omits streams",
         "omits the TCP segments" in Run(PATH, [(0, 2000)], capture=True).warnings)


def random_shape(rng, has_links):
    shape = {"delay": f"{rng.choice((5, 20, 80))}ms"}
    choices = {"jitter": ("1ms", "5ms"), "loss": ("0.1%", "1%", "4%"), "duplicate": ("1%", "20%")}
    if has_links:
        choices.update(rate=("2mbit", "50mbit", "1gbit"), limit=(8, 60, 400), corrupt=("1%",),
                       reorder=("10%",), mtu=(600, 1400, 9000))
    return shape | {key: rng.choice(values) for key, values in choices.items() if rng.random() < 0.35}


def random_run(seed, crashes=False):
    rng = random.Random(seed)
    has_links = rng.random() < 0.8
    shapes = [random_shape(rng, has_links) for _ in range(rng.randint(1, 3) if has_links else 1)]
    events = [(rng.randrange(3000), rng.choice((1, 700, 1025, rng.randrange(400_000)))) for _ in range(12)]
    verbs = [{"pause": "n1"}, {"pause": "n2"}, {"partition": [["n1"]]}]
    verbs += [{"down": ["n1", "r1" if shapes[1:] else "n2"]}] * has_links
    verbs += [{verb: node} for verb in ("kill", "leave", "power-off") for node in ("n1", "n2")] * crashes
    schedule = [{"at": f"{rng.randrange(4000)}ms", "for": f"{rng.randrange(1, 3000)}ms", **rng.choice(verbs)}
                for _ in range(rng.randrange(4) + 3 * crashes)]
    if crashes:  # The first late message may be the one that discovers a dead connection.
        schedule.append({"at": f"{rng.randrange(4000)}ms", "reset-connections": rng.choice(("n1", "n2"))})
        events += [(1_000_000, 2000), (2_000_000, 2000)]
    return Run(shapes, events + [(3000, 2000)], {"congestion_control": rng.choice(("cubic", "reno"))},
               seed=seed + 1, schedule=schedule, **({} if has_links else ideal(shapes[0])))


def random_networks():
    runs = [random_run(seed) for seed in range(int(os.environ.get("GN_SCENARIOS", 40)))]
    wrong = [r.text for r in runs if sorted(r.events) != list(range(13)) or r.queued != sorted(r.queued)
             or r.totals[:2] != r.totals[2:]]
    case("every message arrives once, whole and in order", not wrong, wrong[:1])
    case("the same seed gives the same rows", all(random_run(i).rows == runs[i].rows for i in range(5)))
    runs = [random_run(seed, crashes=True) for seed in range(len(runs) // 2)]
    wrong = [r.text for r in runs if len(set(r.events)) != len(r.events) or max([0, *r.ms]) < 2_000_000]
    case("no message arrives twice across crashes, and the stream recovers", not wrong, wrong[:1])


closed_forms()
sysctls()
shared_uplink()
faults()
random_networks()
finish()
