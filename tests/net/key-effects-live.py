#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# Hundreds of programs start at once, which would starve the guest kernels of other tests.
# tests/run: alone
"""A live run ignores no key silently (key-effects.py tests the simulator).

For each key of the key table, two networks that differ only in that key are run. They must differ in what
happened: the kernel's state as commands in the nodes see it, the output of programs, or the recorded packets
and actions. A key without a case fails the test.

Most cases have nodes of their own and share a run. With --all, the test adds the cases that need whole runs,
and tries the shaping keys wherever they occur. It then also runs each first network twice, which must give
equal observations, so that noise or a neighboring case cannot pass for an effect. Other arguments select
cases by a prefix of BATCH:KEY, such as alone:gossip.
"""
import importlib
import json
import os
import re
import shutil
import sqlite3
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish, gn, skip  # noqa: E402

simulated = importlib.import_module("key-effects")
ALL = "--all" in sys.argv
TOOLS = Path(os.environ.get("GN_TOOLS") or Path(__file__).resolve().parents[2] / "build/plain/tests/tools")

# A template has a line "SECTION: TEXT" for each section that differs from the batch's defaults, and lists are
# written without brackets. @ stands for "KEY: VALUE,". ~ and # stand for a name prefix and a number that are
# unique in the run. "look" is a command that ends the schedule in the node ~a, and "then" has
# entries that follow it. "sql" replaces the usual observations, and "+SECTION" extends a list.
LISTS = ("nodes", "links", "generate", "schedule", "events", "checks", "clients", "operations")
PAIR = "nodes: {name: ~a}, {name: ~b}\nlinks: {between: [~a, ~b]}"
ADDRESSED = "links: {between: [~a, ~b], a: {ip: 10.#.0.1/24}, b: {ip: 10.#.0.2/24}}"
ROUTERS = "nodes: {name: ~a, forwards: true}, {name: ~b, forwards: true}\n" + ADDRESSED
DEFAULTS = {
    "host": PAIR,
    "netem": PAIR + "\nlook: tc qdisc show dev eth0",
    "shaping": "nodes: {name: ~a, kind: switch}, {name: ~b, kind: switch}\nlinks: {between: [~a, ~b]}",
    "user": PAIR,
    "polled": PAIR,  # polling costs CPU time until the run ends, so these cases get short runs
    "containers": PAIR + "\nuntil: exited\nduration: 5m",
    "clients": "duration: 1s\nlinks: {between: [~a, ~b]}\n"
               "nodes: {name: ~a}, {name: ~b, command: exec ./stalling_server 80, ready: {port: 80}}",
    # A cas needs the value of an earlier read, so this run goes on after each client's first read.
    "cas": "until: done\nlinks: {between: [~a, ~b]}\n"
           "nodes: {name: ~a}, {name: ~b, command: exec ./stalling_server 80, ready: {port: 80}}\n"
           "schedule: {node: ~a, run: test -e /tmp/read, within: 1m}, {sleep: 500ms}",
    "ethernet": ROUTERS,
    "services": ROUTERS,
    "vlan": ROUTERS,
    "alone": "nodes: {name: n, count: 8}, {name: s, kind: switch}\nlinks: {between: [n, s]}",
}
QUICK = ("host", "shaping", "user", "polled", "ethernet", "clients", "cas", "containers")
# Processes are slow in the guest kernel. All switches share a namespace, so one command lists their qdiscs.
QDISCS = (("nodes", "{name: h}, {name: s, kind: switch}"), ("links", "{between: [h, s]}"),
          ("schedule", "{node: s, run: tc qdisc show >/tmp/qdiscs}"))
CASES = []


def add(batch, prefix, template, **keys):
    """Add a case for each key. Its values are a pair (before, after), or only the value after."""
    for key, values in keys.items():
        before, after = values if isinstance(values, tuple) else (None, values)
        CASES.append((batch, prefix + key, template, before, after))


# ---- nodes, links and programs ----
NODE = "nodes: {@ name: ~a}, {name: ~b}\nlook: "
LINKS = "ip -o link | wc -l"
PROGRAM = "nodes: {name: ~b}, {@ name: ~a, ready: {output: ^up}, command: '%s; echo up; sleep 999 & wait'}"
IN_CGROUP = PROGRAM % 'trap "grep -c $NAME /proc/self/cgroup; exit" TERM'
IDLE = "nodes: {name: ~a, command: sleep 999}, {name: ~b, command: sleep 999}\n"
add("host", "nodes.", "nodes: {name: ~a}, {name: ~b}, {@}\nlook: grep -c ~c /etc/hosts", name=("~c", "~d"))
add("host", "nodes.", "nodes: {name: ~a}, {@ name: ~b}\nlook: " + LINKS, count=3)
add("host", "nodes.", NODE + "cat /proc/sys/net/ipv4/ip_forward", kind="router")
add("host", "nodes.", NODE + "ip link show eth0 | grep -o 'mtu [0-9]*'", mtu=1280)
add("host", "nodes.", NODE + "cat /proc/sys/net/ipv4/ip_default_ttl", sysctl="{net.ipv4.ip_default_ttl: 9}")
add("host", "nodes.", NODE + "hostname -f; getent hosts ~x | wc -l", hostname="~h", aliases="[~x]",
    domainname="example", hosts="{~x: 192.0.2.1}")
add("alone", "nodes.", "nodes: {name: ~a}, {name: ~c}, {@ name: ~b, command: sleep 999}\n"
    "links: {between: [~a, ~c]}\nschedule: {node: ~b, run: hostname}", sidecar_of="~a")
ON_NETWORKS = "nodes: {@ name: ~a}, {name: ~b}\nlook: " + LINKS
add("alone", "nodes.", ON_NETWORKS + "\nlinks: {between: [~a, ~b]}", networks="[default]")
add("alone", "", ON_NETWORKS.replace("@ ", "") + "\nlinks: {between: [~a, ~b]}\nnetworks: @",
    networks="[default]")
add("alone", "nodes.", NODE + "date\nlinks: {between: [~a, ~b]}\nsql: SELECT port_mappings", ports=80)
ENTRY = "nodes: {%s name: ~a, ports: 80}, {name: ~b}\nlinks: {between: [~a, ~b]}\nsql: SELECT port_entries"
add("alone", "nodes.", ENTRY % "@", ports_from="~b")
add("alone", "", ENTRY % "" + "\nports_from: @", ports_from="~b")
add("alone", "nodes.", NODE + "grep -c ^search.a /etc/resolv.conf || :\nlinks: {between: [~a, ~b]}\n"
    "networks: [default]", resolv_conf="[search a]")
add("host", "nodes.", "nodes: {name: ~b}, {@ name: ~a, ready: {output: .}}",
    command=("echo a; sleep 999", "echo b; sleep 999"))
add("host", "nodes.", PROGRAM % "echo $A; cat /etc/a; pwd; id -u | grep -x 1", environment="{A: b}",
    files="{/etc/a: more.yaml}", folder="/", user="daemon")
add("host", "nodes.", PROGRAM % f"touch {WORK}/open/$NAME && echo written", writable=f"[{WORK}/open]")
# The state ~p counts polls, so that the run lasts until the other state has been polled too.
STATE = ("nodes: {name: ~b}, {name: ~a, ready: {output: ^up}, command: 'echo a b; echo up; exec sleep 999', "
         "state: [{name: ~p, command: echo >>/tmp/polls, otherwise: x}, {%s}]}\n"
         "look: until test $(cat /tmp/polls | wc -l) -ge 5; do sleep 0.1; done\n"
         "sql: SELECT DISTINCT name, interval_ns, leader, leaders, value FROM state_source JOIN state "
         "USING (node, name) WHERE name GLOB :names AND value NOT NULL ORDER BY name, value")
add("polled", "nodes.state.", STATE % "@ output: a", name=("~x", "~y"))
add("polled", "nodes.state.", STATE % "@ name: ~s", output=("a", "b"), command=("echo a", "echo b"))
add("polled", "nodes.state.", STATE % "@ name: ~s, output: a", rename="{a: c}", leader="a", leaders=2,
    **{"as": "c"})
add("polled", "nodes.state.", STATE % "@ name: ~s, command: echo a b, timeout: 60s", every="500ms", match="b")
# The command never ends, so it is started a second time only if it has timed out.
add("polled", "nodes.state.", "nodes: {name: ~b}, {name: ~a, command: sleep 999, "
    "state: {@ name: ~s, command: echo >>/tmp/polls; exec sleep 999}}\n"
    "look: for i in $(seq 30); do test $(cat /tmp/polls | wc -l) -ge 2 && exit; sleep 0.1; done 2>&-; exit 1",
    timeout=("60s", "300ms"))
add("polled", "nodes.state.", STATE % "@ name: ~s, command: date, match: ^never", otherwise="c")
ECHOES = STATE.replace("echo up; exec sleep 999", "exec /usr/bin/python3 echo_server.py")
add("polled", "nodes.state.http.", ECHOES % "name: ~s, http: {@}",
    url=("'http://localhost/a'", "'http://localhost/b'"))
add("polled", "nodes.state.http.", ECHOES % "name: ~s, http: {@ url: 'http://localhost/'}", method="PUT",
    headers="{A: b}", body="c", status=404)
add("host", "nodes.", IN_CGROUP, cpu="90%", memory="500m")
add("host", "nodes.stop.", PROGRAM.replace("@", "stop: {@ patience: 60s},") % 'trap "echo HUP; exit" HUP',
    signal="HUP")
add("host", "nodes.stop.", PROGRAM.replace("@", "stop: {@},") % 'trap "sleep 1; echo late; exit" TERM',
    patience=("60s", "1ms"))
EXITS_ONCE = ("test -e /tmp/1 && touch /tmp/2 || "
              "{ touch /tmp/1; echo up; until test -e /tmp/0; do sleep 0.1; done; exit; }")
add("host", "nodes.", PROGRAM % EXITS_ONCE + "\n"
    "schedule: {at: 0s, node: ~a, run: touch /tmp/0; test -e /tmp/2, within: 3s}", restart="always")
add("host", "nodes.", "nodes: {@ name: ~a, restart: on-failure, command: exit 1}, "
    "{name: ~b, command: sleep 999, depends_on: {~a: {condition: completed, required: false}}}\n"
    "sql: SELECT count(*) FROM action WHERE target GLOB :names", max_restarts=(1, 2))
