#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Exports are read back by Python's csv and json, into SQLite, to the same rows, whatever texts and numbers were in them; and
no text becomes a formula. export.py [FIRST_SEED]"""
import csv
import json
import os
import random
import resource
import shutil
import sqlite3
import subprocess
import sys
import tempfile

top = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
gn = os.environ.get("GN", os.path.join(top, "gossipnet"))
bad = 0
csv.field_size_limit(1 << 30)


def check(what, holds, got=""):
    global bad
    print(f"{'ok' if holds else 'not ok'} - {what}{'' if holds else f': {got!r}'}")
    bad |= not holds


def run(*words, **more):
    return subprocess.run([gn, *words], capture_output=True, text=True, errors="replace", **more)


def text(rng):
    """Bytes, as programs write them."""
    parts = ("=1+1", "-", "+", "@SUM(A1)", "'", "\"", "\"\"", ",", ";", "\n", "\r", "\r\n", "\t", " ", "\x01", "\x1b[31m", "\x7f",
             "NULL", "<script>alert(1)</script>", "\u202eabc", "\u05e9\u05dc\u05d5\u05dd", "\U0001f47b", "n1", "|cmd")
    whole = [b"", b"'", b"''", b"=", b"\xff\xfe", b"\xc3", b"\xed\xa0\x80"]
    made = "".join(rng.choice(parts) for _ in range(rng.randint(1, 6))).encode()
    return rng.choice(whole) if rng.random() < 0.2 else made + rng.choice((b"", b"", b"\x80"))


def number(rng, kind):
    if kind == "REAL":
        return rng.choice((1.7976931348623157e308, 5e-324, -0.1, 0.1 + 0.2, 1e22, -1e-7, rng.uniform(-1, 1), rng.gauss(0, 1e9)))
    return rng.choice((2**63 - 1, -2**63, 2**53 + 1, 0, -1, rng.getrandbits(40)))


def value(rng, kind):
    if rng.random() < 0.15:
        return None
    if kind == "":
        kind = rng.choice(("INTEGER", "REAL", "TEXT"))
    return text(rng) if kind == "TEXT" else number(rng, kind)


def columns(db, table):
    db.text_factory = str
    return [(name, kind) for _, name, kind, *_ in db.execute(f'PRAGMA table_info("{table}")')]


def insert(db, table, rows):
    kinds = columns(db, table)
    # Text that is not UTF-8 comes in by way of bytes.
    marks = lambda row: ", ".join("CAST(? AS TEXT)" if isinstance(v, bytes) else "?" for v in row)
    for row in rows:
        assert len(row) == len(kinds)
        db.execute(f'INSERT OR IGNORE INTO "{table}" VALUES({marks(row)})', row)


def rows_of(db, table):
    db.text_factory = bytes
    return sorted(db.execute(f'SELECT * FROM "{table}"'), key=repr)


def tables(db):
    db.text_factory = str
    return [name for name, in db.execute("SELECT name FROM sqlite_master WHERE type = 'table'")]


def from_csv(field, kind):
    """The rule of the manual: an apostrophe at the beginning is not the text's."""
    if field == "":
        return b"" if kind == "TEXT" else None
    if field[0] == "'":
        return os.fsencode(field[1:])
    if kind in ("", "BLOB", "INTEGER", "REAL"):  # newer SQLite calls an untyped column of a view BLOB
        for reads in (int, float):
            try:
                return reads(field)
            except ValueError:
                pass
    return os.fsencode(field)


def without_empty(rows):
    """Python's csv tells an empty text from none in later versions alone."""
    return sorted(([None if v == b"" else v for v in row] for row in rows), key=repr)


def rows_as_in_csv(db, table):
    """CSV has no types, so in an untyped column the digits of an integer read as that integer."""
    untyped = [kind == "" for _, kind in columns(db, table)]
    is_integer = lambda v: isinstance(v, bytes) and v.isdigit() and b"%d" % int(v) == v
    return [[int(v) if u and is_integer(v) else v for v, u in zip(row, untyped)] for row in rows_of(db, table)]


def would_be_formula(field):
    if not field or field[0] not in "=+-@\t\r":
        return False
    try:
        float(field)
        return False
    except ValueError:
        return True


def read_csv(path, db, table):
    with open(path, newline="", encoding="utf-8", errors="surrogateescape") as f:
        lines = list(csv.reader(f, strict=True))
    kinds = columns(db, table)
    assert lines[0] == [name for name, _ in kinds], lines[0]
    formulas = [field for line in lines[1:] for field in line if would_be_formula(field)]
    return [[from_csv(field, kind) for field, (_, kind) in zip(line, kinds)] for line in lines[1:]], formulas


def read_json(path, db, table):
    names = [name for name, _ in columns(db, table)]
    with open(path, encoding="utf-8") as f:
        found = [json.loads(line) for line in f]
    assert all(list(row) == names for row in found)
    return [[v.encode() if isinstance(v, str) else v for v in row.values()] for row in found]


