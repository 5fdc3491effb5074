# SPDX-License-Identifier: MIT
"""The Python probe of ../clocks.py, which describes the output."""
import time
import timeit

best = round(min(timeit.repeat(time.monotonic_ns, number=1000, repeat=300)) * 1e9)
while True:
    print(time.time_ns(), time.monotonic_ns(), best, flush=True)
    time.sleep(1)