add("containers", "nodes.", "nodes: {@ name: ~a, expect: any, command: exit}, "
    "{name: ~b, expect: any, command: sleep 2; echo up; sleep 0.5, ready: {output: up}}\n"
    "sql: WITH t AS (SELECT key, name, value FROM node_stat JOIN node ON id = node WHERE name GLOB :names) "
    "SELECT a.value > b.value FROM t AS a, t AS b WHERE a.name < b.name AND a.key = 'started_ns' "
    "AND b.key = 'ready_ns'", depends_on="{~b: healthy}")
HEALTH = ("nodes: {name: ~b}, {name: ~a, command: sleep 999, healthcheck: {@ %s}}\n"
          "schedule: {at: 2s, node: ~a, run: exit}\n"
          "sql: SELECT interval_ns, max(value = 'unhealthy') FROM state JOIN state_source USING (node, name) "
          "JOIN node ON id = node WHERE node.name GLOB :names")
THIRD = "command: echo >>/tmp/n; test $(wc -l </tmp/n) -gt 2, "
add("polled", "nodes.healthcheck.", HEALTH % "interval: 100ms", command=("'true'", "'false'"))
add("polled", "nodes.healthcheck.", HEALTH % "command: 'true'", interval="10s")
add("polled", "nodes.healthcheck.", HEALTH % "command: sleep 0.2, interval: 100ms", timeout="10ms")
# With start_interval, no extra probe can use up the two failures before the first regular one.
REGULAR = THIRD + "interval: 100ms, start_interval: 100ms"
add("polled", "nodes.healthcheck.", HEALTH % REGULAR, retries=(1, 3))
add("polled", "nodes.healthcheck.", HEALTH % (REGULAR + ", retries: 1"), start_period="60s")
add("polled", "nodes.healthcheck.", HEALTH % (THIRD + "retries: 1, start_period: 10ms"),
    start_interval="10ms")
STARTS = ("nodes: {name: ~b, start: 20ms, command: sleep 999}, {name: ~a, count: 2, start: {%s}, "
          "command: sleep 999}")
add("host", "nodes.start.", STARTS % "@", at=("10ms", "30ms"))
add("host", "nodes.start.", STARTS % "@ at: 10ms", every="30ms")
CONTAINER = "nodes: {name: ~b, expect: any, command: exit}, {name: ~a, expect: any, %s}"
add("containers", "nodes.", CONTAINER % "@", image=("'docker-archive:a.tar'", "'docker-archive:b.tar'"))
CONTAINER %= "image: 'docker-archive:a.tar', %s command: [sh, -c, '%s']"
add("containers", "nodes.", CONTAINER % ("@", "pwd; ls -d /v*"), entrypoint="echo", working_dir="/tmp",
    volumes="[/v]")
add("containers", "nodes.container.", CONTAINER % (
    "container: {@},", "echo $$ ${INDEX-none}; id -G; ulimit -n; ls /dev/z; df /dev/shm; touch /x; tty; "
    "grep -e CapBnd -e NoNewPrivs -e Seccomp: /proc/self/status; readlink /proc/$$/fd/0 | cut -c1-5"),
    variables="false", init="true", read_only="true", tty="true", stdin_open="true", shm_size="1m",
    ulimits="{nofile: 99}", group_add="[daemon]", cap_add="[NET_ADMIN]", cap_drop="[KILL]",
    no_new_privileges="true", seccomp="false", privileged="true", devices="['/dev/zero:/dev/z']")
THREE = "nodes: {name: ~a}, {name: ~b}, {name: ~c}, {name: ~g, count: 2}\nlook: " + LINKS + "\nlinks: "
add("host", "links.", THREE + "{between: [~a, ~b]}, {@}", between=("[~a, ~c]", "[~b, ~c]"))
add("host", "links.", THREE + "{between: [~a, ~b]}, {@ over: [~a]}", spread=("~c", "~g"))
add("host", "links.", THREE + "{between: [~a, ~b]}, {@ spread: ~g}", over=("[~a]", "[~b]"))
add("host", "links.", "links: {@ between: [~a, ~b]}\nlook: ip link show eth0 | grep -o 'mtu [0-9]*'",
    mtu=1280)

GRAPH = "nodes: \nlinks: \ngenerate: {@ name: ~a, %s}\nlook: " + LINKS + "; cat /proc/sys/net/ipv4/ip_forward"
add("host", "generate.", GRAPH % "nodes: 3", graph=("ring", "line"))
add("host", "generate.", "generate: {@ graph: line, nodes: 2}\nlook: grep -c ~c1 /etc/hosts",
    name=("~c", "~d"))
add("host", "generate.", GRAPH % "graph: line, nodes: 2", kind="router")
add("host", "generate.", GRAPH % "graph: line", nodes=(2, 3))
add("host", "generate.", GRAPH % "graph: grid, columns: 2", rows=(1, 2))
add("host", "generate.", GRAPH % "graph: grid, rows: 2", columns=(1, 2))
add("host", "generate.", GRAPH % "graph: tree, depth: 1", branching=3)
add("host", "generate.", GRAPH % "graph: tree, branching: 1", depth=(1, 2))
add("host", "generate.", GRAPH % "graph: k-regular, nodes: 4", degree=(2, 3))
add("alone", "generate.", GRAPH % "graph: erdos-renyi, nodes: 6", probability=(0.6, 1), edges=(12, 15))
add("alone", "generate.", GRAPH % "graph: watts-strogatz, nodes: 8, degree: 4", rewire=(0, 0.5))

# ---- the schedule and checks ----
# The two ends of a link are neighbors without ARP, so a datagram has arrived when the send returns.
ARRIVES = ("look: bash -c 'echo >/dev/udp/~b/9'\nlinks: {between: [~a, ~b], label: x}, {between: [~a, ~c], "
           "label: y}\n"
           "nodes: {name: ~a}, {name: ~b}, {name: ~c}\nthen: {node: ~b, run: \"grep ^Udp: /proc/net/snmp\"}\n"
           "schedule: ")
add("host", "schedule.", ARRIVES + "{@}", down=("[~a, ~b]", "[~a, ~c]"))
add("host", "schedule.", ARRIVES + "{down: [~a, ~b]}, {@}", up=("[~a, ~b]", "[~a, ~c]"))
add("alone", "schedule.", ARRIVES + "{@}", partition=("[[~b]]", "[[~c]]"))
add("alone", "schedule.", ARRIVES + "{@}", cut=("[~a, ~b]", "[~a, ~c]"))
add("alone", "schedule.", ARRIVES + "{@ cut: [~b, ~a]}", one_way="true")
add("alone", "schedule.", ARRIVES + "{partition: [[~b]]}, {@}", heal=("sleep: 1ms", "true"))
CARRIER = ("look: ip -o link | grep -o 'eth.@\\|LOWER_UP'\n"
           "links: {%s between: [~a, ~b]}, {%s between: [~a, ~b]}\n")
add("host", "schedule.", CARRIER % ("", "") + "schedule: {@ down: [~a, ~b]}", carrier="true")
add("host", "schedule.", CARRIER % ("label: x,", "label: y,") + "schedule: {@ down: [~a, ~b], carrier: true}",
    label=("x", "y"))
add("host", "links.", CARRIER % ("@", "label: x,") + "schedule: {down: [~a, ~b], label: x, carrier: true}",
    label="x")
add("host", "schedule.", ARRIVES + "{@ every: 2ms, down_for: 1ms, repeat: 2}", flap=("[~a, ~b]", "[~a, ~c]"))
add("host", "schedule.", IDLE + "schedule: {@}", **dict.fromkeys(("kill", "leave", "pause"), ("~a", "~b")))
add("host", "schedule.", IDLE + "schedule: {kill: [~a, ~b]}, {@}", restart=("~a", "~b"))
add("host", "schedule.", IDLE + "schedule: {pause: [~a, ~b]}, {@}", resume=("~a", "~b"))
add("host", "schedule.", IN_CGROUP.replace("@", "") + "\nschedule: {@ node: ~a}", cpu=("run: exit", "90%"),
    memory=("run: exit", "500m"))
add("host", "nodes.", PROGRAM % "ls /run/gossipnet-faults; true", faults="clock")
add("host", "nodes.", PROGRAM % "cut -d . -f 1 /proc/uptime | grep -c .........", monotonic_offset="2000d")
add("host", "nodes.", PROGRAM % "stat -f -c %b /var/lib", disk="ext4")
add("host", "nodes.", PROGRAM.replace("@", "@ disk: ext4,") % "stat -f -c %b /var/lib", disk_size="1g")
FAULTY = IDLE + "schedule: {@ node: ~a%s}\nlook: "
add("host", "schedule.", FAULTY % "" + "touch /tmp/a; "
    "echo $((($(date +%s) - $(stat -c %Y /tmp/a) + 1800) / 3600))", clock=("+1h", "+2h"))
add("host", "schedule.", FAULTY % "" + "/bin/echo a 2>&1 >/tmp/a; true", disk=("normal", "full"))
# The command outlasts its timeout only with the second value.
SLOWED = IDLE + "schedule: {@ node: ~a, %s}, {node: ~a, run: '%s', timeout: 3s}"
add("host", "schedule.", SLOWED % ("clock: +1s", "sleep 0.4"), drift="-90%")
add("host", "schedule.", SLOWED % ("disk: slow", "sync /tmp"), sync_delay=("1ms", "9s"))
add("host", "schedule.", SLOWED % ("disk: slow", "echo 12345678 >/tmp/a"), write_rate=("1mbps", "1bps"))
add("host", "schedule.", SLOWED % ("disk: slow, path: hosts", "cat /etc/hosts"), read_delay=("1ms", "9s"))
WRITING = "/bin/echo a 2>&1 >/tmp/a; true"
add("host", "schedule.", FAULTY % ", disk: write-errors" + WRITING, probability="0.0001%", path="b")
STORED = IDLE + "look: cksum /tmp/a\nschedule: {node: ~a, run: 'seq 99 | tee /tmp/b >/tmp/a'}, {@ %s}"
add("host", "schedule.", STORED % "node: ~a", truncate=("b", "a"), **{"flip-bit": ("b", "a")})
add("host", "schedule.", STORED % "node: ~a, flip-bit: a", offset=(999, 0))
add("host", "schedule.", STORED % "node: ~a, truncate: a", bytes=(1, 2))
add("host", "schedule.", STORED % "power-off: ~a, for: 1ms" + ", {sleep: 2ms}", lose="writes")
add("host", "nodes.", PROGRAM.replace("@", f"@ writable: [{WORK}/open],") % "true"
    + f"\nschedule: {{node: ~a, run: 'echo a >{WORK}/open/~a'}}, {{truncate: open/~a, node: ~a}},"
    f" {{node: ~a, run: 'grep -c \"\" {WORK}/open/~a; wc -c <{WORK}/open/~a'}}", expendable=f"{WORK}/open")
