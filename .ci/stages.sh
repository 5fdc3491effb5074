# shellcheck shell=bash
# SPDX-License-Identifier: MIT
# The stages of .ci/run and .ci/full. Source this file, call `stage` for each, and call `conclude` last.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1
export CI=true
# With -g1, the sources compile faster and reports still have line numbers.
export CFLAGS=-g1
# NAME.log is the output of a stage. NAME.failed exists until the stage has passed, and lists its failed
# tests.
records=build/ci
mkdir -p $records || exit 1
logs=() times=() status=0 failed_without_tests=0
trap 'exit 130' INT TERM

# stage NAME COMMAND...: run the command, and fail if it does.
stage() {
	local log=$records/$1.log failed=$records/$1.failed started=$SECONDS outcome=passed
	echo "==== $1: ${*:2}"
	touch "$failed"
	if "${@:2}" 2>&1 | tee "$log"; then
		rm "$failed"
	else
		outcome=FAILED status=1
		sed -n 's/^failed: //p' "$log" >"$failed"
		[ -s "$failed" ] || failed_without_tests=$((failed_without_tests + 1))
	fi
	logs+=("$log") times+=("$(printf '%5d s  %s  %s' $((SECONDS - started)) $outcome "$1")")
	[ $outcome = passed ]
}

# Print the time of each stage, the flaky and the failed tests with their failed cases, and the totals. A
# stage that fails without a failed test, such as the linters, counts as one failed case.
conclude() {
	echo "==== The stages took $SECONDS s:"
	printf '%s\n' "${times[@]}"
	awk -v failed=$failed_without_tests '
		/^[^ ]/ { is_listed = /^(FLAKY|FAIL) / }
		is_listed && /^([^ ]|      not ok)/ { print }
		/^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped$/ { passed += $1; failed += $3; skipped += $5 }
		END { printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped }' "${logs[@]}"
	exit $status
}
