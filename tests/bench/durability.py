#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Cut the power of real databases under load, with the key `lose`.

  synced    each database survives many power losses, over all models, without a lost write
  unsynced  each loses acknowledged writes in one power loss if its syncs are switched off
  speed     the write throughput of etcd and PostgreSQL, with and without the undo log or a later power loss
  start     the time that three real disks add to the start of a run
  killed    a run with three real disks leaves nothing behind after SIGKILL

The model runs as an ordinary user. Real disks need root, and the last two parts need real disks.
`make deps-bench` installs the databases. The exit status is 1 if a row fails.
"""
import contextlib
import ctypes
import glob
import os
import random
import re
import statistics
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
from networks import TOP, Report, Run, argument_parser, run_parts  # noqa: E402

MODELS = "writes", "sectors", "metadata"
PR_SET_CHILD_SUBREAPER = 36
SQLITE_STORE = """
import sqlite3, sys
db = sqlite3.connect("/var/lib/db", isolation_level=None)
db.executescript(f"PRAGMA journal_mode = {sys.argv[1]}; PRAGMA synchronous = {sys.argv[2]};"
                 "CREATE TABLE IF NOT EXISTS t (v TEXT PRIMARY KEY)")
assert sys.argv[2] == "OFF" or db.execute("PRAGMA quick_check").fetchall() == [("ok",)]
add = lambda value: db.execute("INSERT INTO t VALUES (?)", [value.decode()])
values = lambda: (v.encode() for v, in db.execute("SELECT v FROM t"))
"""
LMDB_STORE = """
import lmdb, os, sys
db = lmdb.open("/var/lib/db", writemap=True, sync=sys.argv[1] == "True")
os.system("sync -f /var/lib")  # LMDB does not sync the creation of its files
values = lambda: db.begin().cursor().iternext(values=False)

def add(value):
    with db.begin(write=True) as transaction:
        transaction.put(value, b"")
