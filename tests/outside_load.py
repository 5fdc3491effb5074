#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""outside_load.py FILE COMMAND...: run a test, and measure the load from outside the test run meanwhile.

FILE receives that load as a percentage of all CPUs. It consists of the time that the hypervisor stole and the
CPU time of the processes that belong neither to the command nor to the process GN_TEST_RUN. Kernel threads
are left out, because they work for the test. The program under test is not asked, because its own verdict
must not excuse it. Whatever the command leaves running is terminated, and its exit status is passed on.
"""
import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
PF_KTHREAD = 0x200000


def processes():
    """Return the parent and the CPU ticks of each process, including those of the children that it reaped."""
    table = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError):
            fields = stat.read_bytes().rpartition(b") ")[2].split()
            if not int(fields[6]) & PF_KTHREAD:
                table[int(stat.parent.name)] = int(fields[1]), sum(map(int, fields[11:15]))
    return table


def family(table, *roots):
    members = set(roots)
    while more := {pid for pid, (parent, _) in table.items() if parent in members} - members:
        members |= more
    return members


def ticks():
    """Return the ticks that were used outside the test run, and the capacity of all CPUs."""
    table = processes()
    inside = family(table, os.getpid(), int(os.environ.get("GN_TEST_RUN", os.getpid())))
    cpu = [int(n) for n in Path("/proc/stat").read_text().split()[1:9]]
    return cpu[7] + sum(used for pid, (_, used) in table.items() if pid not in inside), sum(cpu)


def terminate_descendants():
    for number in signal.SIGTERM, signal.SIGKILL:
        for pid in family(processes(), os.getpid()) - {os.getpid()}:
            with contextlib.suppress(OSError):
                os.kill(pid, number)
                os.kill(pid, signal.SIGCONT)
        deadline = time.monotonic() + 5
        while time.monotonic() < deadline:
            try:
                if not os.waitpid(-1, os.WNOHANG)[0]:
                    time.sleep(0.02)
            except ChildProcessError:
                return


def main():
    # The test's daemons and other orphans become children of this process, so they never count as outside.
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0):
        sys.exit("outside_load.py: cannot become a subreaper")
    before = ticks()
    test = subprocess.Popen(sys.argv[2:])
    signal.signal(signal.SIGTERM, lambda *_: os.kill(test.pid, signal.SIGTERM))
    while (ended := os.wait())[0] != test.pid:
        pass
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    used, capacity = (now - then for now, then in zip(ticks(), before))
    terminate_descendants()
    Path(sys.argv[1]).write_text(f"{max(0, 100 * used // max(capacity, 1))}\n")
    status = os.waitstatus_to_exitcode(ended[1])
    sys.exit(status if status >= 0 else 128 - status)


main()
