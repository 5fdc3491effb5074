#!/usr/bin/python3 -B
# SPDX-License-Identifier: MIT
"""Each job of Miminet makes the packets that it should, and no others. Arguments: the cases to run."""
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cases import finish, skip
from miminet import Network, answers_of, packets, same

A, B, RA, RB = "10.0.1.2", "10.0.2.2", "10.0.1.1", "10.0.2.1"
REQUEST, REPLY, UDP = "ICMP echo-request", "ICMP echo-reply", "UDP PORT > PORT"
EXCEEDED, NO_PORT = "ICMP time to live exceeded", "ICMP destination port unreachable"
CASES = {}


def case(function):
    """It returns a network, and the packets to expect."""
    CASES[function.__name__] = function()


def along(way, source, target, *labels):
    nodes = way.split()
    return {(a, b, f"{label}\n{source} > {target}") for a, b in zip(nodes, nodes[1:]) for label in labels}


def both(way, source, target, there, back):
    return along(way, source, target, *there) | along(" ".join(way.split()[::-1]), target, source, *back)


def ping(way, source, target):
    return both(way, source, target, [REQUEST], [REPLY])


def tunnelled(way, source, target, label):
    return both(way, source, target, [label], [label])


def tcp(*flags):
    return [f"TCP ({f}) PORT > PORT" for f in flags]


def connection(way, source, target):
    return both(way, source, target, tcp("SYN", "ACK", "PUSH + ACK", "FIN + ACK"),
                tcp("SYN + ACK", "ACK", "FIN + ACK"))


def routed():
    return Network(f"h1={A} r1={RA}", f"r1={RB} v1={B}", h1=RA, v1=RB)


def two_sites():
    return Network(f"h1={A} r1={RA}", "r1=1.1.1.1 r3=1.1.1.3", "r3=2.2.2.3 r2=2.2.2.2", f"r2={RB} h2={B}",
                   h1=RA, h2=RB, r1="1.1.1.3", r2="2.2.2.3")


def ring(stp, *priorities):
    n = Network(f"h1={A} s1", f"h2={RA} s2", "s1 s2", "s2 s3", "s3 s1")
    for i, priority in enumerate(priorities, 1):
        n.config(f"s{i}", stp=stp, priority=priority)
    return n.job("h1", 1, RA)


@case
def stp_by_priority():
    return ring(1, 300, "200", 100), ping("h1 s1 s3 s2 h2", A, RA)


@case
def rstp_by_priority():
    n = Network(f"h1={A} s1", f"h2={RA} s2", "s1 s2", "s2 s3", "s3 s4", "s4 s1", "h3 s3", "h4 s4")
    for i, priority in enumerate((None, 30000, 5000, 20000), 1):
        n.config(f"s{i}", stp=2, priority=priority)
    return n.job("h1", 1, RA), ping("h1 s1 s4 s3 s2 h2", A, RA)


@case
def stp_without_priorities():
    return ring("1", None, None, None), ping("h1 s1 s2 h2", A, RA)


@case
def rstp_takes_a_detour():
    n = ring(2, None, None, None).job("h1", 1, RA, level=9).job("s1", 6, "iface_3").job("s1", 7, 4)
    return n.job("h2", 100, "iface_2", "10.0.1.9", 24).job("h1", 1, "10.0.1.9"), (
        ping("h1 s1 s2 h2", A, RA) | ping("h1 s1 s3 s2 h2", A, RA) | ping("h1 s1 s3 s2 h2", A, "10.0.1.9"))


@case
def tcp_through_a_forwarded_port():
    n = routed().job("h1", 4, "1000", RA, 8080).job("v1", 201, B, "80").job("r1", 109, "iface_1", 8080, B, 80)
    return n, connection("h1 r1", A, RA) | connection("r1 v1", A, B)


@case
def closed_and_dropped_ports():
    n = routed().job("v1", 202, 80).job("v1", 202, "80").job("v1", 201, B, 80)
    for target in RA, B:
        n.job("h1", 3, 10, target, 80).job("h1", 4, 10, target, 80)
    return n, (both("h1 r1", A, RA, [UDP, *tcp("SYN")], [NO_PORT, *tcp("RST + ACK")]) |
               along("h1 r1 v1", A, B, UDP, *tcp("SYN")))


