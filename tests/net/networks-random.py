#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Compares `networks:` with a naive model on seeded random topologies.

Every node sends a datagram to every address and to the broadcast address of every network, and resolves every
name. The model says which datagrams arrive, with which TTL, and what each name resolves to. Some topologies
have regions, a failed link between two of them, or a partition. Arguments: the seeds.
"""
import ipaddress
import json
import os
import random
import sqlite3
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish, gn, skip  # noqa: E402

REGIONS = ["east", "west", "south"]
PROBE = r"""
import json, os, socket, sys
job, me = json.load(open("job.json")), os.environ["NAME"]
if sys.argv[1] == "listen":
    s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    s.setsockopt(socket.IPPROTO_IP, 12, 1)  # IP_RECVTTL
    s.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_RECVHOPLIMIT, 1)
    s.bind(("::", 7000))
    print("up", flush=True)
    awaited = set(job["arrivals"][me])
    while True:
        if not awaited:
            open("/tmp/complete", "w").close()
        data, extra, _, _ = s.recvmsg(200, 200)
        if not data.startswith(me.encode() + b" "):
            line = f"{data.decode()} {int.from_bytes(extra[0][2], sys.byteorder)}"
            print(line, flush=True)
            awaited.discard(line)
for to in job["targets"]:
    s = socket.socket(socket.AF_INET6 if ":" in to else socket.AF_INET, socket.SOCK_DGRAM)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
    try:
        s.sendto(f"{me} {to}".encode(), (to, 7000))
    except OSError:
        pass
found = {}
for name in job["names"]:
    for family in socket.AF_INET, socket.AF_INET6:
        try:
            found[f"{name} {family:d}"] = sorted({a[4][0] for a in socket.getaddrinfo(name, 0, family)})
        except OSError:
            pass
for to in job["targets"]:
    try:
        found[to] = socket.gethostbyaddr(to)[0]
    except OSError:
        pass
