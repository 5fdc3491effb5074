# SPDX-License-Identifier: MIT
"""Random combinations of partitions, cuts, pair settings and other faults, and a naive model of their effect.

In each phase of a schedule, faults start or end, and then every node floods three events. The datagrams that
come straight from an event's origin give the one-way reachability and delay of all pairs.

As a command: reachability.py topology|check|lateness NETWORK[-netem] SEED PHASES [RUN.DB]. `check` prints
what differs from the model by more than a busy machine explains, or "as in the model". `lateness` prints by
how many ms the delays exceed the tolerance of a quiet machine.
"""
import itertools
import random
import sqlite3
import sys

MS = 1000000
PHASE, SENDING = 300, 100  # ms; events are published from SENDING after the start of a phase
MARGIN = 20  # ms; a datagram that is sent or due closer than this to an action is not judged
NODES = [f"n{i}" for i in range(1, 6)]
PAIRS = list(itertools.permutations(NODES, 2))
LAN = "nodes: [{name: n, count: 5}, {name: s1, kind: switch}]\nlinks: [{between: [n, s1], delay: 4ms}]\n"
NETWORKS = {
    "lan": LAN,
    "ethernet": "lan: ethernet\n" + LAN,
    "unshaped": LAN.replace(", delay: 4ms", ""),
    "routed": "nodes: [{name: n, count: 5}, {name: s, count: 2, kind: switch}, {name: r, kind: router}]\n"
              "links:\n"
              + "".join(f"  - {{between: [{n}, s{1 + (n > 'n2')}], delay: 4ms}}\n" for n in NODES)
              + "  - {between: [s, r], delay: 9ms, rate: 1gbit}\n",
    "network": "nodes: [{name: n, count: 5}]\nnetwork: {delay: 8ms}\n",
}


def text(nodes):
    return "[" + ", ".join(nodes) + "]"