@case
def udp_in_fragments_and_to_many():
    n = routed().job("v1", 200, "0.0.0.0", 53).job("h1", 3, 4000, B, 53).job("h1", 3, 9, "224.0.0.1", 53)
    return n.job("h1", 3, 9, "10.0.1.255", 53), (
        along("h1 r1 v1", A, B, UDP, "IP packet") | along("h1 r1", A, "224.0.0.1", UDP))


@case
def traceroute():
    return routed().job("h1", 5, "-m 2", B), (
        both("h1 r1 v1", A, B, [UDP], [NO_PORT]) | along("r1 h1", RA, A, EXCEEDED))


@case
def ping_options():
    n = routed().job("h1", 2, "-t 1", B).job("v1", 2, "-c2 -l 3 -s 2000", RB).job("h1", 2, "-b", "10.0.1.255")
    return n, (along("h1 r1", A, B, REQUEST) | along("r1 h1", RA, A, EXCEEDED) | ping("v1 r1", B, RB) |
               tunnelled("v1 r1", B, RB, "IP packet") | along("h1 r1", A, "10.0.1.255", REQUEST))


@case
def routing_loop():
    n = Network(f"h1={A} r1={RA}", f"r1={RB} r2={B}", h1=RA, r1=B, r2=RB).job("h1", 1, "10.9.9.9")
    return n, along("h1 r1 r2 r1", A, "10.9.9.9", REQUEST) | along("r2 r1 h1", B, A, EXCEEDED)


@case
def redirect():
    n = Network(f"h1={A} s1", f"r1={RA} s1", "r2=10.0.1.3 s1", h1=RA).job("r2", 100, "iface_3", B, 24)
    return n.job("r1", 102, "10.0.2.0", "255.255.255.0", "10.0.1.3").job("h1", 1, B), (
        along("h1 s1 r1 s1 r2", A, B, REQUEST) | along("r1 s1 h1", RA, A, "ICMP redirect") |
        along("r2 s1 h1", B, A, REPLY))


@case
def masquerade():
    return routed().job("r1", 101, "iface_2").job("h1", 1, B), ping("h1 r1", A, B) | ping("r1 v1", RB, B)


def through_tunnel(job, label, gateways):
    n = two_sites().job("r1", job, "1.1.1.1", "2.2.2.2", "10.9.0.1", "tun1")
    n.job("r2", job, "2.2.2.2", "1.1.1.1", "10.9.0.2", "tun1")
    n.job("r1", 102, "10.0.2.0", 24, gateways[0]).job("r2", 102, "10.0.1.0", 24, gateways[1])
    return n.job("h1", 1, B), (
        ping("h1 r1", A, B) | tunnelled("r1 r3 r2", "1.1.1.1", "2.2.2.2", label) | ping("r2 h2", A, B))


@case
def ipip():
    return through_tunnel(105, "IPIP tunnel", ("10.9.0.1", "10.9.0.2"))


@case
def gre():
    return through_tunnel(106, "GRE tunnel", ("10.9.0.2", "10.9.0.1"))


@case
def vxlan_with_vlans_behind_nat():
    n = Network(f"h1={A} s1", "s1 r1", "r1=1.1.1.1 r3=1.1.1.3", "r3=2.2.2.3 r2=2.2.2.2", "r2 s2",
                f"s2 h2={RA}", f"s2 h3={RA}", r1="1.1.1.3")
    for switch, edge, vlan in ("s1", 1, 10), ("s1", 2, [10, 20]), ("s2", 5, ["10", 20]), ("s2", 6, "10"):
        n.port(switch, edge, vlan=vlan, type_connection=int(isinstance(vlan, list)))
    for router, inner, outer, remote in ("r1", 2, 3, "2.2.2.2"), ("r2", 5, 4, "2.2.2.3"):
        n.port(router, inner, vxlan_connection_type=0, vxlan_vni=7)
        n.port(router, outer, vxlan_connection_type=1, vxlan_vni_to_target_ip=[["7", remote]])
    n.job("r3", 101, "iface_4").job("r3", 110, "iface_4", 4789, "1.1.1.1", 4789).job("h1", 1, RA)
    return n, (ping("h1 s1 r1", A, RA) | tunnelled("r1 r3", "1.1.1.1", "2.2.2.2", UDP) |
               tunnelled("r3 r2", "2.2.2.3", "2.2.2.2", UDP) | ping("r2 s2 h2", A, RA))


