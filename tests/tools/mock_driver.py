#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A driver with a correct store in its own memory. Usage: mock_driver.py [BEHAVIOR]

BEHAVIOR begins with the tenth operation, and is one of the cases in misbehave().
"""
import json
import os
import sys
import time

behavior = sys.argv[1] if sys.argv[1:] else ""
registers, values, withheld = {}, [], []


def say(**answer):
    print(json.dumps(answer), flush=True)


def execute(request):
    op, key, value = request["op"], request.get("key"), request.get("value")
    if op == "cas" and registers.get(key) != request["old"]:
        return {"type": "fail", "error": "mismatch"}
    if op in ("write", "cas"):
        registers[key] = value
    elif op == "add":
        values.append(value)
    elif op == "find":
        return {"type": "ok", "value": value if value in values else None}
    return {"type": "ok", "value": values or registers.get(key)}


def misbehave(request):
    """Return whether the request needs no further answer."""
    ident = request["id"]
    if behavior == "crash":
        sys.exit("first line\nout of \x1b[31mluck")
    elif behavior == "hang":
        time.sleep(999)
    elif behavior == "stall" and count == 10:
        time.sleep(3)
    elif behavior == "close":
        os.close(0)
        time.sleep(999)
    elif behavior == "chat":
        print("connected", flush=True)
    elif behavior == "huge":
        while True:
            sys.stdout.write("x" * 2 ** 20)
    elif behavior == "stranger":
        say(id=ident + 10 ** 6, type="ok")
    elif behavior == "twice":
        say(id=ident, **execute(request))
    elif behavior == "untyped":
        say(id=ident, type="fine")
    elif behavior == "valueless":
        say(id=ident, type="ok")
    elif behavior == "lose" and count == 10:
        say(id=ident, type="ok")
    elif behavior in ("fail", "info", "abort") and request["op"] != "read":
        say(id=ident, type=behavior, error=f"{request['target']} at {request['target_ip']}")
    elif behavior == "late" and count == 10:  # the service is slow, and answers after the timeout
        withheld.append((time.monotonic() + request["timeout"] + 1, request))
    else:
        return False
    return behavior not in ("twice", "stall")


print("starting", file=sys.stderr)
if behavior == "sleepy":
    time.sleep(2)
count = 0
for request in map(json.loads, sys.stdin):
    if withheld and time.monotonic() > withheld[0][0]:
        say(id=withheld.pop()[1]["id"], type="ok")
        print("answered late", file=sys.stderr)
    count += request["op"] != "ping"
    if request["op"] == "ping":
        say(id=request["id"], type="ok")
    elif count < 10 or not misbehave(request):
        say(id=request["id"], **execute(request))
