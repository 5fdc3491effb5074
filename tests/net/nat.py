#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# tests/run: light
"""The kinds of NAT behave as RFC 4787 defines them, for root and for an ordinary user.

Every node passes some sockets to this process, which then plays all peers and servers in a fixed order.
"""
import itertools
import json
import os
import select
import shutil
import socket
import sqlite3
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import GN, TOP, WORK, case, finish, gn, skip  # noqa: E402

EI, AD, APD = BEHAVIORS = "endpoint-independent", "address-dependent", "address-and-port-dependent"
# A row has a mapping, a filtering, and a + for each row with which hole punching succeeds. The peers answer
# whoever reaches them, as in ICE. A probe reaches an advertised port if that port filters nobody, or if its
# owner has sent from it to the probe's source. The answer must then pass the prober's own filter.
THEORY = [
    (EI, EI, "++++++++++"),    # full cone
    (EI, AD, "++++++++++"),    # restricted cone
    (EI, APD, "+++------+"),   # port-restricted cone
    (AD, EI, "++-++-++--"),
    (AD, AD, "++-+--+---"),
    (AD, APD, "++--------"),
    (APD, EI, "++-++-++--"),
    (APD, AD, "++-+--+---"),
    (APD, APD, "++--------"),  # symmetric
    (None, None, "+++------+"),  # masquerade: true
]
SERVER, OTHER = "192.0.2.2", "192.0.2.3"
TIMEOUT = 2
QUIET = 0.1  # a packet that has not crossed the unshaped links after this time was dropped

# Each home has a router r-NAME and the host NAME.
HOMES = {f"{side}{k}": {"masquerade": {"mapping": m, "filtering": f} if m else True}
         for side in "ab" for k, (m, f, _) in enumerate(THEORY)}
HOMES["brief"] = {"masquerade": {"timeout": f"{TIMEOUT}s"}}
HOMES["straight"] = {"masquerade": {"filtering": EI, "hairpin": False}}
HOMES["shared"] = {"masquerade": {}, "forward": {"port": 20000, "to": "10.0.22.2:7000"}}
HOMES["busy"] = {"masquerade": {"mapping": EI, "filtering": APD, "timeout": "5m"}}
HOMES["full"] = {"masquerade": {"mapping": APD, "timeout": "5m"}}
PUBLIC = {name: f"198.18.{k}.2" for k, name in enumerate(HOMES)}
DONORS = [*HOMES, "second", "r-shared", "server"]
DONATE = """import os, socket
s = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
s.connect("sockets")
made = [socket.socket(type=t) for t in [socket.SOCK_STREAM] * 4 + [socket.SOCK_DGRAM] * 16]
socket.send_fds(s, [os.environ["NAME"].encode()], [m.fileno() for m in made])
for m in made:
    m.close()
s.recv(1)
"""


def topology():
    nodes = [{"name": "net", "kind": "router"}, {"name": "server"}, {"name": "second"},
             {"name": "lan", "kind": "switch"}]
    links = [{"between": ["server", "net"], "a": {"ip": [SERVER + "/24", OTHER + "/24"]}},
             {"between": ["second", "lan"]}, {"between": ["r-shared", "lan"], "a": {"ip": "10.0.22.1/24"}}]
    for k, (name, keys) in enumerate(HOMES.items()):
        nodes += [{"name": name}, {"name": "r-" + name, "kind": "router"}]
        links += [{"between": [name, "lan" if name == "shared" else "r-" + name],
                   "a": {"ip": f"10.0.{k}.2/24"}},
                  {"between": ["r-" + name, "net"], "a": {"ip": PUBLIC[name] + "/24", **keys}}]
    schedule = [{"node": DONORS, "run": "/usr/bin/python3 -S donate.py", "timeout": "5m"}]
    return json.dumps({"nodes": nodes, "links": links, "schedule": schedule})


class Network:
    """A running network, which ends when its nodes' connections to this process are closed."""

    def __init__(self, prefix, result):
        (WORK / "sockets").unlink(missing_ok=True)
        self.spare, self.held = {}, []
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
            listener.bind(str(WORK / "sockets"))
            (WORK / "sockets").chmod(0o777)
            listener.listen(len(DONORS))
            self.run = subprocess.Popen([*prefix, "run", "nat.yaml", "-q", "--trust", "--kernel", "host",
                                         "-o", result], cwd=WORK)
            while len(self.spare) < len(DONORS):
                assert self.run.poll() is None, "the run has ended early"
                if select.select([listener], [], [], 0.1)[0]:
                    self.held.append(listener.accept()[0])
                    name, fds = socket.recv_fds(self.held[-1], 99, 99)[:2]
                    self.spare[name.decode()] = [socket.socket(fileno=fd) for fd in fds]
        self.servers = [self.socket("server", port, ip) for ip, port in ((SERVER, 1111), (SERVER, 2222),
                                                                         (OTHER, 1111))]

    def socket(self, node, port=0, ip="", kind=socket.SOCK_DGRAM):
        s = next(s for s in self.spare[node] if s.type == kind)
        self.spare[node].remove(s)
        self.held.append(s)
        s.settimeout(10)
        s.bind((ip, port))
        return s

    def external(self, s, server=0):
        """Return the address under which a server sees the socket."""
        s.sendto(b"who am I", self.servers[server].getsockname())
        return self.servers[server].recvfrom(99)[1]

    def end(self):
        for s in itertools.chain(self.held, *self.spare.values()):
            s.close()
        return self.run.wait()


