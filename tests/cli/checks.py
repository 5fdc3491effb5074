#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Each kind of check of a service passes, fails, and cannot be judged, as gossipnet-checks(5) says.

In tests/net, verdicts.sh has the checks of networks; eventually.py has those of gossip.
"""
import os
import random
import sqlite3
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish  # noqa: E402
from records import C, N1, N2, N3, OTHER, ROLES, SWITCH  # noqa: E402
from records import client, conclude, fault, record, summary  # noqa: E402

PASSED, FAILED, UNJUDGED = "passed", "failed", "unjudged"
PROPOSED = "INSERT INTO meta VALUES('end_is_proposed', 1)"  # a hunt asks whether it may end the run
SILENT = [(n, -1, "starting") for n in (N1, N2, N3)]
KILL = dict(faults=[fault(2, None, "kill", [(N1, None)])])
DEAD = ROLES + [(N1, 2, "stopped")]
SPLIT = dict(faults=[fault(2, 4, "partition", [(N1, 1), (N2, 0), (N3, 0), (C, 0), (OTHER, 0)])])
BRIEF_KILLS = dict(faults=[fault(t - 0.1, t + 0.1, "kill", [(N1, None)]) for t in (2, 3, 4)])
CALM = dict(faults=[])
DEPOSED = ROLES + [(N1, 6, "follower"), (N2, 6.1, "leader")]
LOSS = """UPDATE fault SET what = 'set', until_ns = NULL, title = 'set n1 - s: loss %d%%';
UPDATE fault_node SET node = 1; INSERT INTO fault_node(fault, node) VALUES(1, 6);"""
# With these rows, the node "other" is known to be unrelated.
TRAFFIC = "INSERT INTO traffic(src, dst) VALUES(4, 1), (1, 2), (1, 3); UPDATE node SET member = NULL;"
SEPARATES = "INSERT INTO meta VALUES('separation', 1); INSERT INTO separation VALUES(%g, %d, %d, %d, 1, 1);"
IDLE_CUT = dict(faults=[fault(2, None, "cut", [(OTHER, 1), (N1, 2), (N2, 2), (N3, 2), (C, 2)])])
ISOLATED = LOSS % 100 + SEPARATES % (2e9, N1, N2, OTHER)
BLOCKED = """DELETE FROM request WHERE t_ns BETWEEN 4.01e9 AND 7.01e9;
UPDATE request SET latency_ns = 3.002e9 WHERE t_ns = 4e9"""  # a program waits for one reply
SLOW = "INSERT INTO slow_poll VALUES(2, 'role', %g, %g)"
CRASH = TRAFFIC + "INSERT INTO action VALUES(5e9, 'crash', '%s', 'tolerated')"
FAILS = "UPDATE request SET outcome = 'error' WHERE %s"
CAS = "UPDATE request SET operation = 'cas', outcome = iif(%s, 'error', 'ok') WHERE rowid %% 16 = 8;"
CRASHES = "INSERT INTO crash(node, t_ns, kind) VALUES(%d, %g, 'unexpected'), (%d, %g, 'unexpected');"
FREEZES = "UPDATE request SET latency_ns = 0.07e9 WHERE rowid % 3 = 0;"
COMMAND = "INSERT INTO command(id, node, t_ns, ended_ns) VALUES(1, 4, 4e9, %g)"
IDLE = """INSERT INTO fault_packets VALUES(1, 0, 0, 0);
INSERT INTO gap(t_ns, entry, kind, subject, problem) VALUES(2e9, 1, 'futile action', 'it', 'met nothing');"""
DAMAGE = "INSERT INTO disk_damage VALUES(%g, 1, '%s', NULL, 0);"
KEPT = dict(faults=[fault(2, 3, "power-off", [(N1, None)])], sql=DAMAGE % (2e9, "all kept"))
POLLED = "UPDATE state_source SET kind = 'command', interval_ns = %g"
UNFINISHED = "INSERT INTO meta VALUES('unfinished_fault_%d', 1);"
LEARNER = ROLES[:2] + [(N3, -1, "Learner")]


def views(*changes):
    """All nodes show the same values at these times. "none" is the value of the key otherwise."""
    return dict(states=[(n, t, value) for t, value in changes for n in (N1, N2, N3)],
                sql="INSERT INTO meta VALUES('otherwise_role', 'none')")


def gap(t=1e9, node="NULL", entry="NULL", hides="all", causes=""):
    return (f"INSERT INTO gap VALUES({t}, {node}, {entry}, 'kind', 'it', 'went wrong', 'mend it',"
            f" nullif('{hides}', ''), nullif('{causes}', ''));")


def mixed(outcome="ok", where="0", model="register", every=4):
    """Every fourth request is the rare operation. It has the outcome where the condition holds."""
    rare, usual = ("write", "read") if model == "register" else ("read", "add")
    return f"""UPDATE client SET model = '{model}';
        UPDATE request SET operation = iif(rowid % {every} = 2, '{rare}', '{usual}');
        UPDATE request SET outcome = '{outcome}' WHERE operation = '{rare}' AND ({where});"""


# For each check: the outcome, a part of the reason, and how the run differs from a healthy one.
CASES = {
    "max_outage: 500ms": [
        (PASSED, "", dict(sql=mixed())),
        (FAILED, "1.8", dict(sql=mixed("error", "t_ns BETWEEN 2e9 AND 4e9"))),
        (UNJUDGED, "both a read and a write", dict(sql=mixed(every=20))),
        (FAILED, "3.2", dict(sql=mixed() + CAS % "t_ns BETWEEN 2e9 AND 6e9")),
        (PASSED, "", dict(sql=mixed() + CAS % "0")),
        (UNJUDGED, "outage of 2.2", dict(sql=mixed("aborted", "t_ns BETWEEN 2e9 AND 4e9", "set"))),
        (UNJUDGED, "the last write", dict(sql=mixed("error", "t_ns > 9.8e9"))),
        (PASSED, "", dict(sql=mixed("aborted", "t_ns > 9.8e9"))),
        (UNJUDGED, "outage of 2.2", dict(sql=mixed("aborted", "t_ns BETWEEN 2e9 AND 4e9"))),
        (PASSED, "", dict(sql=mixed(model="set", every=20) + FAILS % "t_ns % 1e9 < 0.2e9 AND t_ns < 5e9")),
        (FAILED, "1.0", dict(sql=mixed("error", "t_ns BETWEEN 2e9 AND 4e9", "set", 20))),
        (PASSED, "", dict(clients=[client(down=(2, 2.4))])),
        (FAILED, "1.0", dict(clients=[client(down=(2, 3))])),
        (FAILED, "at least", dict(clients=[client(down=(9, 10))])),
        (UNJUDGED, "raise its rate", dict(clients=[client(every=1, down=(2, 5))], **BRIEF_KILLS)),
        (FAILED, "3.0", dict(clients=[client(down=(2, 5))], **BRIEF_KILLS)),
        (FAILED, "1.0", dict(clients=[client(down=(0.5, 1.5), until=1.8)])),
        (UNJUDGED, "had not ended", dict(clients=[client(down=(9.8, 10))])),
        (UNJUDGED, "finished no request", dict(clients=[client(until=0)])),
        (UNJUDGED, "had stopped at pause", dict(clients=[client(until=2)])),
        (UNJUDGED, "had stopped at the end of", dict(clients=[client(until=2.5)])),
        (UNJUDGED, "had not started", dict(clients=[client(start=2.5)])),
        (PASSED, "", dict(clients=[client(start=2, until=3)])),
        (PASSED, "", dict(clients=[client(start=2)], faults=[fault(0.001)])),
        (UNJUDGED, "had not started", dict(clients=[client(start=2)], faults=[fault(0.001, 1)])),
        (UNJUDGED, "had stopped", dict(clients=[client(until=1), client()])),
        (PASSED, "", dict(clients=[client(until=1)], sql=TRAFFIC)),
        (UNJUDGED, "outage of 1.902 s after 0.000 s; raise its rate",
         dict(clients=[client(every=1.9)], **CALM)),
        (UNJUDGED, "crashed or restarted at 5.000 s", dict(clients=[client(until=1)], sql=CRASH % "n3")),
        (PASSED, "", dict(clients=[client(until=1)], sql=CRASH % "other")),
        (UNJUDGED, "raise the duration", dict(faults=[fault(9.96)])),
        (UNJUDGED, "outage of 60.000 s", dict(clients=[client(every=60)], **CALM)),
        (UNJUDGED, "outage of 0.502 s", dict(clients=[client(every=0.5)])),
        (PASSED, "", dict(clients=[client(every=0.49)])),
        (UNJUDGED, "outage of 0.552 s after 1.950 s", dict(clients=[client(down=(2, 2.5))])),
        (UNJUDGED, "outage of 3.002 s after 0.000 s", dict(clients=[client(start=3, kind="api")], **CALM)),
        (PASSED, "", dict(faults=[fault(2, 10.01)])),
        (UNJUDGED, "had not started", dict(clients=[client(start=2)], faults=[fault(0.001, 0.001)])),
        (UNJUDGED, "report successes more", dict(clients=[client(until=4, kind="api", has_rate=False)])),
        (PASSED, "", dict(clients=[client(kind="api", has_rate=False)])),
        (FAILED, "at least 7.9", dict(clients=[client(until=2, kind="api")])),
        (UNJUDGED, "the run failed", dict(sql="REPLACE INTO meta VALUES('ended_by', 'failure')")),
        (UNJUDGED, "it at 1 s went wrong; mend it", dict(sql=gap())),
        (UNJUDGED, "met nothing; check its nodes", dict(sql=IDLE)),
        (PASSED, "", dict(sql=IDLE, faults=[fault(2, 3), fault(5, 6)])),
        (PASSED, "", dict(sql=IDLE + TRAFFIC)),
        (UNJUDGED, "it went wrong", dict(sql=TRAFFIC + gap("NULL"))),
        (FAILED, "1.0", dict(sql=gap(), clients=[client(down=(2, 3))])),
        (PASSED, "", dict(sql=gap(hides="", causes="all"))),
        (UNJUDGED, "may have caused the result: 1.0",
         dict(sql=gap(causes="timing"), clients=[client(down=(2, 3))])),
        (FAILED, "1.0", dict(sql=TRAFFIC + gap(node=OTHER, causes="all"), clients=[client(down=(2, 3))])),
        (UNJUDGED, "went wrong", dict(sql=TRAFFIC + gap(node=OTHER) + gap(node=N2))),
        (UNJUDGED, "went wrong", dict(sql=TRAFFIC + gap(node=SWITCH))),
        (PASSED, "", dict(sql=TRAFFIC + gap(node=OTHER))),
        (UNJUDGED, "went wrong",
         dict(sql=TRAFFIC + gap(node=OTHER) + "INSERT INTO meta VALUES('traffic_missed_packets', 1)")),
        (PASSED, "", dict(sql=TRAFFIC + gap(2e9, entry=1))),
        (UNJUDGED, "went wrong", dict(sql=gap(2e9, entry=1)))],
    "max_downtime: 500ms": [
        (UNJUDGED, 'set "stall"', dict(clients=[client(every=0.1)], sql=FREEZES)),
        (PASSED, "", dict(clients=[client(every=0.1)], sql=FREEZES + "UPDATE client SET stall_ns = 0.1e9")),
        (PASSED, "", dict(clients=[client(down=(2, 2.35)), client(down=(5, 5.35))])),
        (FAILED, "ms", dict(clients=[client(down=(2, 2.4))],
                            sql="UPDATE request SET outcome = 'reset' WHERE t_ns BETWEEN 5e9 AND 5.3e9")),
        (UNJUDGED, "had not ended", dict(clients=[client(down=(9.8, 10))])),
        (UNJUDGED, "raise its rate", dict(clients=[client(every=1.9)])),
        (PASSED, "", dict(clients=[client(every=0.2)], faults=[fault(i + 0.19, i + 0.5) for i in (1, 2, 3)])),
        (UNJUDGED, "downtime of 0.606 s",
         dict(clients=[client(every=0.2)], faults=[fault(i + 0.01, i + 0.5) for i in (1, 2, 3)])),
        (UNJUDGED, "downtime of 0.728 s in 14 periods",
         dict(faults=[fault(0.51 + i / 2, 0.54 + i / 2, nodes=[(N2, None)]) for i in range(14)])),
        (UNJUDGED, "report successes more", dict(clients=[client(until=4, kind="api", has_rate=False)])),
        (UNJUDGED, "had stopped", dict(clients=[client(until=1)]))],
    "max_error_rate: 10%": [
        (FAILED, "25 %", dict(sql=mixed("aborted", "1"))),
        (PASSED, "", dict(clients=[client(down=(2, 3))])),
        (FAILED, "10.5 %", dict(clients=[client(down=(2, 3.05))])),
        (PASSED, "", dict(clients=[client(until=0.5)], **CALM)),
        (UNJUDGED, "still waiting", dict(clients=[client(until=4, kind="api")])),
        (UNJUDGED, "58 requests of the client w have no recorded outcome",
         dict(clients=[client(kind="api")], sql="DELETE FROM request WHERE t_ns BETWEEN 4e9 AND 6.99e9")),
        (UNJUDGED, "have no recorded outcome", dict(clients=[client(kind="api")], sql=BLOCKED)),
        (UNJUDGED, "has no rate", dict(clients=[client(until=4, kind="api", has_rate=False)])),
        (UNJUDGED, "only 9 of the 10", dict(clients=[client(until=0.45)], **CALM)),
        (UNJUDGED, "finished no request", dict(clients=[client(until=0)])),
        (UNJUDGED, "had stopped", dict(clients=[client(until=1)]))],
    "max_latency: 100ms, percentile: 90": [
        (PASSED, "", dict(clients=[client(slow=(2, 3))])),
        (FAILED, "300", dict(clients=[client(slow=(2, 3.05))])),
        (PASSED, "", dict(clients=[client(down=(1, 6))])),
        (UNJUDGED, "most requests", dict(clients=[client(down=(1, 6.05))])),
        (UNJUDGED, "no successful request", dict(clients=[client(down=(0, 10))])),
        (UNJUDGED, "59 requests", dict(clients=[client(kind="api")], sql=BLOCKED)),
        (UNJUDGED, "only 1 of the 10", dict(clients=[client(until=0.05)], **CALM)),
        (UNJUDGED, "had stopped", dict(clients=[client(until=1)]))],
    "max_lost_writes: 1": [
        (PASSED, "", dict(writes=(200, 1, 0))),
        (PASSED, "", dict(clients=[client(until=1)])),
        (PASSED, "", dict(clients=[client(start=4)], faults=[fault(2)])),
        (FAILED, "2", dict(writes=(200, 2, 0))),
        (FAILED, "2", dict(writes=(200, 2, 0), sql=gap(causes="timing"))),
        (FAILED, "2", dict(writes=(200, 2, 0), sql=gap(causes="progress"))),
        (UNJUDGED, "may have caused", dict(writes=(200, 2, 0), sql=gap(causes="all"))),
        (FAILED, "at least 2", dict(writes=(200, 2, 5))),
        (UNJUDGED, "not read back", dict(writes=(200, 0, 5))),
        (UNJUDGED, "not read back", dict(writes=(200, None, 0))),
        (UNJUDGED, "no write was acknowledged", dict(writes=(0, 0, 0))),
        (UNJUDGED, "before the last power loss",
         dict(clients=[client(start=4)], faults=[fault(1, 2, "power-off"), fault(6, 7)],
              sql=DAMAGE % (1e9, "nothing lost"))),
        (PASSED, "", CALM),
        (UNJUDGED, "no fault could", dict(sql=TRAFFIC)),
        (PASSED, "", dict(sql=TRAFFIC + CRASHES % (N1, 2e9, N1, 3e9))),
        (UNJUDGED, "lose: writes", dict(KEPT, clients=[client(down=(2, 3))])),
        (PASSED, "", KEPT),
        (PASSED, "", dict(KEPT, clients=[client(down=(2, 3))],
                          sql=KEPT["sql"] + DAMAGE % (5e9, "writes lost"))),
        *((outcome, "restart: n1" * (outcome == UNJUDGED),
           dict(faults=[fault(2, 3, "disk", [(N1, None)]), fault(t, t, "restart", [(node, None)])],
                sql=DAMAGE % (2e9, what)))
          for outcome, what, t, node in ((UNJUDGED, "writes failed", 1, N1), (UNJUDGED, "filled", 5, N2),
                                         (PASSED, "syncs failed", 5, N1), (PASSED, "reads failed", 1, N1))),
        (UNJUDGED, "before the last fault", dict(clients=[client(start=4)])),
        *((UNJUDGED, "before the last restart",
           dict(clients=[client(start=4)], faults=[fault(1, 2, what), fault(6, 7)]))
          for what in ("kill", "restart", "roll")),
        (UNJUDGED, "before the last fault", dict(
            clients=[client(start=4)], faults=[fault(2, 3, nodes=[(N2, None)]), fault(6)], sql=TRAFFIC)),
        (UNJUDGED, "n1, n2 were all leaders at the end", dict(states=ROLES + [(N2, 6, "leader")])),
        (PASSED, "", dict(states=ROLES + [(N2, 6, "leader"), (N1, 9, "follower")])),
        (UNJUDGED, '"set n1 - s: loss 100%" still divided', dict(writes=(200, 5, 0), sql=ISOLATED)),
        (UNJUDGED, '"cut" still divided', dict(sql=SEPARATES % (2e9, OTHER, N1, C), **IDLE_CUT)),
        (PASSED, "", dict(sql=TRAFFIC + SEPARATES % (2e9, OTHER, N1, C),
                          faults=IDLE_CUT["faults"] + KILL["faults"])),
        (UNJUDGED, "recorded nothing", dict(sql="DELETE FROM durability"))],
    "agree_within: 1s": [
        (PASSED, "", dict(states=DEAD + [(N2, 3, "leader")], **KILL)),
        (FAILED, "1.1", dict(states=DEAD + [(N2, 3.1, "leader")], **KILL)),
        (UNJUDGED, "changed again 5.100 s after",
         dict(states=DEAD + [(N2, 3, "leader"), (N2, 7, "follower"), (N3, 7.1, "leader")], **KILL)),
        (FAILED, "2.1",
         dict(states=DEAD + [(N2, 3, "leader"), (N2, 4, "follower"), (N3, 4.1, "leader")], **KILL)),
        (FAILED, "at least 8", dict(states=DEAD, **KILL)),
        (FAILED, "never agreed after the end of", dict(states=ROLES + [(N2, 2.5, "leader")], **SPLIT)),
        (FAILED, "5.3", dict(states=ROLES + [(N1, 3.3, "candidate"), (N1, 8.3, "leader")])),
        (FAILED, "never agreed", dict(states=[(n, -1, "follower") for n in (N1, N2, N3)])),
        (PASSED, "", dict(states=DEAD + [(N2, 3, "leader")], faults=KILL["faults"] + [fault(2.2, 2.3)])),
        (PASSED, "", dict(states=ROLES + [(N2, 2.5, "leader")], sql=ISOLATED)),
        (FAILED, "never agreed", dict(states=ROLES + [(N2, 2.5, "leader")], sql=LOSS % 10)),
        (UNJUDGED, "never agreed", dict(states=ROLES + [(N1, 9.5, "stopped")], faults=[fault(9.5)])),
        (UNJUDGED, "did not show", dict(states=SILENT)),
        (UNJUDGED, "did not show", dict(states=ROLES[:2] + [(N3, -1, "no match")])),
        (UNJUDGED, "unobserved for up to 2.050 s", dict(sql=POLLED % 2e9)),
        (UNJUDGED, "unobserved for up to 0.250 s",
         dict(states=DEAD + [(N2, 3.1, "leader")], sql=POLLED % 2e8, **KILL)),
        (UNJUDGED, "left n2 unobserved for up to 1.050 s", dict(sql=SLOW % (4e9, 5e9))),
        (PASSED, "", dict(sql=SLOW % (4e9, 4.9e9))),
        (FAILED, "1.5", dict(states=ROLES + [(N2, 3.2, "candidate"), (N2, 3.5, "follower")],
                             faults=[fault(2, 6, nodes=[(C, None)]), fault(3.1, 5, nodes=[(C, None)])])),
        (UNJUDGED, "no fault", dict(sql=TRAFFIC)),
        (UNJUDGED, "no fault", CALM),
        (UNJUDGED, "", views((-1, "a"), (2.1, "none"))),
        (PASSED, "", views((-1, "a"), (2.1, "none"), (2.2, "b"))),
        (PASSED, "", dict(states=LEARNER))],
    "max_needless_elections: 0": [
        (PASSED, "", dict(states=ROLES + [(N2, 2.5, "leader"), (N1, 4.1, "follower")], **SPLIT)),
        (FAILED, "n1 was deposed at 6.00 s", dict(states=DEPOSED, **CALM)),
        (UNJUDGED, "perhaps without need", dict(states=DEPOSED, sql=COMMAND % 5.5e9, **CALM)),
        (FAILED, "n1 was deposed", dict(states=DEPOSED, sql=COMMAND % 4.5e9, **CALM)),
        (FAILED, "n2 was deposed", dict(states=DEAD + [(N2, 3, "leader"), (N2, 6, "follower")], **KILL)),
        (UNJUDGED, "perhaps without need", dict(states=DEPOSED)),
        (FAILED, "n1 was deposed", dict(states=DEPOSED, sql=TRAFFIC)),
        (UNJUDGED, "perhaps without need", dict(states=DEPOSED + [(N1, 5.9, "no reply")], **CALM)),
        (PASSED, "", dict(states=DEPOSED, faults=[fault(1.1, 2.1, nodes=[(N1, None)])])),
        (FAILED, "n1 was deposed", dict(states=DEPOSED, faults=[fault(0.9, 1.9, nodes=[(N1, None)])])),
        (PASSED, "", dict(states=DEPOSED, faults=[fault(6.05, 7, nodes=[(N1, None)])])),
        (FAILED, "n1 was deposed", dict(states=DEPOSED, faults=[fault(6.15, 7, nodes=[(N1, None)])])),
        (PASSED, "", dict(states=DEPOSED, faults=[fault(5, 5.5, "power-off", [(SWITCH, None)])],
                          sql=SEPARATES % (5e9, N1, N2, OTHER))),
        (PASSED, "", dict(states=ROLES + [(N2, 5.5, "stopped"), (N3, 5.5, "stopped")] + DEPOSED[3:], **CALM)),
        (UNJUDGED, "perhaps", dict(states=DEPOSED + [(N2, 5.5, "no reply"), (N3, 5.5, "no reply")], **CALM)),
        (UNJUDGED, "perhaps", dict(states=DEPOSED + [(N3, 4, "candidate")], **CALM)),
        (UNJUDGED, "perhaps", dict(states=DEPOSED + [(N1, 0, "follower"), (N1, 5.1, "leader")], **CALM)),
        (FAILED, "3; n1 was deposed at 2.00 s, n1 was deposed at 4.00 s, ...", dict(states=ROLES + [
            row for t in (2, 4, 6) for row in ((N1, t, "follower"), (N1, t + 0.1, "leader"))], **CALM)),
        (UNJUDGED, "a poll of n2 went unanswered from 4.000 s", dict(sql=SLOW % (4e9, 5e9))),
        (UNJUDGED, "from 6.000 s", dict(sql=POLLED % 2e9 + ";" + SLOW % (4e9, 7e9))),
        (PASSED, "", dict(sql=POLLED % 1e9 + ";" + SLOW % (4e9, 5.1e9))),
        (UNJUDGED, "between two polls", dict(sql=POLLED % 2e9)),
        (UNJUDGED, "n1 never showed", dict(states=SILENT, leaders=1)),
        (UNJUDGED, "n3 never showed", dict(states=ROLES[:2] + SILENT[2:])),
        (UNJUDGED, "never showed a leader", dict(states=[(n, -1, "follower") for n in (N1, N2, N3)])),
        (UNJUDGED, "2 leaders at the end", dict(states=ROLES + [(N2, 6, "leader")])),
        (UNJUDGED, "no state was a role", dict(states=[(n, -1, "up") for n in (N1, N2, N3)]))],
    "max_needless_elections: 1": [
        (PASSED, "", dict(states=DEPOSED)),
        (UNJUDGED, "perhaps", dict(states=DEPOSED + [(N2, 6.2, "follower"), (N3, 6.3, "leader")])),
        (UNJUDGED, "n3 never showed", dict(states=DEPOSED[:2] + DEPOSED[3:] + SILENT[2:]))],
    "max_split_brain: 0s": [
        (PASSED, "", dict(states=DEPOSED)),
        (PASSED, "", dict(states=DEAD + [(N2, 3, "leader")], **KILL)),
        (FAILED, "1.600 s", dict(states=ROLES + [(N2, 2.5, "leader"), (N1, 4.1, "follower")], **SPLIT))],
    "max_split_brain: 1s": [
        (PASSED, "", dict(states=ROLES + [(N2, 2, "leader"), (N1, 2.9, "follower"), (N3, 5, "leader"),
                                          (N2, 5.9, "follower")])),
        (FAILED, "1.200 s", dict(states=ROLES + [(N2, 2, "leader"), (N3, 2.5, "leader"),
                                                 (N1, 2.8, "follower"), (N2, 3.2, "follower")])),
        (UNJUDGED, "after 2.000 s, for 2.700 s in all", dict(states=ROLES + [
            row for t in (2, 3, 4) for row in ((N2, t, "leader"), (N2, t + 0.9, "follower"))])),
        (FAILED, "at least 4.000 s", dict(states=ROLES + [(N2, 6, "leader")])),
        (UNJUDGED, "unobserved for up to 1.050 s", dict(sql=POLLED % 1e9)),
        (UNJUDGED, "too many leaders at the end", dict(states=ROLES + [(N2, 9.5, "leader")])),
        (PASSED, "", dict(states=DEPOSED + [(N1, 5.5, "no reply")])),
        (UNJUDGED, "n1 stopped replying", dict(states=ROLES + [(N1, 2, "no reply"), (N2, 3, "leader")])),
        (UNJUDGED, "n3 never showed", dict(states=ROLES[:2] + SILENT[2:])),
        (UNJUDGED, "never showed a leader", dict(states=[(n, -1, "follower") for n in (N1, N2, N3)])),
        (UNJUDGED, "no state was a role", dict(states=[(n, -1, "up") for n in (N1, N2, N3)]))],
    "eventually: agreed": [
        (UNJUDGED, "no reply matches", views((-1, "none"))),
        (UNJUDGED, "no reply matches", views((-1, "none"), (1, "a"), (2.5, "none"))),
        (PASSED, "", views((-1, "a"), (2.5, "none"), (4, "b"))),
        (PASSED, "", views((-1, "none"), (2.5, "a"), (4, "none"))),
        (PASSED, "", dict(states=LEARNER)),
        (FAILED, "is 0 instead of 1", dict(states=LEARNER + DEAD[3:], **KILL)),
        (PASSED, "", dict(states=ROLES + [(N3, 3, "sync_standby")])),
        (FAILED, '"learner" at n3', dict(states=ROLES + [(N3, 3, "learner")])),
        (UNJUDGED, "ended during kill", dict(states=DEAD, sql=UNFINISHED % 1, **KILL)),
        (PASSED, "", dict(states=DEPOSED)),
        (PASSED, "", dict(states=ROLES + [(N2, 9.1, "candidate")])),
        (UNJUDGED, "4 new leaders", dict(states=ROLES + [
            change for t in (7, 8) for change in ((N1, t, "follower"), (N2, t, "leader"),
                                                  (N2, t + 0.5, "follower"), (N1, t + 0.5, "leader"))])),
        (FAILED, "candidate", dict(states=ROLES + [(N2, 9.1, "candidate")], sql=PROPOSED)),
        (PASSED, "", dict(states=ROLES + [(N2, 9.6, "candidate")], sql=PROPOSED)),
        (FAILED, "is 2 instead of 1", dict(states=ROLES + [(N2, 9, "leader")])),
        (FAILED, "is 0 instead of 1", dict(states=ROLES + [(N1, 9.4, "follower")], faults=[fault(9)])),
        (FAILED, "is 0 instead of 1", dict(states=[(n, -1, "Follower") for n in (N1, N2, N3)])),
        (FAILED, "is 2 instead of 1", dict(states=SILENT[2:] + [(N1, -1, "leader"), (N2, -1, "leader")])),
        (UNJUDGED, '"leader: master"', dict(states=[(N1, -1, "master"), (N2, -1, "slave"), (N3, -1, "slave"),
                                                    (N1, 2, "stopped")], **KILL)),
        (FAILED, "no node follows", dict(states=ROLES + [(N2, 3, "PreCandidate"), (N3, 3, "PreCandidate")])),
        (FAILED, "has no value", dict(states=ROLES + [(N2, 5, "no reply")])),
        (FAILED, '"...' + "a" * 30 + '1" at n1',
         dict(states=[(n, -1, "a" * 99 + str(n)) for n in (1, 2, 3)])),
        (FAILED, "names a lost node", dict(states=[(n, -1, "n1") for n in (1, 2, 3)] + DEAD[3:], **KILL)),
        (UNJUDGED, "too long", dict(states=[(n, -1, "a" * 255) for n in (1, 2, 3)] + DEAD[3:], **KILL)),
        (UNJUDGED, "a poll of n2 went unanswered", dict(sql=SLOW % (8e9, 9.96e9))),
        (PASSED, "", dict(sql=POLLED % 2e9 + ";" + SLOW % (7.9e9, 9.96e9))),
        (PASSED, "", dict(sql=SLOW % (6e9, 9e9))),
        (UNJUDGED, "never had a value", dict(states=SILENT)),
        (UNJUDGED, "n2 has not shown", dict(states=ROLES + [(N2, 5, "starting")])),
        (UNJUDGED, "no node", dict(states=ROLES + [(n, 5, "stopped") for n in (N1, N2, N3)])),
        (UNJUDGED, "still divided", dict(faults=[fault(2, None, *SPLIT["faults"][0][2:])]))],
    "eventually: served": [
        (UNJUDGED, "ended during kill", dict(clients=[client(down=(2, 10))], sql=UNFINISHED % 1, **KILL)),
        (PASSED, "", dict(clients=[client(down=(2, 3))], sql=UNFINISHED % 1, **KILL)),
        (FAILED, "after 2.0", dict(clients=[client(down=(2, 10))], **KILL)),
        (FAILED, "after 2.0", dict(clients=[client(down=(2, 10))], sql=LOSS % 10 + UNFINISHED % 1)),
        (FAILED, "after 2.0",
         dict(clients=[client(down=(2, 10))], faults=KILL["faults"] + [fault(8)], sql=UNFINISHED % 2)),
        (PASSED, "", dict(clients=[client(down=(2, 9))])),
        (UNJUDGED, "succeeded after 9.05", dict(clients=[client(down=(9.1, 10))])),
        (PASSED, "", dict(sql=FAILS % "rowid % 20 = 0")),
        (PASSED, "", dict(sql=FAILS % "rowid % 3 = 0")),
        (UNJUDGED, "kept crashing", dict(sql=CRASHES % (N1, 5e9, N1, 8e9))),
        (UNJUDGED, "kept crashing", dict(sql=CRASHES % (N1, 4e9, N1, 8e9), faults=[fault(9, 9.1)])),
        (PASSED, "", dict(sql=CRASHES % (N1, 1e9, N1, 2e9), faults=[fault(9, 9.1)])),
        (PASSED, "", dict(sql=CRASHES % (N1, 4e9, N1, 8e9), faults=[fault(4, 4.1), fault(8, 8.1)])),
        (PASSED, "", dict(sql=CRASHES % (N1, 4e9, N1, 5e9))),
        (PASSED, "", dict(sql=TRAFFIC + CRASHES % (OTHER, 5e9, OTHER, 8e9))),
        (UNJUDGED, "now and then", dict(sql=FAILS % "rowid % 3 = 0 AND t_ns > 2e9")),
        (PASSED, "", dict(sql=FAILS % "rowid % 3 = 0 AND t_ns BETWEEN 2e9 AND 8e9")),
        (FAILED, "no cas of", dict(sql=mixed() + CAS % "t_ns > 2e9")),
        (PASSED, "", dict(sql=mixed() + CAS % "t_ns BETWEEN 2e9 AND 8e9")),
        (PASSED, "", dict(sql=mixed("error", "t_ns BETWEEN 2e9 AND 4e9"))),
        (FAILED, "no write of the client w succeeded after 2.0", dict(sql=mixed("error", "t_ns > 2e9"))),
        (FAILED, "no read", dict(sql=mixed("timeout", "t_ns > 2e9", "set", 20))),
        (UNJUDGED, "no successful read", dict(sql=mixed(model="set", every=999))),
        (UNJUDGED, "no successful write", dict(sql=mixed(every=999))),
        (UNJUDGED, "no write", dict(sql=mixed("aborted", "t_ns > 5e9"))),
        (PASSED, "", dict(sql=mixed("aborted", "t_ns > 9.5e9"))),
        (FAILED, "succeeded after 9.1", dict(clients=[client(down=(9.1, 10))], sql=PROPOSED)),
        (UNJUDGED, "after the last fault", dict(clients=[client(until=1), client()])),
        (PASSED, "", dict(clients=[client(until=1)], sql=TRAFFIC)),
        (UNJUDGED, "may have caused", dict(clients=[client(down=(8.9, 10))], sql=gap(causes="progress"))),
        (FAILED, "succeeded after 8.9", dict(clients=[client(down=(8.9, 10))])),
        (FAILED, "succeeded after", dict(clients=[client(down=(9.3, 10))], faults=[fault(9)])),
        (UNJUDGED, "after the last fault", dict(clients=[client(until=2.9)])),
        (FAILED, "succeeded after 2.0", dict(clients=[client(until=2, kind="api")])),
        (UNJUDGED, "crashed", dict(clients=[client(until=1)], sql=CRASH % "n1")),
        (UNJUDGED, "no reply since 8.0",
         dict(sql="UPDATE request SET latency_ns = 11e9 - t_ns WHERE t_ns >= 8e9")),
        (UNJUDGED, "time to recover", dict(clients=[client(down=(2, 5), until=5)])),
        (UNJUDGED, "at most one request", dict(clients=[client(every=5, down=(5, 10))])),
        (UNJUDGED, "has no rate", dict(clients=[client(until=4, kind="api", has_rate=False)])),
        (UNJUDGED, "finished no request", dict(clients=[client(until=0)]))],
}


def judge(check, name, runs):
    """Return the outcome and reason of the check in each run."""
    directories = [WORK / f"{name}-{i}" for i in range(len(runs))]
    for directory, run in zip(directories, runs):
        record(directory, **run)
    conclude(check, *directories)
    for directory in directories:
        db = sqlite3.connect(directory / "run.db")
        yield db.execute("SELECT outcome, ifnull(reason, ''), passed FROM grade").fetchone()
        db.close()


for number, (check, cases) in enumerate(CASES.items()):
    outcomes = judge(check, number, [run for _, _, run in cases])
    for i, ((outcome, reason, _), got) in enumerate(zip(cases, outcomes), 1):
        case(f"{check}, run {i}: {outcome} {reason}",
             (got[0], got[2]) == (outcome, outcome == PASSED) and reason in got[1]
             and got[1].startswith("cannot be judged: ") == (outcome == UNJUDGED), got)

# A run that fails before it can examine its network leaves no row for such a check.
for kind in "reaches", "does_not_reach", "has_address", "same_network", "same_vlan", "different_vlan":
    got, = judge(f"node: c, {kind}: {'private' if kind == 'has_address' else 'n1'}", kind, [{}])
    case(f"{kind}: {UNJUDGED}",
         got == (UNJUDGED, "cannot be judged: the run ended before this check", 0), got)
PINGED = "INSERT INTO grade(id, passed, outcome) VALUES(1, 1, 'passed');" + gap()
got = list(judge("node: c, reaches: n1", "pinged",
                 [dict(sql=PINGED), dict(sql=PINGED + "UPDATE gap SET kind = 'missed fault'")]))
case("a missed fault withdraws the pass of such a check", [row[0] for row in got] == [PASSED, UNJUDGED], got)


def late(seconds, also="valid"):
    return gap(hides="", causes="progress") + f"""UPDATE gap SET kind = 'invalid run';
        UPDATE client SET timeout_ns = 1e9;
        INSERT INTO fidelity(what, value, verdict) VALUES('client_lateness_p99', 6e7, 'invalid'),
            ('client_lateness_any', {seconds}e9, 'valid'), ('program_wait', 0.5, '{also}');"""


for check, narrow in (("max_outage: 1s", (2, 3.4)), ("max_downtime: 1s", (2, 3.4)),
                      ("max_error_rate: 10%", (2, 3.4)), ("eventually: served", (8.6, 10))):
    got = list(judge(check, "late" + check[:6], [dict(clients=[client(down=down)], sql=sql) for down, sql in (
        ((1, 10), late(0.08)), (narrow, late(0.08)),
        (narrow, late(0.3)), ((1, 10), late(0.6)), ((1, 10), late(0.08, "invalid")))]))
    case(f"{check}: a late client excuses only what it can have caused",
         [row[0] for row in got] == 2 * [FAILED] + 3 * [UNJUDGED], got)
got, = judge("max_error_rate: 10%", "bursts", [dict(sql=late(0.08) + FAILS % "rowid % 8 < 2")])
case("it can have caused many short series of errors", got[0] == UNJUDGED, got)


def scenario(r):
    """Script a cluster under one to four faults. Return its run, its longest time to agree, and whether a
    defect made it elect needlessly. The run is longer than usual, so that a fault is over before the next."""
    states, faults, leader, worst, needless = list(ROLES), [], N1, 0, False
    for t in range(10, 10 + 20 * r.randint(1, 4), 20):
        what, victim = r.choice(("kill", "pause", "partition", "cut")), r.choice((leader, N1, N2, N3, C))
        until, took = t + r.uniform(2, 4), r.choice((0.3, 0.9, 1.1, 1.8))
        others = [n for n in (N1, N2, N3) if n != victim]
        nodes = {"partition": [(n, int(n == victim)) for n in (N1, N2, N3, C, OTHER)],
                 "cut": [(victim, 1), (N1, 2), (N2, 2), (N3, 2)]}.get(what, [(victim, None)])
        faults.append(fault(t, until, what, nodes))
        if r.random() < 0.5:
            faults.append(fault(t + 0.1, t + 0.2, "pause", [(C, None)]))
        if victim != C:
            states += [(victim, t + r.uniform(-0.01, 0.01), "stopped")] * (what in ("kill", "pause"))
            states += [(victim, until - 0.005, "starting")] * (what == "kill")
            states.append((victim, until + 0.1, "follower"))
        if victim == leader:
            leader, worst = r.choice(others), max(worst, took)
            states += [(leader, t + took - 0.05, "candidate"), (leader, t + took, "leader")]
        elif r.random() < 0.2:  # the leader steps down when the victim returns
            states += [(leader, until + 0.2, "candidate"), (leader, until + 0.2 + took, "leader")]
            worst, needless = max(worst, 0.2 + took), True
    run = dict(clients=[client(until=0)], faults=faults, states=sorted(states, key=lambda row: row[1]),
               sql="REPLACE INTO meta VALUES('ended_ns', 90e9)")
    return run, worst, needless


runs, times, defects = zip(*(scenario(random.Random(seed)) for seed in range(60)))
for check, name, violations in (("agree_within: 1s", "slow", [t > 1 for t in times]),
                                ("max_needless_elections: 0", "needless", defects)):
    wrong = [(seed, got) for seed, got in enumerate(judge(check, name, runs))
             if got[0] != (FAILED if violations[seed] else PASSED)]
    case(f"{check} judges random scripted clusters correctly", not wrong and 10 < sum(violations) < 50, wrong)

flapping = ROLES + [(N1, 1 + i / 1e4, "leader" if i % 2 else "follower") for i in range(40000)]
spent = sum(os.times()[2:4])
got, = judge("max_needless_elections: 0", "many", [dict(states=flapping, faults=[fault(9, 9.5)])])
spent = sum(os.times()[2:4]) - spent
case("of 20,000 changes of the leader, the first is needless", got[1].startswith("at least 1;"), got)
case("they take little CPU time", spent < 4, spent)

said = summary(WORK / "0-2")
case("the summary names the targets", "\nthe requests of w went to n1 (100 %)\n" in said, said)
case("the table shows the third outcome",
     "\nunjudged  longest outage" in said and "0 of 1 check passed, 1 cannot be judged" in said, said)
said = summary(WORK / "5-6")
case("the summary shows an election after a fault", "all agree 5.300 s after the end of pause" in said, said)
finish()