class Schedule:
    """A fault is a dictionary that is active from the phase "first" until before the phase "end"."""

    def __init__(self, network, seed, phases):
        self.network, _, self.flavor = network.partition("-")
        self.actions = []  # the phase of each action
        self.phases, self.random, self.faults, self.entries = phases, random.Random(seed), [], []
        kinds = [self.partition, self.cut, self.cut, self.heal]
        # netem has no pair settings, and a restart in the guest kernel can take longer than a phase.
        kinds += [] if self.flavor == "netem" else [self.kill] + [self.pair] * 3
        kinds += [] if self.network == "network" else [self.link]
        for self.phase in range(1, phases):
            for _ in range(self.random.randint(1, 2)):
                self.random.choice(kinds)()

    def add(self, entry, longest=4, lasts=True, **fault):
        length = None if lasts and self.random.random() < 0.2 else self.random.randint(1, longest)
        self.faults.append(dict(fault, first=self.phase, end=self.phase + (length or self.phases)))
        self.actions += [self.phase] + ([self.phase + length] if length else [])
        self.entries.append(f"{{at: {self.phase * PHASE}ms, {entry}"
                            + (f", for: {length * PHASE}ms}}" if length else "}"))

    def some(self, low, high):
        return self.random.sample(NODES, self.random.randint(low, high))

    def partition(self):
        parts = [self.some(1, 3) for _ in range(self.random.randint(1, 5))]
        parts = [p for i, p in enumerate(parts)
                 if not any(set(p) <= set(q) for q in parts[:i] + parts[i + 1:])]
        every = parts + [[n for n in NODES if not any(n in p for p in parts)]]
        blocked = {(a, b) for a, b in PAIRS if not any(a in p and b in p for p in every)}
        if blocked:
            self.add(f"partition: {text(map(text, parts))}", kind="partition", blocked=blocked)

    def cut(self):
        one, other, one_way = self.some(1, 2), self.some(1, 3), self.random.random() < 0.5
        blocked = {(a, b) for a, b in PAIRS
                   if a in one and b in other or not one_way and b in one and a in other}
        if blocked:
            self.add(f"cut: [{text(one)}, {text(other)}], one_way: {str(one_way).lower()}", kind="cut",
                     blocked=blocked)

    def heal(self):
        self.actions.append(self.phase)
        self.entries.append(f"{{at: {self.phase * PHASE}ms, heal: true}}")
        for fault in self.faults:
            if fault["kind"] in ("cut", "partition"):
                fault["end"] = min(fault["end"], self.phase)

    def pair(self):
        a, b = self.random.sample(NODES + ["n"], 2)
        key, value = self.random.choice([("delay", v) for v in (0, 3, 30, 70)] + [("loss", 0), ("loss", 100)])
        setting = f"{key}: {value}{'ms' if key == 'delay' else '%'}"
        way = self.random.choice(["a_to_b", "b_to_a", ""])
        forth = {(x, y) for x, y in PAIRS if a in (x, "n") and b in (y, "n")}
        back = {(y, x) for x, y in forth}
        self.add(f"set: [{a}, {b}], " + (f"{way}: {{{setting}}}" if way else setting), kind=key, value=value,
                 pairs={"a_to_b": forth, "b_to_a": back, "": forth | back}[way])

    def link(self):
        node = self.random.choice(NODES)
        ends = f"[{node}, s{1 + (self.network == 'routed' and node > 'n2')}]"
        if self.random.random() < 0.3:
            self.add(f"down: {ends}", longest=1, lasts=False, kind="down", node=node)
        else:
            self.add(f"set: {ends}, delay: 15ms", kind="link", node=node)

    def kill(self):
        node = self.random.choice(NODES)
        self.add(f"kill: {node}", longest=1, lasts=False, kind="kill", node=node)

    def active(self, phase, *kinds):
        return [f for f in self.faults if f["kind"] in kinds and f["first"] <= phase < f["end"]]

    def nodes(self, phase, *kinds):
        return {f["node"] for f in self.active(phase, *kinds)}

    def delay(self, phase, pair):
        """Return the one-way delay of a pair in ms, or None if its packets are dropped."""
        loss, delay = ([f["value"] for f in self.active(phase, k) if pair in f["pairs"]]
                       for k in ("loss", "delay"))
        walls = self.active(phase, "partition")[-1:] + self.active(phase, "cut")
        gone = self.nodes(phase, "kill", "down")
        if any(pair in f["blocked"] for f in walls) or loss[-1:] == [100] or gone & {*pair}:
            return None
        if delay:
            return delay[-1]
        usual = 0 if self.network == "unshaped" else 4
        links = sum(15 if n in self.nodes(phase, "link") else usual for n in pair)
        return links + 18 * (self.network == "routed" and (pair[0] > "n2") != (pair[1] > "n2"))

    def components(self, phase):
        """Return the sets of running nodes that paths connect in at least one direction."""
        sets = [{n} for n in NODES if n not in self.nodes(phase, "kill")]
        for pair in PAIRS:
            if self.delay(phase, pair) is not None:
                sets = [s for s in sets if not s & {*pair}] + [set().union(*(s for s in sets if s & {*pair}))]
        return sorted(map(sorted, sets))

    def topology(self, protocol="flood"):
        events = (f"{{at: {SENDING + 6 * i}ms, from: {n}, every: {PHASE}ms, repeat: {self.phases}}}"
                  for i, n in enumerate(NODES * 3))
        tail = 6 if self.flavor == "netem" else 1  # idle phases, in which a stalled node reads its datagrams
        return (f"{NETWORKS[self.network]}duration: {(self.phases + tail) * PHASE}ms\n"
                f"gossip: {{protocol: {protocol}}}\nevents: {text(events)}\nschedule:\n"
                + "".join(f"  - {entry}\n" for entry in self.entries))

    def observations(self, path):
        """Yield (phase, pair, the pair's shortest delay in ms or None). A phase counts from the recorded time
        of its last action, and a pair is left out if its sender ran too late. Phase 0 has no faults, and
        lets a live run warm up."""
        db = sqlite3.connect(path)
        done = [0] + [t for t, in db.execute(
            "SELECT t_ns / 1e6 FROM action WHERE what NOT IN ('publish', 'unpublished') ORDER BY 1")]
        # A send that reached nobody has no record. It precedes the node's next separate publication.
        sends = db.execute(
            "SELECT name, e.t_ns / 1e6, coalesce(max(sent_ns), (SELECT min(t_ns) FROM event"
            "  WHERE node = e.node AND t_ns > e.t_ns + 1e7), 1e18) / 1e6 FROM event AS e"
            " JOIN node AS n ON n.id = e.node LEFT JOIN arrival ON event = e.id AND hop = 1 GROUP BY e.id"
        ).fetchall()
        arrivals = db.execute("SELECT v.name, n.name, sent_ns / 1e6, t_ns / 1e6 FROM arrival"
                              " JOIN node AS v ON v.id = via JOIN node AS n ON n.id = node WHERE hop = 1")
        by_pair = {pair: [] for pair in PAIRS}
        for a, b, sent, arrived in arrivals:
            by_pair[a, b].append((sent, arrived))
        for phase, pair in itertools.product(range(1, self.phases), PAIRS):
            actions = sum(p <= phase for p in self.actions)
            if actions >= len(done):
                return
            begin, end = max(done[actions], phase * PHASE) + MARGIN, (phase + 1) * PHASE
            last = end - MARGIN - (self.delay(phase, pair) or 0)
            delays = [arrived - sent for sent, arrived in by_pair[pair] if begin <= sent and arrived < end]
            was_sent = any(n == pair[0] and begin <= first and sent <= last for n, first, sent in sends)
            if delays or was_sent or pair[0] in self.nodes(phase, "kill"):
                yield phase, pair, min(delays, default=None)

    def bounds(self, phase, pair, tolerance):
        """Return the sets of datagrams to which a pair belongs, each with the time in ms by which its fastest
        datagram may be late. A guest kernel can be late for a whole phase. With netem, each phase therefore
        shows only which delay a host's link has (4 or 15 ms), and the whole run shows its accuracy."""
        if self.flavor != "netem":
            return [(f"phase {phase}, {pair[0]} to {pair[1]}", tolerance)]
        return [(f"phase {phase}, {node}", max(10, tolerance)) for node in pair] + [
            (f"paths of {self.delay(phase, pair)} ms", tolerance)]

    def too_slow(self, observed, tolerance):
        """Yield each set of datagrams whose fastest one is late, with the ms beyond its bound."""
        excess = {}
        for phase, pair, got in observed:
            want = self.delay(phase, pair)
            if got is not None and want is not None:
                for bound in self.bounds(phase, pair, tolerance):
                    excess.setdefault(bound, []).append(got - want)
        for (place, limit), values in excess.items():
            if min(values) > limit:
                yield place, min(values) - limit

    def differences(self, path, tolerance, coverage=1):
        """Compare a run with the model, for at least the fraction `coverage` of all pairs and phases. A
        shortest delay may be `tolerance` ms longer."""
        observed = list(self.observations(path))
        for phase, pair, got in observed:
            want = self.delay(phase, pair)
            if (got is None) != (want is None) or got is not None and got < want - 0.1:
                yield f"phase {phase}, {pair[0]} to {pair[1]}: {got} ms instead of {want}"
        for place, ms in self.too_slow(observed, tolerance):
            yield f"{place}: {ms:.2f} ms too slow"
        if len(observed) < coverage * (self.phases - 1) * len(PAIRS):
            yield f"only {len(observed)} pairs sent in time"


if __name__ == "__main__":
    schedule = Schedule(sys.argv[2], int(sys.argv[3]), int(sys.argv[4]))
    if sys.argv[1] == "topology":
        print(schedule.topology())
    elif sys.argv[1] == "lateness":
        print(max((ms for _, ms in schedule.too_slow(schedule.observations(sys.argv[5]), 2.5)), default=0))
    else:
        # On a busy machine, a guest kernel sends in time in few phases.
        tolerance, coverage = (100, 0.2) if schedule.flavor == "netem" else (50, 0.5)
        wrong = list(schedule.differences(sys.argv[5], tolerance, coverage))
        print("; ".join(wrong[:5]) or "as in the model")