def senders(s, wait=0):
    """Return the sources of the datagrams that the socket has received, or of those that come first."""
    found = set()
    while select.select([s], [], [], 0 if found else wait)[0]:
        found.add(s.recvfrom(99)[1])
    return found


def arrives(sender, address, receiver, expected=True):
    sender.sendto(bytes(2000), address)  # in two fragments
    return senders(receiver, 10 if expected else QUIET)


def test_kinds(net, who):
    for k, (mapping, filtering, _) in enumerate(THEORY):
        s = net.socket(f"a{k}")
        address = net.external(s)
        for server in reversed(net.servers):
            server.sendto(b"probe", address)
        passed = senders(s, 10)
        time.sleep(QUIET / 2)
        passed |= senders(s)
        ports = [address, net.external(s, 1), net.external(s, 2), net.external(s)]
        seen = ({(0, 0, 0, 0): EI, (0, 0, 2, 0): AD, (0, 1, 2, 0): APD}.get(tuple(map(ports.index, ports))),
                {3: EI, 2: AD, 1: APD}.get(len(passed)))
        case(f"{who}: mapping {mapping or 'of Linux'}, filtering {filtering or 'of Linux'}",
             seen == (mapping or EI, filtering or APD) and address[0] == PUBLIC[f"a{k}"], (ports, passed))


def test_hole_punching(net, who):
    kinds = range(len(THEORY))
    pairs = {(i, j): (net.socket(f"a{i}"), net.socket(f"b{j}")) for i in kinds for j in kinds}
    advertised = {s: net.external(s) for pair in pairs.values() for s in pair}
    heard = {s: set() for s in advertised}
    for side in 0, 0, 1, 0, 1, 0, 1, 0, 1:  # the second side starts late
        for pair in pairs.values():
            s = pair[side]
            heard[s] |= senders(s)
            for address in heard[s] | {advertised[pair[1 - side]]}:
                s.sendto(b"punch", address)
        time.sleep(QUIET)
    for i, (mapping, filtering, expected) in enumerate(THEORY):
        row = "".join("+" if all(heard[s] for s in pairs[i, j]) else "-" for j in kinds)
        case(f"{who}: hole punching from {mapping or 'Linux'}, {filtering or 'Linux'}", row == expected, row)


def test_timeout(net, who):
    idle, talking, listening = sockets = [net.socket("brief") for _ in range(3)]
    server = net.servers[0]
    first = {s: net.external(s) for s in sockets}
    start, latest = time.monotonic(), 0
    while time.monotonic() < start + 1.5 * TIMEOUT:
        net.external(talking)
        if arrives(server, first[listening], listening, False):
            latest = time.monotonic() - start
        time.sleep(0.1)
    case(f"{who}: inbound traffic passes until the timeout, and does not refresh the mapping",
         TIMEOUT / 2 < latest < 1.25 * TIMEOUT, latest)
    case(f"{who}: outbound traffic refreshes a mapping",
         arrives(server, first[talking], talking) and net.external(talking) == first[talking])
    case(f"{who}: an idle mapping expires", not arrives(server, first[idle], idle, False))
    again = net.external(idle)
    case(f"{who}: the next mapping has another port", again != first[idle] and arrives(server, again, idle))


def test_neighbors(net, who):
    one, two = net.socket("shared", 5000), net.socket("second", 5000)
    at_one, at_two = net.external(one), net.external(two)
    case(f"{who}: two hosts with the same source port get their own replies",
         at_one != at_two and arrives(net.servers[0], at_one, one) and arrives(net.servers[0], at_two, two))
    case(f"{who}: a hairpinned packet is filtered", not arrives(one, at_two, two, False))
    case(f"{who}: neighbors punch a hole, and see each other's external address",
         arrives(two, at_one, one) == {at_two} and arrives(one, at_two, two) == {at_one})
    one, two = net.socket("straight"), net.socket("straight")
    case(f"{who}: hairpin: false", not arrives(one, net.external(two), two, False))


