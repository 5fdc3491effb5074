#!/usr/bin/python3 -B
# SPDX-License-Identifier: MIT
"""Miminet's own test networks give the packets of its answers."""
import json
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from cases import TOP, WORK, case, finish, skip
from miminet import answers_of, packets, same

DATA = TOP.parent / "shared/data/miminet"
if not DATA.is_dir():
    skip("needs ../shared/data/miminet")
if not shutil.which("linux.uml"):
    skip("needs the package user-mode-linux")

single = json.loads((DATA / "duplication_network.json").read_text())
for edge in single["edges"]:
    edge["data"]["duplicate_percentage"] = 0
(WORK / "single_network.json").write_text(json.dumps(single))
# A switch sends a BPDU every 2 s, so a run that only pings may capture none.
slow = json.loads((DATA / "rstp_simple_network.json").read_text())
slow["jobs"].append({"host_id": "l2sw1", "job_id": 7, "level": 1, "arg_1": "4"})
(WORK / "slow_network.json").write_text(json.dumps(slow))
paths = [WORK / "slow_network.json", *sorted(DATA.glob("*_network.json")), WORK / "single_network.json"]
got = dict(zip((p.stem.removesuffix("_network") for p in paths), answers_of(paths)))

for path in sorted(DATA.glob("*_answer.json")):
    name, text = path.stem.removesuffix("_answer"), path.read_text()
    text = text.replace(r"\\n", r"\n")  # some have escaped the line break of their labels twice
    same(name, packets(got[name]), packets(json.loads(text)))

many, few = (sum(map(len, got[name])) for name in ("duplication", "single"))
case("duplication makes more packets", many > few > 0, f"{many} and {few}")
hops = [len(packets([frame])) for frame in got["router"] if packets([frame])]
case("a ping takes a frame for each hop", hops == [1] * 8, hops)
labels = {p["data"]["label"] for frame in got["vlan_trunk"] + got["slow"] for p in frame}
case("ARP has its labels, and Miminet's MAC addresses",
     {"ARP-request\nWho has 192.168.1.3? Tell 192.168.1.1",
      "ARP-response\n192.168.1.3 at 00:00:00:00:00:03"} <= labels, labels)
case("RSTP has its labels", any(label.startswith("RSTP (") for label in labels), labels)
dhcp = [p["data"]["label"][:10] for frame in got["dhcp_one_host"] for p in frame]
case("a DHCP server looks whether the address is free", dhcp[:2] == ["DHCP Disco", "ARP-reques"], dhcp)
case("UDP has its ports", r" > 8000\n20.0.0.1 > 10.0.0.1" in json.dumps(got["port_forwarding_udp"]))
finish()
