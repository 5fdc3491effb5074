#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A driver for transactions on lists; see gossipnet-driver(7). Its argument is mariadb or etcd.

For another database, add a function like these two to DATABASES.
"""
import base64
import http.client
import json
import os
import sys
import threading
import time
import traceback
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from typing import Any

Message = dict[str, Any]
CONNECTIONS = 16  # to each server
output, own = threading.Lock(), threading.local()  # a thread serves one server, over one connection
has_table = threading.Event()


def mariadb(request: Message) -> Message:
    """Needs PyMySQL, and a database test in which the user root may create a table."""
    import pymysql  # type: ignore

    conflicts = (1020, 1213)  # a record has changed; a deadlock, or a failed certification in Galera
    steps, db, outcome = [], None, "fail"
    try:
        db = vars(own).pop("db", None) or pymysql.connect(
            host=request["target_ip"], user="root", autocommit=True, connect_timeout=1, read_timeout=5)
        cursor = db.cursor()
        if not has_table.is_set():
            cursor.execute("CREATE TABLE IF NOT EXISTS test.lists (k BIGINT PRIMARY KEY, list TEXT)")
            has_table.set()
        cursor.execute(f"SET TRANSACTION ISOLATION LEVEL {request['isolation']}")
        cursor.execute("BEGIN")
        for function, key, value in request["value"]:
            if function == "r":
                cursor.execute("SELECT list FROM test.lists WHERE k = %s", [key])
                value = [int(number) for row, in cursor for number in row.split()]
            else:
                cursor.execute("INSERT INTO test.lists VALUES (%s, %s) ON DUPLICATE KEY UPDATE"
                               " list = CONCAT(list, ' ', VALUES(list))", [key, value])
            steps.append([function, key, value])
        outcome = "info"  # from here on, the transaction may take effect
        cursor.execute("COMMIT")
    except pymysql.Error as error:
        if db and db.open:
            db.close()  # this rolls the transaction back
        return {"type": "abort" if error.args[0] in conflicts else outcome, "error": str(error)}
    own.db = db
    return {"type": "ok", "value": steps}


def etcd(request: Message) -> Message:
    """A transaction first reads the lists that it extends, and commits only if they have not changed."""
    server = vars(own).pop("server", None) or http.client.HTTPConnection(request["target_ip"], 2379, 5)

    def encode(text: object) -> str:
        return base64.b64encode(str(text).encode()).decode()

    def transact(keys: list[int], compare: list[Message], puts: list[Message]) -> dict[int, Message] | None:
        ranges = [{"request_range": {"key": encode(key)}} for key in keys]
        server.request("POST", "/v3/kv/txn", json.dumps({"compare": compare, "success": ranges + puts}))
        reply = json.load(server.getresponse())
        if "header" not in reply:
            raise OSError(reply.get("message", "an unknown error"))
        found = [r["response_range"].get("kvs", [{}])[0] for r in reply.get("responses", [])[:len(keys)]]
        return dict(zip(keys, found)) if reply.get("succeeded") else None

    def decode(entry: Message) -> list[int]:
        return list(json.loads(base64.b64decode(entry["value"]))) if entry else []

    appended: dict[int, list[int]] = defaultdict(list)
    for function, key, value in request["value"]:
        if function == "append":
            appended[key].append(value)
    outcome = "fail"
    try:
        old = (transact(list(appended), [], []) if appended else None) or {}
        outcome = "info"
        seen = transact(
            list({key for _, key, _ in request["value"]}),
            [{"key": encode(key), "target": "MOD", "mod_revision": entry.get("mod_revision", 0)}
             for key, entry in old.items()],
            [{"request_put": {"key": encode(key), "value": encode(decode(entry) + appended[key])}}
             for key, entry in old.items()])
    except (OSError, ValueError, http.client.HTTPException) as error:
        server.close()
        return {"type": outcome, "error": str(error)}
    own.server = server
    if seen is None:
        return {"type": "abort", "error": "a list has changed"}
    lists, steps = {key: decode(entry) for key, entry in seen.items()}, []
    for function, key, value in request["value"]:
        if function == "append":
            lists[key].append(value)
        steps.append([function, key, value or list(lists[key])])
    return {"type": "ok", "value": steps}


DATABASES = {"mariadb": mariadb, "etcd": etcd}
execute = DATABASES[sys.argv[1]]


def answer(request: Message, deadline: float = 0) -> None:
    try:
        result = ({"type": "ok"} if request["op"] == "ping" else execute(request)
                  if time.monotonic() < deadline else {"type": "fail", "error": "no connection became free"})
    except Exception:  # the pool would hide this bug, and the service would seem to time out
        traceback.print_exc()
        os._exit(1)
    with output:
        print(json.dumps({"id": request["id"], **result}), flush=True)


pools: dict[str, ThreadPoolExecutor] = defaultdict(lambda: ThreadPoolExecutor(CONNECTIONS))
for line in map(json.loads, sys.stdin):  # this loop never waits for the service
    if line["op"] == "ping":
        answer(line)
    else:
        pools[line["target"]].submit(answer, line, time.monotonic() + line["timeout"])
