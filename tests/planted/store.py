# SPDX-License-Identifier: MIT
"""Three servers elect a leader as in Raft, which replicates all its registers with every request.

SCALE multiplies the election timeouts of 200 to 400 ms. BUG selects one of these bugs:
stale-read  The leader answers reads by itself, and so goes on answering after it has been replaced.
lone-ack    The leader acknowledges a write before a follower has it.
no-sync     No server syncs its file.
promotion   A server cannot restart if it stopped just after it had won an election.
catch-up    A server cannot restart if it stopped while it was catching up.
"""
import json
import os
import random
import sys
import time

from planted import FIXED, NAME, send, serve

BUG = None if FIXED else os.environ["BUG"]
TIMEOUT = 0.2 * float(os.environ["SCALE"])
PEERS = sorted({"n1", "n2", "n3"} - {NAME})
os.chdir("/var/lib")
directory = os.open(".", os.O_RDONLY)

# The stamp is the term and the version of the last change.
state = {"term": 0, "voted": False, "stamp": [0, 0], "registers": {}, "busy": None}
role, deadline = None, 0
waiting = []  # the version, client and reply of each request that no follower has yet


def save(**changes):
    state.update(changes)
    with open("new", "w") as file:
        print(json.dumps(state), file=file, flush=True)
        if BUG != "no-sync":
            os.fsync(file.fileno())
    os.rename("new", "state")
    if BUG != "no-sync":
        os.fsync(directory)


def become(new):
    global role, deadline
    deadline = time.monotonic() + TIMEOUT * random.uniform(1, 2)
    if new != role:
        role = new
        waiting.clear()
        print("role:", role, "in term", state["term"], flush=True)


def tell(peers, kind):
    for peer in peers:
        send(peer, kind, json.dumps(state, separators=(",", ":")))


def on_request(client, key, value=None):
    if role != "leader":
        return send(client, "refused")
    reply = "done" if value else "value=" + state["registers"].get(key, "")
    if value:
        state["registers"][key] = value
    save(stamp=[state["term"], state["stamp"][1] + 1])
    if BUG == ("lone-ack" if value else "stale-read"):
        send(client, reply)
    else:
        waiting.append((state["stamp"], client, reply))
    tell(PEERS, "append")


def on_append(leader, theirs):
    become("follower")
    if BUG == "catch-up" and theirs["stamp"][1] > state["stamp"][1] + 10:
        for key, value in theirs["registers"].items():
            save(busy="catching up", registers=state["registers"] | {key: value})
    if theirs["stamp"] > state["stamp"]:
        save(busy=None, stamp=theirs["stamp"], registers=theirs["registers"])
    tell([leader], "appended")


def on_vote():
    if BUG == "promotion":
        save(busy="taking over")
    become("leader")
    time.sleep(0.03)
    save(busy=None, stamp=[state["term"], state["stamp"][1] + 1])
    tell(PEERS, "append")


def on_message(sender, kind, *words):
    if kind in ("get", "put"):
        return on_request(sender, *words)
    theirs = json.loads(words[0])
    if theirs["term"] < state["term"]:
        return tell([sender], "outdated")
    if theirs["term"] > state["term"]:
        save(term=theirs["term"], voted=False)
        if role != "follower":
            become("follower")
    if kind == "append":
        on_append(sender, theirs)
    elif kind == "appended":
        while waiting and waiting[0][0] <= theirs["stamp"]:
            send(*waiting.pop(0)[1:])
    elif kind == "elect" and not state["voted"] and theirs["stamp"] >= state["stamp"]:
        save(voted=True)
        become("follower")
        tell([sender], "vote")
    elif kind == "vote" and role == "candidate":
        on_vote()


def on_tick():
    if role == "leader":
        tell(PEERS, "append")
    elif time.monotonic() > deadline:
        save(term=state["term"] + 1, voted=True)
        become("candidate")
        tell(PEERS, "elect")


if os.path.exists("state") and os.path.getsize("state"):
    with open("state") as saved:
        state = json.load(saved)
if state["busy"]:
    sys.exit(f"the server stopped while it was {state['busy']}")
become("follower")
serve(on_message, on_tick)
