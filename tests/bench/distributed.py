#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Distributed runs against local ones, on the machines of tests/machines. This needs root.

agreement   `gossipnet compare` of local runs with runs on Swarm, Slurm and ssh hosts, for
            topo/three-centres.yaml and for etcd from an image
scale       the CPU time of 3000 gossip nodes, locally and on three agents
coordinator the coordinator's CPU time per record and per machine
"""
import argparse
import concurrent.futures
import contextlib
import os
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time

TOP = os.path.realpath(os.path.dirname(__file__) + "/../..")
GN = os.environ.setdefault("GN", f"{TOP}/gossipnet")
MACHINES, SWARM = f"{TOP}/tests/machines", f"{TOP}/tests/swarm"
ETCD = """
duration: 14s
regions: [frankfurt, washington, tokyo]
nodes:
  - name: etcd
    count: 3
    region: {frankfurt: 1, washington: 1, tokyo: 1}
    image: docker-archive:etcd.tar
    command:
    - sh
    - -c
    - >-
      exec etcd --name $NAME --data-dir /data --pre-vote
      --listen-peer-urls http://$IP:2380 --initial-advertise-peer-urls http://$IP:2380
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$IP:2379
    environment: {ETCD_INITIAL_CLUSTER: {each: "$NAME=http://$IP:2380", join: ","}}
    ready: {output: ready to serve client requests}
    state: {output: 'became (leader|follower|candidate|pre-candidate) at term'}
  - {name: client, region: frankfurt}
clients:
  - name: write
    node: client
    target: [etcd1, etcd2]
    rate: 20
    http: {url: "http://$TARGET:2379/v3/kv/put", body: '{"key": "$VALUE"}'}
    verify: {http: {url: "http://$TARGET:2379/v3/kv/range", body: '{"key": "AA==", "range_end": "AA=="}'}}
schedule: [{at: 3s, kill: {state: leader}, for: 6s}]
"""
STAR = """
duration: {duration}
nodes: [{{name: n, count: {nodes}}}, {{name: s, kind: switch}}]
links: [{{between: [n, s], delay: 10ms}}]
gossip: {{protocol: {protocol}, period: 1s}}
events: [{{at: 100ms, from: random{more}}}]
"""


def write(name, text):
    with open(name, "w") as f:
        f.write(text)


def query(result, sql):
    with contextlib.closing(sqlite3.connect(f"{result}/run.db")) as db:
        return db.execute(sql).fetchone()[0]


def verdict(result):
    return query(result, "SELECT value FROM meta WHERE key = 'verdict'")


@contextlib.contextmanager
def started(harness, name, *options):
    subprocess.run([harness, "start", name, *options], check=True)
    try:
        yield [harness, "coordinator", name]
    finally:
        subprocess.run([harness, "stop", name], check=True)


def run(prefix, topology, result, *options):
    """Execute a run, and return the CPU time of its process and of the children that it waited for."""
    command = [*prefix, GN, "run", topology, "-q", "--no-report", "--shaper", "user", "-o", result, *options]
    with tempfile.TemporaryFile("w+") as messages:
        child = subprocess.Popen(command, stdout=messages, stderr=messages)
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        messages.seek(0)
        if child.returncode not in (0, 3):
            sys.exit(f"{result} failed:\n{messages.read()}")
    return usage.ru_utime + usage.ru_stime


def run_seeds(name, arm, prefix, options, seeds):
    os.makedirs(f"{name}/{arm}")
    for seed in range(1, seeds + 1):
        run(prefix, f"{name}.yaml", f"{name}/{arm}/{seed}", "--seed", str(seed), *options)
    return [f"{name}/{arm}/{seed}" for seed in range(1, seeds + 1)]


def compare_arms(name, arms, seeds):
    with concurrent.futures.ThreadPoolExecutor(len(arms)) as pool:
        results = {arm: pool.submit(run_seeds, name, arm, *how, seeds) for arm, how in arms.items()}
    agree = True
    for arm in arms:
        doubtful = [result for result in results[arm].result() if verdict(result) != "valid"]
        print(f"\n## {name}, {arm}: {seeds - len(doubtful)} of {seeds} runs valid", flush=True)
        for result in doubtful:
            print(result, query(result, "SELECT value FROM meta WHERE key = 'verdict_reason'"), flush=True)
        if arm != "local":
            agree &= not subprocess.run([GN, "compare", f"{name}/local", f"{name}/{arm}"]).returncode
    return agree


def agreement(args):
    with open(f"{TOP}/topo/three-centres.yaml") as f:
        write("three-centres.yaml", f.read())
    write("etcd.yaml", ETCD)
    subprocess.run([f"{TOP}/tests/tools/make-image.py", "--program", "etcd", "etcd.tar"], check=True,
                   stdout=subprocess.DEVNULL)
    with started(SWARM, "swarm") as swarm, started(MACHINES, "hosts", "--slurm") as hosts:
        arms = {"local": ([], []), "swarm": (swarm, ["--on", "swarm"]), "ssh": (hosts, ["--on", "m1,m2,m3"]),
                "slurm": (hosts + ["salloc", "-Q", "-N3"], ["--on", "slurm"])}
        return all([compare_arms(name, arms, args.runs) for name in args.topologies])


def busy_seconds():
    with open("/proc/stat") as f:
        user, nice, system, _, _, irq, softirq = map(int, f.readline().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def machine_time(prefix, result, *options):
    """Return the CPU time of the whole machine, until the kernel has removed the run's namespaces."""
    before = busy_seconds()
    run(prefix, "scale.yaml", result, *options)
    while True:
        so_far = busy_seconds()
        time.sleep(0.5)
        if busy_seconds() - so_far < 0.1 or so_far - before > 300:
            return so_far - before


