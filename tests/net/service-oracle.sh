#!/bin/bash
# SPDX-License-Identifier: MIT
# A few seeded scenarios of tests/service_oracle.py: two for each kind of client and each story of an
# election.
. "$(dirname "$0")/../lib.sh"
need_live
"$top/tests/service_oracle.py" 10 5 | tee "$work/totals" | grep '^#'
total() { sed -n "s/^$1 //p" "$work/totals"; }

same "all runs judged all checks" "$(total incomplete)" 0
within "checks of a broken service" "$(total broken)" 20 90
same "of which passed" "$(total passed)" 0
within "checks of a healthy service" "$(total healthy)" 20 90
same "of which did not pass" "$(total alarms)" 0
within "long outages" "$(total outages)" 10 40
same "of which were missed" "$(total missed)" 0
same "or have a wrong cause" "$(total misattributed)" 0
timing within "the largest error beyond the stated accuracy, in ms" "$(total excess_ms)" 0 0
finish
