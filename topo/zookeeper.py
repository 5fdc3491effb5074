#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A driver for registers in ZooKeeper, through Kazoo; see gossipnet-driver(7). Option: --no-sync."""
import json
import os
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from kazoo.client import KazooClient  # type: ignore
from kazoo.exceptions import KazooException, NoNodeError  # type: ignore

lock = threading.Lock()
sessions: dict[str, Any] = {}


def execute(request: dict[str, Any]) -> dict[str, Any]:
    path, value = "/" + request["key"], request.get("value", "").encode()
    with lock:  # a session knows only one server, because gossipnet decides when to fail over
        if request["target"] not in sessions:
            sessions[request["target"]] = KazooClient(
                request["target"], connection_retry={"max_tries": -1, "max_delay": 0.5})
            sessions[request["target"]].start_async()
        zk = sessions[request["target"]]
    deadline = time.monotonic() + request["timeout"] / 2
    while not zk.connected:
        if time.monotonic() > deadline:
            return {"type": "fail", "error": "not connected"}  # nothing was sent
        time.sleep(0.01)
    try:
        if request["op"] == "read":
            if "--no-sync" not in sys.argv:
                zk.sync(path)
            return {"type": "ok", "value": zk.get(path)[0].decode() or None}
        zk.ensure_path(path)
        zk.set(path, value)
        return {"type": "ok"}
    except KazooException as error:
        if isinstance(error, NoNodeError) and request["op"] == "read":
            return {"type": "ok", "value": None}
        return {"type": "info", "error": type(error).__name__}  # it may have taken effect


def answer(request: dict[str, Any]) -> None:
    try:
        result = {"type": "ok"} if request["op"] == "ping" else execute(request)
    except Exception:  # the pool would hide this bug, and the service would seem to time out
        traceback.print_exc()
        os._exit(1)
    with lock:
        print(json.dumps({"id": request["id"], **result}), flush=True)


threads = ThreadPoolExecutor(max_workers=1000)
for request in map(json.loads, sys.stdin):  # this loop never waits for the service
    if request["op"] == "ping":
        answer(request)
    else:
        threads.submit(answer, request)
