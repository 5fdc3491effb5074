#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The summary, the report's data, the plot, studies and comparisons of runs with streams say what a naive
reading of run.db says."""
import bisect
import json
import math
import os
import re
import sqlite3
import subprocess
import sys
import tempfile

top = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
GN = os.environ.get("GN", os.path.join(top, "gossipnet"))
KINDS = "message subscribe graft prune ihave iwant idontwant".split()
TOPOLOGY = """\
duration: 12s
nodes:
  - {name: n, count: 60, classes: [{name: slow, rate: 5mbit}, {name: fast, weight: 2, rate: 40mbit}]}
  - {name: hub, kind: switch}
links: [{between: [n, hub], delay: 10ms}]
gossip: {protocol: gossipsub, validation: 5ms, cancel_queued: true}
events: [{at: 3s, from: n1, size: 50k, repeat: 5, every: 10ms}]
"""
failed = []


def same(what, got, wanted):
    print(f"ok - {what}" if got == wanted else f"not ok - {what}: {got!r}, wanted {wanted!r}")
    if got != wanted:
        failed.append(what)


def gn(*words):
    return subprocess.run([GN, *words], stdout=subprocess.PIPE, text=True, check=True).stdout


def duration(ns):
    return f"{ns / 1e3:.1f} us" if ns < 1e6 else f"{ns / 1e6:.1f} ms" if ns < 1e9 else f"{ns / 1e9:.3f} s"


class Run:
    def __init__(self, name, *options):
        self.name = name
        self.text = re.sub(" +", " ", gn("sim", "t.yaml", "--seed", "1", "--fresh", "-o", name, *options))
        self.db = sqlite3.connect(f"{name}/run.db")
        with open(f"{name}/report.html", encoding="utf-8") as f:
            self.data = json.loads(re.search(r'id="data">(.*?)</script>', f.read(), re.S).group(1))

    def rows(self, query):
        return self.db.execute(query).fetchall()

    def value(self, query):
        return self.rows(query)[0][0]

    def metrics(self):
        """The metrics of a study, with the duplicates from the arrivals instead of the counters."""
        control = "FROM message_stat WHERE kind <> 'message'"
        return {"duplicates": self.value("SELECT count(*) FROM arrival WHERE NOT first") / 300,
                "unreceived":
                    self.value("SELECT sum(sent - received) FROM message_stat WHERE kind = 'message'") / 300,
                "canceled": self.value("SELECT sum(canceled) FROM message_stat") / 300,
                "queue_wait_ns": self.value("SELECT avg(wait_ns) FROM transfer WHERE first"),
                "control_per_node": self.value(f"SELECT sum(sent) {control}") / 60,
                "control_bytes_per_node": self.value(f"SELECT sum(sent_bytes) {control}") / 60,
                "bytes_per_node": self.value("SELECT sum(sent_bytes) FROM message_stat") / 60,
                **{f"sent_{kind}": n / 300
                   for kind, n in self.rows("SELECT kind, sum(sent) FROM message_stat GROUP BY 1")}}


def check_path(run):
    names = dict(run.rows("SELECT id, name FROM node"))
    event, node = run.rows("SELECT event, a.node FROM arrival a JOIN event e ON e.id = event WHERE first"
                           " ORDER BY a.t_ns - e.t_ns DESC")[0]
    first = {n: rest for n, *rest in run.rows(
        "SELECT node, t_ns, via, sent_ns, wait_ns FROM arrival LEFT JOIN transfer"
        f" USING (event, node, t_ns, via, first) WHERE first AND event = {event}")}
    hops = []
    while first[node][1]:
        t, via, sent, wait = first[node]
        hops.insert(0, (sent - first[via][0], wait, t - sent - wait, via, node))
        node = via
    same("the scenario has a hop with a wait in a queue", any(hop[1] > 1e6 for hop in hops), True)
    same("the summary has the path to the last node", re.findall(r"^ (.* -> .*)$", run.text, re.M),
         [f"{' '.join(map(duration, hop[:3]))} {names[hop[3]]} -> {names[hop[4]]}" for hop in hops])
    path = next(p for p in run.data["paths"] if p["event"] == event and p["which"] == "last")
    keys = "wait_ns sender_queue_ns transfer_ns from to".split()
    same("and so has the report", [tuple(hop[key] for key in keys) for hop in path["hops"]], hops)


def check_cdf(run):
    same(f"{run.name}: curves", {c["class"]: c["nodes"] for c in run.data["cdf"]},
         {None: 60, "slow": 20, "fast": 40})
    for curve in run.data["cdf"]:
        times = sorted(t for t, of in run.rows(
            "SELECT a.t_ns - e.t_ns, class FROM arrival a JOIN event e ON e.id = event"
            " JOIN node n ON n.id = a.node WHERE first") if curve["class"] in (None, of))
        pairs = 5 * curve["nodes"]
        padded = times + [None] * (pairs - len(times))
        same(f"{run.name}: percentiles of {curve['class']}", [curve[f"t{p}_ns"] for p in (50, 90, 99, 100)],
             [padded[math.ceil(pairs * p / 100) - 1] for p in (50, 90, 99, 100)])
        errors = [bisect.bisect(times, t) - max(n for at, n in curve["points"] if at <= t) for t in times]
        same(f"{run.name}: its points are accurate", (min(errors), max(errors) <= pairs / 200, errors[-1]),
             (0, True, 0))


def check_totals(run):
    m = run.metrics()
    same("the summary has the duplicates", re.findall("per node and event: (.*)", run.text),
         [f"{m['duplicates']:.2f} duplicates received, {m['canceled']:.2f} queued copies canceled"])
    same("and the messages by kind", re.findall(rf"^({'|'.join(KINDS)}) (\d+) ", run.text, re.M),
         [(kind, str(round(300 * m[f"sent_{kind}"]))) for kind in KINDS if m[f"sent_{kind}"]])
    share = 100 * run.value("SELECT 1.0 * sum(duplicate_bytes) / sum(received_bytes) FROM message_stat")
    same("and the share of the duplicates",
         re.findall(r"in duplicates \((\d+) %", run.text), [f"{share:.0f}"])
    same("nothing speaks of datagrams or rounds",
         re.findall("datagram|round", run.text + str(run.data["headline"])), [])


def check_study(run, until):
    with open("s.yaml", "w") as f:
        f.write("topology:\n" + re.sub("^(?=.)", "  ", TOPOLOGY, flags=re.M))
        f.write(f"  until: {until}\nseeds: 2\n")
    said = subprocess.run([GN, "study", "s.yaml", "-o", until], capture_output=True, text=True)
    same(f"until {until}: a study warns only if it ends its runs early",
         (said.returncode, said.stderr.count("duplicates and bytes are too low")), (0, until == "informed"))
    got = dict(sqlite3.connect(f"{until}/study.db").execute(
        "SELECT key, round(value, 3) FROM metric JOIN run ON id = run WHERE seed = 1 AND key <> 'ended_ns'"))
    same("a study has the same metrics", got, {key: round(value, 3) for key, value in run.metrics().items()})
    with open(f"{until}/report.md") as f:
        unreceived = "unreceived copies | " if until == "informed" else ""  # a constant has no column
        same("and a table of them", f"| duplicates | {unreceived}canceled copies |" in f.read(), True)


def check_comparison(a, b):
    said = subprocess.run([GN, "compare", a.name, b.name, "-o", "c.html", "--worse-than", "duplicates=5%"],
                          capture_output=True, text=True)
    same("a comparison has the duplicates", re.findall(r"^duplicates +1, 1 +(\S+) +(\S+)", said.stdout, re.M),
         [tuple(f"{run.metrics()['duplicates']:.4g}" for run in (a, b))])
    same("and the bytes in full", re.findall(r"^bytes per node +1, 1 +(\S+)", said.stdout, re.M),
         [f"{a.metrics()['bytes_per_node']:.0f}"])
    same("and judges them", (said.returncode, "duplicates +" in said.stderr), (3, True))


with tempfile.TemporaryDirectory() as work:
    os.chdir(work)
    with open("t.yaml", "w") as file:
        file.write(TOPOLOGY)
    whole = Run("whole")
    check_path(whole)
    check_totals(whole)
    check_cdf(whole)
    check_study(whole, "duration")
    check_comparison(whole, Run("wasteful", "--set", "gossip={protocol: gossipsub, idontwant: false}"))
    cut = Run("cut", "--set", "schedule=[{at: 2s, partition: [[n7, n9]]}]")
    check_cdf(cut)
    same("the plot is the CDF, which stays below 100 %",
         re.findall(r"all nodes: p50 (.*), p90 .*, (p99 .*, last \w+)", gn("plot", "cut", "-o", "-")),
         [(duration(cut.data["cdf"][0]["t50_ns"]), "p99 never, last never")])
    early = Run("early", "--set", "until=informed")
    same("copies in transfer at the end are reported",
         [re.findall(r"not counted as received: (\d+)", run.text) for run in (whole, early)],
         [[], [str(early.value("SELECT sum(sent - received) FROM message_stat WHERE kind = 'message'"))]])
    same("and so says the headline",
         [re.findall(r"Another (\S+) copies", str(run.data["headline"])) for run in (whole, early)],
         [[], [f"{early.metrics()['unreceived']:.2f}"]])
    check_study(early, "informed")
    said = subprocess.run([GN, "compare", "whole", "early", "-o", "c.html", "--worse-than", "duplicates=5%"],
                          capture_output=True, text=True)
    same("ending early does not pass for having fewer duplicates",
         (said.returncode, "until: duration" in said.stderr), (1, True))
    sampled = Run("sampled", "--set", "log=coverage")
    same("a run that logs only the coverage has the same curve", sampled.data["cdf"], whole.data["cdf"][:1])
    same("and the same totals", sampled.data["message_kind"], whole.data["message_kind"])
    small = Run("small", "--set", "gossip={protocol: flood}", "--set", "events=[{at: 1s, from: n1}]")
    same("a run without streams has none of this", [k for k in small.data if re.match("cdf|message_", k)], [])
sys.exit(bool(failed))
