# SPDX-License-Identifier: MIT
"""The drivers of the gallery; see gossipnet-driver(7). The argument names one of them."""
import json
import os
import socket
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

from gateway import ERRORS, FIXED, Json, call, post

delivered: dict[str, list[str]] = {}
lock = threading.Lock()


def watch(member: str, key: str, values: list[str]) -> None:
    """Collect the values of a key. After an error, resume behind the newest revision that has arrived."""
    revision = 0
    while True:
        request = {"create_request": {"key": key, "start_revision": revision + 1}}
        with suppress(*ERRORS), closing(post(member, "watch", request, timeout=8)) as stream:
            for line in stream:
                for event in json.loads(line).get("result", {}).get("events", []):
                    revision = max(revision, int(event["kv"]["mod_revision"]))
                    values.append(event["kv"]["value"])
        time.sleep(0.1)


def etcd_watch(request: Json) -> Json:
    """Return all that the watch on the target has delivered."""
    member = request["target_ip"]
    with lock:
        if member not in delivered:
            delivered[member] = []
            threading.Thread(target=watch, args=(member, request["key"], delivered[member])).start()
    return {"type": "ok", "value": list(delivered[member])}


def etcd_read(request: Json) -> Json:
    query = {"key": request["key"], "serializable": not FIXED}
    reply = call(request["target_ip"], "kv/range", query, request["timeout"])
    return {"type": "ok", "value": reply["kvs"][0]["value"] if "kvs" in reply else None}


def redis_add(request: Json) -> Json:
    """Add a value. In the control, it counts only once both replicas have it."""
    steps = [("SADD {key} {value}".format(**request), ":1")] + ([("WAIT 2 300", ":2")] if FIXED else [])
    with socket.create_connection((request["target_ip"], 6379), request["timeout"]) as server:
        replies = server.makefile()
        for command, expected in steps:
            server.sendall(command.encode() + b"\r\n")
            if (reply := replies.readline().strip()) != expected:
                return {"type": "info", "error": f"{command.split()[0]} returned {reply!r}"}
    return {"type": "ok"}


def answer(request: Json) -> None:
    try:
        result = {"type": "ok"} if request["op"] == "ping" else execute(request)
    except ERRORS as error:
        result = {"type": "info", "error": str(error)}
    except Exception:  # the pool would hide this bug, and the service would seem to time out
        traceback.print_exc()
        os._exit(1)
    with lock:
        print(json.dumps({"id": request["id"], **result}), flush=True)


execute = {"etcd-watch": etcd_watch, "etcd-read": etcd_read, "redis-add": redis_add}[sys.argv[1]]
threads = ThreadPoolExecutor(max_workers=1000)
for message in map(json.loads, sys.stdin):
    if message["op"] == "ping":
        answer(message)
    else:
        threads.submit(answer, message)
