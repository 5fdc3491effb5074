#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# tests/run: deterministic
"""The simulator ignores no key silently.

For each key of the key table, as listed by the JSON Schema, two topologies that differ only in that key are
simulated. The key must change the result, draw a warning or be refused, and the schema must say which. A key
without a case fails the test. The shaping keys are tried on links; with --all, also wherever else they occur.
A live run must refuse each key that the schema reserves for the simulator. key-effects-live.py tests the
other keys in live runs.
"""
import json
import os
import sqlite3
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
import crashes  # noqa: E402, F401

GN = os.environ.get("GN") or os.path.abspath(os.path.dirname(__file__) + "/../../gossipnet")
BASE = {
    "name": "t",
    "duration": "1s",
    "nodes": "[{name: n, count: 8}, {name: s, kind: switch}]",
    "links": "[{between: [n, s], delay: 1ms}]",
    "gossip": "{period: 50ms}",
    "events": "[{at: 10ms, from: n1, size: 700, repeat: 8, every: 50ms}]",
}
# In a template, @ stands for "KEY: VALUE,", and each line replaces one section of BASE.
NODE = "nodes: [{@ name: n, count: 8}, {name: s, kind: switch}]"
SWITCH = "nodes: [{name: n, count: 8}, {@ name: s, kind: switch}]"
RATED = "links: [{between: [n, s], rate: 1mbit}]"
LINK = "links: [{@ between: [n, s]}]"
GOSSIP = "gossip: {@ period: 50ms}"
GRAPH = "nodes: []\nlinks: []\ngossip: {overlay: neighbours, period: 50ms}\ngenerate: {@ %s}"
IDEAL = "nodes: [{name: n, count: 8}]\nlinks: []\n"
ENTRY = "schedule: [{@ at: 100ms, %s}]"
AFTER = "schedule: [{at: 20ms, %s}, {@ at: 500ms}]"
SPREAD = ("nodes: [{name: n, count: 8}, {name: m, count: 2}, {name: s, count: 2, kind: switch}]\n"
          "links: [{between: [s1, s2], delay: 9ms}, %s]")
CLASSES = NODE.replace("@", "classes: [%s],")
RUN = ENTRY % "node: n1, run: date"
PROGRAM = NODE.replace("@", "@ command: date,")

# Each case is (key, template, value before, value after); None leaves the key out.
TOP = [("name", "t", "u"), ("seed", 1, 2), ("duration", "1s", "2s"), ("until", None, "informed"),
       ("log", None, "calls"), ("capture", None, "true"), ("include", None, "more.yaml"),
       ("compose", None, "compose.yaml"),
       ("lan", None, "ethernet"), ("routing", None, "manual"), ("strict", None, "false"),
       ("tuned", None, "false"), ("folder", None, "/"), ("checks", None, "[{node: n1, reaches: n2}]")]
