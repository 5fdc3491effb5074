#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Random ethernets with some addresses written: every host reaches every other in both families, over the
fewest routers. ethernet-random.py [SEEDS]"""
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
import crashes  # noqa: E402, F401

GN = os.environ.get("GN", pathlib.Path(__file__).resolve().parents[2] / "gossipnet")
ROUTERS = 5


class Lab:
    """Segments of all sorts between hosts and routers. Those that are VLANs share two switches."""

    def __init__(self, seed):
        self.dice = random.Random(seed)
        self.sorts = ["cable", "switch", "hub"] + ["vlan", "vlan"] * (seed % 4 == 0)  # need the guest
        self.nodes = {f"r{i}": {"kind": "router"} for i in range(ROUTERS)}
        self.nodes.update({f"h{i}": {} for i in range(ROUTERS)}, a={"kind": "switch"}, b={"kind": "switch"})
        self.links, self.tags, self.segments = [], [], 0

    def link(self, a, b, at_a, at_b):
        self.links.append({"between": [a, b], "a": at_a, "b": at_b})

    def join_vlan(self, node, port, tag):
        if self.dice.random() < 0.5:
            self.link(node, self.dice.choice("ab"), port, {"vlan": tag})
            return
        self.link(node, self.dice.choice("ab"), {"name": f"up{tag}"}, {"trunk": [tag]})
        self.nodes[node].setdefault("interfaces", []).append(dict(port, name=f"v{tag}", parent=f"up{tag}", vlan=tag))

    def segment(self, *ends):
        n = self.segments = self.segments + 1
        sort, ports = self.dice.choice(self.sorts), [{}, {}]
        if n == 1 or self.dice.random() < 0.5:
            ipv4 = f"10.0.{2 * n}.{self.dice.randint(1, 2)}/{self.dice.randint(23, 30)}"
            self.dice.choice(ports)["ip"] = [ipv4, f"fd00:0:0:{n}::1/64"]
        if sort == "cable":
            self.link(*ends, *ports)
        elif sort == "vlan":
            self.tags.append(n)
            for node, port in zip(ends, ports):
                self.join_vlan(node, port, n)
        else:
            self.nodes[f"s{n}"] = {"kind": sort}
            for node, port in zip(ends, ports):
                self.link(node, f"s{n}", port, {})


def routers_between(edges, a, b):
    reached, n = {a}, 1
    while b not in reached:
        reached, n = reached.union(*(edge for edge in edges if reached & set(edge))), n + 1
    return n


def topology(seed):
    lab = Lab(seed)
    edges = [(i, lab.dice.randrange(i)) for i in range(1, ROUTERS)]
    edges += [lab.dice.sample(range(ROUTERS), 2) for _ in range(2)]
    for a, b in edges:
        lab.segment(f"r{a}", f"r{b}")
    for i in range(ROUTERS):
        lab.segment(f"h{i}", f"r{i}")
    if lab.tags:
        lab.link("a", "b", {"trunk": lab.tags}, {"trunk": lab.tags})
    nodes = [dict(keys, name=name) for name, keys in lab.nodes.items()]
    lab.dice.shuffle(nodes)
    lab.dice.shuffle(lab.links)
    pings = [{"node": f"h{a}", "run": ["ping", family, "-nc1", f"h{b}"],
              "expect": {"output": f"ttl={64 - routers_between(edges, a, b)}"}}
             for a in range(ROUTERS) for b in range(a) for family in ("-4", "-6")]
    return {"nodes": nodes, "links": lab.links, "schedule": pings}


def main():
    bad = False
    for seed in range(int(sys.argv[1]) if sys.argv[1:] else 8):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "t.yaml").write_text(json.dumps(topology(seed), indent=1))
            done = subprocess.run([GN, "run", "-q", "t.yaml"], cwd=folder, capture_output=True, text=True)
        print(f"not ok - seed {seed}: {done.stderr}" if done.returncode else f"ok - seed {seed}")
        bad |= done.returncode != 0
    sys.exit(bad)


main()