@case
def proxy_arp():
    n = Network(f"h1={A}/16 r1={RA}", f"r1={RB} h2={B}", h2=RB).job("r1", 107, "iface_1")
    return n.job("h1", 1, B), ping("h1 r1 h2", A, B)


@case
def sub_interfaces():
    n = Network(f"h1={A} s1", f"h2={B} s1", "r1 s1", h1=RA, h2=RB)
    n.port("s1", 1, vlan=1, type_connection=0).port("s1", 2, vlan=20, type_connection=0)
    n.port("s1", 3, vlan=[1, 20], type_connection=1)
    n.job("r1", 104, "iface_3", RA, 24, 1).job("r1", 104, "iface_3", RB, "24", "20")
    return n.job("h1", 1, B), ping("h1 s1 r1 s1 h2", A, B)


@case
def static_arp_and_loss():
    n = Network(f"h1={A} u1", f"h2={RA} u1", "h3 u1").shape(2, loss_percentage="100")
    return n.job("h1", 103, RA, "00:00:00:00:00:02").job("h1", 3, 1, RA, 9), (
        along("h1 u1 h2", A, RA, UDP) | along("u1 h3", A, RA, UDP))


@case
def one_of_two_edges_goes_down():
    n = Network(f"h1={A} h2={RA}", f"h1={B} h2={RB}").job("h1", 6, "iface_1")
    return n.job("h1", 1, RA).job("h1", 1, RB), ping("h1 h2", B, RB)


@case
def first_and_last_address():
    n = Network("h1=10.0.1.0 h2=10.0.1.5", "h3=10.0.2.255 h4=10.0.2.5", h2="10.0.1.3")
    n.job("h2", 100, "iface_1", "10.0.1.2", 30)  # its gateway becomes a broadcast address
    n.job("h1", 1, "10.0.1.5")
    return n.job("h4", 1, "10.0.2.255"), ping("h1 h2", "10.0.1.0", "10.0.1.5")


@case
def dhcp_brings_a_gateway():
    n = Network(f"h1 r1={RA}", f"r1={RB} v1={B}", v1=RB).job("h1", 1, B).job("h1", 108, "iface_1")
    return n.job("r1", 203, A, A, 24, RA, "iface_1"), (
        along("h1 r1", "0.0.0.0", "255.255.255.255", "DHCP Discover", f"DHCP Request {A}") |
        along("r1 h1", RA, A, f"DHCP Offer {A}/24", "DHCP ACK") | ping("h1 r1 v1", A, B))


@case
def nodes_without_edges_or_addresses():
    n = Network("h1 s1", "s1 r1", h2=RA, r2=None).config("s2", stp=1).config("u1")
    return n.job("h1", 1, A).job("h2", 1, A).job("r2", 101, "iface_9").job("h1", 201, A, 80), set()


@case
def no_edges():
    return Network(h1="").job("h1", 1, "127.0.0.1"), set()


@case
def no_jobs():
    return routed(), set()


if not shutil.which("linux.uml"):
    skip("needs the package user-mode-linux")
names = sys.argv[1:] or CASES
for name, answer in zip(names, answers_of([CASES[name][0].save(name) for name in names])):
    got = {(source, target, label) for _, source, target, label, _ in packets(answer)}
    if name.startswith("dhcp"):  # the server's ping leaves only if its offer is 0.1 s ahead of ARP's timeout
        got -= along("r1 h1", RA, A, REQUEST)
    same(name.replace("_", " "), got, CASES[name][1])
finish()
