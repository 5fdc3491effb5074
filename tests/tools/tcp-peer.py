#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The two ends of TCP connections, for power-loss.sh.

serve: keep connections open on the ports 7000 and 7001, and print the port of each one that fails. On port
7002, fill the peer's window and close the socket, which leaves an orphan that keeps sending.
hold HOST:PORT...: connect and stay idle until /tmp/go exists. Then write to /tmp/seen what each connection
has noticed so far, and what it gets in reply to a write.
"""
import os
import select
import socket
import sys
import time


def serve():
    has_ipv6 = socket.has_dualstack_ipv6()
    family = socket.AF_INET6 if has_ipv6 else socket.AF_INET
    listeners = [socket.create_server(("", port), family=family, dualstack_ipv6=has_ipv6)
                 for port in (7000, 7001, 7002)]
    print("listening", flush=True)
    kept = []
    while True:
        for s in select.select(listeners + kept, [], [])[0]:
            if s in listeners:
                accept(s, kept)
                continue
            try:
                if s.send(s.recv(1)):
                    continue
            except ConnectionError:
                print("failed", s.getsockname()[1], flush=True)
            kept.remove(s)
            s.close()


def accept(listener, kept):
    s = listener.accept()[0]
    s.send(b"!")
    if s.getsockname()[1] != 7002:
        kept.append(s)
        return
    s.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
    s.send(bytes(1 << 18), socket.MSG_DONTWAIT)
    s.close()


def connect(target):
    host, port = target.rsplit(":", 1)
    family, _, _, _, address = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0]
    s = socket.socket(family)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    s.connect(address)
    s.recv(1)
    return s


def examine(s):
    try:
        if select.select([s], [], [], 0)[0] and not s.recv(1):
            return "closed"
    except ConnectionError:
        return "reset"
    try:
        s.send(b"x")
        return "idle,answered" if s.recv(1) else "idle,closed"
    except ConnectionError:
        return "idle,reset"


def hold(targets):
    sockets = [connect(target) for target in targets]
    print("connected", flush=True)
    while not os.path.exists("/tmp/go"):
        time.sleep(0.02)
    with open("/tmp/seen", "w") as f:
        print(*[examine(s) for s, target in zip(sockets, targets) if "7002" not in target], "end", file=f)
    time.sleep(999)


serve() if sys.argv[1] == "serve" else hold(sys.argv[2:])