"""
URING_STORE = """
import ctypes, mmap, os, re, struct, sys
SETUP, ENTER, FSYNC, WRITE, GETEVENTS, OFF_SQES = 425, 426, 3, 23, 1, 0x10000000  # <linux/io_uring.h>
log = os.open("/var/lib/db", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
os.system("sync -f /var/lib")
syscall, params = ctypes.CDLL(None).syscall, (ctypes.c_uint32 * 30)()
ring = syscall(SETUP, 1, params)
assert ring >= 0, "io_uring is not available"
sq_tail, cq_head, cqes = (params[i] // 4 for i in (11, 20, 25))
words, sqe = memoryview(mmap.mmap(ring, 4096)).cast("i"), mmap.mmap(ring, 64, offset=OFF_SQES)
values = lambda: re.findall(rb"\\w{16}", open("/var/lib/db", "rb").read())

def submit(opcode, data=None):
    size = len(data or b"")
    sqe[:] = struct.pack("BiQQI36x", opcode, log, 0, ctypes.cast(data, ctypes.c_void_p).value or 0, size)
    words[sq_tail] += 1
    assert syscall(ENTER, ring, 1, 1, GETEVENTS, None, None) == 1
    assert words[cqes + words[cq_head] % params[1] * 4 + 2] == size
    words[cq_head] += 1

def add(value):
    submit(WRITE, value.center(32))
    if sys.argv[1] == "True":
        submit(FSYNC)
"""
SERVER = """
import http.server

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if value := self.path[1:].encode():
            add(value)
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + b"\\n".join([] if value else values()))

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
FILES = {"sqlite-store.py": SQLITE_STORE + SERVER, "lmdb-store.py": LMDB_STORE + SERVER,
         "uring-store.py": URING_STORE + SERVER, "put.py": ETCD_WRITER,
         "galera.py": (TOP / "topo/galera.py").read_text()}
# Commands that print a database's values without gossipnet's client.
DUMPS = {"MariaDB": "mariadb-dump --no-defaults -h db --compact test t",
         "LMDB": "mdb_dump -p /var/lib/db", "io_uring": "cat /var/lib/db"}


# Each of these functions returns the server's command, its port, and the keys of the client.
def store(name, options):
    return (f"exec /usr/bin/python3 {name}-store.py {options}", 80,
            {"http": "http://db/$VALUE", "rate": 25, "verify": {"http": "http://db/"}})


def sqlite(journal, synchronous):
    return store("sqlite", f"{journal} {synchronous} 2>/dev/null")


def mariadb(flush):
    return (f"""set -- --no-defaults --datadir=/var/lib/db --innodb-log-file-size=8M
        if [ ! -e /var/lib/db ]; then
            echo 'CREATE TABLE test.t (v char(16) BINARY PRIMARY KEY);' >/tmp/schema
            mariadb-install-db "$@" --extra-file=/tmp/schema >/dev/null
            sync -f /var/lib/db
        fi
        exec /usr/sbin/mariadbd "$@" --socket=/run/mysql.sock --skip-grant-tables --skip-name-resolve \
            --innodb-flush-log-at-trx-commit={flush}""", 3306,
            {"driver": "/usr/bin/python3 galera.py", "verify": {"driver": "all"}})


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


def run_on(disk, scenario, *settings, ordinary=None):
    options = [word for s in (f"nodes.0.disk={disk}", *settings) for word in ("--set", s)]
    return Run(scenario, options, FILES, disk == "model" if ordinary is None else ordinary)


def selected(names, arguments):
    return [name for name in names
            if re.search(arguments.only, name) and not ("io_uring" in name and arguments.disk == "model")]


def await_server(database):
    check = {5432: "pg_isready -h db", 3306: "mariadb-admin --no-defaults -h db ping"}.get(
        database[1], f"bash -c ': </dev/tcp/db/{database[1]}'")
    return {"node": "app", "run": f"until {check}; do sleep 0.05; done 2>/dev/null", "timeout": "1m"}


def power_losses(database, models, disk):
    """A delay of the syncs makes it likely that a power loss interrupts one."""
    path = "pg_wal" if database[1] == 5432 else "/"  # PostgreSQL syncs a thousand files when it recovers
    schedule = [{"disk": "slow", "sync_delay": "8ms", "node": "db",
                 **({"path": path} if disk == "model" else {})}]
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
             "Redis, always": (redis("always"), MODELS), "MariaDB, flush 1": (mariadb(1), MODELS),
             "LMDB, WRITEMAP": (store("lmdb", True), MODELS),
             "io_uring, fsync": (store("uring", True), MODELS)}
    if arguments.disk != "model":  # a real file system can lose an unsynced deletion in any power loss
        del cases["SQLite, journal, FULL"]
    with contextlib.ExitStack() as stack:
        runs = {}
        for name in selected(cases, arguments):
            database, models = cases[name]
            schedule = power_losses(database, (models * arguments.losses)[:arguments.losses], arguments.disk)
            runs[name] = stack.enter_context(run_on(arguments.disk, topology(database, schedule)))
        for name, run in runs.items():
            if run.process.wait() not in (0, 3):
                report.row(name, str(run.failure()), ok=False)
                continue
            (acknowledged, lost), = run.query("SELECT acknowledged, lost FROM durability")
            (losses, undone), = run.query("""SELECT count(DISTINCT t_ns),
                count(DISTINCT t_ns) FILTER (WHERE what GLOB '* lost'
                    AND ifnull(path NOT GLOB '/dev/shm/*' AND path NOT GLOB '/run/*', amount > 0))
                FROM disk_damage""")
            report.row(f"{name}: {losses} power losses, {undone} with a rollback",
                       f"{lost} of {acknowledged} acknowledged writes lost", "none",
                       lost == 0 and losses == arguments.losses and acknowledged > losses)


def as_set(verify, http=None, **client):
    """Only a client with a model records its values in run.db."""
    return {**client, "model": "set", "add": {"weight": 100, **({"http": http} if http else {})},
            "read": {**verify, "expect": r"^[\w\n]*$"} if http else {}}


def lose_once(database, dump, disk, seed):
    schedule = [{"node": "db", "run": "sync -f /var/lib"},  # only the acknowledged writes are at stake
                *power_losses(database, ["writes"], disk)]
    if dump:
        schedule.append({"node": "db", "run": f"{dump} >/tmp/dump"})
        database = *database[:2], as_set(**database[2])
    return run_on(disk, topology(database, schedule), f"seed={seed}")


