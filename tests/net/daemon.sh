#!/bin/bash
# SPDX-License-Identifier: MIT
# Programs of the system in a network: what they see, what they may do, and that they end with us.
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
need_root
tool=$top/build/plain/tests/tools/run_daemon

same "files come from memory, and /run is shared" "$("$tool" - cat /run/copy)" "from memory"
check "it is not root" test "$("$tool" - id -u)" -gt 65535
for user in - root; do
	has "user $user has one capability" "$("$tool" $user cat /proc/self/status)" '^CapPrm:.0*1000$'
done
has "the machine's files are read-only" "$("$tool" root findmnt -no OPTIONS /)" '^ro'
same "/tmp is its own" "$("$tool" - ls -A /tmp)" ""
has "its last words are kept" "$("$tool" - sh -c 'seq 100000; exit 3')" \
	'^node n: sh ended with status 3: [0-9 ]* 99999 100000$'
same "what it forks is not waited for" "$("$tool" - sh -c 'sleep 600 & echo over')" over

"$tool" - sh -c "setsid sleep 600.$$ & wait" &
sleepers() {
	for _ in $(seq 300); do
		[ "$(pgrep -cxf "sleep 600.$$")" = "$1" ] && return
		sleep 0.1
	done
	return 1
}
check "it has a child" sleepers 1
{ kill -9 $! && wait; } 2>/dev/null
check "which is gone after kill -9" sleepers 0
finish
