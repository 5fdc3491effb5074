#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A strictly serializable store of lists, and its driver: list_store.py server|driver

With FLUSH=0 in its environment, the server buffers its log, so that a kill loses acknowledged commits.
"""
import collections
import json
import os
import socket
import sys
import threading

PORT = 7000
udp = socket.socket(type=socket.SOCK_DGRAM)


def server():
    lists, executed = collections.defaultdict(list), set()
    log = open("/var/lib/log", "a+", buffering=1 if os.environ["FLUSH"] == "1" else 1 << 20)

    def execute(steps):
        for step in steps:
            if step[0] == "append":
                lists[step[1]].append(step[2])
            else:
                step[2] = list(lists[step[1]])

    log.seek(0)
    for line in log:
        execute(json.loads(line))
    udp.bind(("", PORT))
    print("listening", flush=True)
    while True:
        data, peer = udp.recvfrom(65536)
        request = json.loads(data)
        if (peer, request["id"]) in executed:
            continue
        executed.add((peer, request["id"]))
        steps = request.get("value", [])
        log.write(json.dumps(steps) + "\n")
        execute(steps)
        udp.sendto(json.dumps({"id": request["id"], "type": "ok", "value": steps}).encode(), peer)


def driver():
    def forward_replies():
        while True:
            os.write(1, udp.recv(65536) + b"\n")

    udp.bind(("", 0))
    threading.Thread(target=forward_replies, daemon=True).start()
    for line in sys.stdin:
        request = json.loads(line)
        if request["op"] == "ping":
            os.write(1, json.dumps({"id": request["id"], "type": "ok"}).encode() + b"\n")
        else:
            udp.sendto(line.encode(), (request["target_ip"], PORT))


{"server": server, "driver": driver}[sys.argv[1]]()
