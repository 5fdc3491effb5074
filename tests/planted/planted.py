# SPDX-License-Identifier: MIT
"""The common part of the programs with a planted bug. FIXED=true in the environment corrects the bug."""
import os
import select
import socket
import time

FIXED = os.environ.get("FIXED") == "true"
NAME = os.environ["NAME"]
PORT = 7000
TICK = 0.1  # seconds

udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
udp.bind(("", PORT))


def send(to, *words):
    """Send a datagram to a node name or an address. A failure is treated as packet loss."""
    try:
        udp.sendto(" ".join(words).encode(), (to, PORT) if isinstance(to, str) else to)
    except OSError:
        pass


def serve(on_message, on_tick=lambda: None):
    """Call on_message(sender, *words) for each datagram, and on_tick() once per TICK."""
    due = 0
    while True:
        if time.monotonic() >= due:
            due = time.monotonic() + TICK
            on_tick()
        if select.select([udp], [], [], max(0, due - time.monotonic()))[0]:
            data, sender = udp.recvfrom(2048)
            on_message(sender, *data.decode().split())
