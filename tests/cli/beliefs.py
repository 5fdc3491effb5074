#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Who believes whom alive, under random faults: the tables detection and node_stat, the summary and `members` against a count by
hand, opinion by opinion, from the tables presence and belief. beliefs.py [-n RUNS] [-s FIRST_SEED] [--live]"""
import os
import random
import re
import sqlite3
import subprocess
import sys

GONE = ("dead", "left")


def draw(rng, live):
    n = rng.randint(2, 9)
    faults = []
    for _ in range(rng.randint(1, 6)):
        at, lasts = rng.randrange(500, 9000, 100), rng.choice(("", f", for: {rng.randrange(100, 5000, 100)}ms"))
        verb = rng.choice(("kill", "kill", "leave", "pause", "restart", "resume", "partition", "churn", "down"))
        what = {
            "partition": f"partition: [[{', '.join(f'n{i}' for i in range(1, rng.randint(2, n)))}]]{lasts}",
            "churn": f"churn: n, every: 800ms, down_for: {rng.randrange(100, 4000, 100)}ms, until: 9s",
            "down": f"down: [n{rng.randint(1, n)}, lan]{lasts}",
        }.get(verb, f"{verb}: n{rng.randint(1, n)}" + (lasts if verb in ("kill", "leave", "pause") else ""))
        faults.append(f"  - {{at: {at}ms, {what}}}")
    join = rng.choice(("", ", join: [n1]"))
    gossip = rng.choice(("protocol: swim", "protocol: swim, lifeguard: true", "protocol: memberlist, membership: true"))
    return f"""duration: 10s
