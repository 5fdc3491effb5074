#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Cut the power of real databases under load, with the key `lose`, as an ordinary user.

  synced    each database survives many power losses, over all models, without a lost write
  unsynced  each loses acknowledged writes in one power loss if its syncs are switched off
  speed     the write throughput of etcd and PostgreSQL, with and without the undo log

`make deps-bench` installs the databases. The exit status is 1 if a row fails.
"""
import contextlib
import re
import statistics
import sys

sys.dont_write_bytecode = True
from networks import TOP, Report, Run, argument_parser, run_parts  # noqa: E402

MODELS = "writes", "sectors", "metadata"
SQLITE_SERVER = """
import http.server, sqlite3, sys
db = sqlite3.connect("/var/lib/db", isolation_level=None)
db.executescript(f"PRAGMA journal_mode = {sys.argv[1]}; PRAGMA synchronous = {sys.argv[2]};"
                 "CREATE TABLE IF NOT EXISTS t (v TEXT PRIMARY KEY)")
assert sys.argv[2] == "OFF" or db.execute("PRAGMA quick_check").fetchall() == [("ok",)]

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        rows = db.execute("INSERT INTO t VALUES (?)", [self.path[1:]]) if self.path[1:] else db.execute(
            "SELECT v FROM t")
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + " ".join(v for v, in rows).encode())

http.server.HTTPServer.request_queue_size = 1024
http.server.HTTPServer(("", 80), Handler).serve_forever()
"""
ETCD_WRITER = """
import http.client, threading, time
end, counts = time.monotonic() + 5, []

def write(key):
    server, n = http.client.HTTPConnection("db", 2379), 0
    while time.monotonic() < end:
        server.request("POST", "/v3/kv/put", '{"key": "key%d", "value": "dmFsdWUx"}' % key)
        n += b"header" in server.getresponse().read()
    counts.append(n)

