#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Selectors in the schedule: what is refused, what `plan` prints, and what the simulator does with them."""
import collections
import json
import os
import random
import re
import sqlite3
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish, gn  # noqa: E402

LAN = ("nodes: [{name: n, count: 7}, {name: m, count: 2}, {name: s, kind: switch}]\n"
       "links: [{between: [n, s], delay: 1ms}, {between: [m, s], delay: 1ms}]\n")
IDEAL = "nodes: [{name: n, count: 7}, {name: m, count: 2}]\nnetwork: {delay: 1ms}\n"
GOSSIP = "duration: 4s\ngossip: {period: 50ms}\nevents: [{at: 0s, from: m1, repeat: 20, every: 150ms}]\n"
STATES = ("nodes: [{name: n, count: 3, command: date, state: {output: (leader)}}, {name: m, command: date}]\n"
          "network: {delay: 1ms}\n")
runs = 0


def write(network, entries):
    (WORK / "t.yaml").write_text(network + "schedule:\n" + "".join(f"  - {{{e}}}\n" for e in entries))
    return "t.yaml"


def simulate(network, entries, seed=1, options=("--no-report",)):
    global runs
    runs += 1
    run = gn("sim", write(network + GOSSIP, entries), "--seed", str(seed), *options, "-o", f"out{runs}")
    if run.returncode:
        sys.exit(f"not ok - {entries}: {run.stderr}")
    return sqlite3.connect(WORK / f"out{runs}" / "run.db")


def rows(db, query):
    return db.execute(query).fetchall()


def refusals():
    for network, entry, place, message in [
        (LAN, "kill: {state: leader}", "4:13", "no node has a state"),
        (STATES, "kill: {random: m, state: leader}", "4:24", "m has no state to choose by"),
        (LAN, "kill: {minority: m}", "4:23", "a minority of 2 nodes is empty"),
        (LAN, "kill: {random: x}", "4:21", 'unknown node or group "x"'),
        (LAN, "kill: {randon: n}", "4:13", 'did you mean "random"'),
        (LAN, "kill: {}", "4:12", "a selector needs one of the keys"),
        (LAN, "kill: {random: []}", "4:21", "the list of candidates is empty"),
        (LAN, "kill: {random: {random: n}}", "4:21", "must be a list of names"),
        (LAN, "kill: {random: n, minority: n}", "4:12", "only one of the keys"),
        (LAN, "kill: {random: n, count: 8}", "4:31", "count must be from 1 to 7"),
        (LAN, "kill: {random: n, count: all}", "4:12", 'requires the key "state"'),
        (LAN, "kill: {majority: n, count: 2}", "4:12", "has its own size"),
        (LAN, "kill: {random: n, within: 1s}", "4:12", 'requires the key "state"'),
        (LAN, "kill: {random: [n, s]}", "4:12", "s has no gossip process or program"),
        (LAN, "kill: [{random: n}, x]", "4:26", 'unknown node or group "x"'),
        (LAN, "partition: {random: [n, s]}", "4:17", "s is a switch or hub"),
        (LAN, "down: [{random: [s, n]}, m1]", "4:12", "there is no link between n1 and m1"),
        (LAN, "kill: [" + "{random: n}, " * 65 + "]", "4:845", "at most 64 selectors"),
        (LAN + "capture: {nodes: {random: n}}\n", "kill: n1", "3:18", "must be a list of names"),
    ]:
        run = gn("validate", write(network, [entry]))
        said = run.stderr.splitlines()
        case(f"{entry[:50]} is refused", run.returncode == 2 and len(said) == 1
             and f"t.yaml:{place}:" in said[0] and message in said[0], run.stderr)
    run = gn("sim", write(STATES, ["kill: {state: leader}"]))
    case("the simulator refuses a state", run.returncode == 2
         and 't.yaml:4:5: cannot simulate a selector with "state"' in run.stderr, run.stderr)


