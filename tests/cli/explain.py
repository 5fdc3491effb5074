#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""gossipnet explain, on recorded runs: the choice of the failure, the entries, the baseline and the notes."""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from cases import WORK, case, finish, gn  # noqa: E402
from records import N1, N2, ROLES, client, conclude, fault, record  # noqa: E402

LIVE = "REPLACE INTO meta VALUES('backend', 'live'), ('verdict', 'invalid');"
LOST = """INSERT INTO lost_write VALUES(1, 3.5e9, 3.502e9, 1, 'v7');
    INSERT INTO disk_damage VALUES(4e9, 1, 'writes lost', '/log', 12);"""
WATCHED = """REPLACE INTO node_stat VALUES(1, 'syncs_left_out', %d);
    INSERT INTO sync VALUES(1, %se9, '/log', 0);"""
CRASH = """INSERT INTO meta VALUES('restarted_crash', 'n2 died');
    INSERT INTO crash VALUES(7e9, 2, 'unexpected', 'with status 3', 'oops');"""
COMMAND = "INSERT INTO command VALUES(1, 2, 8e9, NULL, 9e9, 'probe', '', 1, 'failed', 'bad', 1, 'no way');"


def said(*lines):
    return "".join(f"INSERT INTO output VALUES(1, {t}e9, 'stdout', '{text}');" for t, text in lines)


def explain(*words):
    done = gn("explain", *words)
    return " ".join((done.stdout + done.stderr).split())


def run(name, sql="", check="max_outage: 100ms}, {max_lost_writes: 0"):
    """n2 becomes a second leader at 3 s, and n1 has no power from 4 s to 5 s."""
    record(WORK / name, [client(down=(4, 5))], [fault(4, 5, "power-off", [(N1, None)])],
           ROLES + [(N2, 3, "leader"), (N1, 4, "stopped")], (180, int(LOST in sql), 0), sql=LIVE + sql)
    conclude(check, WORK / name)
    return explain(name)


def shows(name, text, *wanted, without=()):
    case(name, all(w in text for w in wanted) and not any(w in text for w in without), text)


out = run("lost", LOST + CRASH + WATCHED % (0, 3.4))
shows("wrong data leads", out, '"lost writes at most 0" failed: 1; the first is the write of v7',
      "does not matter")
shows("the old leader still answers, and does not sync", out,
      "2.502 request n1 answers w from c [10 times until 2.952 s] 3.000 state n2 role becomes leader "
      "3.000 state n1, n2 are leaders at the same time, until 4.000 s "
      "3.002 request n1 answers w from c [20 times until 3.952 s] "
      "3.400 sync n1 syncs /log > 3.502 witness n1",
      "4.000 disk n1 no sync between the acknowledgment at 3.502 s and this power loss",
      "4.002 request n1 fails w from c: refused [20 times until 4.952 s] 5.000 fault end of power-off",
      without=["Syncs were not"])
shows("a later sync", run("synced", LOST + WATCHED % (0, 3.6)), "power loss began at 3.600 s",
      without=["no sync"])
shows("missed syncs", run("missed", LOST + WATCHED % (2, 3.4)), "2 syncs of n1 came too fast",
      without=["no sync"])
shows("sources that were not recorded", run("old", LOST + "DROP TABLE sync; DROP TABLE connection;"),
      "Syncs were not recorded", "Connections were not recorded", without=["no sync"])
shows("a simulation", explain("empty"), "records no failed check", "A simulation records no output")

NAMED = "INSERT INTO meta VALUES('finding', '%s'), ('finding_repeats', 'it fails in 9 of 10 repeats');"
shows("a hunt names the finding", run("named", LOST + NAMED % "longest outage at most 100ms"),
      "Timing matters", "is invalid", "it fails in 9 of 10 repeats", "witness c an outage of client w begins")
shows("a crash precedes a bound", run("crash", CRASH), "n2 died. Timing does not", "> 7.000 witness n2",
      "oops")
shows("a command", run("command", LOST + COMMAND + NAMED % "command"), '"probe" did not', "> 8.000 witness",
      "no way")
shows("a split brain", run("split", check="max_split_brain: 0s"), "> 3.000 witness the split brain begins")
shows("a latency", run("slow", check="max_latency: 1ms"), "witness n1 a request of client w: ok after 2.0 ms")

SILENT = "".join(f"INSERT INTO traffic(t_ns, src, dst, protocol, port) VALUES({t}e9, {src}, 3, 'udp', 7);"
                 for src, t in [(1, 3), (1, 4), (2, 4), (2, 9)])
shows("a node that stops trying", run("silent", SILENT),
      "4.000 traffic n1 sends nothing to n3 for the remaining 6 s", without=["traffic n2"])
shows("incomplete counts show no silence",
      run("uncounted", SILENT + "REPLACE INTO meta VALUES('traffic_missed_packets', 1);"),
      "may be missing", without=["sends nothing"])

SAME = "".join(f"INSERT INTO output VALUES({n}, {t}e9, 'stdout', 'ouch');"
               for n, t in [(1, 6), (2, 6.1), (3, 8)])
shows("a node that says the same later has its own entry", run("later", LOST + SAME),
      "6.000 output n1 ouch [also in n2] 8.000 output n3 ouch")

NOISE = [(3 + i / 10, "error " + "x" * i) for i in range(1, 60)]
out = run("logs", LOST + said((3.5, "Thu 10:01 peer c at 10.0.0.4:80 has ID 3fa2-beef"), *NOISE,
                              (9.8, "log truncated"), (9.9, "\x1b[31mlog rotated")))
shows("output is limited", out, "Omitted entries: 42 output", "--baseline", without=["rotated"])
shows("a line about replaced data is preferred", out, "9.800 output n1 log truncated")
record(WORK / "logs/baseline", sql=said((1, "Fri 9:59 peer other at 10.0.0.5:81 has ID dead-77c1"), *NOISE))
shows("a new line is preferred, and its escape is harmless", explain("logs"),
      "+ 9.900 output n1 ?[31mlog rotated")
shows("variable words make no line new", explain("logs", "-v"), "3.500 output n1 Thu", without=["+ 3.500",
      "Omitted"])
shows("another baseline", explain("logs", "-v", "--baseline", "empty"), "+ 3.500 output n1 Thu")
case("--all merges nothing", explain("lost", "--all").count(" request ") == 200)
case("a chosen period", explain("lost", "--all", "--from", "1s", "--until", "2s").count(" request ") == 20)
for words in ["--from", "soon"], ["--from", "2s", "--until", "1s"], ["--baseline", "nowhere"]:
    case(f"{' '.join(words)} is refused", gn("explain", "lost", *words).returncode == 2)
finish()