threads = [threading.Thread(target=write, args=[key]) for key in range(8)]
[thread.start() for thread in threads], [thread.join() for thread in threads]
print("tps =", sum(counts) / 5)
"""
FILES = {"sqlite.py": SQLITE_SERVER, "put.py": ETCD_WRITER}


# Each of these functions returns the server's command, its port, and the keys of the client.
def sqlite(journal, synchronous):
    return (f"exec /usr/bin/python3 sqlite.py {journal} {synchronous} 2>/dev/null", 80,
            {"http": "http://db/$VALUE", "rate": 25, "verify": {"http": "http://db/"}})


def postgres(fsync):
    return (f"""PATH=$(ls -dv /usr/lib/postgresql/*/bin | tail -n 1):$PATH
        if [ ! -e /var/lib/db ]; then
            initdb -D /var/lib/db -U postgres -A trust --no-locale --no-sync >/dev/null
            echo 'host all all all trust' >/var/lib/db/pg_hba.conf
            sync -f /var/lib/db
        fi
        rm -f /var/lib/db/postmaster.pid
        exec postgres -D /var/lib/db -h '*' -k '' -c fsync={fsync} -c shared_buffers=16MB""", 5432,
            {"sql": "INSERT INTO t VALUES ($VALUE)", "verify": {"sql": "SELECT v FROM t"},
             "postgres": {"connections": 4, "setup": "CREATE TABLE t (v text PRIMARY KEY)"}})


def etcd(options):
    return (f"""exec etcd --data-dir /var/lib/etcd --heartbeat-interval 10 --election-timeout 50 {options} \
        --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$IP:2379""", 2379,
            {"http": {"url": "http://db:2379/v3/kv/put", "body": '{"key": "$VALUE"}'},
             "verify": {"http": {"url": "http://db:2379/v3/kv/range",
                                 "body": '{"key": "AA==", "range_end": "AA=="}'}}})


def redis(appendfsync):
    # Redis does not start if its log ends in zeros. Its manual says to remove that end with this program.
    return (f"""echo y | redis-check-aof --fix /var/lib/appendonlydir/*.incr.aof >/dev/null 2>&1
        exec redis-server --dir /var/lib --protected-mode no --appendonly yes --appendfsync {appendfsync}""",
            6379, {"tcp": {"port": 6379, "send": "SADD s $VALUE\r\n", "end": "resp"}, "expect": "^:1",
                   "verify": {"tcp": {"port": 6379, "send": "SMEMBERS s\r\n", "end": "resp"}}})


def topology(database, schedule, **node):
    command, port, client = database
    return {"until": "done", "network": {}, "schedule": schedule,
            "nodes": [{"name": "db", "command": command, "ready": {"port": port, "timeout": "2m"}, **node},
                      {"name": "app"}],
            "clients": [{"name": "write", "node": "app", "target": "db", "rate": 50, "timeout": "300ms",
                         **client}]}


def await_server(database):
    check = "pg_isready -h db" if database[1] == 5432 else f"bash -c ': </dev/tcp/db/{database[1]}'"
    return {"node": "app", "run": f"until {check}; do sleep 0.05; done 2>/dev/null", "timeout": "1m"}


def power_losses(database, models):
    """A delay of the syncs makes it likely that a power loss interrupts one."""
    path = "pg_wal" if database[1] == 5432 else "/"  # PostgreSQL syncs a thousand files when it recovers
    schedule = [{"disk": "slow", "sync_delay": "8ms", "node": "db", "path": path}]
    for i, model in enumerate(models):
        schedule += [await_server(database), {"sleep": f"{400 + 7 * i % 100}ms"},
                     {"power-off": "db", "lose": model, "for": "20ms"}, {"sleep": "30ms"}]
    return schedule + [await_server(database), {"sleep": "1s"}]


def synced(report, arguments):
    # SQLite commits by deleting its journal, and syncs the directory afterward only with EXTRA.
    cases = {"SQLite, journal, FULL": (sqlite("DELETE", "FULL"), MODELS[:2]),
             "SQLite, journal, EXTRA": (sqlite("DELETE", "EXTRA"), MODELS),
             "SQLite, WAL, FULL": (sqlite("WAL", "FULL"), MODELS),
             "PostgreSQL": (postgres("on"), MODELS), "etcd": (etcd(""), MODELS),
             "Redis, always": (redis("always"), MODELS)}
    with contextlib.ExitStack() as stack:
        runs = {name: stack.enter_context(Run(
            topology(database, power_losses(database, (models * arguments.losses)[:arguments.losses])),
            files=FILES, ordinary=True)) for name, (database, models) in cases.items()
            if re.search(arguments.only, name)}
        for name, run in runs.items():
            if run.process.wait() not in (0, 3):
                report.row(name, str(run.failure()), ok=False)
                continue
            (acknowledged, lost), = run.query("SELECT acknowledged, lost FROM durability")
            (losses, undone), = run.query("""SELECT count(DISTINCT t_ns),
                count(DISTINCT t_ns) FILTER (WHERE what GLOB '* lost' AND path NOT GLOB '/dev/shm/*')
                FROM disk_damage""")
            report.row(f"{name}: {losses} power losses, {undone} with a rollback",
                       f"{lost} of {acknowledged} acknowledged writes lost", "none",
                       lost == 0 and losses == arguments.losses and acknowledged > losses)


def lose_once(database, seed):
    start = [{"node": "db", "run": "sync -f /var/lib"}]  # only the acknowledged writes are at stake
    return Run({**topology(database, start + power_losses(database, ["writes"])), "seed": seed}, files=FILES,
               ordinary=True)


def lose_nats(_, seed):
    """The servers elect a leader of the cluster and then one of the stream, each within 9 s."""
    settings = (f"seed={seed}", "duration=22s", "checks=[]",
                "schedule=[{node: nats, run: sync -f /var/lib},"
                " {at: 2s, power-off: nats, lose: writes, for: 100ms}]")
    return Run((TOP / "topo/nats.yaml").read_text(), [word for s in settings for word in ("--set", s)],
               ordinary=True)


def unsynced(report, arguments):
    cases = {"SQLite, journal, OFF": sqlite("DELETE", "OFF"), "SQLite, WAL, OFF": sqlite("WAL", "OFF"),
             "PostgreSQL, fsync=off": postgres("off"), "etcd, no fsync": etcd("--unsafe-no-fsync"),
             "Redis, no": redis("no"), "NATS, three replicas": None}
    for name in filter(re.compile(arguments.only).search, cases):
        start, losses = lose_once if cases[name] else lose_nats, []
        for seed in range(1, 11, 2):
            with start(cases[name], seed) as first, start(cases[name], seed + 1) as second:
                losses += count_lost(first), count_lost(second)
        report.row(name, f"lost: {losses}", "some in 9 of 10 runs", sum(map(bool, losses)) >= 9)


def count_lost(run):
    run.wait()
    return run.query("SELECT lost FROM durability")[0][0]


def throughput(database, load, node):
    with Run({**topology(database, [await_server(database), {"node": "app", "run": load}], **node),
              "clients": []}, files=FILES, ordinary=True) as run:
        run.wait()
        (output,), = run.query("SELECT output FROM command WHERE id = 2")
    return float(re.search(r"tps = ([\d.]+)", output)[1])


def speed(report, arguments):
    pgbench = """echo 'INSERT INTO t VALUES (random())' >/tmp/insert
        psql -q -h db -U postgres -c 'CREATE TABLE t (v text PRIMARY KEY)'
        pgbench -h db -U postgres -n -f /tmp/insert -c 8 -T 5 postgres | grep tps"""
    for name, database, load in ("etcd", etcd(""), "python3 put.py"), ("PostgreSQL", postgres("on"), pgbench):
        if not re.search(arguments.only, name):
            continue
        pairs = [(throughput(database, load, {}), throughput(database, load, {"faults": "power"}))
                 for _ in range(5)]
        ratio = statistics.median(prepared / plain for plain, prepared in pairs)
        report.row(f"{name}: {statistics.median(plain for plain, _ in pairs):.0f} writes/s",
                   f"{ratio:.0%} of that with the undo log", "at least 80%", ratio >= 0.8)


def main():
    parts = {part.__name__: part for part in (synced, unsynced, speed)}
    parser, report = argument_parser(__doc__, parts), Report()
    parser.add_argument("--losses", type=int, default=200, help="for each database (default: %(default)s)")
    parser.add_argument("--only", default="", metavar="PATTERN", help="the names of the databases")
    run_parts(parser, parts, report)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