def test_router(net, who):
    public, server = PUBLIC["shared"], net.servers[2]
    service, target = net.socket("r-shared", 53), net.socket("shared", 7000)
    case(f"{who}: a service of the router answers", arrives(server, (public, 53), service)
         and arrives(service, server.getsockname(), server) == {(public, 53)})
    case(f"{who}: the target of a forwarded port sends from that port",
         net.external(target) == (public, 20000))
    case(f"{who}: a forwarded port is open to all", arrives(server, (public, 20000), target)
         and arrives(target, server.getsockname(), server) == {(public, 20000)})
    inside, outside = net.socket("shared"), net.socket("server")
    inside.connect((SERVER, 9))
    inside.send(b"anyone?")
    outside.connect((public, 9))
    outside.send(b"anyone?")
    case(f"{who}: an ICMP error reaches the inside host", select.select([inside], [], [], 10)[0]
         and inside.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR))
    case(f"{who}: a closed port of the router is silent", not select.select([outside], [], [], QUIET)[0])
    gone, outside = net.socket("shared"), net.socket("server", ip=SERVER)
    outside.connect(*arrives(gone, outside.getsockname(), outside))
    gone.close()
    outside.send(b"anyone?")
    case(f"{who}: an ICMP error reaches the outside host", select.select([outside], [], [], 10)[0]
         and outside.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR))


def test_tcp(net, who):
    early, late = (net.socket(node, 6000, kind=socket.SOCK_STREAM) for node in ("a2", "b2"))
    early.setblocking(False)
    early.connect_ex((PUBLIC["b2"], 6000))
    time.sleep(QUIET)
    error = late.connect_ex((PUBLIC["a2"], 6000))
    case(f"{who}: a simultaneous open of TCP succeeds if one side is late",
         not error and late.send(b"x") and select.select([early], [], [], 10)[0] and early.recv(1), error)


def test_load(net, who):
    """Give one NAT 70,000 permissions for one port, and ask another for more ports than it has."""
    pacer = net.socket("server", 3333, SERVER)
    for node, ips, n_ports in ("busy", (SERVER, OTHER), 35000), ("full", (SERVER,), 17000):
        s = net.socket(node)
        for k, address in enumerate(itertools.product(ips, range(4000, 4000 + n_ports))):
            if k % 100 == 0:  # a round trip keeps the queues from overflowing
                s.sendto(b"pace", pacer.getsockname())
                pacer.recv(99)
            s.sendto(b"load", address)
        if node == "busy":
            case(f"{who}: a NAT with 70,000 permissions admits the reply to a new flow",
                 arrives(net.servers[0], net.external(s), s))


def test_gaps(who):
    with sqlite3.connect(WORK / who / "run.db") as db:
        gaps = db.execute("SELECT name, subject, causes, problem GLOB 'dropped *' FROM gap"
                          " JOIN node ON id = node WHERE gap.kind = 'full NAT'").fetchall()
    case(f"{who}: only the NAT without free ports is a gap",
         gaps == [("r-full", "the NAT of r-full on eth1", "progress", 1)], gaps)


def main():
    if os.geteuid() != 0 or not shutil.which("stun") or not os.path.exists("/usr/sbin/stund"):
        skip("needs root and the packages stun-client and stun-server")
    WORK.chmod(0o777)
    (WORK / "nat.yaml").write_text(topology())
    (WORK / "donate.py").write_text(DONATE)
    user = ["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups",
            "env", "-u", "XDG_CACHE_HOME", "HOME=/nonexistent", shutil.copy(GN, WORK)]
    for who, prefix in ("root", [GN]), ("user", user):
        net = Network(prefix, who)
        try:
            for test in (test_kinds, test_hole_punching, test_timeout, test_neighbors, test_router, test_tcp,
                         test_load):
                test(net, who)
        finally:
            case(f"{who}: the run ends normally", net.end() == 0)
        test_gaps(who)

    example = TOP / "topo/home-routers.yaml"
    ran = gn("run", example, "-o", "stun")
    case("a STUN client reports the kinds of the example", "3 of 3 commands passed" in ran.stdout,
         ran.stdout + ran.stderr)
    case("the plan shows the options", f"nat symmetric eth1 mapping {APD} filtering {APD} timeout 30s hairpin"
         in gn("plan", example).stdout)
    ran = gn("run", example, "--kernel", "uml", "-o", "guest")
    case("the guest kernel is refused in one line", ran.returncode == 2 and ran.stderr.count("\n") == 1
         and "node full-cone" in ran.stderr and "use --kernel host" in ran.stderr, ran.stderr)
    (WORK / "bare.yaml").write_text("nodes: [{name: a}, {name: r, kind: router}]\n"
                                    "links: [{between: [r, a], a: {masquerade: {timeout: 5s}}}]\n")
    ran = gn("sim", "bare.yaml", "-o", "simulated")
    case("the simulator refuses the options", ran.returncode == 2 and "masquerade" in ran.stderr, ran.stderr)
    finish()


main()