add("host", "schedule.", IDLE + "schedule: {@}", **{"power-off": ("~a", "~b")})
add("host", "schedule.", IDLE + "schedule: {power-off: [~a, ~b]}, {@}", **{"power-on": ("~a", "~b")})
add("host", "schedule.", IDLE + "look: ls /tmp/x\nschedule: {node: ~a, run: touch /tmp/x}, {@ restart: ~a}",
    wipe="true")
add("alone", "schedule.", IDLE + "links: {between: [~a, ~b], a: {ip: 10.1.0.2/24}}\nlook: getent hosts ~b ~a"
    "\nschedule: {@ restart: ~a}", ip="10.1.0.77")
add("host", "schedule.", IDLE + "schedule: {@ settle: 0s}", roll=("~a", "~b"))
add("host", "schedule.", IDLE + "schedule: {@ signal: WINCH, node: ~a}"
    "\nsql: SELECT detail LIKE '%no effect%' FROM action WHERE target GLOB :names", process="absent")
UP = PROGRAM.replace("@", "") % "echo $A >/tmp/x" + "\n"
add("host", "schedule.", UP + "look: cat /tmp/x\nschedule: {@ roll: ~a, settle: 0s}", environment="{A: b}",
    command="'echo c >/tmp/x; echo up; sleep 999'")
add("host", "schedule.", UP + "schedule: {@ node: ~a, run: 'pgrep -f \"^/bin/sh -c echo\" >/dev/null'}",
    isolated="true")
add("containers", "schedule.", "nodes: {name: ~b, expect: any, command: exit}, "
    "{name: ~a, expect: any, image: 'docker-archive:a.tar', ready: {output: .}}"
    "\nschedule: {@ roll: ~a, settle: 0s}", image="'docker-archive:b.tar'")
add("alone", "schedule.", "nodes: {name: n, count: 2, command: sleep 999}, {name: s, kind: switch}"
    "\nduration: 3s\nschedule: {@ roll: n}\nsql: SELECT count(*) FROM fault", settle=("0s", "1h"))
OWN = ("sql: SELECT name, line FROM output JOIN node ON id = node WHERE name GLOB :names ORDER BY 1, 2\n"
       "operations: %s\nschedule: {%s}")
ONCE = "operation: ~o, node: ~a"
add("host", "operations.", OWN % ("{@ name: ~o, node: ~a}", ONCE), run=("echo a", "echo b"))
add("host", "operations.", OWN % ("{@ name: ~o, node: ~a, run: sleep 0.2}", ONCE), timeout="1ms")
add("host", "operations.", OWN % ("{@ name: ~o, node: ~a, run: exit}", ONCE + ", for: 1ms"),
    undo=("echo a", "echo b"))
add("host", "operations.", OWN % ("{node: ~a, run: echo a, @ node: ~a, run: echo b}", ONCE),
    name=("~o}, {name: ~p", "~p}, {name: ~o"))
add("alone", "schedule.", "sql: SELECT count(*) FROM gap\noperations: {name: o, node: n, run: exit 1}"
    "\nduration: 1s\nschedule: {@ operation: o, node: n1}", may_fail="true")
add("alone", "operations.", "sql: SELECT count(*) FROM fault\noperations: {@ name: o, run: exit}"
    "\nduration: 1s\nschedule: {operation: o, node: {random: n, count: 2}}", node=("n", "n1"))
add("host", "schedule.", OWN % ("{name: ~o, node: ~a, run: echo a}, {name: ~p, node: ~a, run: echo b}",
                                "@ node: ~a"), operation=("~o", "~p"))
TRAPS = 'for s in HUP INT; do trap "echo $s >/tmp/x; sleep 999" $s; done'
add("host", "schedule.", PROGRAM.replace("@", "") % TRAPS
    + "\nschedule: {@ node: ~a}, {node: ~a, run: grep . /tmp/x, within: 60s}", signal=("HUP", "INT"))
CONNECTED = ("nodes: {name: ~a}, {name: ~b}, {name: ~c}\nlook: ss -Htn state established | wc -l\nschedule: "
             "{node: ~a, run: ./tcp-peer.py serve, background: true, ready: {output: listening}}, "
             "{node: ~b, run: './tcp-peer.py hold ~a:7000', background: true, ready: {output: connected}}, ")
add("host", "schedule.", CONNECTED + "{@}", **{"reset-connections": ("~c", "~a")})
add("host", "schedule.", CONNECTED + "{@ reset-connections: ~a}", peer=("~c", "~b"), port=(9, 7000))
add("ethernet", "schedule.", "schedule: {node: ~a, run: ping -c 1 -w 60 10.#.0.2}, {@}\n"
    "look: ip -4 neigh | wc -l", **{"flush-arp": ("~b", "~a")})
# Actions are executed in the order of their times, however late they are.
ORDER = IDLE + "schedule: {at: 50ms, pause: ~b, for: 1ms}, "
add("host", "schedule.", ORDER + "{@ kill: ~a}", at=("10ms", "90ms"))
add("host", "schedule.", ORDER + "{at: 0s, pause: ~a}, {@}, {resume: ~a}", sleep=("10ms", "90ms"))
add("host", "schedule.", ORDER + "{@ at: 0s, pause: ~a}", **{"for": ("10ms", "90ms")})
add("host", "schedule.", ORDER + "{@ at: 0s, pause: ~a, for: 1ms, repeat: 2}", every=("10ms", "90ms"))
add("host", "schedule.", ORDER + "{@ at: 0s, pause: ~a, for: 1ms, every: 9ms}", repeat=(2, 3))
CHURN = IDLE + "schedule: {@ at: 0s, every: 20ms, %s}"
add("host", "schedule.", CHURN % "seed: 1, until: 200ms", churn=("~a", "~b"))
add("host", "schedule.", CHURN % "churn: ~a, seed: 1, until: 200ms", down_for="50ms")
add("host", "schedule.", CHURN % "churn: ~a, seed: 1, down_for: 50ms", until=("100ms", "300ms"))
add("host", "schedule.", CHURN % "churn: [~a, ~b], down_for: 50ms, until: 200ms", seed=(1, 2))
# The state of ~a is y only after a later command.
SELECTOR = ("nodes: {name: ~a, state: {output: (x|y)}, "
            "command: 'echo x; until [ -e /tmp/go ]; do sleep 0.1; done; echo y; sleep 999'}, {name: ~b}\n"
            "schedule: {at: 0s, node: {@ %s}, run: hostname}, "
            "{at: 500ms, node: ~a, run: touch /tmp/go}")
CHOSEN = "nodes: {name: ~a, count: 3}, {name: ~b, count: 3}\nschedule: {node: {@ %s}, run: hostname}"
add("host", "selector.", CHOSEN % "", **dict.fromkeys(("random", "minority", "majority"), ("~a", "~b")))
add("host", "selector.", CHOSEN % "random: ~a", count=2)
add("alone", "selector.", "regions: [paris, london]\nlinks: \n" + CHOSEN % "random: ~a", scope="region")
add("host", "selector.", SELECTOR % "random: ~a", state="z")
add("host", "selector.", SELECTOR % "random: ~a, state: y", within="60s")
# Only ~a has events, and it has them again and again.
TRIGGER = ("nodes: {name: ~b, command: sleep 999}, {name: ~a, state: {output: (x|y)}, "
           "command: 'while sleep 0.2; do echo x; echo y; echo >/tmp/x; sync /tmp/x; done'}\n"
           "sql: SELECT DISTINCT what, name FROM action JOIN node ON name = target WHERE name GLOB :names\n"
           "schedule: {at: 0s, %s}")
WHEN = TRIGGER % "when: {@ %s}, flush-arp: ~b"
add("polled", "schedule.", TRIGGER % "@ flush-arp: ~b", when="{output: z, within: 1ms}")
add("polled", "schedule.when.", WHEN % "node: ~a, within: 3s",
    **dict.fromkeys(("output", "state", "write", "sync"), ("z", "x")))
add("polled", "schedule.when.", WHEN % "output: x, within: 3s", node=("~b", "~a"))
add("polled", "schedule.when.", WHEN % "output: x, node: ~a, within: 3s", count=1000)
add("polled", "schedule.when.", WHEN % "output: x, node: ~a, count: 3", within=("1ms", "60s"))
add("polled", "selector.", TRIGGER % "when: {output: x, node: ~a}, flush-arp: {@}",
    triggered=("false, random: ~b", "true"))
add("clients", "schedule.when.",
    "clients: {name: ~x, node: ~a, target: ~b, tcp: {port: 80}}, "
    "{name: ~y, node: ~a, target: ~b, tcp: {port: 9}}\n"
    "sql: SELECT what FROM action WHERE target GLOB :names\nschedule: {at: 0s, when: {@}, flush-arp: ~b}",
    acknowledged=("~y", "~x"))
add("host", "schedule.", "schedule: {@ node: ~a}", run=("echo a", "echo b"))
add("host", "schedule.", "schedule: {@ run: hostname}", node=("~a", "~b"))
RUN = "schedule: {%s at: 0s, node: ~a, run: '%s'}"
add("host", "schedule.", RUN % ("@", "exit"), expect="fail")
add("host", "schedule.expect.", RUN % ("expect: {@},", "echo a"), output=("a", "b"))
add("host", "schedule.", RUN % ("@", "sleep 1"), timeout="1ms")
add("host", "schedule.", RUN % ("@", "test -e /tmp/1 || ! touch /tmp/1"), within="60s")
add("host", "schedule.", RUN % ("@ timeout: 2s,", "sleep 999"), background="true")
# A command that exits before it is ready fails at once, so these cases need no short timeout.
READY = RUN % ("background: true, ready: {@ %s},", "%s")
LISTENER = ("\nnodes: {name: ~b}, "
            "{name: ~a, ready: {port: 9}, command: gossipnet app listen udp port=9 >/dev/null}")