def plan():
    said = gn("plan", write(STATES, ["at: 1s, kill: {state: leader}, for: 1s, every: 3s, repeat: 2",
                                     "node: {random: n}, run: date"])).stdout
    lines = [line for line in said.splitlines() if re.match("action|command", line)]
    case("plan prints the selectors", lines == [
        "command 1 at 1s in {random: n} timeout 1m expect ok: date",
        "action at 1s chosen at run time: kill: {state: leader}, for: 1s",
        "action at 4s chosen at run time: kill: {state: leader}, for: 1s"], lines)


def spell_out(entry, chosen):
    """Return the entries that do what @entry did, with the names in @chosen instead of its selectors."""
    sets = [names.split(", ") for names in chosen.split("; ")]
    selector = r"\{(random|minority|majority)[^}]*\}"
    if re.match("(set|down|flap):", entry):
        return [re.sub(selector, name, entry) for name in sets[0]]
    return [re.sub(selector, lambda _: ", ".join(sets.pop(0)), entry)]


def same_as_written(network, seed):
    """A random schedule gives the same arrivals as the one that names the chosen nodes."""
    draw = random.Random(seed)
    verbs = ["kill: [@]", "leave: [@, m2]", "pause: [@]", "restart: [@]", "resume: [@]",
             "drop-next: 2, node: [@]", "cut: [[@], n], one_way: true", "power-off: [@]",
             "partition: [[@]]", "partition: [[{minority: n}], [m1, {minority: n}]]"]
    verbs += ["set: [@, s], delay: 30ms", "set: [s, @], a_to_b: {loss: 50%}, b_to_a: {delay: 9ms}",
              "down: [@, s]", "set: [@, m1], delay: 7ms",
              "flap: [s, @], every: 90ms, down_for: 50ms, repeat: 3"] if network == LAN else []
    entries = []
    for _ in range(10):
        entry = draw.choice(verbs).replace("@", draw.choice(
            ["{random: n}", "{random: n, count: 2}", "{minority: n}", "{majority: [n1, n2, n3, n7]}"]))
        if not re.match("re|flap|drop", entry) and draw.random() < .8:
            entry += f", for: {draw.randrange(1, 8)}00ms"
            entry += draw.choice(["", "", ", every: 700ms, repeat: 3"])
        entries.append(f"{entry}, at: {draw.randrange(30)}0{len(entries)}ms")
    chosen = simulate(network, entries, seed)
    written = [e for t, text, nodes in rows(chosen, "SELECT t_ns, text, nodes FROM choice")
               for e in spell_out(f"{text}, at: {t}ns", nodes)]
    arrivals = "SELECT * FROM arrival ORDER BY 1, 2, 3, 4"
    return len(written) >= 10 and rows(chosen, arrivals) == rows(simulate(network, written, seed), arrivals)


def report():
    """The report explains slow paths by the faults and delays on the nodes that were really chosen."""
    def paths():
        page = (WORK / f"out{runs}" / "report.html").read_text()
        return json.loads(re.search(r'id="data">(.*?)</script>', page, re.S).group(1))["paths"]

    db = simulate(LAN, ["at: 0s, set: [{majority: n}, s], delay: 20ms, for: 2s",
                        "at: 0s, partition: [[{minority: n}]], for: 400ms, every: 1s",
                        "at: 500ms, pause: [{random: n}], for: 400ms, every: 1s"], options=())
    chosen = paths()
    simulate(LAN, [e for t, text, nodes in rows(db, "SELECT t_ns, text, nodes FROM choice")
                   for e in spell_out(f"{text}, at: {t}ns", nodes)], options=())
    case("the report replays the real choices", chosen == paths() and "partition" in str(chosen), "")


