#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A driver for a set in MariaDB's table test.t, through PyMySQL; see gossipnet-driver(7)."""
import json
import os
import sys
import threading
import time
import traceback
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pymysql  # type: ignore

lock = threading.Lock()
own = threading.local()  # a thread serves one server, over one connection


def execute(request: dict[str, Any], deadline: float) -> dict[str, Any]:
    if time.monotonic() > deadline:
        return {"type": "fail", "error": "no free connection"}
    try:
        db = vars(own).pop("db", None) or pymysql.connect(
            host=request["target_ip"], user="root", autocommit=True, connect_timeout=1, read_timeout=5)
        db.ping(reconnect=True)  # otherwise, each idle connection would fail once after a restart
    except pymysql.Error as error:
        return {"type": "fail", "error": str(error)}  # nothing was sent
    try:
        cursor = db.cursor()
        if request["op"] == "add":
            cursor.execute("INSERT INTO test.t VALUES (%s)", [request["value"]])
        else:
            cursor.execute("SELECT v FROM test.t")
    except pymysql.Error as error:
        return {"type": "info", "error": str(error)}  # it may have taken effect
    own.db = db
    return {"type": "ok"} if request["op"] == "add" else {"type": "ok", "value": [v for v, in cursor]}


def answer(request: dict[str, Any], deadline: float = 0) -> None:
    try:
        result = {"type": "ok"} if request["op"] == "ping" else execute(request, deadline)
    except Exception:  # the pool would hide this bug, and the service would seem to time out
        traceback.print_exc()
        os._exit(1)
    with lock:
        print(json.dumps({"id": request["id"], **result}), flush=True)


pools: dict[str, ThreadPoolExecutor] = defaultdict(lambda: ThreadPoolExecutor(max_workers=16))
for request in map(json.loads, sys.stdin):  # this loop never waits for the service
    if request["op"] == "ping":
        answer(request)
    else:
        pools[request["target"]].submit(answer, request, time.monotonic() + request["timeout"])