def only_utf8(rows):
    """JSON has no other characters: each byte that is none becomes U+FFFD, however many of them in a row."""
    plain = lambda v: v.decode(errors="replace").replace("\ufffd", "") if isinstance(v, bytes) else v
    return sorted(([plain(v) for v in row] for row in rows), key=repr)


def same_columns(db):
    copy = sqlite3.connect(":memory:")
    for table in tables(db):
        copy.execute(f'CREATE TABLE "{table}"({", ".join(f"{name} {kind}" for name, kind in columns(db, table))})')
    return copy


def random_rows(seed):
    rng = random.Random(seed)
    shutil.copytree("results/made/latest", f"hostile{seed}")
    db = sqlite3.connect(f"hostile{seed}/run.db")
    for table in tables(db):
        insert(db, table, [[value(rng, kind) for _, kind in columns(db, table)] for _ in range(60)])
    for view in ("spread", "coverage", "learned"):  # they reckon, which such numbers are too large for
        db.execute(f"DROP VIEW {view}")
    db.commit()
    ends = [run("export", f"hostile{seed}", "-o", f"out{seed}", *more).returncode for more in ((), ("--json",))]
    check(f"seed {seed}: exported", ends == [0, 0], ends)
    copy, differ, formulas, differ_json = same_columns(db), [], [], []
    for table in tables(db):
        rows, found = read_csv(f"out{seed}/{table}.csv", db, table)
        insert(copy, table, rows)
        formulas += found
        want = rows_of(db, table)
        if without_empty(rows_of(copy, table)) != without_empty(want):
            differ.append((table, set(map(repr, rows_of(copy, table))) ^ set(map(repr, want))))
        if only_utf8(read_json(f"out{seed}/{table}.jsonl", db, table)) != only_utf8(want):
            differ_json.append(table)
    check(f"seed {seed}: CSV has the rows of all tables", not differ, differ[:1])
    check(f"seed {seed}: JSON Lines have them", not differ_json, differ_json)
    check(f"seed {seed}: no text is a formula", not formulas, formulas[:3])


def views():
    db = sqlite3.connect("results/made/latest/run.db")
    said = run("export", "made")
    folder = os.path.realpath("results/made/latest/export")
    names = [name for name, in db.execute("SELECT name FROM sqlite_master WHERE type IN ('table', 'view')")]
    check("a file for each table and view, in the result", sorted(os.listdir(folder)) == sorted(n + ".csv" for n in names))
    with open(f"{top}/man/gossipnet.1", encoding="utf-8") as f:
        check("as many as the manual says", f"export: tables, {len(names)} files" in f.read(), len(names))
    check("it says where", said.stdout == f"export: {folder}, {len(names)} files\n", said.stdout)
    for view in ("spread", "coverage"):
        got, _ = read_csv(f"{folder}/{view}.csv", db, view)
        check(f"the view {view}", got == [list(row) for row in db.execute(f"SELECT * FROM {view}")] and got, got[:2])
    raw = run("export", "failures", "-o", "failures-out") and open("failures-out/action.csv", newline="").read()
    same = subprocess.run(["sqlite3", "-csv", "results/failures/latest/run.db", "SELECT * FROM action"], capture_output=True, text=True)
    check("empty texts and NULL as sqlite3 writes them", raw.split("\r\n")[1:] == same.stdout.split("\n") and '""' in raw, raw[:300])
    shell = subprocess.run(["sqlite3", ":memory:", f".import --csv {folder}/arrival.csv a", "SELECT count(*), sum(t_ns) FROM a"],
                           capture_output=True, text=True)
    want = "|".join(map(str, db.execute("SELECT count(*), sum(t_ns) FROM arrival").fetchone()))
    check("sqlite3 imports it", shell.stdout.strip() in (want, want + ".0"), shell)


def trace():
    """What the viewer's decoder needs, and that it tells the truth."""
    db = sqlite3.connect("results/made/latest/run.db")
    said = run("export", "made", "--netviz", "-o", "-")
    head, *steps = [json.loads(line) for line in said.stdout.splitlines()]
    check("netviz: its head", (head["v"], head["decoderName"], head["nodes"], head["peer_ids"]) ==
          (1, "gossipsub", [f"n{i}" for i in range(1, 13)], [f"n{i}" for i in range(1, 13)]), head)
    edges = head["topology"]["edges"]
    check("netviz: links between those who told each other, with the way's delay",
          edges and all(0 <= e["source"] < e["target"] < 12 and abs(e["latency_ms"] - 20) < 1 for e in edges), edges[:2])
    check("netviz: in the order of time", [s[0] for s in steps] == sorted(s[0] for s in steps))
    for event, label, informed, t100 in db.execute("SELECT e.id, e.label, s.informed, s.t100_ns FROM event AS e JOIN spread AS s"
                                                   " ON s.event = e.id"):
        name = f"{event} {label}" if label else str(event)
        published = [s for s in steps if s[2] == "pb" and s[4] == name]
        arrived = [s for s in steps if s[2] == "dl" and s[5] == name]
        sent = [s for s in steps if s[2] == "ms" and s[5] == name]
        again = [s for s in steps if s[2] == "du" and s[5] == name]
        check(f"netviz: event {name} is published once and comes to all others", len(published) == 1 and
              len({s[1] for s in arrived}) == len(arrived) == informed - 1 and len(sent) == len(arrived) + len(again))
        check(f"netviz: the last one learns of {name} at T100",
              abs(arrived[-1][0] - published[0][0] - t100 / 1000) <= 1, (arrived[-1], published, t100))