TOP += [("resource_interval", None, "2s"), ("port_names", None, "{80: web}"), ("ports_from", None, "n1")]
TOP += [("start_date", None, "2027-03-01"), ("real_time_limit", None, "5m"), ("observe", None, "true")]
TOP += [("clients", None, "[{name: c, node: n1, http: 'http://n2'}]")]
CASES = [(key, key + ": @", a, b) for key, a, b in TOP]
CASES += [
    ("routes", "routes: @\nnodes: [{name: n, count: 2}, {name: r, kind: router}]\n"
     "links: [{between: [n1, n2], delay: 9ms}, {between: [n, r]}]", None, "delay"),
    ("routes", IDEAL + "routes: @", None, "delay"),
    ("regions", IDEAL + "regions: @", "[paris, oslo]", "[paris, tokyo]"),
    ("nodes.region", IDEAL + "regions: [paris, oslo]\nnodes: [{@ name: n, count: 8}]", None, "oslo"),
    ("capture.nodes", "capture: {@}", None, "n1"),
    ("capture.links", "capture: {@}", None, "[[n1, s]]"),
    ("capture.filter", "capture: {@}", None, "host n1"),
    ("capture.packets", "capture: {@}", None, 5),
    ("capture.bytes", "capture: {@}", None, 20),
    ("nodes.name", IDEAL + "nodes: [{name: n1}, {@}]", "a", "b"),
    ("nodes.first", NODE, None, 0),
    ("nodes.classes.name", CLASSES % "{@}, {name: c}", "a", "b"),
    ("nodes.classes.weight", CLASSES % "{@ name: a, delay: 9ms}, {name: b}", None, 3),
    ("nodes.classes.profile", CLASSES % "{@ name: a}", None, "./slow.yaml"),
    ("nodes.classes.region",
     IDEAL + "regions: [paris, oslo]\nnodes: [{name: n, count: 8, classes: [{@ name: a}]}]", None, "oslo"),
    ("nodes.drop", NODE, None, "61946/udp"),
    ("nodes.count", IDEAL + "nodes: [{@ name: n}]", 3, 4),
    ("nodes.kind", "capture: true\nnodes: [{name: n, count: 8}, {@ name: s}]",
     "switch", "router"),
    ("nodes.kind", "nodes: [{name: n, count: 8}, {@ name: s}]", "switch", "hub"),
    ("nodes.machine", NODE, None, "a"),
    ("nodes.shared", SWITCH + "\n" + RATED, None, "true"),
    ("nodes.mtu", NODE + "\n" + RATED, None, 576),
    ("nodes.mtu", IDEAL + "nodes: [{@ name: n, count: 8}]", None, 576),
    ("nodes.stp", SWITCH, None, "true"),
    ("nodes.priority", SWITCH, None, 4096),
    ("links.between", SPREAD % "{between: [n, s1]}, {@}", "[m, s1]", "[m, s2]"),
    ("links.spread", IDEAL + "nodes: [{name: n, count: 2}, {name: m, count: 2}, {name: s, kind: switch}]\n"
     "links: [{between: [n1, n2]}, {between: [m1, m2]}, {between: [n1, m1]}, {@ over: [s]}]\n"
     "capture: {nodes: s}\ngossip: {overlay: neighbours}", "n", "m"),
    ("links.over", SPREAD % "{between: [m, s1]}, {@ spread: n}", "[s1]", "[s2]"),
    ("links.mtu", LINK.replace("@", "@ rate: 1mbit,"), None, 576),
    ("links.profile", LINK, None, "./slow.yaml"),
    ("links.label", "links: [{@ between: [n1, s]}, {between: [n2, s], label: a}]\ngossip: {on: [n1, n2]}\n"
     "schedule: [{at: 0s, down: [n, s], label: a}, {at: 0s, up: [n2, s]}]", None, "a"),
    ("links.a", LINK, None, "{mtu: 1400}"),
    ("links.b", LINK, None, "{mtu: 1400}"),
    ("generate.graph", GRAPH % "nodes: 6, delay: 1ms", "ring", "line"),
    ("generate.name", GRAPH % "graph: ring, nodes: 4" + "\nevents: [{at: 0s}]", None, "m"),
    ("generate.kind", "capture: true\ngenerate: {@ name: g, graph: line, nodes: 2}\n"
     "links: [{between: [n, g1]}, {between: [s, g2]}]", "switch", "router"),
    ("generate.machine", GRAPH % "graph: ring, nodes: 4", None, "a"),
    ("generate.nodes", GRAPH % "graph: ring", 4, 5),
    ("generate.rows", GRAPH % "graph: grid, columns: 2", 2, 3),
    ("generate.columns", GRAPH % "graph: grid, rows: 2", 2, 3),
    ("generate.branching", GRAPH % "graph: tree, depth: 2", None, 3),
    ("generate.depth", GRAPH % "graph: tree", 1, 2),
    ("generate.degree", GRAPH % "graph: k-regular, nodes: 8, delay: 1ms", 3, 4),
    ("generate.probability", GRAPH % "graph: erdos-renyi, nodes: 8, delay: 1ms", 0.7, 1),
    ("generate.edges", GRAPH % "graph: barabasi-albert, nodes: 8, delay: 1ms", 1, 3),
    ("generate.rewire", GRAPH % "graph: watts-strogatz, nodes: 8, degree: 4, delay: 1ms", 0, 0.5),
    ("generate.profile", GRAPH % "graph: ring, nodes: 4", None, "./slow.yaml"),
    ("network.delay", IDEAL + "network: {@}", None, "5ms"),
    ("network.matrix", IDEAL + "network: {@}", None, "{n1: {n: 5ms}}"),
    ("network.jitter", IDEAL + "network: {@ delay: 5ms}", None, "2ms"),
    ("network.distribution", IDEAL + "network: {@ delay: 5ms, jitter: 1ms}", None, "normal"),
    ("gossip.period", "gossip: {@}", "50ms", "60ms"),
    ("gossip.clock", IDEAL + GOSSIP, None, "rounds"),
    ("gossip.port", "capture: true\n" + GOSSIP, None, 5000),
    ("gossip.forget", "gossip: {@ protocol: push, period: 50ms}", None, "after 1 round"),
    ("gossip.forget.after", "gossip: {protocol: push, period: 50ms, forget: {@}}", 1, 3),
    ("gossip.forget.lost_interest", "gossip: {protocol: push, period: 50ms, forget: {@}}", 0.1, 0.9),
    ("gossip.congestion_control", "gossip: {@ protocol: flood, on: [n1, n2]}\nevents: [{at: 0s, size: 1m}]\n"
     "links: [{between: [n, s], delay: 1ms, loss: 1%}]", None, "reno"),
    ("gossip.join", "gossip: {@ protocol: swim}", None, "n1"),
    ("events.at", "events: [{@}]", "0s", "300ms"),
    ("events.from", "events: [{@ at: 0s}]", None, "n2"),
    ("events.label", "events: [{@ at: 0s}]", None, "x"),
    ("events.size", "events: [{@ at: 0s}]", None, 100),
    ("events.repeat", "events: [{@ at: 0s, every: 10ms}]", 2, 3),
    ("events.every", "events: [{@ at: 0s, repeat: 2}]", "10ms", "300ms"),
    ("events.command", "nodes: [{name: n, count: 8, command: date, informed: {output: $EVENT}}, "
     "{name: s, kind: switch}]\ngossip: {}\nevents: [{@ at: 0s}]", None, "date"),
    ("events.scripted", "nodes: [{name: n, count: 8, command: date, informed: {output: $EVENT}}, "
     "{name: s, kind: switch}]\ngossip: {}\nevents: [{@ at: 0s}]", None, "true"),
    ("schedule.set", ENTRY % "delay: 9ms", "[n1, s]", "[n2, s]"),
    ("schedule.flap", ENTRY % "every: 300ms, repeat: 2, down_for: 200ms", "[n1, s]", "[n2, s]"),
    ("schedule.down", ENTRY % "for: 1s", "[n1, s]", "[n2, s]"),
    ("schedule.up", AFTER % "down: [n, s]", "[n1, s]", "[n, s]"),
    ("schedule.partition", ENTRY % "for: 1s", "[[n1]]", "[[n2]]"),
    ("schedule.cut", ENTRY % "for: 1s", "[n1, n]", "[n2, n]"),
    ("schedule.one_way", ENTRY % "cut: [n2, n]", None, "true"),
    ("schedule.heal", "schedule: [{at: 0s, partition: [[n1]]}, {@ at: 500ms}]", "sleep: 1ms", "true"),
    ("schedule.restart", AFTER % "kill: [n2, n3]", "n2", "n3"),
    ("schedule.resume", AFTER % "pause: [n2, n3]", "n2", "n3"),
    ("schedule.drop-next", ENTRY % "node: n2", 1, 9),
    ("schedule.cpu", ENTRY % "node: n2", "10%", "20%"),
    ("schedule.memory", ENTRY % "node: n2", "1m", "2m"),
    ("schedule.churn", ENTRY % "every: 50ms", "n2", "n3"),
    ("schedule.run", ENTRY % "node: n2", "date", "id"),
    ("schedule.sleep", "schedule: [{@}, {kill: n2}]", "100ms", "500ms"),
    ("schedule.at", "schedule: [{@ kill: n2}]", "100ms", "500ms"),
    ("schedule.for", ENTRY % "kill: n2", None, "100ms"),
    ("schedule.node", ENTRY % "drop-next: 5", "n2", "n3"),
    ("schedule.every", ENTRY % "kill: n2, for: 100ms", None, "300ms"),
    ("schedule.repeat", ENTRY % "kill: n2, for: 100ms, every: 200ms", None, 2),
    ("schedule.down_for", ENTRY % "churn: n, every: 100ms", None, "50ms"),
    ("schedule.until", ENTRY % "churn: n, every: 100ms", None, "200ms"),
    ("schedule.seed", ENTRY % "churn: n, every: 100ms", 1, 2),
    ("schedule.label", "links: [{between: [n1, s], label: a}, {between: [n2, s]}]\ngossip: {on: [n1, n2]}\n"
     + ENTRY % "set: [n, s], delay: 9ms", None, "a"),
    ("schedule.carrier", "lan: direct\n" + ENTRY % "down: [n2, s]", None, "true"),
    ("schedule.profile", ENTRY % "set: [n, s], loss: 1%", None, "./slow.yaml"),
]
IN_PROGRAM = PROGRAM.replace("@", "") + "\ngossip: {}\nevents: []\n" + ENTRY
CASES += [("schedule." + key, IN_PROGRAM % ("node: n1" + rest), a, b) for key, rest, a, b in (
    ("preempt", "", "1ms", "2ms"),
    ("clock", "", "+1s", "+2s"), ("drift", ", clock: +1s", None, "1%"), ("disk", "", "normal", "full"),
    ("sync_delay", ", disk: slow", "1ms", "2ms"), ("write_rate", ", disk: slow", "1mbps", "2mbps"),
    ("read_delay", ", disk: slow", "1ms", "2ms"), ("probability", ", disk: sync-errors", None, "5%"),
    ("path", ", disk: full", None, "a"), ("flip-bit", "", "a", "b"), ("truncate", "", "a", "b"),
    ("offset", ", flip-bit: a", None, 1), ("bytes", ", truncate: a", None, 1))]
