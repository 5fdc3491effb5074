#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Both ends of connections through a published port.

port-peer.py serve ADDRESS PORT echoes UDP datagrams, and treats a TCP connection as its first line asks.
port-peer.py CASE PORT runs the client function CASE against 127.0.0.1, and prints what it observed.
"""
import os
import random
import select
import socket
import struct
import sys
import threading


def reset(s):
    s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    s.close()


def read_all(s):
    """Return the data, and how the stream ended."""
    data = bytearray()
    try:
        while chunk := s.recv(1 << 16):
            data += chunk
    except ConnectionResetError:
        return bytes(data), "reset"
    return bytes(data), "end"


def handle(s):
    mode = s.recv(5, socket.MSG_WAITALL)
    if mode == b"echo\n":
        while chunk := s.recv(1 << 16):
            s.sendall(chunk)
    elif mode == b"size\n":
        s.sendall(b"%d\n" % len(read_all(s)[0]))
    elif mode == b"fail\n":
        s.sendall(b"sorry")
        reset(s)
    elif mode in (b"mute\n", b"wait\n"):
        s.sendall(b"ready")
        if mode == b"mute\n":
            s.shutdown(socket.SHUT_WR)
        data, ending = read_all(s)
        os.write(1, b"%s saw %s and %s\n" % (mode.strip(), data, ending.encode()))
    s.close()


def serve(address, port):
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    udp = socket.socket(family, socket.SOCK_DGRAM)
    udp.bind((address, port))
    tcp = socket.create_server((address, port), family=family, backlog=1000)
    print("listening", flush=True)
    while True:
        if tcp in select.select([tcp, udp], [], [])[0]:
            threading.Thread(target=handle, args=(tcp.accept()[0],)).start()
        else:
            udp.sendto(*udp.recvfrom(1 << 16))


def connect(port, mode):
    s = socket.create_connection(("127.0.0.1", port), timeout=120)
    s.sendall(mode + b"\n")
    return s


def backpressure(port):
    """Write without reading until every buffer on the way is full, and then read it all."""
    s, sent, rng = connect(port, b"echo"), bytearray(), random.Random(1)
    while select.select([], [s], [], 0.2)[1] and len(sent) < 1 << 28:
        chunk = rng.getrandbits(8 << 16).to_bytes(1 << 16, "big")
        sent += chunk[:s.send(chunk)]
    s.shutdown(socket.SHUT_WR)
    return len(sent) < 1 << 28 and read_all(s) == (sent, "end")


def many(port):
    sockets = [connect(port, b"echo") for _ in range(300)]
    for i, s in enumerate(sockets):
        s.sendall(b"%d" % i)
        s.shutdown(socket.SHUT_WR)
    return sum(read_all(s) == (b"%d" % i, "end") for i, s in enumerate(sockets))


def server_resets(port):
    return read_all(connect(port, b"fail"))


def client_resets(port):
    s = connect(port, b"wait")
    s.recv(5)
    reset(s)


def server_closes_first(port):
    s = connect(port, b"mute")
    result = read_all(s)
    s.sendall(b"more")
    return result


def hold(port):
    s = connect(port, b"wait")
    print(s.recv(5).decode(), flush=True)
    return read_all(s)[0] == b""


def datagrams(port):
    """Each client must get its own replies, whatever their size."""
    clients = {size: socket.socket(type=socket.SOCK_DGRAM) for size in (0, 1, 1472, 9000, 65507)}
    for size, s in clients.items():
        s.settimeout(120)
        s.sendto(b"x" * size, ("127.0.0.1", port))
    return [len(s.recv(1 << 16)) for s in clients.values()]


if sys.argv[1] == "serve":
    serve(sys.argv[2], int(sys.argv[3]))
print(globals()[sys.argv[1]](int(sys.argv[2])))