add("host", "schedule.ready.", READY % ("", "echo a") + LISTENER, output=("a", "c"), port=(9, 10))
add("host", "schedule.ready.", READY % ("output: b", "sleep 1; echo b; sleep 999"), timeout="1ms")
add("alone", "", "folder: @\nschedule: {node: n1, run: pwd}", folder="/")

CHECK = ("nodes: {name: ~a}, {name: ~b}, {name: ~c}, {name: ~d}, {name: ~s, kind: switch}\n"
         "links: {between: [~a, ~s], a: {ip: 10.#.0.1/24}}, {between: [~b, ~s], a: {ip: 10.#.0.2/24}}, "
         "{between: [~c, ~d], a: {ip: 10.#.1.1/24}, b: {ip: 10.#.1.2/24}}\nlook: exit\n"
         "sql: SELECT passed, points, hint, title = 'x' FROM grade\nchecks: {@ %s}")
add("alone", "checks.", CHECK % "node: ~a", has_address=("10.#.0.1", "10.#.0.2"),
    **dict.fromkeys(("reaches", "does_not_reach", "same_network", "same_vlan"),
                    ("~b", "~c")))
add("alone", "checks.", CHECK % "node: ~a" + "\n+nodes: {name: ~e}\n"
    "+links: {between: [~e, ~s], a: {ip: 10.#.2.1/24}, b: {vlan: 2}}", different_vlan=("~b", "~e"))
add("alone", "checks.", CHECK % "same_network: ~b", node=("~a", "~c"))
add("alone", "checks.", CHECK % "node: ~a, reaches: ~b", path=("[~s]", "[~c]"), address="10.#.1.0/24",
    points=2,
    title="x")
add("alone", "checks.", CHECK % "node: ~a, same_network: ~c", hint="x")
add("alone", "checks.", "nodes: {name: ~a}, {name: ~b}\nlinks: {between: [~a, ~b], delay: 1s}\nlook: exit\n"
    "sql: SELECT passed FROM grade\nchecks: {@ node: ~a, reaches: ~b}", timeout=("1s", "30s"))
# The state "one" always agrees, and "two" never does. One request of "flaky" is slow, and another fails.
BOUND = ("nodes: {name: ~a}, {name: ~b, count: 2, command: sleep 999}, {name: ~c, count: 2, "
         "command: echo $NAME; sleep 999, ready: {output: .}, "
         "state: [{name: one, output: ., as: up}, {name: two, output: .+}]}\n"
         "links: {between: [~a, ~b]}, {between: [~a, ~c]}\nduration: 1500ms\nschedule: {at: 1s, pause: ~b1}\n"
         "sql: SELECT passed FROM grade\nclients: {name: good, node: ~a, command: sleep 0.01, timeout: 9s}, "
         "{name: flaky, node: ~a, command: 'mkdir /tmp/1 && exec sleep 1.5; ! mkdir /tmp/2 # $VALUE', "
         "timeout: 9s, stall: 1ms, verify: {command: echo none, expect: .}}\nchecks: {@ %s}")
add("alone", "checks.", BOUND % "", max_outage=("0s", "10m"), max_downtime=("0s", "10m"),
    max_error_rate=("0%", "100%"), max_latency=("0s", "10m"), max_lost_writes=(0, 99))
add("alone", "checks.", BOUND.replace("duration: 1500ms", "duration: 2s") % "",
    eventually=("agreed", "served"))
add("alone", "checks.", BOUND % "max_error_rate: 0%", client="good")
add("alone", "checks.", BOUND % "max_latency: 1s", percentile=50)
add("alone", "checks.", BOUND % "agree_within: 10m", state=("two", "one"))
add("alone", "checks.", "nodes: {name: ~a}, {name: ~b, count: 2, command: 'trap \"echo new\" HUP; echo old; "
    "while :; do sleep 0.01; done', ready: {output: .}, state: {output: .+}}\nlinks: {between: [~a, ~b]}\n"
    "duration: 2s\nschedule: {at: 100ms, signal: HUP, node: ~b}\nsql: SELECT passed FROM grade\n"
    "checks: {@ points: 1}", agree_within=("0s", "10m"))
add("alone", "checks.", "nodes: {name: ~a, command: 'echo leader; sleep 2; echo follower; sleep 999', "
    "ready: {output: .}, state: {output: .+}}, {name: ~b, command: 'echo follower; sleep 999', "
    "ready: {output: .}, state: {output: .+}}\nlinks: {between: [~a, ~b]}\nduration: 3s\n"
    "sql: SELECT passed FROM grade\nchecks: {@ points: 1}", max_needless_elections=(0, 1))
add("alone", "checks.", "nodes: {name: ~a, command: 'echo leader; sleep 2; echo follower; sleep 999', "
    "ready: {output: .}, state: {output: .+}}, {name: ~b, command: 'echo leader; sleep 999', "
    "ready: {output: .}, state: {output: .+}}\nlinks: {between: [~a, ~b]}\nduration: 3s\n"
    "sql: SELECT passed FROM grade\nchecks: {@ points: 1}", max_split_brain=("0s", "10m"))
# Every read returns the first value that was written.
HISTORY = ("nodes: {name: ~a}, {name: ~b}\nlinks: {between: [~a, ~b]}\nduration: 2s\n"
           "sql: SELECT outcome FROM grade\nclients: {name: ~k, node: ~a, target: [~a, ~b], rate: 20, "
           "timeout: 60s, model: register, keys: 1, final: {timeout: 1ms}, "
           "read: {command: 'head -n 1 /tmp/f || : $TARGET', expect: ^}, "
           "write: {command: 'echo $VALUE >>/tmp/f # $TARGET'}}\nchecks: ")
add("alone", "checks.", HISTORY + "@ {max_outage: 10m}", linearizable="true", read_your_writes="true",
    monotonic_reads="true", converged="true")
add("alone", "checks.", HISTORY + "{@ points: 1}", max_staleness=("0s", "10m"), max_anomalies=(0, 999))
add("alone", "checks.", HISTORY + "{@ max_anomalies: 0}", kind="invented")

# ---- clients ----
REQUESTS = ("sql: SELECT name, node & 1, kind, stall_ns, t_ns, target & 1, outcome, lost FROM client "
            "LEFT JOIN request ON id = request.client LEFT JOIN durability ON id = durability.client "
            "WHERE name GLOB :names ORDER BY t_ns\nclients: ")
CLIENT = REQUESTS + "{%s name: ~k, node: ~a, target: ~b, every: 1s, timeout: 60s}"
GET = "http: 'http://~b/all'"
add("clients", "clients.", REQUESTS + "{@ node: ~a, every: 1s, timeout: 60s, %s}" % GET, name=("~k", "~l"))
add("clients", "clients.", REQUESTS + "{@ name: ~k, every: 1s, timeout: 60s, %s}" % GET, node=("~a", "~b"))
add("clients", "clients.", REQUESTS + "{@ name: ~k, node: ~a, every: 1s, timeout: 60s, tcp: {port: 80}}",
    target=("~a", "~b"))
TARGET = REQUESTS + "{name: ~k, node: ~a, every: 1s, timeout: 60s, tcp: {port: 80}, target: {@}}"
add("clients", "clients.target.", TARGET, among=("~a", "~b"), nearest=("~b", "[~b, ~a]"))
add("clients", "clients.target.", "nodes: {name: ~a, command: echo x; sleep 999, state: {output: (x)}, "
    "ready: {output: x}}, {name: ~b, command: echo y; sleep 999, state: {output: (y)}, ready: {output: y}}\n"
    + TARGET.replace("@", "@ among: [~a, ~b]"), state=("x", "y"))
add("clients", "clients.", REQUESTS + "{@ name: ~k, node: ~a, timeout: 60s, %s}" % GET, rate=(1, 2),
    every=("1s", "500ms"), start="800ms", until="200ms", stall="1s", expect="other")
add("clients", "clients.", REQUESTS + "{@ name: ~k, node: ~a, every: 1s, command: sleep 1}",
    timeout=("60s", "1ms"))
LOAD = (REQUESTS + "{name: ~k, node: ~a, every: 500ms, timeout: 60s, command: test $PADDING = AAAA}, "
        "{name: ~l, node: ~a, every: 1s, timeout: 60s, command: exit}\nschedule: {@ at: 0s, %s}")
add("clients", "schedule.", LOAD % "client: ~k", load=("100%", "50%"))
add("clients", "schedule.", LOAD % "load: 0%", client=("~k", "~l"))
add("clients", "schedule.", LOAD % "client: ~k, load: 100%", value_size="1k")
add("clients", "clients.", CLIENT % "@", command=("exit 0", "exit 1"))
add("clients", "clients.", CLIENT % "@", driver=("sh driver ok", "sh driver fail"))
add("clients", "clients.verify.", CLIENT % "driver: sh driver ok, verify: {@ timeout: 2s},",
    driver=("all", "each"))
add("clients", "clients.", REQUESTS + "{@ name: ~k, node: ~b, every: 1s}", api=("command: exit", "true"))
# If the exchange succeeds, its constant reply is that of an empty store. Otherwise the losses are unknown.
VERIFY = CLIENT % "http: 'http://~b/put/$VALUE', verify: {%s},"
for prefix, template, end in (("clients.", CLIENT % "%s,", ""),
                              ("clients.verify.", VERIFY % "timeout: 2s, %s", "end: '\\n',")):
    HTTP = template % "http: {@ %s}, expect: '%s'"
    add("clients", prefix + "http.", HTTP % ("", "."), url=("'http://~b/all'", "'http://~b/other'"))
    add("clients", prefix + "http.", HTTP % ("url: 'http://~b/request'", "^GET"), method="PUT", body="x",
        status=201)
    add("clients", prefix + "http.", HTTP % ("url: 'http://~b/request'", "A: b"), headers="{A: b}")
    for kind, more in ("tcp", end), ("udp", ""):
        SOCKET = template % (kind + ": {@ " + more + " %s}, expect: ^a")
        add("clients", f"{prefix}{kind}.", SOCKET % 'port: 80, send: "echo a\\n"',
            host=("$TARGET", "'127.0.0.$INDEX'"))
        add("clients", f"{prefix}{kind}.", SOCKET % 'send: "echo a\\n"', port=(80, 81))
        add("clients", f"{prefix}{kind}.", SOCKET % "port: 80", send=(r'"echo a\\n"', r'"echo b\\n"'))
    add("clients", prefix + "tcp.", template % 'tcp: {@ port: 80, send: "echo a\\n"}, expect: ^a',
        end=("a", "resp"))