CASES += [("schedule.lose", IN_PROGRAM % "power-off: n1", None, "writes"),
          ("nodes.expendable", PROGRAM.replace("@", "@ writable: [/tmp],") + "\ngossip: {}\nevents: []", None,
           "/tmp")]
CASES += [("nodes." + key, PROGRAM + "\ngossip: {}\nevents: []", None, value)
          for key, value in (("faults", "clock"), ("monotonic_offset", "1h"), ("disk", "ext4"))]
CASES += [("nodes.disk_size", PROGRAM.replace("@", "@ disk: ext4,") + "\ngossip: {}\nevents: []", None, "1g")]
CASES += [("schedule." + key, ENTRY % "for: 1s", "n2", "n3") for key in ("kill", "leave", "pause")]
SELECTOR = "schedule: [{at: 100ms, kill: {@ %s}}]"
STATEFUL = NODE.replace("@", "command: date, state: {output: (a|b)},") + "\ngossip: {on: n}\n"
CASES += [("selector." + key, SELECTOR % "", "[n1, n2, n3]", "[n4, n5, n6]")
          for key in ("random", "minority", "majority")]
CASES += [("selector.count", SELECTOR % "random: n", None, 3),
          ("selector.scope", IDEAL + "regions: [paris, tokyo]\n" + SELECTOR % "random: n", None, "region"),
          ("selector.state", STATEFUL + SELECTOR % "random: n", None, "a"),
          ("selector.within", STATEFUL + SELECTOR % "state: a", None, "1s"),
          ("selector.triggered", STATEFUL + "schedule: [{when: {state: a}, kill: {@}}]", None, "true"),
          ("schedule.when", STATEFUL + ENTRY % "kill: n2", None, "{state: a}")]
