# SPDX-License-Identifier: MIT
"""Import this module to report each crash of a child process to tests/run, even if no case notices it.

The functions of the module subprocess all call Popen.wait(), so a test may start gossipnet with any of them.
"""
import os
import signal
import subprocess

CRASHES = signal.SIGILL, signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGSEGV
plain_wait = subprocess.Popen.wait


def wait(process, timeout=None):
    status = plain_wait(process, timeout)
    if -status in CRASHES and "GN_REPORTS" in os.environ:
        with open(os.environ["GN_REPORTS"] + "/crash", "a") as report:
            print(f"not ok - crashed with signal {-status}: {process.args}", file=report)
    return status


subprocess.Popen.wait = wait
