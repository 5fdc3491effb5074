# SPDX-License-Identifier: MIT
"""Two candidates compete for a lease from a lock server. The holder of the lease is the leader.

Bug: a candidate times its lease by the wall clock. When that clock steps back, the leader neither renews the
lease nor sees it expire, and the server grants it to the other candidate.
"""
import time

from planted import FIXED, NAME, send, serve

LEASE = 0.6  # seconds
clock = time.monotonic if FIXED else time.time
holder = role = None
expires = 0


def server(sender, kind, asked_at):
    global holder, expires
    if sender == holder or time.monotonic() >= expires:
        holder, expires = sender, time.monotonic() + LEASE
        send(sender, "granted", asked_at)


def candidate(sender, kind, asked_at):
    global expires
    expires = max(expires, float(asked_at) + LEASE)


def renew():
    global role
    now = clock()
    if expires - now < LEASE * 0.75:
        send("lock", "acquire", str(now))
    previous, role = role, "leader" if now < expires else "follower"
    if role != previous:
        print("role:", role, flush=True)


if NAME == "lock":
    serve(server)
else:
    serve(candidate, renew)