CASES += [
    ("schedule.power-off", ENTRY % "for: 1s", "n2", "n3"),
    ("schedule.power-on", AFTER % "power-off: [n2, n3]", "n2", "n3"),
    ("schedule.reset-connections", "schedule: [{@ at: 100ms}]", "n2", "n3"),
    ("schedule.flush-arp", "schedule: [{@ at: 100ms}]", "n2", "n3"),
    ("schedule.peer", ENTRY % "reset-connections: n2", None, "n3"),
    ("schedule.port", ENTRY % "reset-connections: n2", None, 80),
    ("schedule.signal", PROGRAM.replace("@", "") + "\ngossip: {}\nevents: []\n" + ENTRY % "node: n2",
     "HUP", "INT"),
    ("schedule.roll", PROGRAM.replace("@", "") + "\ngossip: {}\nevents: []\nschedule: [{@}]", "n2", "n3"),
    ("schedule.process", PROGRAM.replace("@", "") + "\ngossip: {}\nevents: []\n" + ENTRY % "kill: n2",
     None, "a"),
    ("schedule.wipe", PROGRAM.replace("@", "") + "\ngossip: {}\nevents: []\n" + ENTRY % "restart: n2",
     None, "true"),
    ("schedule.ip", PROGRAM.replace("@", "") + "\ngossip: {}\nevents: []\n" + ENTRY % "restart: n2",
     None, "10.0.0.2"),
]
LOAD = "gossip: {}\nclients: [{name: k, node: n1, command: echo $PADDING}]\n" + ENTRY
CASES += [("schedule.load", LOAD % "for: 1ms", "50%", "200%"),
          ("schedule.client", LOAD % "load: 0%", None, "k"),
          ("schedule.value_size", LOAD % "load: 200%", None, "1k"),
          ("operations", "operations: @", None, "[{name: a, node: n1, run: date}]"),
          ("schedule.may_fail", "operations: [{name: a, node: n1, run: date}]\n"
           + ENTRY % "operation: a, node: n1", None, "true"),
          ("schedule.operation", "operations: [{name: a, node: n1, run: date}]\n" + ENTRY % "node: n1",
           None, "a")]