add("clients", "clients.verify.", VERIFY % "@ timeout: 2s, expect: a", command=("echo a", "echo b"))
add("clients", "clients.verify.", VERIFY % "@ timeout: 2s, http: 'http://~b/get/$VALUE'", expect="other",
    found="other")
add("clients", "clients.verify.", VERIFY % "@ command: sleep 0.1; echo a, expect: a", timeout=("60s", "1ms"))
add("clients", "clients.", "sql: SELECT DISTINCT target & 1 FROM request JOIN client ON id = client "
    "WHERE name GLOB :names AND t_ns < 6e8\nclients: {@ name: ~k, node: [~a, ~b], target: [~a, ~b], "
    "every: 1s, timeout: 60s, tcp: {port: 80}}", spread="true")
add("clients", "clients.", "sql: SELECT DISTINCT stage FROM audit JOIN client ON id = client "
    "WHERE name GLOB :names AND stage = 'before'\nclients: {@ name: ~k, node: ~a, command: 'true'}",
    audit=("false", "true"))

# ---- workloads ----
# The client's number enters its values and its random draws, so the queries depend on neither.
OPERATIONS = ("sql: SELECT DISTINCT %s FROM client JOIN operation ON id = client WHERE name GLOB :names "
              "ORDER BY 1\nclients: {name: ~k, node: ~a, target: ~b, rate: 60, timeout: 60s, %s}")
OUTCOMES = "function || outcome || iif(value GLOB 'gn*' OR value IS NULL, '', value)"
ECHO = "http: 'http://$TARGET/echo/$KEY$VALUE'"
READ = "read: {http: 'http://$TARGET/echo/$KEY', value: {pattern: ^key}, weight: 20}"
WRITE = "write: {%s, weight: 20}" % ECHO
CAS, ADD = "http: 'http://$TARGET/echo/$KEY$VALUE$OLD'", "add: {%s}" % ECHO
WITH_OLD = "keys: 1, read: {command: echo gn0001x000000000 | tee /tmp/read, expect: .}, " + WRITE
AFTER_READ = "t_ns > (SELECT min(until_ns) FROM operation WHERE client = id AND function = 'read')"
REGISTER, SET = "history: ~k, model: register, ", "history: ~k, model: set, final: {timeout: 1ms}, "
add("clients", "clients.", OPERATIONS % ("model", "@ history: ~k, final: {timeout: 1ms}, " + READ),
    model=("register, " + WRITE, "set, " + ADD))
add("clients", "clients.", OPERATIONS % ("history GLOB '*l'", f"@ model: register, {READ}, {WRITE}"),
    history=("~k", "~l"))
# This driver aborts each transaction, with its level as the error.
ABORTS = (r"""driver: [sed, -uE, '/"ping"/s/,.*/,"type":"ok"}/; """
          r"""s/,"op":"txn".*"isolation":("[^"]*").*/,"type":"abort","error":\1}/']""")
LEVEL = ("sql: SELECT DISTINCT detail FROM client JOIN request ON id = client WHERE name GLOB :names\n"
         "clients: {@ name: ~k, node: ~a, rate: 8, timeout: 60s, history: ~k, final: {timeout: 1ms}, %s}")
add("clients", "clients.", LEVEL % ABORTS, isolation=("read-committed", "serializable"))
add("alone", "checks.", "sql: SELECT title FROM grade\nclients: {name: ~k, node: ~a, rate: 8, audit: false, "
    "final: {timeout: 1ms}, isolation: serializable, %s}\nchecks: {@ points: 1}" % ABORTS,
    isolation=("read-committed", "serializable"))
add("clients", "clients.", OPERATIONS % ("key", f"@ {REGISTER}{READ}, {WRITE}"), keys=(1, 2))
FINAL = OPERATIONS % ("max(final) > 9, count(DISTINCT target)", f"{REGISTER}{READ}, {WRITE}, final: {{@ %s}}")
add("clients", "clients.final.", FINAL % "timeout: 1ms", replicas="[~a, ~b]")
add("clients", "clients.final.", FINAL.replace("> 9", "> 2") % "replicas: ~a", timeout=("1ms", "1s"))
for name, others, request in (("read", REGISTER + WRITE, "http: 'http://$TARGET/echo/$KEY'"),
                              ("write", REGISTER + READ, ECHO), ("add", SET + READ, ECHO),
                              ("cas", REGISTER + WITH_OLD, CAS)):
    own = {"read": "value: {pattern: ^key}", "cas": "rejected: other"}.get(name, "")
    template = f"{others}, {name}: {{@ {request}, {own}}}"
    frequent = template.replace("@", "@ weight: 40,")
    batch, period = ("cas", AFTER_READ) if name == "cas" else ("clients", "t_ns > 7e8")
    add(batch, f"clients.{name}.", OPERATIONS % (OUTCOMES, frequent), expect="nothing",
        **({} if name == "read" else {"failed": "^key"}))
    share = f"avg(function = '{name}') FILTER (WHERE NOT final AND {period}) > 0.5"
    add(batch, f"clients.{name}.", OPERATIONS % (share, template), weight=(1, 1000000))
add("cas", "clients.cas.",
    OPERATIONS % (OUTCOMES, f"{REGISTER}{WITH_OLD}, cas: {{@ {CAS}, weight: 40}}"),
    rejected=("other", "^key"))
VALUE = OPERATIONS % (OUTCOMES, f"{REGISTER}keys: 1, {WRITE}, "
                      "read: {http: 'http://$TARGET/echo/[1234,5678]', weight: 20, value: {@ %s}}")
add("clients", "clients.read.value.", VALUE % "", json=("/0", "/1"), pattern=("1.", "5."))
add("clients", "clients.read.value.", VALUE % "json: /0", decode="base64")

# ---- shaping ----
# The kernel does not report its delay table. With ./early, a packet leaves at once instead of after 6 s.
SENT = ("\nlook: bash -c 'echo >/dev/udp/%s/9'; sleep 0.2; "
        "tc -s qdisc show dev eth0 | grep -o 'backlog [0-9]*'")
SHAPING = [row for row in simulated.SHAPING if row[0] != "distribution" and row not in simulated.BEYOND_NETEM]
SHAPING += [("distribution", "@ delay: 8s, jitter: 2s", None, "./early")]
SHAPED = {"links": "links: {between: [~a, ~b], %s}", "schedule": "schedule: {set: [~a, ~b], %s}",
          "generate": "nodes: \nlinks: \ngenerate: {name: ~a, graph: line, nodes: 2, %s}"}
for name, template in list(SHAPED.items()):
    add("netem", name + ".", template % "@ loss: 1%", profile="./slow.yaml")
    if name != "generate":
        SHAPED[name + ".a_to_b"] = template % "a_to_b: {%s}"
        SHAPED[name + ".b_to_a"] = template.replace("~a, ~b", "~b, ~a") % "b_to_a: {%s}"
# These keys need a registry or Docker; image-sources.py tests them.
UNTRIED = {"nodes.container.pull", "nodes.container.platform"}
UNTRIED |= {"nodes.build." + key for key in ("context", "dockerfile", "args", "target")}
# An operation's request has the keys and the code of a plain client's request.
UNTRIED |= {f"clients.{name}{c[1][len('clients.verify'):]}" for name in ("read", "write", "cas", "add")
            for c in CASES if re.match(r"clients.verify.(http|tcp|udp|command|sql)", c[1])}
# These keys need a server; postgres.sh tests them.
UNTRIED |= {f"clients.{name}sql" for name in ("", "verify.", "read.", "write.", "cas.", "add.")}
UNTRIED |= {"clients.postgres." + key for key in ("host", "port", "user", "database", "password", "connect",
                                                  "connections", "setup", "setup_timeout")}
UNTRIED.add("compose")  # compose-clusters.sh runs a topology with this key
UNTRIED |= {"observe"}  # behavior.sh tests it
UNTRIED.add("schedule.preempt")  # tests/virtual/search.sh tests it
UNTRIED |= {"start_date", "real_time_limit"}  # waits.sh and hangs.sh in tests/virtual test them
for name, template in SHAPED.items():
    for key, text, before, after in SHAPING:
        values = {key: (before, after)}
        if key == "distribution":
            peer = "~a$((3 - INDEX))" if name == "generate" else "~b"
            add("netem", name + ".", template % text + SENT % peer, **values)
        elif ALL or name == "links" or key == "delay":
            add("shaping", name + ".", template.replace("line,", "line, kind: switch,") % text, **values)
        else:
            UNTRIED.add(f"{name}.{key}")
# netem lacks these keys. The burst takes 0.5 s at 1 Mbit/s; the observation is whether all of it has passed.
BURST = """
look: bash -c 'for i in $(seq 45); do printf %1400s >/dev/udp/~b/9; done; sleep 0.8'
sql: SELECT sum(value) > 0 FROM link_stat JOIN link ON link = link.id JOIN node ON node.id = src \
WHERE name GLOB :names AND key IN ('dropped', 'queued')"""
for name, template in SHAPED.items():
    for key, text, values in (
            ("trace", "@ delay: 1ms", "slow.trace"), ("queue.kind", "queue: {@}", ("tail-drop", "codel")),
            ("queue.target", "queue: {@ kind: codel, interval: 300ms}", "290ms"),
            ("queue.interval", "queue: {@ kind: codel}", "10s")):
        if name == "links" or ALL and name != "generate":
            rate = "" if key == "trace" else ", rate: 1mbit"
            add("user", name + ".", template % (text + rate) + BURST, **{key: values})
        else:
            UNTRIED.add(f"{name}.{key}")
add("netem", "schedule.", THREE.replace(LINKS, "tc qdisc | grep -c netem")
    + "{between: [~a, ~b]}, {between: [~b, ~c]}\n"
    "schedule: {@ delay: 1ms}", set=("[~a, ~b]", "[~b, ~c]"))
