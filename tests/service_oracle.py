#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""service_oracle.py SCENARIOS JOBS [FIRST_SEED]: compare live runs with what a scripted server knows.

Each seed combines the server's latency, jitter, load and batching with a kind of client and one to four
faults. Three more nodes play a scripted election. The output has each discrepancy, then the totals.
tests/sim/service.c does the same for many more scenarios with a model.
"""
import json
import random
import shutil
import sqlite3
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
from cases import TOP, WORK, gn  # noqa: E402

SERVER = ["/usr/bin/python3", "-S", "scripted_server.py"]
REQUESTS = {
    "http": "http://$TARGET:7000/put/$VALUE",
    "tcp": {"port": 7000, "send": "put $VALUE\n"},
    "udp": {"port": 7000, "send": "put $VALUE\n"},
    "command": ["bash", "-c", 'exec 3<>/dev/tcp/s/7000 && echo "$0" >&3 && read -u 3 && echo $REPLY',
                "put $VALUE"],
    "api": True,
}
HARMFUL = ["pause", "kill", "power-off", "partition", "down", "freeze"]
HARMLESS = ["pause idle", "kill spare", "cut idle", "delay"]
# The leader r1 is cut off from 1 s to 2 s, unless the election is needless. A story has the changes of
# role in r1 and r2, and says whether agree_within, `eventually: agreed` and max_needless_elections hold.
# None allows any outcome.
STORIES = {
    "none": ([], [], None, True, True),
    "quick": ([(1.1, "follower")], [(1.3, "leader")], True, True, True),
    "slow": ([(1.1, "follower")], [(4.2, "leader")], False, None, True),
    "split": ([], [(1.3, "leader")], False, False, None),
    "needless": ([(2.5, "follower")], [(2.7, "leader")], None, True, False),
}


def role_node(name, first, changes):
    script, now = f"echo role {first}", 0
    for at, role in changes:
        script, now = f"{script}; sleep {at - now:.1f}; echo role {role}", at
    return {"name": name, "command": script + "; exec sleep 99", "start": "0s",
            "state": {"output": r"role (\w+)", "leaders": 1}}


class Scenario:
    def __init__(self, seed):
        r = random.Random(seed)
        self.seed, self.kind = seed, list(REQUESTS)[seed % 5]
        self.story = list(STORIES)[seed // 5 % 5 - seed % 5]
        self.interval = 0.1 if self.kind == "command" else r.choice([0.02, 0.05, 0.1])
        self.server = {"latency": r.choice([0, 0.02]), "jitter": r.choice([0, 0.02, 0.06]),
                       "batch": r.choice([0, 0, 0.1]), "work": r.choice([0, 0, 0.5, 0.95]) * self.interval,
                       "forget": 0 if self.kind == "api" else r.choice([0, 0, 7])}
        self.limit = r.choice([0.7, 0.7, 4])
        self.faults, at = [], 1.0
        for what in r.sample(HARMFUL + HARMLESS, r.randint(1, 4)):
            near = what in HARMLESS and self.faults
            begin = self.faults[-1][1] + r.uniform(-0.06, 0.06) if near else at + r.uniform(0, 0.2)
            self.faults.append((what, round(begin, 3), round(r.uniform(1.3, 1.8), 3)))
            at = max(at, begin + self.faults[-1][2] + 1.5)
        # A freeze is timed by the server's first start.
        if any(what in ("kill", "power-off") for what, _, _ in self.faults):
            self.faults = [("pause" if what == "freeze" else what, *times) for what, *times in self.faults]
        self.duration = max(at + 0.5, 6.5 if self.story != "none" else 0)
        self.dies = r.random() < 0.15
        if self.dies:
            self.faults = self.faults[:3] + [("kill", self.duration - 0.5, None)]
            self.duration += 1.5

    def entry(self, what, at, length):
        action = {"partition": {"partition": [["s"]]}, "down": {"down": ["s", "lan"]},
                  "cut idle": {"cut": ["idle", "s"]}, "delay": {"set": ["c", "lan"], "delay": "60ms"}}
        verb, _, node = what.partition(" ")
        return {"at": f"{at:.3f}s", **action.get(what, {verb: node or "s"}),
                **({"for": f"{length}s"} if length else {})}

    def checks(self):
        limit = f"{self.limit}s"
        checks = {"outage": {"max_outage": limit}, "downtime": {"max_downtime": limit},
                  "errors": {"max_error_rate": "1%"}, "latency": {"max_latency": "1s"},
                  "served": {"eventually": "served"}, "agreed": {"eventually": "agreed"},
                  "elections": {"max_needless_elections": 0}, "agreement": {"agree_within": "1500ms"}}
        return checks if self.kind == "api" else {**checks, "lost": {"max_lost_writes": 0}}

    def topology(self):
        options = [f"{key}={value}" for key, value in self.server.items()]
        options += [f"freeze={at}:{length}" for what, at, length in self.faults if what == "freeze"]
        client = {"name": "w", "node": "c", "every": f"{self.interval}s", self.kind: REQUESTS[self.kind]}
        own = {"command": [*SERVER, "client", str(self.interval)], "depends_on": {"s": "healthy"}}
        if self.kind != "api":
            own = {}
            client.update(target="s", expect="^ok\n", timeout="8s" if self.server["work"] else "2s", verify={
                "tcp": {"port": 7000, "send": "all\n", "end": "end\n"}, "expect": "^values",
                "timeout": "300ms" if self.dies else "10s"})
        first, second = STORIES[self.story][:2]
        nodes = [{"name": "s", "command": SERVER + options, "ready": {"output": "up"}}, {"name": "c", **own},
                 *({"name": name, "command": "exec sleep 99"} for name in ("idle", "spare")),
                 role_node("r1", "leader", first),
                 role_node("r2", "follower", second), role_node("r3", "follower", [])]
        schedule = [self.entry(*fault) for fault in self.faults if fault[0] != "freeze"]
        if self.story not in ("none", "needless"):
            schedule.append({"at": "1s", "cut": ["r1", ["r2", "r3"]], "for": "1s"})
        return {"duration": f"{self.duration:.3f}s", "nodes": nodes + [{"name": "lan", "kind": "switch"}],
                "links": [{"between": [node["name"], "lan"], "delay": "1ms"} for node in nodes],
                "clients": [client], "schedule": schedule,
                "checks": [{**check, "title": name} for name, check in self.checks().items()]}

    def accuracy(self, what):
        """One interval, twice the variation of the latency, and one request on a new connection."""
        trip = 0.004 + 0.12 * any(what == "delay" for what, _, _ in self.faults)
        variation = self.server["jitter"] + self.server["batch"] + self.server["work"] + trip
        waits = 0.4 if self.kind == "api" and what != "kill" else 0  # the program's own timeout
        return self.interval + 2 * variation + 2 * trip + self.server["latency"] + waits

    def unavailable(self, output):
        """Return the cause, beginning and end of each period in which the server was unavailable."""
        periods = [("frozen", t - float(line.split()[1]), t) for t, line in output if "frozen " in line]
        for what, at, length in self.faults:
            if what in ("kill", "power-off"):
                periods.append((what, at, min((t for t, line in output if line == "up" and t > at),
                                              default=self.duration)))
            elif what in ("partition", "down"):
                periods.append((what, at, at + length))
        return sorted((p for p in periods if p[2] > 0 and p[1] < self.duration), key=lambda p: p[1])

    def spans(self, periods):
        """Return the beginning and end of each chain of periods that a client may be unable to tell apart."""
        spans = []
        for what, begin, end in periods:
            if spans and begin < spans[-1][1] + self.accuracy(what):
                spans[-1][1] = max(end, spans[-1][1])
            else:
                spans.append([begin, end])
        return spans

    def truth(self, periods, output):
        """Return whether each check holds, or None if that depends on the accuracy."""
        low = [end - begin - self.accuracy(what) for what, begin, end in periods]
        high = [end - begin + self.accuracy("any") for begin, end in self.spans(periods)]
        long = {what for what, begin, end in periods if end - begin > 1}
        forgot = sum(line.startswith("forgot") for _, line in output)
        verbs = {what for what, _, _ in self.faults}  # these power losses keep all data
        can_lose = "power-off" not in verbs and verbs & {"pause", "kill", "partition", "down"}

        def holds(broken, healthy):
            return False if broken else True if healthy and not self.dies else None
        return dict(zip(("agreement", "agreed", "elections"), STORIES[self.story][2:]),
                    outage=holds(self.dies or max(low, default=0) > self.limit,
                                 max(high, default=0) <= self.limit),
                    downtime=holds(self.dies or sum(max(x, 0) for x in low) > self.limit,
                                   sum(high) <= self.limit),
                    errors=holds("kill" in long, max(high, default=0) < 0.4),
                    latency=holds(self.kind != "api" and any(what == "frozen" and end - begin > 1.25
                                                             for what, begin, end in periods),
                                  sum(high) < 0.5 and not self.server["work"]),
                    served=not self.dies, lost=holds(forgot > 3 or self.dies, not forgot and can_lose))

    def compare(self, db):
        tally, notes = Counter(), []
        output = db.execute("SELECT t_ns / 1e9, line FROM output WHERE node = 1").fetchall()
        outages = db.execute("SELECT o.t_ns / 1e9, o.until_ns / 1e9, ifnull(title, '')"
                             " FROM outage AS o LEFT JOIN fault ON id = fault").fetchall()
        periods = self.unavailable(output)
        for what, begin, end in (p for p in periods if p[2] - p[1] > 1):
            seen = max((o for o in outages if o[0] < end and o[1] > begin), key=lambda o: o[1] - o[0],
                       default=(0, 0, ""))
            first, last = next(span for span in self.spans(periods) if span[1] >= end)
            length = seen[1] - seen[0]
            excess = max(end - begin - length, length - (last - first)) - self.accuracy(what)
            cause = min((f for f in self.faults if f[0] in HARMFUL), key=lambda f: abs(f[1] - begin),
                        default=[""])[0]
            wrong = cause not in ("freeze", "") and first == begin and not seen[2].startswith(cause + " s")
            tally.update(outages=1, inaccurate=excess > 0, missed=length < 0.5, misattributed=wrong)
            tally["excess_ms"] = max(tally["excess_ms"], round(excess * 1000))
            if excess > 0 or wrong:
                notes.append(f"{cause} from {begin:.3f} to {end:.3f} s shows as {seen}")
        tally["misattributed"] += sum(name in o[2] for o in outages for name in ("idle", "spare", "r1"))
        truth = self.truth(periods, output)
        grades = db.execute("SELECT title, passed, reason FROM grade").fetchall()
        tally["incomplete"] += len(grades) != len(self.checks())
        for name, passed, reason in grades:
            if truth[name] is not None:
                tally.update(["healthy" if truth[name] else "broken"])
            if truth[name] == (not passed):
                tally.update(["alarms" if truth[name] else "passed"])
                notes.append(f"the check {name}: {reason or 'passed'}")
        return tally, notes

    def run(self):
        (WORK / f"{self.seed}.yaml").write_text(json.dumps(self.topology()))
        result = gn("run", f"{self.seed}.yaml", "-q", "-o", self.seed)
        tally, notes = Counter(incomplete=1), [result.stderr]
        if (WORK / f"{self.seed}/run.db").exists():
            tally, notes = self.compare(sqlite3.connect(WORK / f"{self.seed}/run.db"))
        for note in notes:
            print(f"# seed {self.seed}: {note}\n#   {self.kind}, {self.story}, {self.interval} {self.server}"
                  f" {self.faults}", flush=True)
        return tally


def main(scenarios, jobs, first=1):
    WORK.chmod(0o755)
    shutil.copy(TOP / "tests/tools/scripted_server.py", WORK)
    with ThreadPoolExecutor(jobs) as pool:
        tallies = list(pool.map(lambda seed: Scenario(seed).run(), range(first, first + scenarios)))
    for key in "incomplete broken passed healthy alarms outages missed inaccurate misattributed".split():
        print(key, sum(tally[key] for tally in tallies))
    print("excess_ms", max(tally["excess_ms"] for tally in tallies))


main(*map(int, sys.argv[1:]))