CASES += [("nodes." + key, NODE, None, value)
          for key, value in dict(hostname="h", domainname="d", aliases="[a]", hosts="{a: 10.0.0.9}",
                                 resolv_conf="[search a]").items()]
CASES += [("nodes." + key, NODE + "\ngossip: {}\nevents: []", None, "a") for key in ("image", "build")]
CASES += [("nodes." + key, NODE.replace("@", "@ image: a,") + "\ngossip: {}\nevents: []", None, value)
          for key, value in (("entrypoint", "a"), ("working_dir", "/"), ("volumes", "[/a]"),
                             ("container", "{init: true}"))]
CASES += [("networks", IDEAL + "networks: @", None, "[default]"),
          ("nodes.networks", IDEAL + "nodes: [{@ name: n, count: 8}]", None, "[default]")]
CASES += [("network." + key, IDEAL + "network: {@}", None, "30%")
          for key in ("loss", "duplicate", "call_loss")]
for prefix, template, values in (
    ("nodes", NODE, dict(cpu="10%", memory="1m", ports=80, sysctl="{net.ipv4.ip_default_ttl: 9}")),
    ("nodes", NODE, dict(ports_from="n1")),
    ("nodes", NODE + "\ngossip: {}\nevents: []\nstrict: false",
     dict(command="date", gateway="10.0.0.2", forwards="true", dns="true", nameserver="10.0.0.2",
          multihomed="true",
          routes="{to: 10.9.0.0/24, via: 10.0.0.9}", interfaces="{name: v, parent: eth0, vlan: 2}",
          arp="{10.0.0.9: '02:00:00:00:00:09'}")),
    ("nodes", PROGRAM + "\ngossip: {}\nevents: []",
     dict(environment="{A: b}", files="{/etc/a: more.yaml}", folder="/", writable="[/tmp]", user="nobody",
          informed="{socket: true}", speaks="maelstrom", ready="{port: 80}", start="10ms", restart="always",
          stop="{signal: INT}", expect="exit 0", state="{output: a}")),
    ("nodes", PROGRAM + "\ngossip: {}\nevents: []", dict(healthcheck="{command: date}", depends_on="[]")),
    ("nodes", "nodes: [{name: a}, {name: c}, {@ name: b, command: date}]\nlinks: [{between: [a, c]}]\n"
     "gossip: {}\nevents: []", dict(sidecar_of="a")),
    ("nodes", PROGRAM.replace("@", "@ restart: always,") + "\ngossip: {}\nevents: []", dict(max_restarts=1)),
    ("schedule", RUN, dict(expect="fail", timeout="10ms", within="10ms", background="true", isolated="true")),
    ("schedule", NODE.replace("@", "image: a,") + "\ngossip: {}\nevents: []\n" + ENTRY % "roll: n2",
     dict(image="b", command="b", environment="{A: b}", settle="2s")),
    ("schedule", RUN.replace("@", "@ background: true,"), dict(ready="{port: 80}")),
    ("gossip", GOSSIP, dict(on="[n1, n2]", protocol="flood", fanout=2, clock="poisson", port=5000,
                            spare_events=5, overlay="ring", memory="true")),
):
    CASES += [(f"{prefix}.{key}", template, None, value) for key, value in values.items()]
