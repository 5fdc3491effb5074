#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone (a guest kernel with 60 nodes must shut down within 3 s of an interrupt)
# The link faults of schedule.sh with netem.
exec "$(dirname "$0")/schedule.sh" netem
