#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A driver for registers in Redis; see gossipnet-driver(7). Put your own client library into execute()."""
import json
import os
import socket
import sys
import threading
import time
import traceback
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from typing import Any

CAS = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('set', KEYS[1], ARGV[2]) end"
COMMANDS = {"read": "GET {key}", "write": "SET {key} {value}", "cas": 'EVAL "%s" 1 {key} {old} {value}' % CAS}
CONNECTIONS = 32  # to each server; without a bound, a stall would flood it with connections
output, own = threading.Lock(), threading.local()


def execute(request: dict[str, Any]) -> dict[str, Any]:
    target = request["target"]
    if time.monotonic() > request["deadline"]:
        return {"type": "fail", "error": "no connection became free"}
    try:  # each thread has its own connection
        server = vars(own).pop(target, None) or socket.create_connection((target, 6379), request["timeout"])
    except OSError as error:
        return {"type": "fail", "error": str(error)}  # nothing was sent
    try:
        server.sendall(COMMANDS[request["op"]].format(**request).encode() + b"\r\n")
        lines = server.makefile()
        reply = lines.readline().strip()
        value = lines.readline().strip() if reply.startswith("$") and reply != "$-1" else None
    except OSError as error:
        return {"type": "info", "error": str(error)}  # it may have taken effect
    if not reply or reply.startswith("-") or value == "":
        return {"type": "info", "error": reply or "the server closed the connection"}
    vars(own)[target] = server
    if request["op"] == "cas" and reply == "$-1":
        return {"type": "fail", "error": "mismatch"}
    return {"type": "ok", "value": value}


def answer(request: dict[str, Any]) -> None:
    try:
        result = {"type": "ok"} if request["op"] == "ping" else execute(request)
    except Exception:  # the pool would hide this bug, and the service would seem to time out
        traceback.print_exc()
        os._exit(1)
    with output:
        print(json.dumps({"id": request["id"], **result}), flush=True)


pools: dict[str, ThreadPoolExecutor] = defaultdict(lambda: ThreadPoolExecutor(CONNECTIONS))
for request in map(json.loads, sys.stdin):  # this loop never waits for the service
    if request["op"] == "ping":
        answer(request)
    else:
        request["deadline"] = time.monotonic() + request["timeout"]
        pools[request["target"]].submit(answer, request)
