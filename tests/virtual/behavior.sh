#!/bin/bash
# SPDX-License-Identifier: MIT
# Assertions, file operations and coverage counters in virtual time, with replays.
VIRTUAL=1 exec "$(dirname "$0")/../net/behavior.sh" "$@"
