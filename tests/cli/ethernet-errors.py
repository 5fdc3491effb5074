#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Ethernets that are set up wrongly: one line with place, cause and remedy, and nothing is made."""
import os
import pathlib
import re
import string
import subprocess
import sys
import tempfile

GN = os.environ.get("GN", pathlib.Path(__file__).resolve().parents[2] / "gossipnet")
FILE = string.Template("""\
nodes:
  - {name: r, kind: router, $r}
  - {name: h, $h}
  - {name: far}
  - {name: s, kind: switch, $s}
  - {name: t, kind: hub, $t}
links:
  - {between: [r, s], a: {ip: 10.0.1.1/24, $inside}}
  - {between: [h, s], a: {ip: $ip, $port}, b: {$access}}
  - {between: [r, far], a: {ip: $outside}}
  - {between: [s, t]}
  $link
$top
""")
RIGHT = dict.fromkeys("r h s t inside port access link top".split(), "")
RIGHT.update(ip="10.0.1.2/24", outside="10.0.2.1/24")
ENDS = "local: 10.0.2.1, remote: 10.0.2.2"

# What is changed, with ^ at the place of the mistake; then its cause and remedy.
CASES = f"""
ip=^10.0.1.1/24 | already used by eth0 of r; give h a different one
ip=^[10.0.1.2/24, 10.0.1.2/24] | already used by .*; give h a different one
ip=^10.0.9.2/24 | not in the same subnet as 10.0.1.1/24 .*; give both the same prefix
ip=^10.0.1.130/25 | not in the same subnet .*; give both
ip=^10.0.1.2 | needs a prefix length, such as 10.0.1.2/24
ip=^"fd00::2" | such as fd00::2/64
ip=^10.0.1.256/24 | invalid IP address .*; expected one such as
ip=^10.0.1.2/33 | invalid IP address .*; expected
ip=^10.0.1.2/255.255.255.0 | invalid IP address .*; expected
ip=^10.0.1.0/24 | network or broadcast address of 10.0.1.0/24; use one between
ip=^10.0.1.255/24 | network or broadcast address of 10.0.1.0/24; use
ip=^224.0.0.1/24 | reserved address; use
ip=^127.0.0.2/8 | reserved address; use
ip=^"ff02::1/64" | reserved address; use
ip=^"fd00::2/64"; port=mtu: 1000 | mtu 1000 .* IPv6; use at least 1280
ip=^10.0.1.250/24; h=count: 9 | no address left for h6; use a shorter prefix
outside=^10.0.1.7/24 | two separate networks, at eth0 of r and at eth1 of r; give each its own subnet
port=mac: ^"02:00:00:00:00" | invalid MAC address .*: expected
port=mac: ^"01:00:5e:00:00:01" | multicast address; use
port=mac: ^"02:00:00:00:00:01"; inside=mac: "02:00:00:00:00:01" | already used by r; give h a different one
port=mtu: ^20 | from 68 to 65535
port=name: ^a-very-long-interface | is longer than 15 characters
port=name: ^lo | "lo" is reserved by Linux
port=name: ^"a b" | may contain only ASCII letters
inside=name: ^eth1 | already has an interface named "eth1"
port=^address: 10.0.1.2/24 | use ip
port=^gateway: 10.0.1.1 | belongs in a node
h=^ip: 10.0.1.2/24 | belongs in a link's port
s=^lan: ethernet | belongs in the top
access=^ip: 10.0.1.3/24 | s is a switch, .* only to a host or router
h=gateway: ^10.0.2.1 | cannot reach the next hop 10.0.2.1: .* any of the node's subnets
h=gateway: ^10.0.1.9 | no node .* has that address
h=gateway: ^10.0.1.1; access=vlan: 10 | no node on its interface eth0
h=gateway: ^10.0.1.2 | h itself; use
h=gateway: ^10.0.1.255 | not a host address in any of the node's subnets
h=gateway: ^10.0.1.1/24 | without a prefix length, such as 10.0.1.1$
h=gateway: [10.0.1.1, ^10.0.1.1] | already has a route .*; remove this one
r=gateway: ^10.0.1.2 | does not forward packets; set "kind: router"
s=^gateway: 10.0.1.1 | applies only to a host or router
h=routes: [{{to: ^10.0.2.7/24, via: 10.0.1.1}}] | use 10.0.2.0/24
h=routes: [^{{to: 10.0.2.0/24}}] | a route needs the key "via"
h=routes: [{{to: "fd00::/64", via: ^10.0.1.1}}] | must both be IPv4 or both be IPv6
h=routes: [{{to: 10.0.2.0/24, interface: ^eth7}}] | no interface "eth7"; use one of eth0$
h=routes: [{{to: ^10.0.1.0/24, via: 10.0.1.1}}] | already has a route .*; remove
h=routes: [{{to: ^"fd00::/64", interface: eth0, metric: 9}}]; ip="fd00::2/64" | a metric above 256
h=gateway: 10.0.1.1, routes: {{to: ^default, via: 10.0.1.1, metric: 0}} | with different metrics
h=routes: {{to: default, via: 10.0.1.1, metric: ^-1}} | metric
h=routes: {{to: default, via: 10.0.1.1, from: ^10.0.1.2/24}} | host bits set; use 10.0.1.2 or 10.0.1.0/24
h=routes: {{to: default, via: 10.0.1.1, from: ^10.0.1.3}} | does not forward packets; use one of its
h=routes: {{to: default, via: 10.0.1.1, from: ^"fd00::2"}} | must both be IPv4 or both be IPv6
h=routes: {{to: default, via: 10.0.1.1, src: ^10.0.1.1}} | not a static address of h.*; use one
h=routes: {{to: default, via: 10.0.1.1, from: 10.0.1.2, ^src: 10.0.1.2}} | no effect .*; remove one
h=^multihomed: true | needs two interfaces .*; add a link
r=^multihomed: true | forwards packets, .*; give its routes metrics
s=^multihomed: true | applies only to a host or router
h=arp: {{^10.0.2.2: "02:00:00:00:00:01"}} | is unused: .*; use a neighbor's address
h=arp: {{10.0.1.1: ^r}} | invalid MAC address .*: expected
h=nameserver: ^r | invalid IP address .*; expected
access=vlan: ^5000 | from 1 to 4094
access=vlan: ^0 | from 1 to 4094
access=trunk: [10, ^4095] | from 1 to 4094
access=trunk: ^[] | has no VLANs; give
port=^vlan: 10 | h is a host, .* only to a switch
r=interfaces: ^{{name: v, vlan: 10}} | vlan needs the key parent
r=interfaces: ^{{name: v}} | needs the key "vlan", "tunnel" or "bridge"; to configure
r=interfaces: {{name: v, vlan: 10, parent: ^v}} | must be defined before it
r=interfaces: {{name: v, vlan: 10, parent: eth0, mtu: ^9000}} | use at most 1500
r=interfaces: [{{name: v, vlan: 5, parent: eth0}}, ^{{name: w, vlan: 5, parent: eth0}}] | remove one of them
r=interfaces: {{name: g, tunnel: gre, local: 10.0.2.1, remote: ^10.0.2.1}} | of r leads to its own address .*; use
r=interfaces: {{name: g, tunnel: vxlan, vni: 1, remote: ^10.0.1.1}} | of r leads to its own address .*; use
r=interfaces: {{name: g, tunnel: gre, local: ^10.0.2.9, remote: 10.0.2.2}} | no address 10.0.2.9 .*; use
r=interfaces: {{name: g, tunnel: gre, local: 10.0.2.1, remote: ^9.0.0.2, ip: 9.0.0.1/8}} | use an outer address
r=interfaces: {{name: g, tunnel: gre, local: 10.0.2.1, remote: ^[9.0.0.1, 9.0.0.2]}} | or use vxlan
r=interfaces: {{name: g, tunnel: gre, local: 10.0.2.1, remote: ^"fd00::1"}} | must be an IPv4 address, such as
r=interfaces: {{name: g, tunnel: gre, {ENDS}, ^vni: 5}} | gre does not accept the key vni
r=interfaces: {{name: g, tunnel: ipip, {ENDS}, ip: ^"fd00::1/64"}} | cannot carry IPv6; use gre
r=interfaces: {{name: g, tunnel: ^wireguard}} | expected one of vxlan, ipip, gre
r=interfaces: ^{{name: g, tunnel: vxlan, {ENDS}}} | vxlan needs the key vni
r=interfaces: {{name: g, tunnel: vxlan, {ENDS}, vni: ^16777216}} | from 0 to 16777215
r=interfaces: {{name: b, bridge: [^eth0]}} | cannot use its IP address; move the address to b
inside=dhcp: ^{{first: 10.0.1.100, last: 10.0.1.100}} | only one address; make
inside=dhcp: ^{{first: 10.0.1.100, last: 10.0.1.50}} | no address; make
inside=dhcp: ^{{first: 10.0.7.100, last: 10.0.7.150}} | outside the server's subnet; use
inside=dhcp: ^{{first: 10.0.1.2, last: 10.0.1.50}} | the address of h; choose
inside=dhcp: ^{{first: 10.0.1.8, last: 10.0.1.9}}; h=count: 3; ip=dhcp | 2 addresses for 3 clients; use
inside=dhcp: {{gateway: ^10.0.2.1}} | clients cannot reach .*; use
inside=dhcp: {{gateway: ^10.0.1.9}} | no node on the DHCP clients' LAN .*; use
r=interfaces: {{name: g, tunnel: vxlan, vni: 1, remote: ^239.1.1.1}} | is a multicast address; list
h=routes: {{to: ^"fd00::/64", interface: eth0}}; port=mtu: 1000 | cannot carry IPv6, which needs
port=^dhcp: true; ip=none | use "ip: dhcp" to make it a client
inside=forward: {{port: ^70000, to: 10.0.2.2}} | invalid port .*: expected
inside=forward: {{port: 80, to: ^"10.0.2.2:http"}} | expected .*, such as 10.0.1.2:80
inside=forward: [{{port: 80, to: 10.0.2.2}}, {{port: ^80/tcp, to: 10.0.2.2}}] | already forwarded; use another
port=^masquerade: true | does not forward packets; set it on a router
port=^masquerade: {{}} | does not forward packets; set it on a router
inside=masquerade: {{mapping: ^symmetric}} | expected one of endpoint-independent, address-dependent
inside=masquerade: {{timeout: ^10ms}} | from 1s to
h=drop: [80, ^80/sctp] | invalid port .*: expected
s=priority: ^70000 | from 0 to 65535
s=stp: rstp, priority: ^5000 | multiple of 4096, such as 4096
s=stp: false, ^priority: 0 | remove one of them
t=^stp: true | t is a hub, .* only to a switch
s=stp: false; link=- {{between: ^[s, t]}} | closes a loop.*; add a switch with .stp: true.
top=routing: ^bgp | expected one of static, manual, ospf
top=routes: ^delay | remove
"""


