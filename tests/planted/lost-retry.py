# SPDX-License-Identifier: MIT
"""A proxy, n1, passes its clients' requests to a server, n2, one at a time.

Bug: the proxy never repeats a request, so one lost datagram blocks its queue forever.
"""
from planted import FIXED, NAME, send, serve

QUEUE_MAX = 20
queue = []


def forward():
    if queue:
        send("n2", "call", queue[0][0])


def proxy(sender, kind, value):
    if kind == "call" and len(queue) < QUEUE_MAX:
        queue.append((value, sender))
        if len(queue) == 1:
            forward()
    elif kind == "done" and queue and queue[0][0] == value:
        send(queue.pop(0)[1], "done", value)
        forward()


def retry():
    if FIXED:
        forward()


def server(sender, kind, value):
    send(sender, "done", value)


if NAME == "n1":
    serve(proxy, retry)
else:
    serve(server)