add("alone", "nodes.", "nodes: {name: ~g, count: 2}, {@ name: ~a, kind: switch}\n"
    "links: {between: [~g, ~a], rate: 1mbit}\nlook: tc qdisc | grep -c 'dev p.*rate 1M'", shared="true")

# ---- Ethernet ----
STATE = ("ip -d addr show %s | sed -E 's/^[0-9]+: |@[a-z0-9]+|link-netns.*|brd.*|inet6 fe80.*|state [A-Z]*|"
         "02:[0-9a-f:]+|<.*>//g'")
BEHIND = ("exit\n+nodes: {name: ~c}\n+links: {between: [~a, ~c], a: {ip: 10.#.6.1/24}, "
          "b: {ip: 10.#.6.2/24}}\n"
          "schedule: {node: %s, run: gossipnet app listen tcp port=9 >/tmp/log, background: true, "
          "ready: {port: 9}}\n"
          "then: {node: %s, run: bash -c 'echo >/dev/tcp/%s/9'}")
INBOUND = BEHIND % ("~c", "~b", "10.#.5.1")
OUTBOUND = BEHIND % ("~b", "~c",
                     "10.#.5.2") + ", {node: ~b, run: 'grep -o \"from [0-9.]*\" /tmp/log', within: 30s}"
NAT = (BEHIND[:BEHIND.index("schedule:")]
       + "schedule: {node: ~b, run: ./nat, background: true, ready: {port: 2222}}\n"
       "then: {node: ~c, run: ./nat 10.#.5.2 %s}")


def add_interface_keys(prefix, template, device):
    """In @template, %s stands for the keys of the interface @device of ~a, whose neighbor is ~b."""
    def with_keys(text):
        return template % (text + " ip: 10.#.5.1/24") + "\nlook: "
    add("ethernet", prefix, template % "@" + "\nlook: " + STATE % device, ip=("10.#.5.1/24", "10.#.5.3/24"))
    add("ethernet", prefix, with_keys("@") + STATE % device, mac="'06:00:00:00:0#:01'", mtu=1280)
    add("services", prefix, with_keys("@") + OUTBOUND, masquerade="true")
    add("services", prefix + "masquerade.", with_keys("masquerade: {@},") + NAT % "",
        mapping="address-and-port-dependent", filtering="address-dependent", hairpin="false")
    add("services", prefix + "masquerade.", with_keys("masquerade: {@},") + NAT % "idle", timeout="1s")
    add("ethernet", prefix, with_keys("@") + f"cat /proc/sys/net/ipv4/conf/{device}/proxy_arp",
        proxy_arp="true")
    add("services", prefix + "forward.", with_keys("forward: {@ to: 10.#.6.2},") + INBOUND, port=(9, 10))
    add("services", prefix + "forward.", with_keys("forward: {@ port: 9},") + INBOUND,
        to=("10.#.6.2", "'10.#.6.2:10'"))
    for key, other, values in (("first", "last: 10.#.5.30", ("10.#.5.20", "10.#.5.10")),
                               ("last", "first: 10.#.5.20", ("10.#.5.30", "10.#.5.90")),
                               ("gateway", "", "none"), ("dns", "", "10.#.5.1"), ("lease", "", "5m")):
        text = with_keys("dhcp: {@ %s}," % (other or "first: 10.#.5.20, last: 10.#.5.30")) + "exit"
        add("services", prefix + "dhcp.", text + "\nthen: {node: ~b, run: ./discover 10.#.5.1 10.#.5.60}",
            **{key: values})


SWITCHED = "nodes: {name: ~b}, {%s name: ~a, kind: switch}\nlinks: {between: [%s], %s: {%s}}\nlook: "
for end, other, ends in ("a", "b", "~a, ~b"), ("b", "a", "~b, ~a"):
    port = "links: {between: [%s], %s: {%%s}, %s: {ip: 10.#.5.2/24}}" % (ends, end, other)
    add_interface_keys(f"links.{end}.", port, "eth0")
    add("ethernet", f"links.{end}.", port % "@ ip: 10.#.5.1/24" + "\nlook: ip link | grep -c wan", name="wan")
    add("alone", f"links.{end}.", SWITCHED % ("", ends, end, "@") + "bridge vlan", vlan=5, trunk="[5, 6]")
INTERFACE = "nodes: {name: ~a, interfaces: {%s}}, {name: ~b}\nlook: " + STATE % "v"
VXLAN = "name: v, tunnel: vxlan, vni: 5, remote: 10.#.0."
add_interface_keys("nodes.interfaces.",
                   "nodes: {name: ~a, forwards: true, interfaces: {" + VXLAN + "2, %s}}, "
                   "{name: ~b, interfaces: {" + VXLAN + "1, ip: 10.#.5.2/24}}", "v")
TWO_PORTS = "\n" + ADDRESSED + ", {between: [~a, ~b], a: {ip: none}, b: {ip: none}}" * 2
for text, keys in (
    ("parent: eth0, vlan: 5", dict(name=("v", "w"))), ("name: v, parent: eth0", dict(vlan=(5, 6))),
    ("name: v, local: 10.#.0.1, remote: 10.#.0.2", dict(tunnel=("ipip", "gre"))),
    ("name: v, tunnel: vxlan, vni: 1, remote: 10.#.0.2", dict(local="10.#.0.1")),
    ("name: v, tunnel: gre, local: 10.#.0.1", dict(remote=("10.#.0.2", "10.#.0.3"))),
    ("name: v, tunnel: vxlan, remote: 10.#.0.2", dict(vni=(1, 2))),
):
    add("vlan", "nodes.interfaces.", INTERFACE % f"@ ip: none, {text}", **keys)
UPPER = TWO_PORTS + "\nlook: ip -o link | grep -o 'v@eth.\\|eth.@\\|master v'"
add("vlan", "nodes.interfaces.", INTERFACE % "@ ip: none, name: v, vlan: 5" + UPPER, parent=("eth0", "eth1"))
add("ethernet", "nodes.interfaces.", INTERFACE % "@ ip: none, name: v" + UPPER, bridge=("eth1", "eth2"))
ROUTES = "ip route | grep -v '^10\\..*via'"
add("ethernet", "nodes.", NODE.replace("~b", "~b, forwards: true") + ROUTES
    + "\n+links: {between: [~a, ~b], a: {ip: 10.#.1.1/24}, b: {ip: 10.#.1.2/24}}",
    gateway=("10.#.0.2", "10.#.1.2"))
ROUTE = NODE.replace("@", "routes: {@ %s},") + ROUTES
add("ethernet", "nodes.routes.", ROUTE % "via: 10.#.0.2", to=("192.0.2.0/24", "192.0.2.0/25"))
add("ethernet", "nodes.routes.", ROUTE % "to: 192.0.2.0/24, interface: eth0", via="10.#.0.2")
add("ethernet", "nodes.routes.", ROUTE % "to: 192.0.2.0/24" + TWO_PORTS, interface=("eth0", "eth1"))
add("ethernet", "nodes.routes.", ROUTE % "to: 192.0.2.0/24, via: 10.#.0.2", metric=5, src="10.#.0.1",
    **{"from": "10.#.0.1"})
add("ethernet", "nodes.", NODE + "ip rule\n+links: {between: [~a, ~b], a: {ip: 10.#.1.1/24}}",
    multihomed="true")
add("ethernet", "nodes.", NODE + "cat /proc/sys/net/ipv4/ip_forward /etc/resolv.conf; "
    "ip neighbor show nud permanent; "
    "grep -c ':0035 ' /proc/net/udp", forwards="true", nameserver="10.#.0.2", dns="true",
    arp="{10.#.0.9: '06:00:00:00:00:09'}")
add("services", "nodes.", NODE + "timeout 5 bash -c 'echo >/dev/tcp/10.#.0.2/9'\n"
    "nodes: {name: ~a}, {@ name: ~b}", drop=9)
BRIDGE = "ip -d link show type bridge | grep -oE '(stp_state|priority) [0-9]+'"
add("alone", "nodes.", SWITCHED % ("@", "~a, ~b", "b", "ip: 10.#.0.2/24") + BRIDGE, stp="true")
add("alone", "nodes.", SWITCHED % ("@ stp: true,", "~a, ~b", "b", "ip: 10.#.0.2/24") + BRIDGE, priority=4096)
ROUTED = ("nodes: {name: ~a}, {name: ~b}, {name: ~r, kind: router}\n"
          "links: {between: [~a, ~r]}, {between: [~b, ~r]}\nlook: ip route; ip neighbor show nud permanent\n")
add("alone", "", ROUTED + "routing: @", routing=("static", "manual"))
add("alone", "", "lan: @\nschedule: {node: n1, run: ping -c 1 n2}\ncapture: {filter: arp}\n"
    "sql: SELECT count(*) > 0 FROM packet", lan=("direct", "ethernet"))
add("alone", "", "lan: ethernet\ntuned: @\nschedule: {node: n1, run: grep -r . /proc/sys/net/ipv4/icmp_*}",
    tuned="false")
add("alone", "", PAIR + "\n" + ADDRESSED + "\n" + NODE.replace("@", "gateway: 192.0.2.1,")
    + "exit\nstrict: @",
    strict="false")
add("alone", "", ROUTED + "links: {between: [~a, ~b], delay: 9ms}, {between: [~a, ~r]}, {between: [~b, ~r]}\n"
    "look: ip route get $(getent hosts ~b | cut -d' ' -f1) | grep -o 'dev eth.'\nroutes: @", routes="delay")

# ---- whole runs: readiness, events, gossip and capture ----
ALONE = PAIR + "\nlook: exit\nnodes: {name: ~b}, {%s name: ~a, command: '%s'}"
LISTENS = "echo a; exec gossipnet app listen udp port=9"
add("alone", "nodes.ready.", ALONE % ("ready: {@ timeout: 3s},", LISTENS) + "\nsql: SELECT 1",
    output=("a", "never"),
    port=(9, 10), command=("exit 0", "exit 1"))
