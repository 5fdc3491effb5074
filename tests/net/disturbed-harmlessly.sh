#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# Tests that a run stays valid if it loses the process that removes its cgroups.
exec "$(dirname "$0")/../bench/disturb.sh" cgroup_cleaner_killed
