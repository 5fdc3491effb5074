#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The checks of histories, the causes of anomalies and the summary, as gossipnet-consistency(7) says.

The records of a run of 10 s are written here. The client kv in the node c writes to n1 and reads from n2,
each 20 times a second. tests/net/workloads.sh has live runs.
"""
import json
import os
import shutil
import sqlite3
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import GN, TOP, WORK, case, finish, gn  # noqa: E402

TOOLS = os.environ.get("GN_TOOLS", f"{TOP}/build/plain/tests/tools")
PASSED, FAILED, UNJUDGED = "passed", "failed", "unjudged"
N1, N2, N3, C = range(1, 5)
READ = "read: {http: 'http://$TARGET/$KEY', expect: .}"
WRITE = "{http: 'http://n1/$KEY/$VALUE'}"
MODELS = {"register": f"model: register, {READ}, write: {WRITE}", "set": f"model: set, {READ}, add: {WRITE}"}
TOPOLOGY = """duration: 10s
nodes: [{name: n, count: 3, command: sleep 99}, {name: c}]
network: {delay: 1ms}
clients: [{name: kv, node: c, target: %s, %s}]
checks: [{%s}]
"""


def ns(seconds):
    return None if seconds is None else round(seconds * 1e9)


def value(i):
    return f"gn0001x{i:09}"


def fault(t, until=None, what="pause", node=N3):
    return t, until, what, [(node, None)]


def partition(t, until):
    return t, until, "partition", [(n, int(n == N2)) for n in (N1, N2, N3, C)]


def compressed(numbers):
    series = []
    for i in sorted(numbers):
        if series and series[-1][1] == i - 1:
            series[-1][1] = i
        else:
            series.append([i, i])
    return json.dumps([value(a) if a == b else [value(a), value(b)] for a, b in series])


def operations(model, frozen=(0, 0), lag=0, lost=(0, 0), twice=(), hidden=(0, 0), until=10):
    """Write number i is sent at i / 20 s. While n2 is frozen, it shows what it had before."""
    def read(t, node, final=0):
        shown = t if node == N1 else frozen[0] if frozen[0] <= t < frozen[1] else t - lag
        have = [i for i in range(until * 20) if i / 20 < shown and not lost[0] <= i / 20 < lost[1]]
        if model == "set":
            have += [i for i in twice if i in have]
            text = compressed(have[1:] if hidden[0] <= t < hidden[1] else have)
        else:
            text = value(have[-1]) if have else None
        return ns(t), ns(t + 0.002), node, "read", text, final

    for i in range(until * 20):
        yield ns(i / 20), ns(i / 20 + 0.002), N1, "add" if model == "set" else "write", value(i), 0
        yield read(i / 20 + 0.025, N2)
    for final, t in enumerate((10.01, 10.5), 1):
        yield from (read(t, node, final) for node in (N1, N2))


def record(name, model="register", faults=(partition(3, 6),), sql="", **bugs):
    directory = WORK / str(name)
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir()
    shutil.copy(WORK / "empty/run.db", directory)
    db = sqlite3.connect(directory / "run.db")
    db.execute("PRAGMA synchronous = OFF")
    db.execute("REPLACE INTO meta VALUES('ended_ns', 10e9)")
    db.execute("INSERT INTO client VALUES(1, 'kv', ?, 'http', 25e6, 1e9, NULL, 'h', ?)", (C, model))
    db.execute("INSERT INTO workload VALUES(1, 1, 1, 1, NULL, 2, NULL)")
    db.executemany("INSERT INTO operation VALUES(1, ?, ?, ?, ?, 0, ?, NULL, 'ok', ?)",
                   operations(model, **bugs))
    db.execute("INSERT INTO request(client, t_ns, latency_ns, target, outcome)"
               " SELECT 1, t_ns, 2e6, target, 'ok' FROM operation WHERE NOT final")
    for i, (t, until, what, nodes) in enumerate(faults, 1):
        db.execute("INSERT INTO fault VALUES(?, ?, ?, ?, ?)", (i, ns(t), ns(until), what, f"{what} {i}"))
        db.executemany(f"INSERT INTO fault_node(fault, node, side) VALUES({i}, ?, ?)", nodes)
    db.executescript(sql)
    db.commit()
    db.close()
    return directory


def topology(check, model, target="[n1, n2]"):
    client = MODELS.get(model, "http: http://$TARGET/")
    (WORK / "t.yaml").write_text(TOPOLOGY % (target, client, check))
    return WORK / "t.yaml"


def conclude(check, model, *directories):
    subprocess.run([f"{TOOLS}/conclude", topology(check, model), *directories], check=True)


def select(directory, sql):
    db = sqlite3.connect(directory / "run.db")
    rows = db.execute(sql).fetchall()
    db.close()
    return rows


def summary(directory):
    return subprocess.check_output([f"{TOOLS}/print_summary", directory / "run.db"], text=True)


def change(what, where):
    return dict(sql=f"UPDATE operation SET {what} WHERE {where}")


def dead(key, function, n):
    """Repeat n of the writes, with these expressions as their key and function, and let them fail."""
    return dict(sql=f"""INSERT INTO operation SELECT client, t_ns, until_ns, target, {function}, {key},
        value || 'x', NULL, 'failed', 0 FROM operation WHERE function = 'write' LIMIT {n}""")


def workload(what):
    return dict(sql=f"UPDATE workload SET {what}")


READS = "function = 'read' AND NOT final"
STALE, SPLIT = dict(frozen=(3, 6)), dict(frozen=(9, 99))
BACK = change(f"value = '{value(3)}'", f"{READS} AND t_ns = 5025e6")
INVENTED = change("value = '<b>'", f"{READS} AND t_ns = 5025e6")
REFUSED = change("outcome = 'failed'", f"value = '{value(99)}' AND function != 'read'")
UNRECORDED = f"DELETE FROM operation WHERE function != 'read' AND value IN ('{value(99)}', '{value(199)}');"
CLOCKS = "UPDATE node SET machine = 2; INSERT INTO clock VALUES(2, 0, 0, 0, %d)"
CUT_SHORT = workload("unread = 'the run was interrupted'")

# For each model and check: the outcome, a part of the reason, and how the run differs from a healthy one.
CASES = {
    ("register", "linearizable: true"): [
        (PASSED, "", {}),
        (FAILED, "c read key 0 from n2 at 3.02", STALE),
        (UNJUDGED, "no write was sent during", dict(frozen=(2.5, 6.5), sql="""
            DELETE FROM operation WHERE function = 'write' AND t_ns BETWEEN 2.5e9 AND 6.49e9""")),
        (FAILED, "which nobody had written", INVENTED),
        (FAILED, "had been refused", REFUSED),
        (PASSED, "", dict(frozen=(9.99, 10.2))),
        (UNJUDGED, "early round", dict(frozen=(9.93, 10.2), **change("outcome = 'failed'", "t_ns = 9975e6"))),
        (FAILED, "had written one", dict(lag=0.03, sql=CLOCKS % 1e6)),
        (PASSED, "", dict(lag=0.03, sql=CLOCKS % 12e6)),
        (PASSED, "", change("outcome = 'failed'", f"{READS} AND t_ns BETWEEN 3e9 AND 6e9")),
        (UNJUDGED, "no read succeeded after the start of", change("outcome = 'failed'", "t_ns > 3e9")),
        (UNJUDGED, 'no read was sent during "partition', dict(until=2)),
        (UNJUDGED, "only 15 of 200 reads", change("outcome = 'failed'", f"{READS} AND t_ns < 9.25e9")),
        (UNJUDGED, "only 9 of the 10 writes",
         change("outcome = 'unknown'", "function = 'write' AND t_ns > 4e8")),
        (UNJUDGED, "no write of key 1 succeeded in 200 attempts", dead("1", "function", 200)),
        (UNJUDGED, "no cas succeeded in 20 attempts", dead("rowid", "'cas'", 20)),
        (PASSED, "", dead("1", "function", 9)),
        (UNJUDGED, "no replica answered its read at the end",
         change("outcome = 'failed'", "function = 'read' AND t_ns > 4e9")),
        (PASSED, "", change("outcome = 'failed'", "final AND target = 2")),
        (UNJUDGED, "no read succeeded", change("outcome = 'failed'", "function = 'read'")),
        (UNJUDGED, "no read returned a written value", change("value = NULL", "function = 'read'")),
        (UNJUDGED, "start the service without data",
         change(f"t_ns = -9e6, until_ns = -8e6, value = '{value(77)}'", "t_ns = 25e6")),
        (UNJUDGED, "not JSON", workload("doubt = 'not JSON'")),
        (FAILED, "overwritten", dict(**STALE, **workload("doubt = 'not JSON'"))),
        (FAILED, "nobody had written", dict(sql=UNRECORDED)),
        (UNJUDGED, "not recorded", dict(sql=UNRECORDED + "UPDATE workload SET complete = 0")),
        (UNJUDGED, "not recorded", dict(sql=UNRECORDED + "UPDATE workload SET instances = 2")),
        (UNJUDGED, "not recorded",
         dict(sql=UNRECORDED + "REPLACE INTO fidelity(what, value) VALUES('records_lost', 1)")),
        (FAILED, "overwritten", dict(**STALE, **workload("complete = 0")))],
    ("register", "read_your_writes: true"): [
        (PASSED, "", {}),
        (FAILED, "had itself overwritten", STALE),
        (UNJUDGED, "invented value", INVENTED),
        (UNJUDGED, "no read was sent", dict(until=2))],
    ("register", "monotonic_reads: true, client: kv"): [
        (PASSED, "", STALE),
        (FAILED, "something older", BACK),
        (UNJUDGED, "no read was sent", dict(until=2))],
    ("register", "converged: true"): [
        (PASSED, "", dict(frozen=(9, 10.2))),
        (FAILED, "at the end, c read key 0 from n1", SPLIT),
        (UNJUDGED, "interrupted", dict(**SPLIT, **CUT_SHORT)),
        (UNJUDGED, "final reads are incomplete", dict(**SPLIT, **workload("complete = 0"))),
        (UNJUDGED, "did not answer", change("outcome = 'failed'", "final AND target = 2"))],
    ("register", "max_staleness: 1s"): [
        (PASSED, "", dict(frozen=(3, 4))),
        (UNJUDGED, "still stale at the end", dict(frozen=(9.8, 99))),
        (FAILED, "2.973 s; c read key 0 from n2 at 5.97", STALE),
        (UNJUDGED, "no read was sent", dict(until=2)),
        (UNJUDGED, "no read was sent", dict(until=2, frozen=(1, 1.5))),
        (UNJUDGED, "not recorded", dict(frozen=(3, 4), **workload("complete = 0")))],
    ("register", "max_anomalies: 0"): [
        (PASSED, "", dict(sql="DELETE FROM operation WHERE final AND target = 1")),
        (FAILED, "overwritten", STALE),
        (UNJUDGED, "no read was sent", dict(until=2))],
    ("register", "max_anomalies: 0, kind: invented"): [
        (PASSED, "", STALE),
        (FAILED, '1; c read key 0 from n2 at 5.03 s and got "<b>"', INVENTED),
        (UNJUDGED, "not recorded", dict(sql=UNRECORDED + "UPDATE workload SET complete = 0"))],
    ("set", "max_lost_writes: 1"): [
        (PASSED, "", dict(lost=(3, 3.04), **STALE)),
        (UNJUDGED, "a replica still lacked acknowledged values", SPLIT),
        (FAILED, f'10; c added "{value(60)}"', dict(lost=(3, 3.5))),
        (UNJUDGED, "not one page", dict(lost=(1.5, 99))),
        (FAILED, "170; c added", dict(lost=(1.5, 99), hidden=(7, 8))),
        (FAILED, "169; c added", dict(lost=(1.55, 99))),
        (FAILED, "140; c added", dict(lost=(3, 99))),
        (FAILED, "10; c added", dict(lost=(1, 1.5))),
        (UNJUDGED, "interrupted", dict(lost=(3, 3.5), **CUT_SHORT)),
        (UNJUDGED, "not recorded", dict(lost=(3, 3.04), **workload("instances = 2"))),
        (UNJUDGED, "before the last fault", dict(faults=[fault(-2, -1)]))],
    ("set", "max_anomalies: 0"): [
        (PASSED, "", {}),
        (FAILED, "nobody had written", dict(sql=UNRECORDED)),
        (UNJUDGED, "incomplete", dict(sql=UNRECORDED + "UPDATE workload SET complete = 0")),
        (PASSED, "", change("""value = '[["a", 1], [[]]]'""", f"{READS} AND t_ns = 5025e6")),
        (PASSED, "", change(f"""value = '[["{value(0)}", "{value(10**9 - 1)}"]]'""", "t_ns = 5025e6"))],
    ("set", "max_anomalies: 1, kind: duplicated"): [
        (PASSED, "", dict(twice=[7], **STALE)),
        (FAILED, "2; c read the set", dict(twice=[7, 70]))],
    ("set", "max_anomalies: 0, kind: flicker"): [
        (PASSED, "", STALE),
        (FAILED, "was back", dict(hidden=(4, 5)))],
    ("set", "max_anomalies: 0, kind: refused_but_applied"): [(FAILED, "had been refused", REFUSED)],
    ("set", "max_anomalies: 0, kind: revoked"): [
        (FAILED, "was not acknowledged", dict(sql=f"""
            UPDATE operation SET outcome = 'unknown' WHERE value = '{value(199)}';
            UPDATE operation SET value = '{compressed(range(199))}' WHERE final"""))],
}

(WORK / "empty.yaml").write_text("nodes: [{name: n, count: 3}, {name: c}]\nnetwork: {delay: 1ms}")
gn("sim", "empty.yaml", "--no-report", "-o", "empty")
for (model, check), cases in CASES.items():
    runs = [record(i, model, **run) for i, (_, _, run) in enumerate(cases)]
    conclude(check, model, *runs)
    for i, ((outcome, reason, _), run) in enumerate(zip(cases, runs), 1):
        got, = select(run, "SELECT outcome, ifnull(reason, '') FROM grade")
        case(f"{model}, {check}, run {i}: {outcome} {reason}", got[0] == outcome and reason in got[1], got)

for model, check, target, message in (
        ("set", "linearizable: true", "n", 'linearizable needs a client with "model: register"'),
        ("plain", "max_staleness: 1s", "n", "max_staleness needs a client with a model"),
        ("register", "max_anomalies: 0, kind: flicker", "n", '"model: set"'),
        ("register", "max_lost_writes: 0", "n", "a register overwrites its values"),
        ("register", "converged: true", "n1", "several replicas"),
        ("register", "linearizable: false", "n", "asserts nothing"),
        ("register", "max_staleness: 1s, kind: lost", "n", "does not accept the key kind")):
    got = subprocess.run([GN, "validate", topology(check, model, target)], capture_output=True, text=True)
    case(f"{model}, {check} is refused", got.returncode == 2 and message in got.stderr, got.stderr)

# ---- causes ----

KILL = fault(5, 6, "kill", N1)
VERIFIED = """DELETE FROM workload; UPDATE client SET history = NULL, model = NULL;
INSERT INTO durability VALUES(1, 200, 10, 0, NULL); INSERT INTO lost_write
SELECT 1, t_ns, until_ns, target, value FROM operation WHERE target = 1 AND t_ns BETWEEN 4.5e9 AND 4.99e9"""
# The kind of anomaly, its number for each fault, and the run.
CAUSES = [
    ("stale_read", {1: 60}, STALE),
    ("missed_own_write", {1: 60}, STALE),
    ("stale_read", {1: 70}, dict(frozen=(3, 6.5))),
    ("stale_read", {2: 60}, dict(faults=[fault(2, 8), partition(3, 6), fault(3.01, 4)], **STALE)),
    ("stale_read", {2: 60}, dict(faults=[partition(1, 2.9), partition(3, 6)], **STALE)),
    ("stale_read", {None: 60}, dict(faults=[partition(3, 6), fault(3, 6, node=N2)], **STALE)),
    ("stale_read", {None: 60}, dict(faults=[partition(4, 6)], **STALE)),
    ("stale_read", {None: 60}, dict(faults=[fault(1)], **STALE)),
    ("stale_read", {None: 200}, dict(lag=0.03)),
    ("stale_read", {None: 141, 1: 59}, dict(lag=0.03, **STALE)),
    ("lost", {1: 10}, dict(model="set", lost=(4.5, 5), faults=[KILL])),
    ("lost", {2: 90}, dict(model="set", lost=(0.5, 5), faults=[partition(2, 3), KILL])),
    ("lost", {1: 60}, dict(model="set", lost=(1, 4), faults=[partition(1, 4), fault(8, 9, "kill", N1)])),
    ("lost", {1: 2}, dict(model="set", lost=(1, 1.1), faults=[KILL])),
    ("lost", {None: 2}, dict(model="set", lost=(1, 1.1), faults=[KILL, fault(8, 9, "kill", N1)])),
    ("lost", {None: 2}, dict(model="set", lost=(8, 8.1), faults=[KILL])),
    ("lost", {2: 10}, dict(faults=[fault(1, None, "kill"), KILL, fault(5, 6, "kill", N2)], sql=VERIFIED))]
runs = [record(i, **run) for i, (_, _, run) in enumerate(CAUSES)]
conclude("max_outage: 1s", "register", *runs)
for i, ((kind, expected, _), run) in enumerate(zip(CAUSES, runs), 1):
    got = dict(select(run, f"SELECT fault, count(*) FROM anomaly WHERE kind = '{kind}' GROUP BY 1"))
    case(f"causes of {kind}, run {i}", got == expected, got)
got = select(runs[0], "SELECT * FROM read_impact")
case("the impact on reads", got == [(1, 1, 60, 60, ns(2.973))], got)
both = record("both", faults=[partition(3, 6), fault(3, 6, "clock", N2)], **STALE)
conclude("max_outage: 1s", "register", both)
got = select(both, "SELECT fault, stale_reads FROM read_impact")
case("stale reads count for each of two equal suspects", got == [(1, 60), (2, 60)], got)
got = select(runs[0], """SELECT function, o.t_ns FROM anomaly JOIN witness ON anomaly = id JOIN operation AS o
    ON o.rowid = operation WHERE staleness_ns = 2973e6 ORDER BY 2""")
case("the witness of the stalest read",
     got == [("write", ns(2.95)), ("write", ns(3)), ("read", ns(5.975))], got)

# ---- the summary and comparisons ----

for name, run, parts in (
        ("stale reads", runs[0], ['60 reads were stale, by up to 2.973 s after "partition 1".',
                                  "stale reads  staleness\n", "60 of 60    2.973 s\n",
                                  "\nnot linearizable: 60 stale reads, by up to 2.973 s; 60 reads missed",
                                  "\n  c read key 0 from n2 at 5.97"]),
        ("a lossy set", runs[10], ["Acknowledged writes were lost (10).",
                                   "\n10 acknowledged writes were lost; due to kill 1 at 5.00 s\n  c added"]),
        ("lost writes by fault", runs[-1], ["\n  10 due to kill 2 at 5.00 s\n"]),
        ("a healthy run that was not concluded", record("healthy"), ["\nholds: linearizable, converged\n"]),
        ("a healthy set", record("set", "set"),
         ["\nholds: no stale reads, nothing invented, no acknowledged write lost, nothing duplicated,"
          " converged\n"]),
        ("a single server", record("single", sql="UPDATE workload SET replicas = 1"),
         ["\nholds: linearizable\nclient"]),
        ("writes in flight", record("live", sql=UNRECORDED + "UPDATE workload SET complete = 0"),
         ["0 of 60", "\nconsistency cannot be judged: some operations were not recorded\n"])):
    said = summary(run)
    case(f"the summary of {name}", all(part in said for part in parts), said)
got = gn("report", "healthy")
case("the report of a healthy run says so",
     "The registers were linearizable." in (WORK / "healthy/report.html").read_text(), got.stderr)
for run, is_stale in ((runs[0], True), ("healthy", False)):
    got = gn("plot", "--timeline", run, "-o", "timeline.svg")
    case(f"the plot has {'a' if is_stale else 'no'} panel for staleness",
         not got.returncode and ("staleness (s)" in (WORK / "timeline.svg").read_text()) == is_stale,
         got.stderr)
case("a run without a model has no such columns", "stale" not in summary(runs[-1]))

ONE_REPLICA = "DELETE FROM operation WHERE final AND target = 1;"
for limit, status, run in (("10%", 0, {}), ("staleness=10%", 3, STALE), ("invented=10%", 0, STALE),
                           ("nonlinearizable=10%", 1, dict(until=2))):
    for side, bugs in ("a", {}), ("b", run):
        (WORK / side).mkdir(exist_ok=True)
        for i in range(5):
            record(f"{side}/{i}", sql=ONE_REPLICA, **bugs)
    got = subprocess.run([GN, "compare", "a", "b", "--worse-than", limit], cwd=WORK, capture_output=True,
                         text=True)
    case(f"compare --worse-than {limit} exits with {status}",
         got.returncode == status, got.stdout + got.stderr)
finish()
