# SPDX-License-Identifier: MIT
"""Supernodes and nodes of another make, for tests/net/sharing.sh: sharing_stranger.py FUNCTION ARGS...

Its supernode knows no more than this: UDP multicast 230.0.0.0:4321 in text, "<supernode>;20;<hash>" who has it,
";21;<location>" I do, ";22;<hash>" I do not."""
import http.client
import http.server
import json
import random
import socket
import socketserver
import sys
import threading
import time

GROUP, HERE = ("230.0.0.0", 4321), "10.0.0.100"


def open_socket(member=True):
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    s.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(HERE))
    s.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_LOOP, 0)
    if member:
        s.bind(GROUP)
        s.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP[0]) + socket.inet_aton(HERE))
    return s


def ask(wanted, s=None):
    """Print the first two answers."""
    s = s or open_socket()
    s.settimeout(20)
    s.sendto(f"stranger;20;{wanted}".encode(), GROUP)
    print(*sorted(s.recv(2000).decode() for _ in range(2)))


def ask_aside(wanted):
    ask(wanted + "\n", open_socket(member=False))


def babble(known, wanted):
    s = open_socket()
    for text in ("", ";", ";;", "s", "s;20", "s;20;", ";20;H", "s;23;H", "s;020;H", "s;2;H", "s;20;H0", "s;20;H;", "s;20;-H",
                 "s\0;20;H", "s;20;H\0x", "\xff;20;H", "\x1b[m;20;H", "s;20 21;H", "s;21;%n%s", "s;22;x", "s;20;H" + " " * 5000 + "x"):
        s.sendto(text.replace("H", known).encode("latin-1"), GROUP)
    for size in range(30):
        s.sendto(random.Random(size).randbytes(size * 5), GROUP)
    ask(wanted, s)


def supernode(*files):
    """It has HASH=LOCATION. The first three questions are lost."""
    s, locations, heard = open_socket(), dict(f.split("=") for f in files), 0
    print("ready")
    while True:
        datagram = s.recv(2000)
        print(datagram)
        _, code, wanted = datagram.decode().split(";")
        heard += code == "20"
        if code == "20" and heard > 3:
            s.sendto((f"stranger;21;{locations[wanted]}" if wanted in locations else f"stranger;22;{wanted}").encode(), GROUP)


def call(server, method, path, body=None):
    connection = http.client.HTTPConnection(server)
    connection.request(method, path, body)
    return json.load(connection.getresponse())


def be_node(server, port, hashes, status, content):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response_only(status())
            self.end_headers()
            if self.path != "/node/health":
                content(self.wfile)

    socketserver.ThreadingTCPServer.allow_reuse_address = True
    node = socketserver.ThreadingTCPServer((HERE, port), Handler)
    node.handle_error = lambda *_: None
    threading.Thread(target=node.serve_forever, daemon=True).start()
    return call(server, "POST", "/supernode/register", json.dumps({"port": port, "hash_ids": hashes}))


def liar(server, how, *hashes):
    def content(out):
        out.write(b"lie\n")
        while how == "endless":
            out.write(bytes(65536))
        if how == "silent":
            time.sleep(600)

    be_node(server, 8000, hashes, lambda: 200, content)
    print("ready")
    time.sleep(600)


def ailing(server, *hashes):
    """Of its health checks only the second goes well."""
    checks = []

    def status():
        checks.append(time.monotonic())
        return 200 if len(checks) == 2 else 503

    receipt = be_node(server, 8009, hashes, status, None)
    while receipt in call(server, "GET", "/supernode/alive")["nodes"]:
        time.sleep(0.5)
    print(f"{len(checks)} checks, {(checks[-1] - checks[0]) / (len(checks) - 1):.0f} s apart")


globals()[sys.argv[1]](*sys.argv[2:])
