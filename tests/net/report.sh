#!/bin/bash
# SPDX-License-Identifier: MIT
# The HTML report of live runs: the paths of events under random faults, and the causes that it reports.
. "$(dirname "$0")/../lib.sh"
need_live
"$top/tests/cli/report.py" --live -n 2 || bad=1
"$top/tests/cli/report.sh" run || bad=1
finish
