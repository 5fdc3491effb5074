#!/bin/bash
# SPDX-License-Identifier: MIT
# When a small allocation fails, gossipnet prints one line, records the run as failed and leaves no process.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
cc -D_GNU_SOURCE -shared -fPIC -o fail.so "$top/tests/preload/fail_allocation.c" -ldl || exit 1
cat >net.yaml <<Y
duration: 30s
until: duration
nodes: [{name: n, count: 3}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
events: [{at: 100ms, from: n1, label: early}, {at: 1s, from: n1, label: last straw}]
Y
failure() {
	sql "$1/run.db" "SELECT group_concat(value, ', ') FROM
		(SELECT value FROM meta WHERE key IN ('ended_by', 'failure', 'failure_reason') ORDER BY key)"
}
# The processes of this topology are forked, so all have the command line of the run.
processes() { pgrep -fc -- "-o $work/$1\$"; }

said=$(LD_PRELOAD=./fail.so FAIL_TO_COPY='last straw' "$GN" sim net.yaml -q -o sim 2>&1)
same "a simulation: exit status and output" "$? $said" "1 gossipnet: out of memory"
same "a simulation is recorded as failed" "$(failure sim)" "failure, error, out of memory"
same "it keeps its rows" "$(sql sim/run.db 'SELECT label FROM event')" early

said=$(LD_PRELOAD=./fail.so FAIL_IF_EXISTS=setup/run.db "$GN" sim net.yaml -q -o setup 2>&1)
same "during the setup: exit status and output" "$? $said" "1 gossipnet: out of memory"
same "the run counts as not started" "$(cat setup/start-failed; echo setup/run.db*)" $'out of memory\nsetup/run.db*'

# Each pause allocates its title in the main process.
LD_PRELOAD=./fail.so FAIL_IF_EXISTS=$work/now "$GN" run net.yaml -q \
	--set 'schedule=[{at: 2s, every: 500ms, repeat: 50, pause: n2, for: 100ms}]' -o "$work/main" 2>said &
run=$!
wait_for_start $run
await prints 2 peek main/run.db 'SELECT count(*) FROM event'
check "a live run has processes" [ "$(processes main)" -gt 3 ]
touch now
wait $run
same "a live run: exit status and output" "$? $(cat said)" "1 gossipnet: out of memory"
same "a live run is recorded as failed" "$(failure main)" "failure, error, out of memory"
has "its log has the line" "$(cat main/log)" "out of memory"
# The namespaces have no names, so they end with the last process.
check "no process is left" await prints 0 processes main

said=$(LD_PRELOAD=./fail.so FAIL_TO_COPY='last straw' "$GN" run net.yaml -q -o "$work/writer" 2>&1)
has "the writer of run.db: exit status and output" "$? $said" "^1 .*the database writer process ran out of memory"
same "that run is recorded as failed" "$(failure writer)" "failure, error, out of memory"
check "no process of it is left" await prints 0 processes writer

# The guest writes run.db, and the host copies the text of a manual fault.
need_guest
LD_PRELOAD=./fail.so FAIL_IF_EXISTS=$work/later "$GN" run net.yaml -q --kernel uml -o "$work/guest" 2>said &
run=$!
wait_for_start $run
await prints 2 peek guest/run.db 'SELECT count(*) FROM event'
touch later
"$GN" fault $run pause n2 2>/dev/null
wait $run
same "the host of a guest kernel: exit status and output" "$? $(cat said)" "1 gossipnet: out of memory"
same "the guest's run is recorded as failed" "$(failure guest)" "failure, error, out of memory"
same "it keeps its rows" "$(sql guest/run.db 'SELECT count(*) FROM event')" 2
same "its run.db is self-contained" "$(echo guest/run.db*)" guest/run.db
finish
