#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Give an ID to each network namespace that the processes of this PID namespace use or hold.

An ID does not keep a namespace alive, so `ip netns list-id` shows which of them still exist. Any input ends
the program, which then prints the number of marked namespaces.
"""
import contextlib
import glob
import os
import select
import socket
import struct
import sys

RTM_NEWNSID, REQUEST_WITH_ACK, NETNSA_NSID, NETNSA_FD, ANY_ID = 88, 5, 1, 3, -1
netlink = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE)
own = os.readlink("/proc/self/ns/net")


def mark(link):
    """Return whether the link leads to a network namespace that had no ID."""
    if not os.readlink(link).startswith("net:"):
        return False
    fd = os.open(link, os.O_RDONLY | os.O_NONBLOCK)
    try:
        # Test the descriptor, because the link changes while its process switches between namespaces.
        if os.readlink(f"/proc/self/fd/{fd}") == own:
            return False
        body = struct.pack("4xHHiHHi", 8, NETNSA_NSID, ANY_ID, 8, NETNSA_FD, fd)
        netlink.send(struct.pack("IHH8x", 16 + len(body), RTM_NEWNSID, REQUEST_WITH_ACK) + body)
    finally:
        os.close(fd)
    return struct.unpack_from("i", netlink.recv(4096), 16) == (0,)


marked = 0
while not select.select([sys.stdin], [], [], 0.2)[0]:
    for link in glob.glob("/proc/[0-9]*/ns/net") + glob.glob("/proc/[0-9]*/fd/*"):
        with contextlib.suppress(OSError):  # the process has ended
            marked += mark(link)
print(marked)