print(json.dumps(found))
"""


class Model:
    def __init__(self, seed):
        self.random = r = random.Random(seed)
        self.subnets, self.nodes, self.fixed = {}, {}, set()
        self.file = {"until": "done", "networks": {}, "nodes": [], "schedule": []}
        self.has_regions = seed % 4 != 0
        for i, net in enumerate(r.sample(["a", "b", "c", "default"], 3)):
            subnets = [f"10.{i}.0.0/{r.choice([16, 24, 27])}"] + [f"fd00:{i}::/64"] * (r.random() < 0.4)
            self.subnets[net] = [ipaddress.ip_network(s) for s in subnets]
            self.file["networks"][net] = {"subnet": subnets, "internal": r.random() < 0.2}
        for i in range(5):
            self.add_entry(f"g{i}x", r.choice([None, None, 2]))
        self.assign_addresses()
        self.add_faults(seed)

    def add_entry(self, group, count):
        r, entry = self.random, {"name": group, "networks": {}}
        for net in r.sample(list(self.subnets), r.choice([0, 1, 1, 1, 2, 2, 2, 3])):
            port = entry["networks"][net] = {"priority": r.choice([0, 0, 1])}
            port["aliases"] = r.sample(["one", "Two", "three.example"], r.randrange(2))
            address = self.subnets[net][0][r.randrange(2, 9)]
            if not count and r.random() < 0.5 and address not in self.fixed:
                port["address"] = str(address)
                self.fixed.add(address)
        entry["aliases"] = r.sample(["one", "four"], r.randrange(2))
        regions = r.sample(REGIONS, count or 1)
        entry.update({"count": count} if count else {}, **{"region": regions} if self.has_regions else {})
        entry.update(command="exec /usr/bin/python3 -S probe.py listen", ready={"output": "^up"})
        self.file["nodes"].append(entry)
        order = sorted(entry["networks"], key=lambda net: (-entry["networks"][net]["priority"], net))
        for k, name in enumerate([f"{group}{k + 1}" for k in range(count)] if count else [group]):
            self.nodes[name] = {"entry": entry, "region": regions[k] if self.has_regions else None,
                                "ports": {net: [] for net in order}}

    def assign_addresses(self):
        for net, subnets in self.subnets.items():
            for subnet in subnets:
                free = (a for a in subnet.hosts() if a not in self.fixed and a != subnet[1])
                for node in (node for node in self.nodes.values() if net in node["ports"]):
                    fixed = subnet.version == 4 and node["entry"]["networks"][net].get("address")
                    node["ports"][net].append(fixed or str(next(free)))

    def add_faults(self, seed):
        self.down, self.side = None, set()
        if self.has_regions:
            self.file["regions"] = {"names": REGIONS, "matrix": {
                "east": {"west": "2ms", "south": "3ms"}, "west": {"south": "1ms"}}}
        if seed % 4 == 2:
            self.down = set(self.random.sample(REGIONS, 2))
            self.file["schedule"].append({"at": "0s", "down": sorted(self.down)})
        if seed % 4 == 3:
            self.side = set(self.random.sample(list(self.nodes), 2))
            parts = [sorted(self.side), sorted(set(self.nodes) - self.side)]
            self.file["schedule"].append({"at": "0s", "partition": parts})

    def arrivals(self, to):
        for sender, a in self.nodes.items():
            b = self.nodes[to]
            if sender == to or {a["region"], b["region"]} == self.down:
                continue
            if (sender in self.side) != (to in self.side):
                continue
            for net in set(a["ports"]) & set(b["ports"]):
                ttl = 63 if a["region"] == b["region"] else 62
                yield from (f"{sender} {address} {ttl}" for address in b["ports"][net])
                yield f"{sender} {self.subnets[net][0][-1]} 64"

    def names(self, name, net):
        entry = self.nodes[name]["entry"]
        names = [name, entry["name"], *entry["aliases"], *entry["networks"][net]["aliases"]]
        return [n.lower() + suffix for n in names for suffix in ("", "." + net)]

    def lookups(self, asker, wanted):
        found = {}
        for net in self.nodes[asker]["ports"]:
            members = {name: node["ports"][net] for name, node in self.nodes.items() if net in node["ports"]}
            found.update({a: f"{name}.{net}" for name, addresses in members.items() for a in addresses})
            for word, (k, family) in ((w, f) for w in wanted for f in enumerate((2, 10))):
                addresses = sorted(a[k] for name, a in members.items()
                                   if word.lower() in self.names(name, net) and k < len(a))
                if addresses:
                    found.setdefault(f"{word} {family}", addresses)
        own = [a for addresses in self.nodes[asker]["ports"].values() for a in addresses]
        found.update({a: asker for a in own})  # from /etc/hosts
        for family, addresses in (2, [a for a in own if "." in a]), (10, [a for a in own if ":" in a]):
            found.update({f"{asker} {family}": sorted(addresses)} if addresses else {})
        return found


def run(seed):
    m = Model(seed)
    names = sorted({*m.nodes, *(e["name"] for e in m.file["nodes"]), "ONE", "two", "three.example", "four",
                    "nobody", *(f"g0x.{net}" for net in m.subnets)})
    targets = [a for node in m.nodes.values() for addresses in node["ports"].values() for a in addresses]
    targets += [str(subnets[0][-1]) for subnets in m.subnets.values()]
    arrivals = {name: sorted(m.arrivals(name)) for name in m.nodes}
    m.file["schedule"] += [{"node": list(m.nodes), "run": "/usr/bin/python3 -S probe.py send"},
                           {"node": list(m.nodes), "run": "until [ -e /tmp/complete ]; do sleep 0.1; done"}]
    (WORK / "job.json").write_text(json.dumps({"names": names, "targets": targets, "arrivals": arrivals}))
    (WORK / "t.yaml").write_text(json.dumps(m.file))
    result = gn("run", "t.yaml", "-q", "--no-report", "-o", f"out{seed}")
    case(f"seed {seed}: the run completes", result.returncode in (0, 3), f"{result.stderr} {m.file}")
    if not (WORK / f"out{seed}/run.db").exists():
        return
    got = {name: sorted((WORK / f"out{seed}/nodes/{name}/output").read_text().split("\n")[1:-1])
           for name in m.nodes}
    wrong = {name: set(got[name]) ^ set(arrivals[name]) for name in m.nodes if got[name] != arrivals[name]}
    case(f"seed {seed}: exactly the {sum(map(len, arrivals.values()))} datagrams arrive", not wrong, wrong)
    outputs = dict(sqlite3.connect(WORK / f"out{seed}/run.db").execute(
        "SELECT node.name, output FROM command JOIN node ON node.id = command.node WHERE output LIKE '{%'"))
    wrong = {name: (outputs.get(name), m.lookups(name, names)) for name in m.nodes
             if json.loads(outputs.get(name, "null")) != m.lookups(name, names)}
    case(f"seed {seed}: names and addresses resolve as in the model", not wrong, wrong)


if os.geteuid():
    skip("needs root")
WORK.chmod(0o755)
(WORK / "probe.py").write_text(PROBE)
for seed in map(int, sys.argv[1:] or range(4)):
    run(seed)
finish()