CASES += [("gossip." + key, GOSSIP.replace("@", f"@ overlay: {graph},"), a, b) for key, graph, a, b in (
    ("degree", "k-regular", 3, 4), ("probability", "erdos-renyi", 0.7, 1), ("edges", "barabasi-albert", 1, 3),
    ("rewire", "watts-strogatz", 0, 0.5), ("exponent", "chung-lu", 2.1, 9), ("rows", "grid", 1, 2),
    ("file", "file", "line", "star"))]

JITTER = "@ delay: 90ms, jitter: 80ms"
SHAPING = [
    ("delay", "@", "1ms", "5ms"), ("jitter", "@ delay: 5ms", None, "2ms"),
    ("distribution", JITTER, None, "normal"), ("slot.delay", "slot: {@}", "5ms", "9ms"),
    ("correlation", "@ delay: 1100ms, jitter: 1100ms", None, "50%"), ("order", JITTER, None, "kept"),
    ("loss", "@", "1%", "30%"), ("duplicate", "@", "1%", "30%"), ("corrupt", "@", "1%", "30%"),
    ("reorder", "@ delay: 5ms", None, "30%"), ("rate", "@", "1mbit", "2mbit"),
    ("limit", "@ delay: 90ms", None, 1), ("ecn", "@ loss: 30%", None, "true"),
    ("loss.random", "loss: {@}", "1%", "30%"), ("loss.correlation", "loss: {@ random: 30%}", None, "50%"),
    ("loss.gilbert-elliott.p", "loss: {gilbert-elliott: {@}}", "1%", "30%"),
    ("loss.states.p13", "loss: {states: {@}}", "1%", "30%"),
    ("reorder.gap", "delay: 5ms, reorder: {@ share: 50%}", None, 3),
    ("rate.rate", "rate: {@}", "1mbit", "2mbit"), ("rate.packet_overhead", "rate: {@ rate: 1mbit}", None, 20),
    ("rate.cell_size", "rate: {@ rate: 1mbit}", None, 48),
    ("rate.cell_overhead", "rate: {@ rate: 1mbit, cell_size: 48}", None, 5),
]
SHAPING += [("slot." + key, "slot: {@ delay: 90ms%s}" % more, None, value) for key, more, value in (
    ("jitter", "", "2ms"), ("distribution", ", jitter: 2ms", "normal"), ("packets", "", 1),
    ("bytes", "", 90))]
