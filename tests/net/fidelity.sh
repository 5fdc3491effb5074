#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# Tests the fidelity verdict on an idle and on a busy machine. This is a short run of tests/bench/fidelity.sh.
FIDELITY_RUNS=${FIDELITY_RUNS:-1} FIDELITY_SHARED=1 exec "$(dirname "$0")/../bench/fidelity.sh"