def lose_nats(disk, seed):
    """The servers elect a leader of the cluster and then one of the stream, each within 9 s."""
    settings = (f"seed={seed}", "duration=22s", "checks=[]",
                "schedule=[{node: nats, run: sync -f /var/lib},"
                " {at: 2s, power-off: nats, lose: writes, for: 100ms}]")
    return run_on(disk, (TOP / "topo/nats.yaml").read_text(), *settings)


def unsynced(report, arguments):
    cases = {"SQLite, journal, OFF": sqlite("DELETE", "OFF"), "SQLite, WAL, OFF": sqlite("WAL", "OFF"),
             "PostgreSQL, fsync=off": postgres("off"), "etcd, no fsync": etcd("--unsafe-no-fsync"),
             "Redis, no": redis("no"), "NATS, three replicas": None, "MariaDB, flush 0": mariadb(0),
             "LMDB, WRITEMAP, NOSYNC": store("lmdb", False), "io_uring, no fsync": store("uring", False)}
    for name in selected(cases, arguments):
        dump, losses, missing = DUMPS.get(name.split(",")[0]), [], []
        runs = (lose_once(cases[name], dump, arguments.disk, seed) if cases[name]
                else lose_nats(arguments.disk, seed) for seed in range(1, 11))
        for first in runs:
            with first, next(runs) as second:
                losses += count_lost(first), count_lost(second)
                if dump:
                    missing += count_missing(first), count_missing(second)
        report.row(name, f"lost: {losses}", "some in 9 of 10 runs", sum(map(bool, losses)) >= 9)
        if dump:
            report.row(f"{name}: dumps", f"lack: {missing}", "the same counts", missing == losses)


def count_lost(run):
    run.wait()
    return run.query("""SELECT lost FROM durability
        UNION ALL SELECT count FROM consistency WHERE property = 'no_lost_writes'""")[0][0]


def count_missing(run):
    """Count the values that the dump lacks although they were acknowledged before it began."""
    dump = (run.directory / "result/nodes/db/tmp/dump").read_text()
    return sum(value not in dump for value, in run.query("""SELECT value FROM operation
        WHERE function = 'add' AND outcome = 'ok' AND until_ns < (SELECT max(t_ns) FROM command)"""))


def throughput(database, load, disk, *afterward, ordinary=None, **node):
    schedule = [await_server(database), {"node": "app", "run": load}, *afterward]
    with run_on(disk, topology(database, schedule, **node), "clients=[]", ordinary=ordinary) as run:
        run.wait()
        (output,), = run.query("SELECT output FROM command WHERE id = 2")
    return float(re.search(r"tps = ([\d.]+)", output)[1])


def speed(report, arguments):
    pgbench = """echo 'INSERT INTO t VALUES (random())' >/tmp/insert
        psql -q -h db -U postgres -c 'CREATE TABLE t (v text PRIMARY KEY)'
        pgbench -h db -U postgres -n -f /tmp/insert -c 8 -T 5 postgres | grep tps"""
    for name, database, load in ("etcd", etcd(""), "python3 put.py"), ("PostgreSQL", postgres("on"), pgbench):
        if re.search(arguments.only, name):
            (model_speed if arguments.disk == "model" else real_speed)(report, name, database, load,
                                                                       arguments.disk)


def model_speed(report, name, *setup):
    pairs = [(throughput(*setup), throughput(*setup, faults="power")) for _ in range(5)]
    ratio = statistics.median(prepared / plain for plain, prepared in pairs)
    report.row(f"{name}: {statistics.median(plain for plain, _ in pairs):.0f} writes/s",
               f"{ratio:.0%} of that with the undo log", "at least 80%", ratio >= 0.8)


def real_speed(report, name, database, load, disk):
    """Without a fault, the model leaves the files on the machine's own file system alone."""
    rounds = [(throughput(database, load, disk),
               throughput(database, load, disk, {"power-off": "db", "lose": "writes"}),
               throughput(database, load, "model", ordinary=False)) for _ in range(5)]
    rate, ratio, of_machine = map(statistics.median, zip(
        *((plain, prepared / plain, plain / machine) for plain, prepared, machine in rounds)))
    report.row(f"{name}: {rate:.0f} writes/s on {disk}", f"{ratio:.0%} of that before a power loss",
               "at least 95%", ratio >= 0.95)
    report.row(f"{name}: {disk} without a fault", f"{of_machine:.0%} of the machine's file system")