CODEL = "rate: 64kbit, queue: {@ kind: codel, %s}"
BEYOND_NETEM = [
    ("trace", "@", None, "trace"), ("queue.kind", "rate: 32kbit, queue: {@}", "tail-drop", "codel"),
    ("queue.target", CODEL % "interval: 900ms", None, "890ms"), ("queue.interval", CODEL % "", None, "10ms")]
SHAPING += BEYOND_NETEM
SHAPING += [("loss.gilbert-elliott." + key, "loss: {gilbert-elliott: {@ p: 30%}}", None, "30%")
            for key in ("r", "loss_in_bad", "loss_in_good")]
SHAPING += [("loss.states." + key, "loss: {states: {@ p13: 30%%, %s}}" % other, None, "20%")
            for key, other in (("p31", "p32: 20%"), ("p32", "p31: 30%"),
                               ("p23", "p31: 30%, p32: 50%"), ("p14", "p31: 30%"))]
for name in "duplicate", "corrupt", "reorder":
    SHAPING += [(name + ".share", "delay: 5ms, %s: {@}" % name, "1%", "30%"),
                (name + ".correlation", "delay: 5ms, %s: {@ share: 30%%}" % name, None, "50%")]
SHAPED = {"links": "links: [{between: [n, s], %s}]", "generate": GRAPH.replace("@", "graph: ring, nodes: 8,"),
          "schedule": "schedule: [{at: 0s, set: [n, s], %s}]"}
for name in "links", "schedule":
    SHAPED.update({f"{name}.{way}": SHAPED[name] % (way + ": {%s}") for way in ("a_to_b", "b_to_a")})
SHAPED["nodes.classes"] = CLASSES % "{name: a, %s}" + "\nlinks: [{between: [n, s]}]"
SHAPED.update({f"nodes.classes.{way}": SHAPED["nodes.classes"] % (way + ": {%s}") for way in ("up", "down")})
UNTRIED = set()
for prefix, template in SHAPED.items():
    for key, text, a, b in SHAPING:
        if prefix == "links" or key in ("delay", "ecn") or "--all" in sys.argv:
            longer = "\nduration: 5s" if key.startswith(("correlation", "queue")) else ""
            CASES.append((f"{prefix}.{key}", template % text + longer, a, b))
        else:
            UNTRIED.add(f"{prefix}.{key}")
SIMULATOR_ONLY = {"log": ("log: @", "coverage"), "network.call_loss": (IDEAL + "network: {@}", "1%"),
                  "gossip.clock": ("links: [{between: [n, s]}]\n" + GOSSIP, "rounds")}

# What the run did, without the tables that merely repeat the configuration.
RESULT = ("SELECT * FROM arrival", "SELECT * FROM node_stat", "SELECT * FROM event", "SELECT * FROM call",
          "SELECT name, class FROM node", "SELECT value FROM meta WHERE key IN ('name', 'ended_ns')")
simulated = {}


def keys_of(schema, path=""):
    """Yield the path and description of each key, except those inside a key that needs a live run."""
    items = [schema["items"]] if isinstance(schema.get("items"), dict) else []
    for alternative in schema.get("anyOf", []) + items:
        yield from keys_of(alternative, path)
    for name, inner in schema.get("$defs", {}).items():
        yield from keys_of(inner, name + ".")
    for name, inner in schema.get("properties", {}).items():
        description = inner.get("description")
        if description is None:  # a protocol's parameter, which the same code reads in both kinds of run
            continue
        if "Only for gossipnet " in description:  # the tests of hunt and retest cover these keys
            continue
        yield path + name, description
        # tests/cli/eventually.py tests the one check that the simulator evaluates.
        if not description.removesuffix(", except the check eventually").endswith("Only for live runs"):
            yield from keys_of(inner, path + name + ".")


