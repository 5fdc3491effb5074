#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Tests that a run reports outside interference. Runs the most important cases of tests/bench/disturb.sh.
exec "$(dirname "$0")/../bench/disturb.sh" node_stopped guest_stopped links_slower directory_moved