def refusals():
    def refused(what, status, sentence, *words):
        said = run(*words)
        check(what, said.returncode == status and sentence in said.stderr and said.stderr.count("\n") == 1, said)

    refused("no such result", 2, "no such run", "export", "nothing")
    refused("tables on standard output", 2, "must name a directory", "export", "made", "-o", "-")
    run("sim", "made.yaml", "-q", "-o", "curves", "--set", "log=coverage")
    refused("no arrivals to play", 1, "log: coverage", "export", "curves", "--netviz", "-o", "-")
    shutil.copytree("results/made/latest", "full")
    run("export", "full")
    before = open("full/export/arrival.csv").read()
    said = run("export", "full", preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (4096, 4096)))
    check("a file that finds no room stays as it was",
          said.returncode == 1 and ".csv: File too large" in said.stderr and open("full/export/arrival.csv").read() == before and
          not [f for f in os.listdir("full/export") if f.endswith(".tmp")], said)


def strangers():
    """A result that somebody else has made."""
    shutil.copytree("results/made/latest", "odd")
    db = sqlite3.connect("odd/run.db")
    db.execute('CREATE TABLE "../../away"("=1+1", "a,b")')
    db.commit()
    said = run("export", "odd", "-o", "one/two/three")
    check("no table's name leads out of the folder", said.returncode == 0 and os.listdir("one/two") == ["three"] and
          os.listdir("one") == ["two"], said)
    with open("one/two/three/.._.._away.csv", newline="") as f:
        check("no column's name is a formula", f.read() == "'=1+1,\"a,b\"\r\n")


def owner():
    if os.geteuid():
        return
    os.mkdir("theirs")
    os.chown("theirs", 65534, 65533)
    run("export", "made", "-o", "theirs/deep/er")
    made = [os.path.join(at, name) for at, folders, files in os.walk("theirs") for name in folders + files]
    check("what root exports into a person's folder is that person's",
          len(made) > 10 and all((os.stat(f).st_uid, os.stat(f).st_gid) == (65534, 65533) for f in made), made[:3])


def studies():
    with open("sizes.study.yaml", "w") as f:
        f.write("topology: {nodes: [{name: n, count: 5}]}\nvary: {nodes.n.count: [5, 9]}\nseeds: 3\n")
    run("study", "sizes.study.yaml", "-q")
    for given in ("sizes.study.yaml", "sizes", "results/sizes", "results/sizes/study.db"):
        said = run("export", given, "-o", "study-out")
        check(f"a study by {given}", said.returncode == 0 and open("study-out/estimate.csv").read().startswith("point,quantity"), said)
        shutil.rmtree("study-out")
    check("a study has no trace", "stores no event arrivals" in run("export", "sizes", "--netviz").stderr)
    released = os.path.join(top, "..", "shared", "released")
    for version in os.listdir(released) if os.path.isdir(released) else ():
        for what, name in (("live", "run"), ("sim", "run"), ("study", "study")):
            path = f"{released}/{version}/{what}"
            if not os.path.isdir(path):
                continue
            said, db = run("export", path, "-o", f"old-{what}"), sqlite3.connect(f"file:{path}/{name}.db?immutable=1", uri=True)
            same = all(without_empty(read_csv(f"old-{what}/{t}.csv", db, t)[0]) == without_empty(rows_as_in_csv(db, t)) for t in tables(db))
            check(f"released {version}: {what}", said.returncode == 0 and same, said)


def main():
    first = int(sys.argv[1]) if len(sys.argv) > 1 else 1
    with tempfile.TemporaryDirectory() as work:
        os.chdir(work)
        with open("made.yaml", "w") as f:
            f.write("nodes: [{name: n, count: 12}, {name: lan, kind: switch}]\nlinks: [{between: [n, lan], delay: 10ms}]\n"
                    "events: [{at: 1s, from: n3, label: '=1+1'}, {at: 2s, from: n1}]\nduration: 5s\n")
        run("sim", "made.yaml", "-q")
        run("sim", f"{top}/topo/failures.yaml", "-q")
        for seed in range(first, first + 3):
            random_rows(seed)
        for part in (views, trace, refusals, strangers, owner, studies):
            part()
        os.chdir("/")
    return bad


sys.exit(main())