def scale(args):
    write("scale.yaml", STAR.format(duration="20s", nodes=3000, protocol="push-pull", more=""))
    times = {"local": [], "agents": []}
    complete = True
    with started(MACHINES, "hosts", "--delay", "0") as hosts:
        for i in range(min(args.runs, 3)):
            for arm, prefix, options in ("local", [], []), ("agents", hosts, ["--on", "m1,m2,m3"]):
                result = f"{arm}{i}"
                times[arm].append(machine_time(prefix, result, *options))
                informed = query(result, "SELECT sum(first) FROM arrival")
                complete &= informed == 3000
                print(f"{arm}: {times[arm][-1]:.1f} s of CPU time, {informed} informed, {verdict(result)}")
    ratio = statistics.median(times["agents"]) / statistics.median(times["local"])
    print(f"ratio of the medians: {ratio:.2f} (at most 1.3)")
    return complete and ratio <= 1.3


def coordinator(args):
    def cost(hosts, machines, name, **settings):
        write(f"{name}.yaml", STAR.format(nodes=300, **settings))
        on = ",".join(f"m{i + 1}" for i in range(machines))
        return run(hosts, f"{name}.yaml", name, "--on", on), query(name, "SELECT count(*) FROM arrival")

    with started(MACHINES, "hosts", "--delay", "0", "--count", str(args.machines)) as hosts:
        few = {"protocol": "push-pull", "more": ""}
        short, long = (cost(hosts, args.machines, f"idle{s}", duration=f"{s}s", **few)[0] for s in (5, 25))
        print(f"{args.machines} machines, 300 nodes: {(long - short) / 20 * 100:.1f} % of a core; "
              f"{verdict('idle25')}")
        quiet, _ = cost(hosts, 3, "quiet", duration="20s", **few)
        busy, records = cost(hosts, 3, "busy", duration="20s", protocol="push-pull",
                             more=", every: 5ms, repeat: 2000, size: 0")
        print(f"{records} records: {(busy - quiet) / records * 1e6:.2f} us each, including SQLite")
    return True


def main():
    parts = {part.__name__: part for part in (agreement, scale, coordinator)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--only", choices=parts)
    parser.add_argument("--runs", type=int, default=12, help="seeds per comparison")
    parser.add_argument("--machines", type=int, default=30, help="for the cost per machine")
    parser.add_argument("--topologies", nargs="+", default=["three-centres", "etcd"], help="to compare")
    args = parser.parse_args()
    passed = True
    for part in [parts[args.only]] if args.only else parts.values():
        with tempfile.TemporaryDirectory() as work:
            os.chdir(work)
            passed &= part(args)
    return not passed


if __name__ == "__main__":
    sys.exit(main())
