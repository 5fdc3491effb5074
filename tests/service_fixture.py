# SPDX-License-Identifier: MIT
"""Results of a replicated service with known contents, for the tests and the benchmark of the HTML report.

A simulation provides the network and the table `action`. The tables of the service are filled here, and are
left without the derived tables, as in a run that was killed.
"""
import os
import random
import sqlite3
import subprocess
import sys

GN = os.environ.get("GN", os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "gossipnet"))
S, MS = 10**9, 10**6
TOPOLOGY = """
duration: %ds
nodes: [{name: db, count: %d}, {name: client}, {name: eu, kind: router}, {name: us, kind: router},
        {name: ap, kind: router}]
links:
  - {spread: db, over: {eu: 2, us: 2, ap: 1}}
  - {between: [client, eu]}
  - {between: [eu, us], delay: 20ms}
  - {between: [us, ap], delay: 40ms}
  - {between: [eu, ap], delay: 80ms}
events: []
schedule:
  - {at: 15s, kill: db1, for: 8s}
  - {at: 30s, partition: [[db2, db3]], for: 10s}
  - {at: 32s, set: [us, ap], delay: 150ms, for: 4s}
  - {at: 44s, down: [eu, ap], for: 2s}
"""
FAULTS = [(1, 15 * S, 23 * S, "kill", "kill db1 (leader)"),
          (2, 30 * S, 40 * S, "partition", "partition db2, db3"),
          (3, 32 * S, 36 * S, "set", "set us - ap: delay 150ms"),
          (4, 44 * S, 46 * S, "down", "down eu - ap")]


def requests(rate, seconds):
    """Requests are refused from 15 s to 16.4 s, and time out from 8 s to 8.3 s, without a fault."""
    rng = random.Random(1)
    for i in range(rate * seconds):
        t = i * S // rate
        if 15 * S <= t < 16400 * MS:
            yield 1, t, MS, 1, "refused", "connection refused"
        elif 8 * S <= t < 8300 * MS:
            yield 1, t, 100 * MS, 1, "timeout", None
        else:
            base = 42 if t < 15 * S else 165 if 30 * S <= t < 40 * S else 85
            target = 1 if t < 15 * S else 2 if t < 29 * S else 4  # the partition does not cut db4 off
            yield 1, t, int((base + rng.expovariate(1 / 8)) * MS), target, "ok", None


def states(nodes):
    """db1 leads until it is killed. Then db2 leads, until a second after db4 has taken over."""
    yield from ((n, 0, "leader" if n == 1 else "follower") for n in range(1, nodes + 1))
    yield from [(1, 15000, None), (2, 16100, "candidate"), (2, 16350, "leader"), (1, 23400, "follower"),
                (4, 31000, "leader"), (2, 32000, "candidate"), (2, 40200, "follower")]


def resources(nodes, seconds):
    rng = random.Random(2)
    for node in range(1, nodes + 2):
        cpu = sent = 0
        for t in range(seconds + 1):
            leads = node == (1 if t <= 15 else 2 if t <= 31 else 4)
            dead = node == 1 and 15 < t <= 23
            cpu += 0 if dead or not t else (120 if leads else 30 + rng.randrange(15)) * MS
            sent += 0 if dead or not t else 90000 if leads else 20000 + rng.randrange(3000)
            yield node, t * S, cpu, 0 if dead else 30e6 + node % 7 * 2e6 + t * 2e5, sent, sent // 2


def traffic(nodes, seconds):
    for t in range(1, seconds + 1):
        leader = 1 if t <= 15 else 2 if t <= 31 else 4
        yield t * S, nodes + 1, leader, "tcp", 2379, "http", 20, 4000
        for n in range(1, nodes + 1):
            yield t * S, n, n % nodes + 1, "udp", 7946, None, 1, 100
            if n != leader:
                yield t * S, leader, n, "tcp", 2380, "raft", 40, 20000
                yield t * S, n, leader, "tcp", 2380, "raft", 40, 5000


def output(nodes, seconds):
    for tenth in range(0, seconds * 10, 2):
        for n in range(1, nodes + 1):
            yield n, tenth * 100 * MS + (nodes - n) * 1000, "stdout", f"applied entry {tenth}"


def write(directory, nodes=5, rate=10, seconds=50):
    """Write a result to the directory, without its report."""
    with open(f"{directory}.yaml", "w", encoding="utf-8") as f:
        f.write(TOPOLOGY % (seconds, nodes))
    subprocess.run([GN, "sim", "-q", "--no-report", f"{directory}.yaml", "-o", directory], check=True)
    with sqlite3.connect(f"{directory}/run.db") as db:
        def insert(table, columns, rows):
            db.executemany(f"INSERT INTO {table}({columns}) VALUES(?{', ?' * columns.count(',')})", rows)

        db.execute("DELETE FROM meta WHERE key = 'derived'")
        db.execute("UPDATE meta SET value = 'none' WHERE key = 'protocol'")
        db.executescript("DELETE FROM node_stat; DELETE FROM fault; DELETE FROM fault_node")
        insert("fault", "id, t_ns, until_ns, what, title", FAULTS)
        insert("fault_node", "fault, node, side",
               [(1, 1, None), *((2, n, int(n in (2, 3))) for n in range(1, nodes + 2))])
        insert("client", "id, name, node, kind, interval_ns, timeout_ns",
               [(1, "write", nodes + 1, "http", S // rate, S)])
        insert("request", "client, t_ns, latency_ns, target, outcome, detail", requests(rate, seconds))
        insert("durability", "client, acknowledged, lost, unverified", [(1, 483, 3, 0)])
        insert("lost_write", "client, t_ns, acknowledged_ns, target, value",
               [(1, t * MS, (t + 160) * MS, 2, f"v{t}") for t in (30100, 30200, 30900)])
        insert("state_source", "node, name, kind, leader",
               [(n, "state", "output", "leader") for n in range(1, nodes + 1)])
        insert("state", "node, t_ns, name, value, earliest_ns",
               ((n, t * MS, "state", value, t * MS) for n, t, value in states(nodes)))
        insert("resource", "node, t_ns, cpu_ns, memory_bytes, sent_bytes, received_bytes",
               resources(nodes, seconds))
        insert("traffic", "t_ns, src, dst, protocol, port, service, packets, bytes", traffic(nodes, seconds))
        insert("output", "node, t_ns, stream, line", output(nodes, seconds))
    db.close()


if __name__ == "__main__":
    write(sys.argv[1], *map(int, sys.argv[2:]))
