#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Measure virtual time (docs/virtual-time.md). Run `make kernel gallery` first, and do not use sudo.

`repeat` runs four clusters ten times each with a partition and a kill, five times beside four busy loops. The
exit status is 1 unless all tables of a cluster are identical, and all verdicts are valid.

`speed` runs etcd and Redis Sentinel on one core, and live. It needs an idle machine. The exit status is 1
unless virtual time passes 10 and 25 times as fast as real time.

`idle` runs clusters that wait for a day, a week or a year. The exit status is 1 unless the day of two
sleeping programs takes at most 2 s of CPU time, and that of an idle nginx at most 10 s.

`processes` starts 1000 processes from dash and from bash, natively and in virtual time.

`recipes` runs Patroni and Galera in virtual time. For this and `processes`, GN names another gossipnet.

`agree` compares the outage after the death of a leader with that in live runs, over 20 seeds. It needs an
idle machine. The exit status is 1 if `gossipnet compare` finds a difference in the outage.

`findings` hunts three entries of the gallery without their schedules. The exit status is 1 unless each
finding fails in the same way in 20 replays.

`containers` builds images from the installed etcd and Redis, and replays each Compose example that needs no
test command five times. The exit status is 1 unless all replays are exact.

`instructions FILE...` compares the bytes that the kernel rewrites in each ELF file with the instructions that
objdump finds there. The exit status is 1 if they differ.
"""
import argparse
import contextlib
import hashlib
import json
import os
import re
import sqlite3
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
OWN = ROOT / "tests/bench/virtual-time"
GN = os.environ.get("GN") or ROOT / "gossipnet"
VIRTUAL = "--virtual-time"
# The topology, and the group of its servers.
CLUSTERS = {
    "etcd": (OWN / "etcd.yaml", "etcd"),
    "redis-python": (ROOT / "topo/gallery/redis-sentinel.yaml", "redis"),
    "zookeeper-jvm": (ROOT / "topo/zookeeper.yaml", "zk"),
    "raft-go": (ROOT / "topo/gallery/raft-pipeline.yaml", "raft"),
}
MAP_AND_COMPARE = """
import mmap, sys
for path in sys.argv[1:]:
    prot = mmap.PROT_READ | mmap.PROT_EXEC
    with open(path, "rb") as f, mmap.mmap(f.fileno(), 0, mmap.MAP_PRIVATE, prot) as m:
        pages = [(at, f.read(4096)) for at in range(0, len(m), 4096)]
        print(path, *(at + i for at, page in pages if page != m[at:at + 4096]
                      for i, byte in enumerate(page) if byte != m[at + i]), flush=True)