add("alone", "nodes.ready.", ALONE % ("ready: {@ output: a},", "sleep 1; echo a; sleep 999"), timeout="1ms")
add("alone", "nodes.", ALONE % ("@", "sleep 999") + "\nduration: 1s", expect="exit 0")
add("alone", "nodes.", ALONE % ("@", "./maelstrom"), speaks="maelstrom")
INFORMED = ("duration: 1s\nsql: SELECT DISTINCT node FROM arrival\n"
            "nodes: {name: s, kind: switch}, {name: n, count: 2, "
            "informed: {%s}, command: '%s'}\nevents: {%s at: 0s, from: n1}")
TELLS = "sleep 0.3; echo got event-1; echo got event-1 >/tmp/a; sleep 999"
add("alone", "nodes.informed.", INFORMED % ("@", TELLS, "command: exit,"),
    output=("got $EVENT", "has $EVENT"))
add("alone", "nodes.informed.", INFORMED % ("@ output: got $EVENT", TELLS, "command: exit,"), file="/tmp/b")
add("alone", "nodes.informed.",
    INFORMED % ("@", "sleep 0.3; ./tell arrived >/tmp/a; sleep 999", "command: exit,"),
    socket=("output: $EVENT", "true"))
add("alone", "events.", INFORMED % ("output: got $EVENT", "touch /tmp/a; tail -f /tmp/a", "@")
    + "\nsql: SELECT line FROM output", command=("echo a >>/tmp/a", "echo b >>/tmp/a"))
add("alone", "events.", INFORMED % ("output: got $EVENT", TELLS, "@")
    + "\nsql: SELECT count(*) FROM publication", scripted=("false, command: exit", "true"))
FLOOD = "until: informed\nduration: 30s\ngossip: {protocol: flood}\n"
EVENTS = (FLOOD + "sql: SELECT event, arrival.node, label FROM arrival, event ON id = event AND NOT hop\n"
          "events: ")
add("alone", "events.", EVENTS + "{@ at: 0s}", label="x", **{"from": "n2"})
add("alone", "events.", EVENTS + "{@ at: 0s, every: 10ms}", repeat=(2, 3))
LAST = FLOOD + "sql: SELECT max(t_ns) > 2e9 FROM arrival\nevents: "
add("alone", "events.", LAST + "{@}", at=("0s", "2s"))
add("alone", "events.", LAST + "{@ at: 0s, repeat: 2}", every=("10ms", "2s"))
add("alone", "events.", FLOOD + "capture: true\nsql: SELECT max(size) FROM packet\nevents: {@ at: 0s}",
    size=900)
SHORT = "duration: 1s\nevents: {at: 0s}\n"
CALLS = SHORT + "log: calls\nsql: SELECT node, round, peer FROM call WHERE round <= 5 ORDER BY 1, 2, 3\n"
GOSSIP = CALLS + "gossip: {@ period: 50ms%s}"
add("alone", "gossip.", GOSSIP % "", on="[n1, n2]", protocol="flood", fanout=2, overlay="ring", memory="true")
add("alone", "gossip.", CALLS + "gossip: {@}", period=("50ms", "60m"))
add("alone", "gossip.", CALLS + "duration: 2s\ngossip: {@ period: 3s}\n"
    "sql: SELECT count(*) > count(DISTINCT node) FROM call", clock="poisson")
for key, template, before, after in simulated.CASES:
    if key.startswith("gossip.") and "overlay: " in template:
        add("alone", "", CALLS + template, **{key: (before, after)})
FORGETS = (SHORT + "sql: SELECT count(*) > 20 FROM arrival\n"
           "gossip: {protocol: push, period: 20ms, forget: {@}}")
add("alone", "gossip.forget.", FORGETS, after=(1, 99), lost_interest=(0.01, 1))
add("alone", "gossip.", SHORT + "gossip: {@}\nschedule: {node: n1, run: 'grep -c :1388 /proc/net/udp'}",
    port=5000)
add("alone", "gossip.", "duration: 2s\nevents: {at: 0s, size: 2k}\ngossip: {@ protocol: flood}\n"
    "schedule: {at: 1s, node: n1, run: 'ss -ti dport = 61946 | grep -Eom1 \"cubic|reno\"'}",
    congestion_control="reno")
add("alone", "gossip.", SHORT + "gossip: {@ period: 50ms}\n"
    "sql: SELECT count(*) FROM meta WHERE key = 'gossip_processes'", processes="shared")
add("alone", "gossip.", SHORT + "gossip: {@ protocol: swim}\n"
    "sql: SELECT count(*) > 0 FROM belief WHERE t_ns > 0", join="n1")
add("alone", "gossip.", "duration: 1s\nevents: \ngossip: {@ on: n}\nsql: SELECT count(*) FROM event\n"
    "nodes: {name: s, kind: switch}, {name: n, count: 2, command: 'sleep 0.3; ./tell publish; sleep 999'}",
    spare_events=(0, 5))
add("alone", "schedule.", SHORT + "events: {at: 200ms}\ngossip: {protocol: flood, on: [n1, n2]}\n"
    "sql: SELECT node FROM arrival\nschedule: {@ at: 0s, node: n2}", **{"drop-next": ("run: exit", 9)})
PLAIN = SHORT + "gossip: {period: 50ms}\n"
PATHS = SHORT + "nodes: {name: n, count: 8}\nlinks: \ngossip: {protocol: flood}\n"
PATHS += "network: {@ %s}\nsql: SELECT "
EARLY = "min(t_ns - sent_ns) < 79e6 FROM arrival WHERE via"  # of 49 datagrams
SPREAD = "count(*) > 1 FROM arrival"
add("alone", "network.", PATHS % "" + EARLY, delay="90ms", matrix="{n: {n: 90ms}}")
add("alone", "network.", PATHS % "delay: 90ms" + EARLY, jitter="90ms")
add("alone", "network.", PATHS % "delay: 90ms, jitter: 10ms" + EARLY, distribution="./early")
add("alone", "network.", PATHS % "" + SPREAD, loss="100%")
add("alone", "network.", PATHS % "loss: 100%" + SPREAD, duplicate="100%")
REGIONS = SHORT + "nodes: {@ name: n, count: 2}\nlinks: \ngossip: {protocol: flood}\nsql: SELECT " + EARLY
add("alone", "nodes.", REGIONS + "\nregions: [madrid, sydney]", region="sydney")
add("alone", "nodes.", SHORT + "nodes: {@ name: n, count: 2}\nlinks: {between: [n, n]}\n"
    "schedule: {node: n1, run: 'echo $INDEX $IP'}", first=0)
CLASSES = REGIONS.replace("@ ", "classes: [%s], ")
add("alone", "nodes.classes.", CLASSES % "{@ name: a}" + "\nregions: [madrid, sydney]", region="sydney")
CLASSES += "\nregions: [madrid]"
add("alone", "nodes.classes.", CLASSES % "{@ name: a}", delay="45ms")
add("alone", "nodes.classes.", CLASSES % "{@ name: a, up: {delay: 60ms}}", profile="./slow.yaml")
add("alone", "nodes.classes.", CLASSES % "{@ name: a, delay: 45ms}, {name: b}", weight=9)
add("alone", "nodes.classes.", CLASSES % "{@}" + "\nsql: SELECT class FROM node", name=("a", "b"))
for way in "up", "down":
    add("alone", f"nodes.classes.{way}.", CLASSES % ("{name: a, %s: {@}}" % way), delay="90ms")
# A class only changes the plan of its links, whose other keys the cases above cover.
UNTRIED |= {"nodes.classes" + key[len("links"):].replace("a_to_b", "up").replace("b_to_a", "down")
            for key in UNTRIED | {c[1] for c in CASES} if key.startswith("links.")}
add("alone", "", REGIONS.replace("@ ", "") + "\nregions: @", regions=("[madrid, sydney]", "[madrid]"))
add("alone", "", CALLS + "gossip: {period: 50ms}\nseed: @", seed=2)
add("alone", "", CALLS + "gossip: {period: 50ms}\ninclude: @", include="more.yaml")
# A local run must warn about these keys, which take effect only with --on.
UNPLACED = "\nduration: 100ms\nsql: SELECT no_effect_warnings"
add("alone", "nodes.", "nodes: {@ name: n, count: 8}, {name: s, kind: switch}" + UNPLACED, machine="a")
add("alone", "generate.", "nodes: \nlinks: \ngenerate: {@ graph: line, nodes: 2}" + UNPLACED, machine="a")
add("alone", "", PLAIN + "log: @\nsql: SELECT count(*) > 0 FROM call", log="calls")
add("alone", "", PLAIN + "name: @\nsql: SELECT value FROM meta WHERE key = 'name'", name=("t", "u"))
add("alone", "", PLAIN + "resource_interval: @\nsql: SELECT count(*) > 0 FROM resource",
    resource_interval="0s")
add("alone", "", PLAIN + "port_names: @\nsql: SELECT DISTINCT service FROM traffic",
    port_names="{61946: chat}")
ENDED = "\nsql: SELECT value > 2e9 FROM meta WHERE key = 'ended_ns'"
add("alone", "", PLAIN + "duration: @" + ENDED, duration=("100ms", "3s"))
add("alone", "", PLAIN + "duration: 3s\nuntil: @" + ENDED, until="informed")
PINGS = ("schedule: {node: n1, run: ping -c 1 n2}\nsql: SELECT link, size, what FROM packet ORDER BY 1\n"
         "capture: {@}")
add("alone", "capture.", PINGS, nodes="n1", links="[[n1, s]]", filter="src n1", packets=1)
add("alone", "capture.", PINGS.replace("-c 1", "-c 1 -s 9000") + "\nsql: SELECT captured > 20000", bytes=20)

