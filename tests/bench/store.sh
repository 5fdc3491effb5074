#!/bin/bash
# SPDX-License-Identifier: MIT
# Arrivals a second of wall time into SQLite: a million, or the collector falls behind busy runs. And of the
# 0.2 s in which a run returns after its end, the store may take half.
. "$(dirname "$0")/../lib.sh"
"$top/build/plain/tests/bench/store" "$work" "${1:-2000000}" >"$work/figures" || exit 1
sed 's/^/# /' "$work/figures"
figure() { awk -v name="$1" '$1 == name { print $2 }' "$work/figures"; }
within "arrivals stored per second" "$(figure store)" 1000000 1e9
within "the same if each goes into the index, too" "$(figure first)" 500000 1e9
within "ms for the counters of 1000 nodes and the close" "$(figure end)" 0 100
finish
