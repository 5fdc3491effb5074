#!/bin/bash
# SPDX-License-Identifier: MIT
# Measure what the preparation for clock and disk faults costs a program while no fault is active, what a
# drift adds, and how closely etcd's write latency follows sync_delay. This takes about 20 seconds.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 777 .

cat >calls.py <<'P'
import os, select, time
def cost(function):
    batches = []
    for _ in range(50):
        start = time.perf_counter()
        for _ in range(200):
            function()
        batches.append((time.perf_counter() - start) / 200 * 1e6)
    return sorted(batches)[25]
null = os.open("/dev/null", os.O_WRONLY)
print(f"clock {cost(time.time):.2f} us, write {cost(lambda: os.write(null, b'x')):.2f} us, "
      f"wait {cost(lambda: select.select([], [null], [], 1)):.2f} us")
P
cat >puts.py <<'P'
import http.client, time
c, times = http.client.HTTPConnection("localhost", 2379), []
for _ in range(51):
    start = time.perf_counter()
    c.request("POST", "/v3/kv/put", '{"key": "YQ=="}')
    c.getresponse().read()
    times.append(time.perf_counter() - start)
print(f"median etcd write {sorted(times)[25] * 1e3:.2f} ms")
P
etcd="command: exec etcd --data-dir /var/lib/etcd, ready: {output: ready to serve}"
cat >bench.yaml <<Y
until: done
nodes:
  - {name: plain, command: exec sleep 999}
  - {name: prepared, command: exec sleep 999, faults: [clock, disk]}
  - {name: etcd-plain, $etcd}
  - {name: etcd-prepared, $etcd}
network: {delay: 0ms}
schedule:
  - {node: plain, run: python3 calls.py}
  - {node: prepared, run: python3 calls.py}
  - {clock: 0s, drift: 0.1%, node: prepared}
  - {node: prepared, run: "echo -n 'with a drift: '; python3 calls.py"}
  - {node: etcd-plain, run: python3 puts.py}
  - {node: etcd-prepared, run: python3 puts.py}
  - {disk: slow, sync_delay: 50ms, node: etcd-prepared}
  - {node: etcd-prepared, run: "echo -n 'sync_delay 50ms: '; python3 puts.py"}
Y
gn run bench.yaml --no-report -q -o result
sql result/run.db "SELECT printf('%-14s %s', name, rtrim(output, char(10)))
	FROM command JOIN node ON node.id = node ORDER BY command.id"
