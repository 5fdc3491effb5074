# SPDX-License-Identifier: MIT
"""A server that appends each line that it receives to a list in etcd, while it holds an etcd lock."""
import time
from socketserver import StreamRequestHandler, ThreadingTCPServer

from gateway import ERRORS, FIXED, call


def append(value: str) -> bool:
    lease = call("etcd", "lease/grant", {"TTL": 1})["ID"]
    try:
        owner = call("etcd", "lock/lock", {"name": "lock", "lease": lease})["key"]
        old = "".join(kv["value"] for kv in call("etcd", "kv/range", {"key": "list"}).get("kvs", []))
        print("holding the lock", flush=True)
        time.sleep(0.15)  # the work that the lock protects
        fence = [{"key": owner, "target": "CREATE", "result": "GREATER", "create_revision": 0}]
        put = [{"requestPut": {"key": "list", "value": old + value}}]
        return "succeeded" in call("etcd", "kv/txn", {"compare": fence if FIXED else [], "success": put})
    finally:
        call("etcd", "lease/revoke", {"ID": lease})


class Handler(StreamRequestHandler):
    def handle(self) -> None:
        try:
            for line in self.rfile:
                self.wfile.write(b"ok\n" if append(line.decode().strip()) else b"the lock has expired\n")
        except ERRORS as error:
            print(error, flush=True)


ThreadingTCPServer.allow_reuse_address = True
ThreadingTCPServer(("", 7000), Handler).serve_forever()
