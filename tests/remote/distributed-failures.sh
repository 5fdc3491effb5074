#!/bin/bash
# SPDX-License-Identifier: MIT
# A distributed run whose processes are killed, frozen or cut off ends within 15 s with the cause, keeps what
# it has recorded, and leaves nothing behind. The benchmark of the same name tries all cases, at any moment.
. "$(dirname "$0")/../lib.sh"
need_root
"$top/tests/bench/distributed-failures.py" --wait 0 --jobs 6 \
	stop:coordinator kill:watchdog kill:monitor stop:worker kill:agent cut:agent