def preferences():
    """Compare with a model: a kill hits running nodes while there are any, and a restart stopped ones."""
    draw = random.Random(1)
    steps = [(draw.choice(["kill", "restart"]), draw.randrange(1, 5)) for _ in range(300)]
    db = simulate(LAN, [f"at: {i + 1}0ms, {verb}: {{random: n, count: {n}}}"
                        for i, (verb, n) in enumerate(steps)])
    everyone, running, wrong = {f"n{i}" for i in range(1, 8)}, {f"n{i}" for i in range(1, 8)}, []
    choices = rows(db, "SELECT nodes FROM choice")
    for (verb, n), (names,) in zip(steps, choices):
        chosen, suitable = set(names.split(", ")), running if verb == "kill" else everyone - running
        if len(chosen) != n or len(chosen & suitable) != min(n, len(suitable)):
            wrong.append((verb, chosen, set(running)))
        running = running - chosen if verb == "kill" else running | chosen
    case("selectors prefer the nodes that the verb affects", len(choices) == 300 and not wrong, wrong[:3])


def distribution():
    entry = ["at: 0s, kill: {random: n}, for: 2ms, every: 2ms"]
    first, again, other = (rows(simulate(LAN, entry, seed), "SELECT nodes FROM choice") for seed in (1, 1, 2))
    counts = collections.Counter(first)
    case("each repetition chooses anew, uniformly", len(counts) == 7
         and all(abs(n - 2000 / 7) < 60 for n in counts.values()), counts)
    case("the seed determines the choices", first == again != other, "")


def narrow_and_wide():
    db = simulate(LAN, ["at: 0s, partition: [{majority: n}, {random: [n1, n2]}], for: 10ms, every: 20ms"])
    sizes = {len(set(re.findall(r"n\d", names))) for names, in rows(db, "SELECT nodes FROM choice")}
    case("a selector leaves a node for one that has fewer candidates", sizes == {5}, sizes)
    db = simulate(LAN.replace("1ms}]", "1ms}, {between: [n1, m1]}]"),
                  ["at: 0s, kill: n1", "at: 0s, set: [{random: n}, m1], delay: 70ms"])
    slow = rows(db, "SELECT DISTINCT name FROM arrival JOIN node ON node.id = node "
                    "WHERE t_ns - sent_ns = 70000000 AND grp = 'n'")
    case("set reaches a chosen host that lacks the link of its group",
         slow == rows(db, "SELECT nodes FROM choice"), slow)


def records():
    db = simulate(LAN, ["at: 1s, down: [{minority: n}, s], for: 1s", "at: 2s, partition: {majority: n}",
                        "at: 3s, churn: {minority: n}, every: 50ms, down_for: 10ms"])
    cut, side, pool = (names for names, in rows(db, "SELECT nodes FROM choice"))
    faults = rows(db, "SELECT title, until_ns FROM fault WHERE id <= 2")
    case("a fault on several links has one row", faults == [
        (f"down {cut} - s (minority)", 2 * 10**9), (f"partition {side} (majority)", None)], faults)
    marked = rows(db, "SELECT group_concat(name, ', '), chosen FROM fault_node JOIN node ON node.id = node "
                      "WHERE fault <= 2 AND chosen NOT NULL GROUP BY fault")
    case("fault_node marks the chosen nodes", marked == [(cut, "minority"), (side, "majority")]
         and (cut.count("n"), side.count("n")) == (3, 4), marked)
    killed = [name for name, in rows(db, "SELECT DISTINCT target FROM action WHERE what = 'kill' ORDER BY 1")]
    case("churn stays among the chosen nodes", ", ".join(killed) == pool, (killed, pool))
    db = simulate(IDEAL, ["at: 0s, set: [{minority: n}, m], delay: 70ms"])
    slow = rows(db, "SELECT group_concat(name, ', ') FROM (SELECT DISTINCT name FROM arrival "
                    "JOIN node ON node.id = node WHERE t_ns - sent_ns = 70000000 AND grp = 'n' ORDER BY 1)")
    case("set slows the paths of the chosen hosts only", slow == rows(db, "SELECT nodes FROM choice"), slow)


refusals()
plan()
for name, network in ("a LAN", LAN), ("an ideal network", IDEAL):
    differing = [seed for seed in range(1, 13) if not same_as_written(network, seed)]
    case(f"in {name}, selectors do what the chosen names do", not differing, differing)
report()
preferences()
distribution()
narrow_and_wide()
records()
finish()
