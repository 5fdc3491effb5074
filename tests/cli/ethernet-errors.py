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
ip=^10.0.1.1/24 | address of eth0 of r already: give h another
ip=^[10.0.1.2/24, 10.0.1.2/24] | already: give h another
ip=^10.0.9.2/24 | not in one network with 10.0.1.1/24 .*: give both the same prefix
ip=^10.0.1.130/25 | not in one network .*: give both
ip=^10.0.1.2 | lacks the length .*: write 10.0.1.2/24
ip=^"fd00::2" | write fd00::2/64
ip=^10.0.1.256/24 | no address: write one such as
ip=^10.0.1.2/33 | no address: write
ip=^10.0.1.2/255.255.255.0 | no address: write
ip=^10.0.1.0/24 | all of 10.0.1.0/24: take an address between
ip=^10.0.1.255/24 | all of 10.0.1.0/24: take
ip=^224.0.0.1/24 | not for an interface: take
ip=^127.0.0.2/8 | not for an interface: take
ip=^"ff02::1/64" | not for an interface: take
ip=^"fd00::2/64"; port=mtu: 1000 | IPv6 .* mtu 1000 .*: take at least 1280
ip=^10.0.1.250/24; h=count: 9 | none left for h6: take a shorter prefix
outside=^10.0.1.7/24 | behind both eth0 of r and eth1 of r: give each a network
port=mac: ^"02:00:00:00:00" | no MAC address: write
port=mac: ^"01:00:5e:00:00:01" | multicast address: take
port=mac: ^"02:00:00:00:00:01"; inside=mac: "02:00:00:00:00:01" | of r already: give h another
port=mtu: ^20 | from 68 to 65535
port=name: ^a-very-long-interface | too long .*: take at most 15
port=name: ^lo | keeps the name .*: take another
port=name: ^"a b" | may only have letters
inside=name: ^eth1 | already: take another name
port=^address: 10.0.1.2/24 | write ip
port=^gateway: 10.0.1.1 | belongs to a node
h=^ip: 10.0.1.2/24 | belongs to a link's end
s=^lan: ethernet | belongs to the top
access=^ip: 10.0.1.3/24 | s is a switch.*: write that at a host or router
h=gateway: ^10.0.2.1 | cannot reach 10.0.2.1.*: write the address
h=gateway: ^10.0.1.9 | nobody .* has that address: write
h=gateway: ^10.0.1.1; access=vlan: 10 | nobody behind its eth0
h=gateway: ^10.0.1.2 | h itself: write
h=gateway: ^10.0.1.255 | no host of its networks: write
h=gateway: ^10.0.1.1/24 | no network: write 10.0.1.1$
h=gateway: [10.0.1.1, ^10.0.1.1] | already: leave this one out
r=gateway: ^10.0.1.2 | passes nothing on: give it kind: router
s=^gateway: 10.0.1.1 | write that at a host or router
h=routes: [{{to: ^10.0.2.7/24, via: 10.0.1.1}}] | write 10.0.2.0/24
h=routes: [^{{to: 10.0.2.0/24}}] | needs a way: write via
h=routes: [{{to: "fd00::/64", via: ^10.0.1.1}}] | another family .*: take
h=routes: [{{to: 10.0.2.0/24, interface: ^eth7}}] | no interface "eth7": take one of eth0$
h=routes: [{{to: ^10.0.1.0/24, via: 10.0.1.1}}] | already: leave
h=arp: {{^10.0.2.2: "02:00:00:00:00:01"}} | never asks .*: write the address of a neighbour
h=arp: {{10.0.1.1: ^r}} | no MAC address: write
h=nameserver: ^r | no address: write
access=vlan: ^5000 | from 1 to 4094
access=vlan: ^0 | from 1 to 4094
access=trunk: [10, ^4095] | from 1 to 4094
access=trunk: ^[] | carries no VLAN: write
port=^vlan: 10 | h is a host.*: write that at a switch
r=interfaces: ^{{name: v, vlan: 10}} | vlan needs parent: write
r=interfaces: ^{{name: v}} | needs vlan, tunnel or bridge: write
r=interfaces: {{name: v, vlan: 10, parent: ^v}} | take an interface that is written before it
r=interfaces: {{name: v, vlan: 10, parent: eth0, mtu: ^9000}} | take at most 1500
r=interfaces: [{{name: v, vlan: 5, parent: eth0}}, ^{{name: w, vlan: 5, parent: eth0}}] | leave one out
r=interfaces: {{name: g, tunnel: gre, local: 10.0.2.1, remote: ^10.0.2.1}} | leads to r itself.*: write
r=interfaces: {{name: g, tunnel: vxlan, vni: 1, remote: ^10.0.1.1}} | leads to r itself.*: write
r=interfaces: {{name: g, tunnel: gre, local: ^10.0.2.9, remote: 10.0.2.2}} | no address 10.0.2.9 .*: take
r=interfaces: {{name: g, tunnel: gre, local: 10.0.2.1, remote: ^9.0.0.2, ip: 9.0.0.1/8}} | outside of it
r=interfaces: {{name: g, tunnel: gre, local: 10.0.2.1, remote: ^[9.0.0.1, 9.0.0.2]}} | or take vxlan
r=interfaces: {{name: g, tunnel: gre, local: 10.0.2.1, remote: ^"fd00::1"}} | cannot be of IPv6: write
r=interfaces: {{name: g, tunnel: gre, {ENDS}, ^vni: 5}} | gre has no vni: leave it out
r=interfaces: {{name: g, tunnel: ipip, {ENDS}, ip: ^"fd00::1/64"}} | no IPv6: take gre
r=interfaces: {{name: g, tunnel: ^wireguard}} | known are vxlan, ipip, gre
r=interfaces: ^{{name: g, tunnel: vxlan, {ENDS}}} | vxlan needs vni: write
r=interfaces: {{name: g, tunnel: vxlan, {ENDS}, vni: ^16777216}} | from 0 to 16777215
r=interfaces: {{name: b, bridge: [^eth0]}} | no use in a bridge: give it to b
inside=dhcp: ^{{first: 10.0.1.100, last: 10.0.1.100}} | just one address: take
inside=dhcp: ^{{first: 10.0.1.100, last: 10.0.1.50}} | no address: take
inside=dhcp: ^{{first: 10.0.7.100, last: 10.0.7.150}} | not within the server's network: take
inside=dhcp: ^{{first: 10.0.1.2, last: 10.0.1.50}} | but h has it: take
inside=dhcp: ^{{first: 10.0.1.8, last: 10.0.1.9}}; h=count: 3; ip=dhcp | too few for 3 clients: take
inside=dhcp: {{gateway: ^10.0.2.1}} | clients cannot reach .*: take
inside=dhcp: {{gateway: ^10.0.1.9}} | nobody beside the clients .*: write
r=interfaces: {{name: g, tunnel: vxlan, vni: 1, remote: ^239.1.1.1}} | is a group: write
h=routes: {{to: ^"fd00::/64", interface: eth0}}; port=mtu: 1000 | carries no IPv6: take
port=^dhcp: true; ip=none | a client has ip: dhcp
inside=forward: {{port: ^70000, to: 10.0.2.2}} | no port: write
inside=forward: {{port: 80, to: ^"10.0.2.2:http"}} | write one such as 10.0.1.2:80
inside=forward: [{{port: 80, to: 10.0.2.2}}, {{port: ^80/tcp, to: 10.0.2.2}}] | already: take another
port=^masquerade: true | passes nothing on: write it at the router's end
h=drop: [80, ^80/sctp] | no port: write
s=priority: ^70000 | from 0 to 65535
s=stp: rstp, priority: ^5000 | steps of 4096: take 4096
s=stp: false, ^priority: 0 | leave one of them out
t=^stp: true | t is a hub.*: write that at a switch
s=stp: false; link=- {{between: ^[s, t]}} | closes a loop.*: give it a switch with stp: true
top=routing: ^bgp | known are static, manual, ospf
top=routes: ^delay | leave it out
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
