#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compare what gossipnet measures of a service with what is known about the service, as an ordinary user.

  stalls     a server that stalls or refuses for known periods of 50 ms to 10 s
  etcd       topo/etcd.yaml, repeatedly: latency against the quorum's round trip, outages and lost writes
  redis      topo/redis.yaml with 30 nodes: lost writes against a count with redis-cli
  patroni    topo/patroni.yaml in both modes: lost commits against table dumps with psql
  reads      topo/etcd-reads.yaml under random faults, half of the runs beside a busy loop: default reads
  stale      topo/etcd-reads.yaml with cuts of several lengths: the staleness of serializable reads
  zookeeper  topo/zookeeper.yaml with and without a sync before each read

`make deps-bench` installs the services. The exit status is 1 if a row fails.
"""
import collections
import contextlib
import json
import os
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from networks import TOOLS, TOP, Report, Run, argument_parser, run_parts  # noqa: E402


def recipe(name, *settings):
    return Run((TOP / f"topo/{name}.yaml").read_text(), [word for s in settings for word in ("--set", s)],
               {file.name: file.read_text() for file in TOP.glob(f"topo/{name}.py")}, ordinary=True)


def measure_all(measure, name, all_settings, together):
    """Run a recipe once with each list of settings, several at a time, and yield the measurements."""
    for first in range(0, len(all_settings), together):
        with contextlib.ExitStack() as stack:
            runs = [stack.enter_context(recipe(name, *s)) for s in all_settings[first:first + together]]
            yield from map(measure, runs)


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
    seeds = [[f"seed={seed + 1}"] for seed in range(arguments.runs)]
    runs = list(measure_all(measure_etcd, "etcd", seeds, arguments.together))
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


def dump_table(servers, condition, file):
    """Return a schedule entry that saves the table of the first of the servers to meet the SQL condition."""
    return {"node": "app", "timeout": "3m", "run": f"""
        while sleep 1; do for server in {servers}; do
            psql -XAt -h $server -U postgres -c "SELECT v FROM t WHERE {condition}" >/tmp/{file}
            [ ! -s /tmp/{file} ] || exit 0
        done; done"""}


def measure_patroni(report, mode, synchronous):
    # The cut lasts until both sides have changed their roles, because db1 drops its extra rows afterward.
    schedule = [{"at": "10s", "cut": ["db1", ["db", "etcd"]]},
                dump_table("db1", "pg_is_in_recovery()", "old"),
                dump_table("db2 db3", "NOT pg_is_in_recovery()", "promoted"),
                {"heal": True},
                {"at": "52s", **dump_table("db2 db3", "NOT pg_is_in_recovery()", "new")}]
    with recipe("patroni", f"nodes.db.environment.SYNCHRONOUS={json.dumps(synchronous)}",
                "clients.write.until=50s", "clients.read.until=50s", "duration=5m", "until=done",
                f"schedule={json.dumps(schedule)}", "checks=[{converged: true}]") as run:
        run.wait()
        meta = run.meta()
        old, new = (set((run.directory / f"result/nodes/app/tmp/{file}").read_text().split())
                    for file in ("old", "new"))
        adds = dict(run.query("SELECT value, outcome FROM operation WHERE function = 'add'"))
        lost = {value for value, in run.query("SELECT value FROM anomaly WHERE kind = 'lost'")}
        (outcome, count), = run.query(
            "SELECT outcome, count FROM consistency WHERE property = 'no_lost_writes'")
    if meta["verdict"] != "valid":
        print("#", meta["verdict_reason"])
    acknowledged = {value for value in adds if adds[value] == "ok"}
    # The old primary can also have commits that it never acknowledged, which are no loss.
    unknown = {value for value in old - new if adds[value] == "unknown"}
    report.row(f"Patroni, {mode}, {meta['verdict']}",
               f"{len(adds) / 50:.1f} writes/s, {len(acknowledged)} acknowledged, {count} lost",
               "none lost" if synchronous else "some lost",
               outcome == ("holds" if synchronous else "violated") and count == len(lost))
    report.row(f"Patroni, {mode}: table dumps",
               f"{len(old - new)} rows only on the old primary, {len(unknown)} of them unacknowledged",
               "the others are the lost values", lost == old - new - unknown == acknowledged - new)


def patroni(report, _):
    measure_patroni(report, "asynchronous", False)
    measure_patroni(report, "strictly synchronous", True)


def random_faults(seed):
    """Return the settings for three faults in a row, after which etcd has time to recover."""
    draw, schedule = random.Random(seed), []
    for at in 2, 6, 10:
        target = draw.choice([{"random": "etcd"}, {"state": "leader", "within": "5s"}])
        fault = draw.choice([{"cut": [target, "etcd"]}, {"partition": target}, {"kill": target},
                             {"pause": target}, {"power-off": target}])
        schedule.append({"at": f"{at}s", "for": f"{draw.randint(500, 3500)}ms", **fault})
    return [f"seed={seed}", f"schedule={json.dumps(schedule)}", "checks=[]", "clients.serializable.rate=1",
            "clients.writer.rate=1"]


def measure_reads(run):
    run.wait()
    (outcome, text), = run.query(
        "SELECT outcome, text FROM consistency WHERE history = 'default' AND property = 'linearizable'")
    if outcome != "holds":
        print("#", *run.options, text)
    (unknown,), = run.query("SELECT count(*) FROM operation WHERE outcome = 'unknown'")
    return outcome, run.meta()["verdict"], unknown


@contextlib.contextmanager
def busy_loop():
    with subprocess.Popen(["timeout", "1h", "sh", "-c", "while :; do :; done"]) as loop:
        try:
            yield
        finally:
            loop.terminate()


def reads(report, arguments):
    for first, machine, load in (1, "idle", contextlib.nullcontext), (26, "busy", busy_loop):
        faults = [random_faults(seed) for seed in range(first, first + 25)]
        with load():
            runs = list(measure_all(measure_reads, "etcd-reads", faults, arguments.together))
        outcomes, verdicts, unknown = zip(*runs)
        report.row(f"etcd, default reads, {machine} machine",
                   f"{outcomes.count('holds')} of 25 are linearizable", "all", set(outcomes) == {"holds"})
        print(f"# {sum(unknown)} unknown outcomes; {dict(collections.Counter(verdicts))}")


def measure_staleness(run):
    run.wait()
    return run.query("""SELECT (f.until_ns - f.t_ns) / 1e9,
        ifnull(max(staleness_ns) FILTER (WHERE a.t_ns < f.until_ns), 0) / 1e9,
        ifnull(max(staleness_ns), 0) / 1e9
        FROM fault AS f LEFT JOIN anomaly AS a ON a.fault = f.id AND kind = 'stale_read'""")[0]


def stale(report, arguments):
    cuts = [[f"seed={n}", f"schedule.0.for={2 + n % 10}s", f"duration={12 + n % 10}s", "checks=[]"]
            for n in range(arguments.runs)]
    runs = list(measure_all(measure_staleness, "etcd-reads", cuts, arguments.together))
    during, overall = (sorted(run[i] - run[0] for run in runs) for i in (1, 2))
    report.row(f"etcd, serializable reads, {len(runs)} cuts of a follower",
               f"staleness - length: {during[0]:+.2f} to {during[-1]:+.2f} s", "-0.5 to +0.1 s",
               -0.5 <= during[0] and during[-1] <= 0.1)
    report.row("the same, until the follower has caught up", f"{overall[0]:+.2f} to {overall[-1]:+.2f} s")


def zookeeper(report, _):
    for option, expected in ("", "holds"), ("--no-sync", "violated"):
        with recipe("zookeeper", f"clients.reader.driver=/usr/bin/python3 zookeeper.py {option}",
                    "checks=[]") as run:
            run.wait()
            (outcome, count), = run.query(
                "SELECT outcome, count FROM consistency WHERE property = 'no_stale_reads'")
        report.row(f"ZooKeeper {option}", f"{outcome}: {count} stale reads", expected, outcome == expected)


def main():
    parts = {part.__name__: part for part in (stalls, etcd, redis, patroni, reads, stale, zookeeper)}
    parser, report = argument_parser(__doc__, parts), Report()
    parser.add_argument("--runs", type=int, default=20, help="of etcd and stale (default: %(default)s)")
    parser.add_argument("--together", type=int, default=2, metavar="RUNS", help="(default: %(default)s)")
    parser.add_argument("--redis", type=int, default=30, metavar="NODES", help="(default: %(default)s)")
    run_parts(parser, parts, report)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