def topology(key, template, value):
    sections = dict(BASE)
    for section, text in (line.split(": ", 1) for line in template.split("\n")):
        if text == "@":
            sections[section] = value
        else:
            entry = value if value == "sleep: 1ms" else f"{key.split('.')[-1]}: {value}"
            sections[section] = text.replace("@", "" if value is None else entry + ",")
    return "".join(f"{section}: {text}\n" for section, text in sections.items() if text is not None)


def simulate(text):
    """Return the messages, and the result or None."""
    if text not in simulated:
        out = f"out{len(simulated)}"
        with open("t.yaml", "w") as f:
            f.write(text)
        run = subprocess.run([GN, "sim", "t.yaml", "--no-report", "-o", out], capture_output=True, text=True)
        result = None
        if run.returncode == 0:
            db = sqlite3.connect(out + "/run.db")
            result = [db.execute(query).fetchall() for query in RESULT]
            db.close()
            if os.path.exists(out + "/packets.pcapng"):
                with open(out + "/packets.pcapng", "rb") as f:
                    result.append(f.read())
        simulated[text] = run.stderr, result
    return simulated[text]


def outcome(key, template, before, after, description):
    """Return what the key does, or None if that is nothing or contradicts the description."""
    said, result = simulate(topology(key, template, after))
    if result is None:
        refused = "use gossipnet run" in said or "use a live run" in said
        return "refused" if refused and "Only for live runs" in description else None
    if f'the key "{key.split(".")[-1]}" has no effect' in said:
        return "warning" if "No effect" in description else None
    return "effect" if simulate(topology(key, template, before))[1] not in (None, result) else None


def refused_live(text):
    with open("t.yaml", "w") as f:
        f.write(text)
    run = subprocess.run([GN, "run", "t.yaml", "-o", "live"], capture_output=True, text=True)
    return run.returncode == 2 and "gossipnet sim" in run.stderr


def main():
    keys = dict(keys_of(json.loads(subprocess.check_output([GN, "validate", "--schema"]))))
    files = {"more.yaml": "seed: 7\n", "slow.yaml": "delay: 30ms\n", "trace": "7\n",
             "line": "".join(f"n{i} n{i + 1}\n" for i in range(1, 8)),
             "star": "".join(f"n1 n{i}\n" for i in range(2, 9))}
    for name, text in files.items():
        with open(name, "w") as f:
            f.write(text)
    failed = False
    for key, template, before, after in CASES:
        found = outcome(key, template, before, after, keys[key])
        said = "" if found else "".join(simulate(topology(key, template, v))[0] for v in (before, after))
        print(f"ok - {key}: {found}" if found else f"not ok - {key}: ignored or misdescribed: {said!r}")
        failed |= not found
    for key in (key for key in keys if "Only for the simulator" in keys[key]):
        refused = key in SIMULATOR_ONLY and refused_live(topology(key, *SIMULATOR_ONLY[key]))
        print(f"{'ok' if refused else 'not ok'} - {key}: refused by a live run")
        failed |= not refused
    # The simulator runs all nodes in one process, whichever way a live run would.
    same = simulate(topology("gossip.processes", GOSSIP, "shared")) == simulate(topology("", GOSSIP, None))
    print(f"{'ok' if same else 'not ok'} - gossip.processes: changes nothing")
    failed |= not same
    tried = UNTRIED | {"gossip.processes"} | {case[0] for case in CASES}
    missing = [key for key in keys if not any((t + ".").startswith(key + ".") for t in tried)]
    print(f"not ok - keys without a case: {missing}" if missing else f"ok - all {len(keys)} keys have a case")
    return failed or bool(missing)


if __name__ == "__main__":
    os.environ["GOSSIPNET_CACHE_SIZE"] = "0"
    with tempfile.TemporaryDirectory() as work:
        os.chdir(work)
        sys.exit(main())