def three_nodes(command, **keys):
    return {"network": {}, "nodes": [{"name": "db", "count": 3, "command": command}], **keys}


def seconds_to_start(disk):
    """Return the time from the command line to the start of the last program."""
    begin = time.time()
    with run_on(disk, three_nodes("date +%s.%N; exec sleep 60", duration="500ms"), ordinary=False) as run:
        run.wait()
        return max(float(line) for line, in run.query("SELECT line FROM output")) - begin


def start(report, arguments):
    if arguments.disk == "model":
        return report.row("start", "skipped: needs a real disk")
    added = statistics.median(seconds_to_start(arguments.disk) - seconds_to_start("model") for _ in range(9))
    report.row(f"three disks with {arguments.disk}", f"add {added:.2f} s to the start", "at most 1 s",
               added <= 1)


def files_with(text, pattern):
    for path in map(Path, glob.glob(pattern)):
        with contextlib.suppress(OSError):  # its process or device has just gone
            if re.search(text, path.read_text(errors="replace")):
                yield str(path)


def loop_devices(mebibytes):
    return files_with(f"^{mebibytes * 2048}$", "/sys/block/loop*/size")


def traces(run, mebibytes):
    """List what exists of a run. Its loop devices have a telling size, and its orphans are our children."""
    return [*loop_devices(mebibytes),
            *files_with(run.directory.name, "/proc/[0-9]*/mountinfo"),
            *files_with(rf"\) \w {os.getpid()} ", "/proc/[0-9]*/stat"),
            *map(str, run.directory.glob("result/disk.*"))]


def leftovers(run, mebibytes):
    deadline = time.monotonic() + 10
    while (left := traces(run, mebibytes)) and time.monotonic() < deadline:
        time.sleep(0.05)
        with contextlib.suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
    return left


def killed(report, arguments):
    if arguments.disk == "model":
        return report.row("killed", "skipped: needs a real disk")
    schedule = [{"disk": "slow", "sync_delay": "50ms", "node": "db"},
                *({"at": f"{300 * i}ms", "power-off": f"db{i % 3 + 1}", "lose": MODELS[i // 3 % 3],
                   "for": "100ms"} for i in range(1, 20))]
    scenario = three_nodes("while :; do dd if=/dev/urandom of=/var/lib/f bs=64k count=16 conv=fsync; done",
                           duration="1m", schedule=schedule)
    draw, startup, dirty, attached = random.Random(1), seconds_to_start(arguments.disk), 0, 0
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    for i in range(20):
        moment = startup + draw.uniform(0, 4) if i % 2 else draw.uniform(0, startup)
        mebibytes = 9000 + os.getpid() % 100 * 20 + i
        with run_on(arguments.disk, scenario, f"nodes.0.disk_size={mebibytes}m") as run:
            time.sleep(moment)
            attached += any(loop_devices(mebibytes))
            if run.process.poll() is not None:
                raise run.failure()
            run.process.kill()
            run.process.wait()
            if left := leftovers(run, mebibytes):
                dirty += 1
                print(f"# killed after {moment:.3f} s:", *left, flush=True)
    report.row(f"20 kills, {attached} with attached loop devices", f"{dirty} left something behind", "none",
               dirty == 0 and attached > 0)


def main():
    parts = {part.__name__: part for part in (synced, unsynced, speed, start, killed)}
    parser, report = argument_parser(__doc__, parts), Report()
    parser.add_argument("--losses", type=int, default=200, help="for each database (default: %(default)s)")
    parser.add_argument("--only", default="", metavar="PATTERN", help="the names of the databases")
    parser.add_argument("--disk", choices=("model", "ext4", "xfs"), default="model", help="(default: model)")
    if parser.parse_args().disk != "model" and os.getuid() != 0:
        parser.error("real disks need root")
    run_parts(parser, parts, report)
    return not report.good


if __name__ == "__main__":
    sys.exit(main())
