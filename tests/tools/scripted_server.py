#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A server that says when it was unavailable and what it dropped, for tests/service_oracle.py.

    scripted_server.py [KEY=SECONDS]...    serve "put VALUE" and "all" as lines on TCP and UDP, and over HTTP
    scripted_server.py client INTERVAL     put values into the node s, and report them through the node API

A request takes `work` in a queue, then `latency` and up to `jitter`, and waits for the next multiple of
`batch`. `freeze=AT:LENGTH` stops the server at a time after the first request of its first start. With
`forget=N`, it acknowledges every Nth value without storing it.
It prints "up", "frozen SECONDS" and "forgot VALUE".
"""
import heapq
import itertools
import os
import random
import select
import socket
import sys
import time

PORT, STORE = 7000, "/var/lib/values"


def client(interval):
    api = socket.socket(socket.AF_UNIX)
    api.connect(os.environ["GOSSIPNET_SOCKET"])
    connection = None
    while True:
        began = time.monotonic_ns()
        try:
            connection = connection or socket.create_connection(("s", PORT), 0.4)
            connection.sendall(b"put x\n")
            ok = connection.recv(99) == b"ok\n"
        except OSError:
            ok = False
        connection = connection if ok else None
        api.sendall(b'{"request": "w", "target": "s", "latency_ns": %d, "outcome": "%s"}\n'
                    % (time.monotonic_ns() - began, b"ok" if ok else b"error"))
        api.recv(999)
        time.sleep(interval)


class Server:
    def __init__(self, options):
        freeze = options.pop("freeze", "")
        self.freeze = [float(x) for x in freeze.split(":") if x and not os.path.exists(STORE)]
        self.o = {key: float(value) for key, value in options.items()}
        self.store = open(STORE, "ab", 0)
        self.listener = socket.create_server(("", PORT), backlog=1024)
        self.udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.udp.bind(("", PORT))
        self.received, self.replies, self.numbers = {}, [], itertools.count(1)
        self.first, self.busy_until = None, 0

    def request(self, words, send):
        now, number = time.monotonic(), next(self.numbers)
        self.first = self.first or now
        if words[0] == b"all":
            with open(STORE, "rb") as values:
                heapq.heappush(self.replies, (now, number, send, b"values\n" + values.read() + b"end\n"))
            return
        if self.o.get("forget") and number % self.o["forget"] == 0:
            print("forgot", words[1].decode(), flush=True)
        else:
            self.store.write(words[1] + b"\n")
        self.busy_until = max(self.busy_until, now) + self.o["work"]
        due = self.busy_until + self.o["latency"] + random.random() * self.o["jitter"]
        due += -due % self.o["batch"] if self.o["batch"] else 0
        heapq.heappush(self.replies, (due, number, send, b"ok\n"))

    def read(self, s):
        try:
            data = s.recv(9999)
        except OSError:
            data = b""
        text = self.received[s] = self.received[s] + data
        if not data:
            del self.received[s]
        elif text.startswith(b"GET /") and text.endswith(b"\r\n\r\n"):
            self.received[s] = b""
            self.request(text.split()[1].split(b"/")[1:], lambda reply: s.sendall(
                b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(reply), reply)))
        elif not text.startswith(b"G") and text.endswith(b"\n"):
            self.received[s] = b""
            self.request(text.split(), s.sendall)

    def step(self):
        wait = min(self.replies[0][0] - time.monotonic(), 0.02) if self.replies else 0.02
        for s in select.select([self.listener, self.udp, *self.received], [], [], max(wait, 0))[0]:
            if s is self.listener:
                self.received[s.accept()[0]] = b""
            elif s is self.udp:
                data, peer = s.recvfrom(999)
                self.request(data.split(), lambda reply, peer=peer: self.udp.sendto(reply, peer))
            else:
                self.read(s)
        while self.replies and self.replies[0][0] <= time.monotonic():
            _, _, send, reply = heapq.heappop(self.replies)
            try:
                send(reply)
            except OSError:
                pass
        if self.freeze and self.first and time.monotonic() > self.first + self.freeze[0]:
            time.sleep(self.freeze[1])
            self.freeze = []

    def run(self):
        print("up", flush=True)
        awake = time.monotonic()
        while True:
            self.step()
            gap, awake = time.monotonic() - awake, time.monotonic()
            if gap > 0.05:
                print("frozen", gap, flush=True)


if sys.argv[1] == "client":
    client(float(sys.argv[2]))
Server(dict(argument.split("=") for argument in sys.argv[1:])).run()
