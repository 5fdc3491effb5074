#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare what gossipnet measures of a service with what is known about the service, as an ordinary user.

  stalls  a server that stalls or refuses for known periods of 50 ms to 10 s
  etcd    topo/etcd.yaml, repeatedly: latency against the quorum's round trip, outages and lost writes
  redis   topo/redis.yaml with 30 nodes: lost writes against a count with redis-cli

`make deps-bench` installs the services. The exit status is 1 if a row fails.
"""
import collections
import contextlib
import os
import shutil
import statistics
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from networks import TOOLS, TOP, Report, Run, argument_parser, run_parts  # noqa: E402


def recipe(name, *settings):
    return Run((TOP / f"topo/{name}.yaml").read_text(), [word for s in settings for word in ("--set", s)],
               ordinary=True)


def stalls(report, _):
    interval, lengths, periods, at = 20, (50, 200, 1000, 3000, 10000), [], 500
    for length in lengths:
        periods.append(f"{at}:{length}")
        at += length + 1500
    for kind in "stall", "refuse":
        server = {"name": "s", "command": ["./stalling_server", "80", *(f"{kind}:{p}" for p in periods)],
                  "ready": {"port": 80}}
        client = {"name": "get", "node": "c", "every": f"{interval}ms", "http": "http://s/echo/x"}
        if kind == "stall":
            client["stall"] = "25ms"  # the default of 45 ms can miss the shortest period
        run = Run({"duration": f"{at}ms", "nodes": [server, {"name": "c"}], "clients": [client],
                   "links": [{"between": ["s", "c"], "delay": "1ms"}]}, ordinary=True)
        shutil.copy(TOOLS / "stalling_server", run.directory)
        with run:
            run.wait()
            edges = [int(line.split()[-1]) / 1e6 for line, in run.query("SELECT line FROM output")]
            found = [ms for ms, in run.query("SELECT (until_ns - t_ns) / 1e6 FROM outage ORDER BY t_ns")]
        errors = [ms - (end - begin) for ms, begin, end in zip(found, edges[::2], edges[1::2])]
        report.row(f"{kind} for {', '.join(map(str, lengths))} ms",
                   f"{len(found)} outages, off by {', '.join(f'{e:+.1f}' for e in errors)} ms",
                   f"within {interval} ms", len(found) == len(lengths) and max(map(abs, errors)) <= interval)


def network_latency(run, leader):
    """Return the time for a write to etcd1: to the leader and back, and to the leader's second follower."""
    region = dict(run.query("SELECT name, region FROM node WHERE grp = 'etcd'"))
    delay = {(a, b): ms for a, b, ms in run.query(
        "SELECT a.name, b.name, delay_ns / 1e6 FROM link"
        " JOIN node AS a ON a.id = src JOIN node AS b ON b.id = dst")}
    to = {name: 2 * delay.get((region[leader], region[name]), 0) for name in region}
    return round(to["etcd1"] + sorted(ms for name, ms in to.items() if name != leader)[1], 1)


def sync_ms():
    with tempfile.TemporaryFile(buffering=0) as file:
        times = []
        for _ in range(200):
            begin = time.monotonic()
            file.write(bytes(256))
            os.fdatasync(file.fileno())
            times.append(1000 * (time.monotonic() - begin))
    return statistics.median(times)


def measure_etcd(run):
    run.wait()
    (leader,), = run.query("SELECT name FROM fault_node JOIN node ON id = node WHERE fault = 1")
    latency = statistics.median(ms for ms, in run.query(
        "SELECT latency_ns / 1e6 FROM request WHERE t_ns < 4.5e9 AND outcome = 'ok'"))
    killed, cut = (ns / 1e9 for ns, in run.query("SELECT outage_ns FROM impact ORDER BY fault"))
    (acknowledged, lost), = run.query("SELECT acknowledged, lost FROM durability")
    if run.meta()["verdict"] != "valid":
        print("#", run.meta()["verdict_reason"])
    return {"verdict": run.meta()["verdict"], "network": network_latency(run, leader),
            "latency": latency, "killed": killed, "cut": cut, "acknowledged": acknowledged, "lost": lost}


def etcd(report, arguments):
    runs = []
    for first in range(0, arguments.runs, arguments.together):
        with contextlib.ExitStack() as stack:
            started = [stack.enter_context(recipe("etcd", f"seed={seed + 1}"))
                       for seed in range(first, min(first + arguments.together, arguments.runs))]
            runs += map(measure_etcd, started)
    verdicts, disk = collections.Counter(run["verdict"] for run in runs), sync_ms()
    report.row(f"etcd: {len(runs)} runs", str(dict(verdicts)), "all valid", verdicts["valid"] == len(runs))
    for network in sorted({run["network"] for run in runs}):
        seen = [run["latency"] for run in runs if run["network"] == network]
        report.row(f"etcd: latency, network {network} ms, sync {disk:.1f} ms",
                   f"{min(seen):.1f} to {max(seen):.1f} ms in {len(seen)} runs",
                   "2 syncs and 5 ms more at most",
                   network <= min(seen) and max(seen) <= network + 2 * disk + 5)
    killed = sorted(run["killed"] for run in runs)
    report.row("etcd: outage after the leader's death",
               f"median {statistics.median(killed):.2f} s, {killed[0]:.2f} to {killed[-1]:.2f} s",
               "median 1 to 2 s", 1 <= statistics.median(killed) <= 2)
    cut = sorted(run["cut"] for run in runs if run["cut"])
    report.row("etcd: outage without a minority", f"in {len(cut)} runs {cut or ''}", "none", not cut)
    lost = [run["lost"] for run in runs]
    report.row("etcd: lost writes", f"{set(lost)} of {sum(run['acknowledged'] for run in runs)}", "none",
               set(lost) == {0})


def redis(report, arguments):
    with recipe("redis", f"nodes.r.count={arguments.redis}", f"nodes.r.state.leaders={arguments.redis // 2}",
                "schedule.1={at: 1s, node: r1, run: redis-cli config set cluster-allow-reads-when-down yes}",
                "schedule.2={at: 13s, node: r1, run: redis-cli smembers 06S >/tmp/set}",
                "schedule.3={at: 23s, node: r2, run: redis-cli -c smembers 06S >/tmp/set}") as run:
        run.wait()
        meta = run.meta()
        before, after = (set((run.directory / f"result/nodes/{n}/tmp/set").read_text().split())
                         for n in ("r1", "r2"))
        lost = {value for value, in run.query("SELECT value FROM lost_write")}
        (outcome, agreed), = run.query("SELECT outcome, ifnull(after_ns, 0) / 1e9 FROM agreement")
    report.row(f"{arguments.redis} Redis nodes, {meta['verdict']}",
               f"formed in {int(meta['ready_ns']) / 1e9:.1f} s, new master after {agreed:.1f} s",
               "a failover", outcome == "agreed")
    report.row("Redis: lost writes", f"{len(lost)}; by hand {len(before - after)}", "the same values",
               lost and lost == before - after)


def main():
    parts = {"stalls": stalls, "etcd": etcd, "redis": redis}
    parser, report = argument_parser(__doc__, parts), Report()
    parser.add_argument("--runs", type=int, default=20, help="of etcd (default: %(default)s)")
    parser.add_argument("--together", type=int, default=2, metavar="RUNS", help="(default: %(default)s)")
    parser.add_argument("--redis", type=int, default=30, metavar="NODES", help="(default: %(default)s)")
    run_parts(parser, parts, report)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
