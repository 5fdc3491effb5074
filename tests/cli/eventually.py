#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The check `eventually` in the simulator follows gossipnet-checks(5).

Known answers come first. Random schedules are then compared with a model that reads run.db.
"""
import os
import random
import shutil
import sqlite3
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish, gn  # noqa: E402

NODES, END = range(1, 7), 20 * 10**9
BASE = "nodes: [{name: n, count: 6}]\nnetwork: {delay: 1ms}\nduration: 20s\nuntil: duration\n"
FLOOD = BASE + "gossip: {protocol: flood}\nevents: [{at: 1s, from: n1}]\n"
SWIM = BASE + "gossip: {protocol: swim}\n"
INFORMED, AGREED = "checks: [{eventually: informed}]\n", "checks: [{eventually: agreed}]\n"


def sim(text, *args):
    """Return the finished process and the database."""
    (WORK / "t.yaml").write_text(text)
    shutil.rmtree(WORK / "t", ignore_errors=True)
    done = gn("sim", "t.yaml", "--no-report", "-o", "t", *args)
    return done, sqlite3.connect(WORK / "t/run.db") if done.returncode < 2 else None


def expect(name, text, reason):
    done, db = sim(text)
    got = db and db.execute("SELECT reason FROM grade").fetchall()
    case(name, got == [(reason,)] and done.returncode == bool(reason) and (reason or "passed") in done.stdout,
         f"{got} {done.stderr}")


LATE = "schedule: [{at: 500ms, kill: [n2, n3, n4, n6], for: 2s}]\n"
MISSED = "event 1 (from n1) did not reach n2, n3 and 2 others"
expect("all informed", FLOOD + INFORMED, None)
expect("members that were down", FLOOD + LATE + INFORMED, MISSED)
expect("a failure is not lost in the cache", FLOOD + LATE + INFORMED, MISSED)
expect("without arrival rows", FLOOD + LATE + INFORMED + "log: coverage\n", MISSED)
expect("a lasting one-way cut", FLOOD + INFORMED +
       "schedule: [{at: 0s, cut: [[n1, n2, n3, n4, n5], [n6]], one_way: true}]",
       "cannot be judged: event 1 (from n1) did not reach n6, but the network is still divided at the end")
expect("the same by total loss", FLOOD + INFORMED +
       "schedule: [{at: 0s, set: [n, n6], a_to_b: {loss: 100%}}]",
       "cannot be judged: event 1 (from n1) did not reach n6, but the network is still divided at the end")
expect("a fault that did not happen", FLOOD + INFORMED + "schedule: [{at: 2s, restart: n2}]",
       "cannot be judged: restart n2 at 2.00 s had no effect: it runs")
IDLE = ("nodes: [{name: n, count: 6}, {name: idle}, {name: s, kind: switch}]\nduration: 20s\n"
        "until: duration\nlinks: [{between: [n, s], delay: 1ms}, {between: [idle, s]}]\n")
for fault in ("cut: [idle, n1]", "partition: [[idle]]", "down: [idle, s]", "set: [idle, s], delay: 1s",
              "set: [idle, n], loss: 100%", "power-off: idle"):
    expect(f"a host that is no member: {fault}", IDLE + "gossip: {protocol: flood, on: n}\n"
           "events: [{at: 1s, from: n1}]\n" + INFORMED + LATE.replace("}]", "}, {at: 5s, %s}]" % fault),
           MISSED)
expect("an event at the last moment", FLOOD.replace("at: 1s", "at: 19999500us") + INFORMED,
       "cannot be judged: no running member holds an event that had time to spread")
expect("a detected failure", SWIM + AGREED + "schedule: [{at: 1s, kill: n3}]", None)
expect("an undetected failure", SWIM + AGREED + "schedule: [{at: 19990ms, kill: n3}]",
       "n1 considers n3 alive, although it has stopped")
expect("a false death late in the run",
       SWIM.replace("delay: 1ms", "delay: 1ms, loss: 20%") + AGREED + "seed: 3",
       "cannot be judged: n4 considers n5 dead, but only since late in the run")
LOSSY = (SWIM.replace("delay: 1ms", "delay: 1ms, loss: 20%").replace("6}]", "6}, {name: idle}]")
         .replace("swim", "swim, on: n") + AGREED + "seed: 3\n")
for fault in "cut: [idle, n1]", "partition: [[idle]]", "set: [idle, n], delay: 1s", "power-off: idle":
    expect(f"a host that is no member does not move the final stretch: {fault}",
           LOSSY + "schedule: [{at: 19999ms, %s}]" % fault,
           "cannot be judged: n4 considers n5 dead, but only since late in the run")
expect("a member does", LOSSY + "schedule: [{at: 19999ms, set: [n1, n2], delay: 1s}]",
       "n5 suspects n2, which is running")
LONGEST = "m" * 62
expect("the same with the longest names",
       SWIM.replace("delay: 1ms", "delay: 1ms, loss: 20%").replace("name: n,", f"name: {LONGEST},") + AGREED +
       "seed: 3", f"cannot be judged: {LONGEST}4 considers {LONGEST}5 dead, but only since late in the run")
for count in 50, 100000:
    rounds = f"nodes: [{{name: n, count: {count}}}]\ngossip: {{clock: rounds}}\nlog: coverage\n" + INFORMED
    expect(f"rounds of {count} members", rounds, None)
    done, db = sim(rounds + "duration: 250ms\nevents: [{at: 0s}]")
    case(f"too few rounds of {count} members", "did not reach" in done.stdout and done.returncode == 1,
         done.stdout + done.stderr)

PLAIN = "nodes: [{name: n, count: 6}]\n"
for name, text in (("ideal", PLAIN), ("until done", PLAIN + "until: done\n"),
                   ("links", "nodes: [{name: n, count: 6}, {name: s, kind: switch}]\n"
                    "links: [{between: [n, s], delay: 1ms}]\n")):
    runs = [sim(t)[1].execute("SELECT *, (SELECT value FROM meta WHERE key = 'ended_ns') FROM arrival")
            .fetchall() for t in (text, text + INFORMED)]
    case(f"the check does not change the run: {name}", runs[0] and runs[0] == runs[1], str(runs))

for check, message in (("eventually: agreed", "needs a membership protocol"),
                       ("eventually: served", "needs a client"),
                       ("eventually: informed, state: x", "does not accept the key state"),
                       ("eventually: informed}, {node: n1, reaches: n2", "need a live network")):
    done = sim(FLOOD + "checks: [{%s}]" % check)[0]
    case(f"refused: {check}", done.returncode == 2 and message in done.stderr, done.stderr)

(WORK / "t.yaml").write_text(FLOOD + LATE + INFORMED)
(WORK / "study.yaml").write_text("topology: t.yaml\nseeds: 2\n")
done = gn("study", "study.yaml")
case("a failed check fails a study", done.returncode == 1 and MISSED in done.stderr, done.stderr)

# ---- the model ----


def informed(db, last, running, born):
    outcome = "unjudged"
    for event, in db.execute("SELECT id FROM event").fetchall():
        arrivals = db.execute("SELECT node, t_ns FROM arrival WHERE event = ?", [event])
        holders = running & {n for n, t in arrivals if t >= born[n]}
        if holders and holders != running:
            return "failed"
        outcome = "passed" if holders else outcome
    return outcome


def agreed(db, last, running, born):
    rows = db.execute("SELECT t_ns, 0, rowid, node, NULL, state FROM presence UNION ALL "
                      "SELECT t_ns, 1, rowid, observer, subject, state FROM belief ORDER BY 1, 2, 3")
    status, doubts, right = dict.fromkeys(NODES, "up"), set(), set()
    for t, _, _, node, subject, state in rows.fetchall() + [(END + 1, 0, 0, None, None, None)]:
        if t > (last + END) // 2:
            right |= {s for s in NODES if status[s] == "paused" or all(
                ((o, s) not in doubts) == (status[s] == "up")
                for o in NODES if o != s and status[o] == "up")}
        if subject:
            (doubts.discard if state == "alive" else doubts.add)((node, subject))
        elif node:
            if status[node] not in ("up", "paused"):
                doubts = {pair for pair in doubts if pair[0] != node}
            status[node] = state
    return "passed" if right == set(NODES) else "failed"


seen = set()
for seed in range(int(os.environ.get("GN_ROUNDS", 40))):
    rng = random.Random(seed)
    faults, running, born, last = [], set(NODES), dict.fromkeys(NODES, 0), 0
    for node in rng.sample(NODES, rng.randint(1, 4)):
        at, length = rng.randrange(100, 16000), rng.choice([None, rng.randrange(100, 3900)])
        what = rng.choice(["kill", "pause", "leave"])
        faults.append(f"{{at: {at}ms, {what}: n{node}" + (f", for: {length}ms}}" if length else "}"))
        last = max(last, (at + (length or 0)) * 10**6)
        if not length:
            running.remove(node)
        elif what != "pause":
            born[node] = (at + length) * 10**6
    model = (informed, agreed)[seed % 2]
    protocol = "swim" if model is agreed else rng.choice(["flood", "push", "push-pull"])
    text = (BASE + f"seed: {seed}\ngossip: {{protocol: {protocol}}}\nschedule: [{', '.join(faults)}]\n"
            f"events: [{{at: 2s}}, {{at: 9s}}]\nchecks: [{{eventually: {model.__name__}}}]")
    done, db = sim(text)
    reason, = db.execute("SELECT reason FROM grade").fetchone()
    got = "passed" if not reason else "unjudged" if reason.startswith("cannot be") else "failed"
    seen.add((model.__name__, got))
    if got != model(db, last, running, born):
        case(f"seed {seed}", False, f"{reason}\n{text}")
case("random schedules pass and fail both checks",
     seen >= {(m, o) for m in ("informed", "agreed") for o in ("passed", "failed")}, str(seen))
finish()
