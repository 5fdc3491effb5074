# SPDX-License-Identifier: MIT
"""A primary, n1, collects writes in memory and replicates them in batches to n2, which logs them in a file.

Bug: the primary acknowledges a write before it is replicated, so a crash of the primary loses the write.
"""
import os

from planted import FIXED, NAME, send, serve

BATCH_MAX = 50
pending = {}  # the client of each value that the replica has not confirmed


def primary(sender, kind, *values):
    for value in values:
        if kind == "put":
            pending[value] = sender
            if not FIXED:
                send(sender, "ok")
        elif value in pending:
            client = pending.pop(value)
            if FIXED:
                send(client, "ok")


def replicate():
    if pending:
        send("n2", "store", *list(pending)[:BATCH_MAX])


def replica(sender, kind, *values):
    if kind == "get":
        send(sender, "value", *stored.intersection(values))
        return
    if new := set(values) - stored:
        # The leading separator isolates a record that a crash has truncated.
        print("", *new, file=log, flush=True)
        os.fsync(log.fileno())
        stored.update(new)
    send(sender, "stored", *values)


if NAME == "n1":
    serve(primary, replicate)
else:
    log = open("/var/lib/values", "a+")
    os.fsync(os.open("/var/lib", os.O_RDONLY))
    log.seek(0)
    stored = set(log.read().split())
    serve(replica)
