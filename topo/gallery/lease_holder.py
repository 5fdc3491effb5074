# SPDX-License-Identifier: MIT
"""Keep a lease alive in the etcd members that the arguments name, and fail if etcd revokes it early.

A lease is safe for its TTL from the sending of each acknowledged renewal. If faults let that time pass, etcd
may revoke the lease, so the holder takes a new one.
"""
import itertools
import json
import os
import socket
import sys
import time

from gateway import ERRORS, call

TTL = 2


class Holder:
    lease, renewed = "", float("-inf")

    def is_safe(self) -> bool:
        return time.monotonic() < self.renewed + TTL

    def renew(self, member: str) -> None:
        sent = time.monotonic()
        if not self.is_safe():
            self.lease = call(member, "lease/grant", {"TTL": TTL})["ID"]
            call(member, "kv/put", {"key": self.lease.zfill(20), "lease": self.lease})
            self.renewed = sent
        # This read is linearizable, so it also keeps the renewals away from a member that is out of touch.
        if "kvs" not in call(member, "kv/range", {"key": self.lease.zfill(20)}, 0.4) and self.is_safe():
            age = time.monotonic() - self.renewed
            sys.exit(f"the lease of {TTL} s was revoked {age:.1f} s after its renewal")
        if "TTL" in call(member, "lease/keepalive", {"ID": self.lease}, 0.4) and self.is_safe():
            self.renewed = sent


api = socket.socket(socket.AF_UNIX)
api.connect(os.environ["GOSSIPNET_SOCKET"])
reports, holder = api.makefile("rw"), Holder()
for target in itertools.cycle(sys.argv[1:]):
    outcome = "ok"
    while outcome == "ok":
        start = time.monotonic_ns()
        try:
            holder.renew(target)
        except ERRORS:
            outcome = "error"
        latency = time.monotonic_ns() - start
        report = {"request": "renew", "target": target, "outcome": outcome, "latency_ns": latency}
        print(json.dumps(report), file=reports, flush=True)
        reports.readline()
        time.sleep(max(0, 0.2 - latency / 1e9))