def run(command, text):
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "t.yaml").write_text(text)
        done = subprocess.run([GN, command, "t.yaml"], cwd=folder, capture_output=True, text=True)
        return done.returncode, done.stderr, os.listdir(folder)


def report(good, what, said):
    print(f"ok - {what}" if good else f"not ok - {what}: {said}")
    return good


def refused(case):
    changes, sentence = case.split(" | ")
    text = FILE.substitute(RIGHT, **dict(change.split("=") for change in changes.split("; ")))
    before = text[: text.index("^")].split("\n")
    status, said, files = run("run", text.replace("^", ""))
    line = re.fullmatch(rf"t\.yaml:{len(before)}:{len(before[-1]) + 1}: .*{sentence}.*\n", said)
    return report(status == 2 and line and files == ["t.yaml"], changes, said)


def main():
    good = all([refused(case) for case in CASES.strip().split("\n")])
    status, said, _ = run("validate", FILE.substitute(RIGHT))
    good &= report((status, said) == (0, ""), "without a change the file is right", said)
    status, said, _ = run("validate", FILE.substitute(RIGHT, ip="10.0.1.1/24", top="strict: false"))
    good &= report(status == 0 and "warning: t.yaml:9:" in said, "strict: false only warns", said)
    sys.exit(not good)


main()
