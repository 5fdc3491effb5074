#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The summary shows outages and their causes with exact figures, for records that are written here.

tests/unit/store/service/outages_test.c has the rules, and tests/net/outages.sh the recording by a live run.
"""
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)) + "/..")
from cases import WORK, case, finish  # noqa: E402
from records import C, N1, client, conclude, fault, record, summary  # noqa: E402

SERVER = [(N1, None)]


def shows(name, run, lines):
    """The summary of the run has a line that begins with each of the lines, apart from their padding."""
    record(WORK / name, **run)
    conclude("max_outage: 1m", WORK / name)
    said = [" ".join(line.split()) for line in summary(WORK / name).splitlines()]
    for what, line in lines.items():
        case(what, any(one.startswith(line) for one in said), said)


shows("ambiguous",
      dict(clients=[client(down=(1, 2))],
           faults=[fault(1, 2, "pause", SERVER), fault(1, 2, "cut", [(C, 1), (N1, 2)])]),
      {"an ambiguous outage is marked": "1.0 s cut, 1 s w 1.000 s? 20 ",
       "in the row of each cause": "1.0 s pause, 1 s w 1.000 s? 20 ",
       "and has its candidates": '? the outage of w at 1.00 s for 1.000 s may be due to "pause" or "cut"',
       "the headline does not choose": 'Client "w" saw an outage of 1.000 s after "pause" or another fault.'})
shows("later",
      dict(clients=[client(down=(0.5, 2))],
           faults=[fault(0.5, 2, "pause", SERVER), fault(1.5, None, "cpu", SERVER)],
           sql="UPDATE request SET outcome = 'refused'"
               " WHERE t_ns >= 3e9 AND t_ns < 3.6e9 OR t_ns >= 4.2e9 AND t_ns < 5.4e9"),
      {"the table has the longest outage and their number": "fault client outage longest count errors ",
       "ongoing survives later outages": "1.5 s cpu w ongoing 1.200 s? 2 36 "})
shows("bystander",
      dict(clients=[client(down=(1, 2))], faults=[fault(1, 2), fault(1, 2, "kill", SERVER)]),
      {"a fault of an idle node has no outage": "1.0 s pause, 1 s w 0 0 ",
       "the server's fault has all of it": "1.0 s kill, 1 s w 1.000 s 20 "})
shows("late",
      dict(clients=[client(start=3, kind="api", target=None)],
           faults=[fault(0, 3, "cut", [(C, 1), (N1, 2)])]),
      {"a program that cannot connect is in an outage": "0.0 s cut, 3 s w 3.000 s 0 "})
shows("endless",
      dict(clients=[client(down=(4, 10))], faults=[fault(4, None, "kill", SERVER)]),
      {"an outage that never ends is a lower bound": "4.0 s kill w >6.000 s 120 "})
shows("spontaneous",
      dict(clients=[client(down=(1, 1.5))], faults=[fault(8, 9, "pause", SERVER)]),
      {"an earlier outage is listed apart": "outage without a fault: w at 1.00 s for 500.0 ms, 10 errors",
       "and the later fault has none": "8.0 s pause, 1 s w 0 0 "})
finish()