nodes: [{{name: n, count: {n}}}, {{name: lan, kind: switch}}]
links: [{{between: [n, lan]{'' if live else ', delay: 3ms, loss: 5%'}}}]
gossip: {{{gossip}, period: 100ms{join}}}
events: [{{at: 2s, from: random}}]
schedule:
""" + "\n".join(faults) + "\n"


class Cluster:
    """What is true and believed, told row by row; all that is wanted is counted anew after each."""

    def __init__(self, db):
        self.names = dict(db.execute("SELECT id, name FROM node WHERE member IS NOT NULL"))
        self.stranger = bool(db.execute("SELECT 1 FROM meta WHERE key = 'join'").fetchone())
        self.up = dict.fromkeys(self.names, "up")
        self.part, self.parted = dict.fromkeys(self.names, 0), dict.fromkeys(self.names, 0)
        self.holds = {(o, s): self.at_first() for o in self.names for s in self.names if o != s}
        self.absences = []
        self.acquainted = None

    def at_first(self):
        return "unknown" if self.stranger else "alive"

    def present(self, node):
        return self.up[node] == "up"

    def opinions(self, absence):
        """Those that should change, by pair."""
        parts = absence["parts"]
        return {(o, s): state for (o, s), state in self.holds.items() if self.present(o) and (
            parts[o] != parts[s] and self.present(s) if parts else s == absence["node"])}

    def look(self, t):
        if self.acquainted is None and {state for (o, s), state in self.holds.items() if self.present(o) and self.present(s)} == {"alive"}:
            self.acquainted = t
        for a in self.absences:
            held = list(self.opinions(a).values())
            if a["until"] == 0 and a["t"] == t and a is [b for b in self.absences if b["node"] == a["node"]][-1] and not a["beliefs"]:
                self.count(a, t, held)
            if a["until"] is not None:
                last = [b for b in self.absences if b["node"] == a["node"]][-1]
                if a["back"] is None and a is last and held and held.count("alive") == len(held):
                    a["back"] = t - a["t"] - a["until"]
                continue
            self.count(a, t, held)

    def count(self, a, t, held):
        known, gone = len(held) - held.count("unknown"), sum(state in GONE for state in held)
        a["beliefs"], a["changed"] = known, gone
        marks = {"suspected": known > held.count("alive"), "first": gone, "t50": gone * 2 >= known,
                 "t90": gone * 10 >= known * 9, "t100": gone == known}
        for mark, reached in marks.items():
            if a[mark] is None and reached and (gone or mark == "suspected"):
                a[mark] = t - a["t"]

    def begin(self, t, what, node=None, parts=None):
        self.absences.append({"what": what, "node": node, "t": t, "until": None, "beliefs": 0, "changed": 0, "suspected": None,
                              "first": None, "t50": None, "t90": None, "t100": None, "back": None, "parts": parts})

    def end(self, t, node=None):
        for a in self.absences:
            if a["node"] == node and a["until"] is None:
                a["until"] = t - a["t"]

    def is_now(self, t, node, state):
        before, self.up[node] = self.up[node], state
        if before in ("killed", "left") and state in ("up", "paused"):
            self.holds.update({(node, s): self.at_first() for s in self.names if s != node})
        if before == "paused" and state in ("killed", "left"):
            self.end(t, node)
            pause = [a for a in self.absences if a["node"] == node][-1]
            if pause["t"] == t:
                pause.update(what="kill" if state == "killed" else "leave", until=None)
                return
        if before == "up" and state != "up" or before == "paused" and state in ("killed", "left"):
            self.begin(t, {"killed": "kill", "left": "leave", "paused": "pause"}[state], node)
        if before != "up" and state == "up":
            self.end(t, node)

    def settle(self, t):
        """Count after all changes of an instant."""
        if any((self.part[o] == self.part[s]) != (self.parted[o] == self.parted[s]) for o, s in self.holds):
            self.parted = dict(self.part)
            self.end(t)
            if len(set(self.parted.values())) > 1:
                self.begin(t, "partition", parts=self.parted)
        self.look(t)

    def tell(self, db, until):
        """All that the tables say up to a moment."""
        rows = [(t, 0, i, node, state, part) for i, node, t, state, part in db.execute("SELECT rowid, * FROM presence")]
        rows += [(t, 1, i, o, s, state) for i, o, s, t, state in db.execute("SELECT rowid, observer, subject, t_ns, state FROM belief")]
        last_change = {t: i for t, is_belief, i, *_ in rows if not is_belief}
        for t, is_belief, i, node, what, more in sorted(rows):
            if t > until:
                break
            if is_belief:
                self.holds[node, what] = more
                self.look(t)
                continue
            self.is_now(t, node, what)
            self.part[node] = more
            if i == last_change[t]:
                self.settle(t)
        return self


def opinions(text, holders):
    """What a part of a line says, as {opinion: names}; the first is that of all the others."""
    exceptions = {word: set(names.split(", ")) for word, names in re.findall(r"; (\w+) for \d+ of \d+: ([^;]+)", text)}
    first = re.match(r"[\w-]+", text)[0]
    return {word: names for word, names in {first: holders.difference(*exceptions.values()), **exceptions}.items() if names}


def wrong_table(cluster, text):
    """Of what `members` has printed."""
    lines = dict(line.split(maxsplit=1) for line in text.splitlines()[2:])
    for node, name in cluster.names.items():
        state, held = re.match(r"(\w+)(?:, part \d+)? +(.*)", lines[name]).groups()
        if state != cluster.up[node]:
            return f"{name} is {state}; counted {cluster.up[node]}"
        for across, side in enumerate(held.split("; across: ")):
            want = {}
            for (o, s), opinion in cluster.holds.items():
                if s == node and cluster.present(o) and (cluster.part[o] != cluster.part[s]) == across:
                    want.setdefault(opinion, set()).add(cluster.names[o])
            said = opinions(side, set().union(*want.values()))
            if said != want:
                return f"{name} is {said} to {'others' if across else 'its part'}; counted {want}"
    return None


def wrong_detection(cluster, db, summary):
    columns = ("what", "node", "t", "until", "beliefs", "changed", "suspected", "first", "t50", "t90", "t100", "back")
    rows = [dict(zip(columns, row)) for row in db.execute("SELECT * FROM detection ORDER BY rowid")]
    for row, counted in zip(rows, cluster.absences):
        row["until"] = row["until"] and row["until"] - row["t"]
        if row != {key: counted[key] for key in columns}:
            return f"detection has {row}, counted {counted}"
    if len(rows) != len(cluster.absences):
        return f"detection has {len(rows)} rows, counted {len(cluster.absences)}"
    missed = re.findall(r" (\d+/\d+)(?=  )", summary.partition("absence ")[2].partition("false alarms")[0])
    if len(rows) > 10:  # the summary keeps those that took longest to detect
        rows.sort(key=lambda row: -(2 ** 63 if row["t100"] is None else row["t100"]))
    if missed != [f"{row['changed']}/{row['beliefs']}" for row in rows[:10]]:
        return f"the summary has {missed}"
    return None


def wrong_end(cluster, db):
    acquainted = db.execute("SELECT value FROM meta WHERE key = 'acquainted_ns'").fetchone()
    if cluster.stranger and (acquainted and acquainted[0]) != cluster.acquainted:
        return f"all knew each other at {acquainted}, counted {cluster.acquainted}"
    for node, alive_to in db.execute("SELECT node, value FROM node_stat WHERE key = 'alive_to'"):
        counted = sum(state == "alive" and s == node and cluster.present(o) for (o, s), state in cluster.holds.items())
        if alive_to != counted:
            return f"{cluster.names[node]} is alive to {alive_to}, counted {counted}"
    for name, informed in db.execute("SELECT name, value FROM node_stat JOIN node ON id = node WHERE key = 'informed'"):
        if informed and cluster.up[next(i for i, n in cluster.names.items() if n == name)] in ("killed", "left"):
            return f"{name} is dead and knows events"
    return None


def run(program, *arguments):
    return subprocess.run([program, *arguments], capture_output=True, check=False, text=True)


def check_no_rows(program, file, folder, db):
    """The same with log: coverage."""
    done = run(program, "sim", "-o", folder, file, "--set", "log=coverage")
    if done.returncode:
        return f"log: coverage: exit status {done.returncode}: {done.stderr[-300:]}"
    with sqlite3.connect(f"file:{folder}/run.db?mode=ro", uri=True) as other:
        for query in ("SELECT * FROM detection", "SELECT * FROM false_alarm", "SELECT * FROM node_stat WHERE key = 'alive_to'"):
            if db.execute(query).fetchall() != other.execute(query).fetchall():
                return f"log: coverage: another answer to {query}"
        if other.execute("SELECT count(*) FROM belief").fetchone()[0]:
            return "log: coverage has beliefs"
    return None


def try_one(program, seed, live, folder):
    rng, file, result = random.Random(seed), os.path.join(folder, f"{seed}.yaml"), os.path.join(folder, str(seed))
    with open(file, "w", encoding="ascii") as f:
        f.write(f"seed: {seed}\n" + draw(rng, live))
    done = run(program, "run" if live else "sim", "-o", result, file)
    if done.returncode not in (0, 3):
        return f"exit status {done.returncode}: {done.stderr[-300:]}"
    with sqlite3.connect(f"file:{result}/run.db?mode=ro", uri=True) as db:
        for moment in (rng.randrange(0, 10**10), None):
            cluster = Cluster(db).tell(db, moment or 10**18)
            members = run(program, "members", result, "-v", *(["--at", f"{moment}ns"] if moment else []))
            wrong = members.stderr or wrong_table(cluster, members.stdout)
            if wrong:
                return f"members at {moment}: {wrong}"
        wrong = wrong_detection(cluster, db, done.stdout) or wrong_end(cluster, db)
        return wrong or (None if live else check_no_rows(program, file, result + "-coverage", db))


if __name__ == "__main__":
    sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
    import random_schedules

    sys.exit(random_schedules.run(__doc__, try_one, "what is said of beliefs is what members believe", at_once=3))