FILES = {
    # This driver answers with the type $1, lists no value, and cannot find one.
    "driver": """exec sed -u '/find/s/,.*/,"type":"fail"}/; t; s/,.*/,"type":"'$1'","value":null}/'""",
    "echo_server.py": """from http.server import BaseHTTPRequestHandler, HTTPServer
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = f"{self.command} {self.path} {self.headers['A']}"
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + body.encode())
    do_PUT = do_POST = do_GET
server = HTTPServer(("127.0.0.1", 80), Handler)
print("up", flush=True)
server.serve_forever()
""",
    "more.yaml": "seed: 7\n", "slow.yaml": "delay: 30ms\n", "early": "-32768\n" * 8,
    "slow.trace": "60000\n",
    "line": "".join(f"n{i} n{i + 1}\n" for i in range(1, 8)),
    "star": "".join(f"n1 n{i}\n" for i in range(2, 9)),
    "nat": """#!/usr/bin/python3
# Without an argument, tell each sender its port from two ports. With the server's address, describe the NAT.
import select, socket, sys, time
s, other = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
if len(sys.argv) == 1:
    s.bind(("", 1111))
    other.bind(("", 2222))
    while True:
        sender = select.select([s, other], [], [])[0][0].recvfrom(99)[1]
        for answering in s, other:
            answering.sendto(b"%d" % sender[1], sender)
def ask(ip, port):
    s.sendto(b"0", (ip, port))
    replies = []
    while select.select([s], [], [], 0.2)[0]:
        replies.append(int(s.recv(99)))
    return replies
first = ask(sys.argv[1], 1111)
print(len(first), first[0] in ask(sys.argv[1], 2222), ask(sys.argv[1][:-1] + "1", first[0]))
if "idle" in sys.argv:
    time.sleep(1)
    print(first[0] in ask(sys.argv[1], 1111))
""",
    "discover": """#!/usr/bin/python3
# Ask the DHCP server argv[1] for the address argv[2]. Print the offered address, router, DNS and lease.
import socket, sys
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("", 68))
header = bytes.fromhex("01010600 00000001 00008000") + bytes(16) + b"\\2" + bytes(207)
options = bytes.fromhex("63825363 350101 37020306 3204") + socket.inet_aton(sys.argv[2]) + b"\\xff"
s.sendto((header + options).ljust(300, b"\\0"), (sys.argv[1], 67))
offer = s.recv(999)
print(offer[19])
rest = offer[240:]
while rest[0] != 255:
    if rest[0] in (3, 6, 51):
        print(rest[0], rest[5])
    rest = rest[2 + rest[1]:]
""",
    "maelstrom": """#!/usr/bin/python3
import json, signal, sys
for line in sys.stdin:
    m = json.loads(line)
    print(m["body"]["type"], file=sys.stderr)
    body = {"type": m["body"]["type"] + "_ok", "in_reply_to": m["body"]["msg_id"]}
    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": body}), flush=True)
signal.pause()
""",
    "tcp-peer.py": open(os.path.dirname(os.path.abspath(__file__)) + "/../tools/tcp-peer.py").read(),
    "tell": """#!/usr/bin/python3
import json, os, socket, sys
api = socket.socket(socket.AF_UNIX)
api.connect(os.environ["GOSSIPNET_SOCKET"])
api.sendall(json.dumps({sys.argv[1]: "event-1"}).encode() + b"\\n")
print(api.recv(99).decode())
""",
}
# These keys decide whether the run starts at all.
MAY_NOT_START = {"strict"} | {"nodes.ready." + key for key in ("output", "port", "command", "timeout")}
OBSERVED = ("SELECT name, ifnull(status, 1), outcome, output FROM command JOIN node ON node.id = node "
            "WHERE name GLOB :names ORDER BY command.id, name",
            "SELECT DISTINCT name, line FROM output JOIN node ON id = node WHERE name GLOB :names "
            "ORDER BY 1, 2",
            "SELECT what, target FROM action WHERE target GLOB :names ORDER BY rowid")


def network(batch, key, template, value):
    """Return the sections of one case's network, as a tuple of pairs."""
    sections = {}
    is_entry = re.match(r"(sleep|run|output|command): ", str(value))
    entry = value if is_entry else f"{key.split('.')[-1]}: {value}"
    for section, text in (line.split(": ", 1) for line in (DEFAULTS[batch] + "\n" + template).split("\n")):
        if section.startswith("+"):
            section, text = section[1:], sections[section[1:]] + ", " + text
        filled = re.sub("@(?=[ }])", "" if value is None else entry + ",", text)
        sections[section] = value if text == "@" else filled
    if "look" in sections:
        look = "{node: ~a, expect: any, run: %s}" % json.dumps(sections.pop("look"))
        entries = sections.get("schedule"), look, sections.pop("then", "")
        sections["schedule"] = ", ".join(filter(None, entries))
    return tuple((section, str(text)) for section, text in sections.items() if text is not None)


def topology(networks):
    merged = {}
    for i, sections in enumerate(networks, 1):
        for section, text in sections:
            text = text.replace("~", f"c{i}x").replace("0#:", f"{i:02x}:").replace("10.#.", f"10.{i}.")
            merged.setdefault(section, []).extend([text] if text else [])
    return "".join(f"{section}: [{', '.join(texts)}]\n" if section in LISTS else f"{section}: {texts[0]}\n"
                   for section, texts in merged.items() if section != "sql")


def qdiscs(db, out, names):
    """Return the netem qdiscs on the links between the switches @names, with ports pLINKa and pLINKb."""
    text = (WORK / out / "nodes/s/tmp/qdiscs").read_text()
    links = db.execute("SELECT DISTINCT (link.id - 1) / 2 FROM link JOIN node ON node.id = src "
                       "WHERE name GLOB :names", names)
    return [re.findall(f"netem \\S+ dev p{link}{end} root (.*)", text) for link, in links for end in "ab"]


def observe(networks, out):
    """Run the networks together. Return what happened in each, or the messages if the run stored nothing."""
    shaping = out.startswith("shaping")
    text = topology(networks + [QDISCS] * shaping)
    (WORK / f"{out}.yaml").write_text(text)
    kernel = "uml" if " qdisc" in text else "auto"  # only netem has qdiscs to look at
    run = gn("run", f"{out}.yaml", "--kernel", kernel, "--trust", "--no-report", "-o", out)
    if not (WORK / out / "run.db").exists():
        return [run.stderr] if len(networks) == 1 else sys.exit(f"not ok - {out} did not run: {run.stderr}")
    db = sqlite3.connect(WORK / out / "run.db")
    capture = WORK / out / "packets.pcapng"
    seen = []
    for i, sections in enumerate(networks, 1):
        sql = dict(sections).get("sql", "").replace("captured",
                                                    str(capture.exists() and capture.stat().st_size))
        sql = sql.replace("port_mappings", str(run.stderr.count(" -> ")))
        sql = sql.replace("port_entries", str(run.stderr.count("/tcp from ")))
        sql = sql.replace("no_effect_warnings", str(run.stderr.count("has no effect")))
        names = {"names": f"c{i}x*" if len(networks) > 1 else "*"}
        queries = [sql] if sql else OBSERVED
        rows = qdiscs(db, out, names) if shaping else [db.execute(q, names).fetchall() for q in queries]
        rows = re.sub(r"[0-9a-f]+: root|refcnt \d+|seed \d+", "", repr(rows))  # these differ in every qdisc
        seen.append((len(networks) == 1 and run.returncode not in (0, 3),
                     rows.replace(f"c{i}x", "~").replace(f"10.{i}.", "10.#.")))
    db.close()
    return seen


def observe_all(cases):
    """Return the observations by (network, repetition)."""
    runs = {}
    for batch in DEFAULTS:
        variants = [(network(batch, key, template, value), again)
                    for b, key, template, before, after in cases if b == batch
                    for value, again in [(before, 0), (after, 0)] + [(before, 1)] * ALL]
        wanted = list(dict.fromkeys(variants))
        size = {"alone": 1, "polled": 20, "shaping": 1000}.get(batch, 200)
        runs.update({f"{batch}{i}": wanted[i:i + size] for i in range(0, len(wanted), size)})

    def observe_run(out):
        return zip(runs[out], observe([sections for sections, _ in runs[out]], out))

    # Each program has a session and thus a CPU share of its own, so a large run would starve the others.
    large = [out for out in runs if len(runs[out]) > 100]
    seen = [observe_run(out) for out in large]
    with ThreadPoolExecutor(3) as pool:
        seen += pool.map(observe_run, [out for out in runs if out not in large])
    return {key: value for part in seen for key, value in part}


def keys_of(schema, path=""):
    """Yield the path of each key, except those that only the simulator accepts."""
    items = [schema["items"]] if isinstance(schema.get("items"), dict) else []
    for alternative in schema.get("anyOf", []) + items:
        yield from keys_of(alternative, path)
    for name, inner in schema.get("$defs", {}).items():
        yield from keys_of(inner, name + ".")
    for name, inner in schema.get("properties", {}).items():
        if "Only for gossipnet " in inner.get("description", ""):
            continue
        if "description" in inner and not inner["description"].endswith("Only for the simulator"):
            yield path + name
            yield from keys_of(inner, path + name + ".")


def main():
    if os.geteuid() != 0 or not shutil.which("linux.uml"):
        skip("needs root and the package user-mode-linux")
    for name, text in FILES.items():
        (WORK / name).write_text(text)
    (WORK / "open").mkdir()
    shutil.copy(TOOLS / "stalling_server", WORK)
    os.environ["XDG_CACHE_HOME"] = str(WORK / "open")
    for name in "ab":
        make_image = Path(__file__).resolve().parents[1] / "tools/make-image.py"
        subprocess.run([make_image, "--cmd", f"echo {name}", WORK / f"{name}.tar"], check=True,
                       stdout=subprocess.DEVNULL)
    for path in WORK, *WORK.iterdir():
        path.chmod(0o777)
    only = tuple(word for word in sys.argv[1:] if word != "--all")
    cases = [c for c in CASES if (f"{c[0]}:{c[1]}".startswith(only) if only else ALL or c[0] in QUICK)]
    keys = set(keys_of(json.loads(gn("validate", "--schema").stdout)))
    cases = [c for c in cases if c[1] in keys]
    seen = observe_all(cases)
    for batch, key, template, before, after in cases:
        a, b, again = (seen.get((network(batch, key, template, value), n))
                       for value, n in ((before, 0), (after, 0), (before, int(ALL))))
        ran = (any if key in MAY_NOT_START else all)(isinstance(s, tuple) for s in (a, b))
        repeats = a == again or isinstance(a, str) and isinstance(again, str)
        case(key, ran and a != b and repeats,
             f"before {a!r}, after {b!r}" + ("" if repeats else f", again {again!r}"))
    tried = UNTRIED | {c[1] for c in CASES}
    tried |= {key + ".hex" for key in tried}  # client-bytes.sh tests this form of payloads and patterns
    missing = sorted(key for key in keys if not any((t + ".").startswith(key + ".") for t in tried))
    case(f"all {len(keys)} keys have a case", not missing, missing)
    finish()


if __name__ == "__main__":
    main()