"""


def gossipnet(*words, **options):
    return subprocess.run([GN, *map(str, words)], capture_output=True, text=True, **options)


def run(file, result, *options, **how):
    done = gossipnet("run", file, "-q", "--no-report", "--keep-data", "never", "-o", result, *options, **how)
    if not (result / "run.db").exists():
        sys.exit(done.stderr)
    return result


def query(result, sql):
    with contextlib.closing(sqlite3.connect(result / "run.db")) as db:
        return db.execute(sql).fetchall()


def meta(result, key):
    return query(result, f"SELECT value FROM meta WHERE key = '{key}'")[0][0]


def digest_of_tables(result):
    with contextlib.closing(sqlite3.connect(result / "run.db")) as db:
        return hashlib.sha256("".join(db.iterdump()).encode()).hexdigest()


def row(*cells):
    print("|", " | ".join(map(str, cells)), "|", flush=True)


@contextlib.contextmanager
def busy_loops():
    loops = [subprocess.Popen(["sh", "-c", "while kill -0 $PPID; do :; done"]) for _ in range(4)]
    try:
        yield
    finally:
        for loop in loops:
            loop.terminate()


def repeat(args, work):
    good = True
    row("cluster", "runs", "distinct results", "verdicts", "faults")
    for name in args.names or CLUSTERS:
        file, group = CLUSTERS[name]
        faults = "schedule=" + json.dumps([{"at": "1s", "partition": [[f"{group}1"]], "for": "2s"},
                                           {"at": "4s", "kill": f"{group}2", "for": "1s"}])

        def once(i):
            return run(file, work / f"{name}-{i}", VIRTUAL, "--set", faults, "--set", "duration=10s")
        with ThreadPoolExecutor(5) as pool:
            results = list(pool.map(once, range(5)))
            with busy_loops():
                results += pool.map(once, range(5, 10))
        distinct, verdicts = len(set(map(digest_of_tables, results))), {meta(r, "verdict") for r in results}
        row(name, len(results), distinct, *verdicts,
            ", ".join(what for what, in query(results[0], "SELECT what FROM fault")))
        good &= distinct == 1 and verdicts == {"valid"}
    return good


def busy_seconds():
    """The rusage of a run lacks the processes that die with a PID namespace, so count the whole machine."""
    user, nice, system, _, _, irq, softirq = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


def timed(file, result, *options, **how):
    wall, cpu = time.monotonic(), busy_seconds()
    run(file, result, *options, **how)
    return time.monotonic() - wall, busy_seconds() - cpu


def speed(args, work):
    good = True
    core = {min(os.sched_getaffinity(0))}
    row("cluster", "seconds live", "in virtual time", "ratio", "CPU seconds live", "in virtual time")
    for name, bound in ("etcd", 10), ("sentinel", 25):
        file = OWN / f"{name}.yaml"
        live = timed(file, work / f"{name}-live")
        virtual = sorted(timed(file, work / f"{name}-{i}", VIRTUAL,
                               preexec_fn=lambda: os.sched_setaffinity(0, core)) for i in range(3))[1]
        row(name, *(f"{x:.1f}" for x in (live[0], virtual[0], live[0] / virtual[0], live[1], virtual[1])))
        good &= live[0] / virtual[0] >= bound
    return good


def cpu_of(work, name, topology):
    """Return the median CPU time of three runs on one core."""
    file = work / f"{name}.yaml"
    file.write_text(json.dumps(topology))
    work.chmod(0o755)
    core = {min(os.sched_getaffinity(0))}
    results = [work / f"{name}-{i}" for i in range(3)]
    cpu = sorted(timed(file, result, VIRTUAL, preexec_fn=lambda: os.sched_setaffinity(0, core))[1]
                 for result in results)
    if query(results[0], "SELECT value FROM meta WHERE key = 'failure'"):
        sys.exit(f"{name} has failed")
    return cpu[1]


def pair(duration, a, b=None, **keys):
    return {"duration": duration, "nodes": [{"name": "a", **a}, {"name": "b", **(b or {})}],
            "links": [{"between": ["a", "b"], "delay": "1ms"}], **keys}


def idle(args, work):
    sleep = {"command": "exec sleep infinity"}
    (work / "nginx.conf").write_text(
        "daemon off; pid /tmp/pid; events {} http { access_log off; server { listen 80; return 200; } }")
    nginx = {"command": "mkdir /var/lib/nginx; exec /usr/sbin/nginx -e stderr -c $PWD/nginx.conf",
             "ready": {"port": 80}}
    client = {"name": "get", "node": "b", "target": "a", "every": "10m", "http": "http://$TARGET/"}
    late = {"command": "sleep 29d; echo leader; exec sleep infinity", "state": {"output": "(leader)"}}
    kill = {"kill": {"state": "leader", "within": "30d"}}
    good = True
    row("cluster", "duration", "CPU seconds")
    for i, (name, topology, bound) in enumerate([
            ("two sleeping programs", pair("1d", sleep, sleep), 2),
            ("two sleeping programs", pair("365d", sleep, sleep), None),
            ("idle nginx", pair("1d", nginx), 10),
            ("nginx with a request every 10 minutes", pair("7d", nginx, clients=[client]), None),
            ("a sleeping program on a real disk", pair("30d", {**sleep, "disk": "ext4"}), None),
            ("a selector that waits for 29 days", pair("30d", late, schedule=[kill]), None)]):
        cpu = cpu_of(work, f"idle-{i}", topology)
        row(name, topology["duration"], f"{cpu:.1f}")
        good &= not bound or cpu <= bound
    return good


def processes(args, work):
    def loop(shell, n):
        return [shell, "-c", f"i=0; while [ $i -lt {n} ]; do /bin/true; i=$((i + 1)); done"]
    row("shell", "CPU ms per process natively", "in virtual time")
    for shell in "dash", "bash":
        native = busy_seconds()
        subprocess.run(loop(shell, 1000), check=True)
        native = busy_seconds() - native
        none, many = (cpu_of(work, f"{shell}-{n}", pair("1m", {"command": loop(shell, n), "expect": "exit 0"},
                                                        until="done")) for n in (0, 1000))
        row(shell, f"{native:.1f}", f"{many - none:.1f}")
    return True


def recipes(args, work):
    row("recipe", "CPU seconds")
    for name in args.names or ["patroni", "galera"]:
        row(name, f"{timed(ROOT / f'topo/{name}.yaml', work / name, VIRTUAL)[1]:.0f}")
    return True


def agree(args, work):
    good = True
    for name, duration, jobs in ("etcd", "8s", 2), ("sentinel", "45s", 10):
        for side, options in ("live", []), ("virtual", [VIRTUAL]):
            with ThreadPoolExecutor(jobs) as pool:
                runs = []
                for seed in range(1, 21):
                    runs.append(pool.submit(run, OWN / f"{name}.yaml", work / f"{name}-{side}" / str(seed),
                                            "--seed", seed, "--set", f"duration={duration}", *options))
                    time.sleep(0 if options else 1)  # starts are bursts of load
            print(name, side, *sorted(meta(r.result(), "verdict") for r in runs))
        text = gossipnet("compare", f"{name}-live", f"{name}-virtual", cwd=work).stdout
        print(text, flush=True)
        good &= bool(re.search(r"^longest outage .*no difference shown$", text, re.MULTILINE))
    return good


def findings(args, work):
    good = True
    row("entry", "seconds", "run", "property", "faults", "equal failures in 20 replays")
    for name in args.names or ["redis-empty-master", "nats-lazy-sync", "etcd-early-ack"]:
        hunt, start = work / name, time.monotonic()
        done = gossipnet("hunt", ROOT / f"topo/gallery/{name}.yaml", VIRTUAL, "--set", "schedule=[]",
                         "--findings", 1, "-o", hunt)
        if done.returncode != 3:
            sys.exit(done.stdout + done.stderr)
        seconds = time.monotonic() - start
        finding = json.loads((hunt / "hunt.json").read_text())["findings"][0]
        file = hunt / finding["file"]

        def failure(result):
            return meta(result, "system_calls_digest"), query(result, """
                SELECT title, reason FROM grade WHERE outcome = 'failed'
                UNION SELECT kind, t_ns FROM crash""")
        found = failure(file.with_suffix(""))
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            equal = list(pool.map(lambda i: failure(run(file, work / f"{name}-{i}", VIRTUAL)),
                                  range(20))).count(found)
        row(name, round(seconds), finding["run"], finding["property"], ", ".join(finding["kinds"]), equal)
        good &= equal == 20 and bool(found[1])
    return good


def containers(args, work):
    good = True
    images = {"ETCD": ["--program", "etcd", "--program", "etcdctl"],
              "REDIS": ["--program", "redis-server", "--program", "redis-cli", "--user", "app",
                        "--dir", "/data=1000:1000", "--workdir", "/data", "--volume", "/data"]}
    for name, options in images.items():
        subprocess.run([ROOT / "tests/tools/make-image.py", *options, work / f"{name}.tar"],
                       check=True, stdout=subprocess.DEVNULL)
        os.environ[f"{name}_IMAGE"] = f"docker-archive:{work}/{name}.tar"
    row("example", "exact replays of 5", "seconds per replay")
    for name in args.names or ["etcd/compose", "etcd/outage", "redis/compose"]:
        result = run(ROOT / f"topo/compose/{name}.yaml", work / name, VIRTUAL)
        start = time.monotonic()
        replays = [gossipnet("replay", result, "-q", "--no-report").stdout for _ in range(5)]
        exact = sum("replay: exact" in text for text in replays)
        row(name, exact, f"{(time.monotonic() - start) / 5:.1f}")
        good &= exact == 5 and not query(result, "SELECT value FROM meta WHERE key = 'failure'")
    return good


def disassembled_sites(file):
    """Return the file offsets of the first opcode bytes of the instructions that the kernel must rewrite."""
    sites, invalid = set(), []
    with subprocess.Popen(["objdump", "-dwF", file], stdout=subprocess.PIPE, text=True) as objdump:
        for line in objdump.stdout:
            if label := re.match(r"([0-9a-f]+) <.*File Offset: 0x([0-9a-f]+)\):", line):
                shift = int(label[2], 16) - int(label[1], 16)
            elif "\trd" in line and re.search(r"\t(rdtscp?|rdrand|rdseed|rdpid)\b", line):
                address, code = line.split("\t")[:2]
                sites.add(int(address.strip(" :"), 16) + shift + code.split().index("0f"))
            elif "(bad)" in line:  # objdump decodes tables too
                invalid.append(int(line.split(":")[0], 16) + shift)
    return {site for site in sites if sum(abs(site - at) < 200 for at in invalid) < 3}


def instructions(args, work):
    (work / "compare.py").write_text(MAP_AND_COMPARE)
    files = sorted({str(Path(name).resolve()) for name in args.names})
    (work / "t.yaml").write_text(json.dumps({
        "duration": "10m", "until": "done", "links": [{"between": ["a", "b"]}],
        "nodes": [{"name": "a", "command": ["/usr/bin/python3", "compare.py", *files], "expect": "exit 0"},
                  {"name": "b"}]}))
    work.chmod(0o755)
    lines = query(run(work / "t.yaml", work / "result", VIRTUAL), "SELECT line FROM output")
    total = differences = 0
    for file, *offsets in (line.split() for line, in lines):
        rewritten, expected = set(map(int, offsets)), disassembled_sites(file)
        total, differences = total + len(expected), differences + len(rewritten ^ expected)
        if rewritten != expected:
            row(file, "missed", *map(hex, expected - rewritten), "wrong", *map(hex, rewritten - expected))
    print(f"{len(lines)} of {len(files)} files, {total} instructions, {differences} differences")
    return len(lines) == len(files) and not differences


def main():
    commands = {f.__name__: f for f in (repeat, speed, idle, processes, recipes, agree, findings, containers,
                                        instructions)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("command", choices=commands)
    parser.add_argument("names", nargs="*", help="the clusters, entries or files")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the results")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        work = (args.keep or Path(temporary)).resolve()
        work.mkdir(parents=True, exist_ok=True)
        return 0 if commands[args.command](args, work) else 1


if __name__ == "__main__":
    sys.exit(main())
