#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The program of tests/net/clock-disk.sh, and the model that its output is compared with.

clock_disk.py sample           print the errors of the clocks every 20 ms
clock_disk.py waits            print the extremes of various waits of 0.2 s, and the time of a sync
clock_disk.py writes           print the result of each way to write, and the time of an fsync
clock_disk.py schedule SEED    print random overlapping clock faults for the node n1
clock_disk.py compare RUN.DB   compare n1's samples with the recorded faults
"""
import ctypes
import errno
import os
import platform
import random
import select
import sqlite3
import sys
import threading
import time

libc = ctypes.CDLL("libc.so.6")
MARK = 0x676e636b00000000  # GN_CLOCK_MARK, with which a system call bypasses the tracer


def true(clock=time.CLOCK_MONOTONIC):
    value = (ctypes.c_long * 2)()
    number = 228 if platform.machine() == "x86_64" else 113
    libc.syscall(number, clock, value, 0, 0, 0, ctypes.c_long(MARK))
    libc.syscall(-1, 0, 0, 0, 0, 0, ctypes.c_long(0))  # clears the register
    return value[0] + value[1] / 1e9


def length(function):
    start = true()
    function()
    return true() - start


def sample():
    while True:
        start, shown = true(), time.monotonic()
        wall = time.time() - true(time.CLOCK_REALTIME)
        if true() - start < 0.0005:
            print(start, wall, shown - start, flush=True)
        time.sleep(0.02)


def waits():
    own = ctypes.CDLL(None)
    semaphore = ctypes.create_string_buffer(64)
    word = ctypes.byref(ctypes.c_int(0))
    futex = 202 if platform.machine() == "x86_64" else 98
    wait_bitset, on_wall_clock = 9, 256

    def deadline(clock=time.CLOCK_REALTIME):
        return (ctypes.c_long * 2)(*divmod(time.clock_gettime_ns(clock) + 200000000, 10**9))

    functions = (lambda: time.sleep(0.2), lambda: threading.Event().wait(0.2),
                 lambda: own.sem_timedwait(semaphore, deadline()),
                 lambda: own.syscall(futex, word, wait_bitset | on_wall_clock, 0, deadline(), None, -1),
                 lambda: own.syscall(futex, word, wait_bitset, 0, deadline(time.CLOCK_MONOTONIC), None, -1),
                 lambda: select.select([], [], [], 0.2), lambda: select.poll().poll(200),
                 lambda: own["__poll_chk"](None, 0, 200, 0),
                 lambda: select.epoll().poll(0.2), lambda: own.usleep(200000))
    lengths = [length(f) for f in functions]
    file = os.open("/var/lib/synchronous", os.O_WRONLY | os.O_CREAT | os.O_DSYNC)
    sync = min(length(lambda: os.fdatasync(file)), length(lambda: os.write(file, b"x")))
    print(min(lengths), max(lengths), sync)


def writes():
    def result(function):
        try:
            function()
            return "ok"
        except OSError as e:
            return errno.errorcode[e.errno]

    source = os.open(__file__, os.O_RDONLY)
    file, memory = (os.open(path, os.O_RDWR | os.O_CREAT) for path in ("/var/lib/file", "/dev/shm/file"))
    print(*map(result, (lambda: os.write(file, b"x"), lambda: os.pwritev(file, [b"x"], 0),
                        lambda: os.sendfile(file, source, 0, 1), lambda: os.posix_fallocate(file, 0, 9),
                        lambda: os.write(memory, b"x"), lambda: os.read(file, 1))))
    print(length(lambda: os.fsync(file)))


def schedule(seed):
    chance = random.Random(seed)
    for _ in range(7):
        drift = f", drift: {chance.randint(-60, 150)}%" if chance.random() < 0.7 else ""
        at, lasting = chance.randrange(200, 1800, 100), chance.randrange(200, 1200, 100)
        print(f"  - {{at: {at}ms, clock: {chance.randint(-9999, 9999)}s{drift}, node: n1, for: {lasting}ms}}")


def model(actions, until):
    """Return the errors of the wall clock and the monotonic clock at a time of the run."""
    active, gained, last = {}, 0, 0
    for t, detail in [a for a in actions if a[0] < until] + [(until, "end of nothing")]:
        drifting = [d for d in active if "drift" in d]
        if drifting:
            gain = (t - last) * float(drifting[-1].split()[-1][:-1]) / 100
            active[drifting[-1]] += gain
            gained += gain
        last = t
        if detail.startswith("end of "):
            active.pop(detail[7:], None)
        else:
            active[detail] = float(detail.split("s")[0])
    return sum(active.values()), gained


def compare(path):
    db = sqlite3.connect(path)
    actions = db.execute("SELECT t_ns / 1e9, detail FROM action WHERE what = 'clock'").fetchall()
    rows = [(t, *map(float, line.split())) for t, line in db.execute(
        "SELECT t_ns / 1e9, line FROM output WHERE line GLOB '[0-9]*'")]
    start = max(row[1] - row[0] for row in rows)  # by the line that the supervisor read most promptly
    shown = [row[1] + row[3] for row in rows]
    errors = [abs(got - wanted) for _, t, *both in rows if all(abs(t - start - a[0]) > 0.01 for a in actions)
              for got, wanted in zip(both, model(actions, t - start))]
    print(len(errors) // 2, sorted(errors)[len(errors) * 9 // 10], max(errors),
          "forward" if shown == sorted(shown) else "backward")


{"sample": sample, "waits": waits, "writes": writes, "schedule": schedule, "compare": compare}[sys.argv[1]](
    *sys.argv[2:])
