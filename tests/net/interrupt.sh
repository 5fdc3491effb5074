#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# Tests that Ctrl-C ends a run early and keeps the result: on the host kernel, in the guest kernel, and for an
# unprivileged user.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
chmod 755 "$work"
mkdir "$work/user"
chown 65534:65534 "$work/user"
cd "$work/user" || exit 1
install -m 755 "$GN" "$work/gossipnet"
as_nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups env HOME=/nonexistent)

cat > long.yaml <<'Y'
name: long
duration: 60s
nodes: [{name: n, count: 20}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 1ms}]
gossip: {period: 100ms}
events: [{at: 100ms, from: n1}]
Y
printf '%s\n' "$(sed 's/, delay: 1ms//' long.yaml)" >native.yaml

# interrupted LABEL COMMAND...: start a run, then send SIGINT to its whole process group, as a terminal does.
interrupted() {
	local label=$1 output status pid
	shift
	setsid env --default-signal=INT "$@" >"$label.output" 2>&1 &
	pid=$!
	await grep -qs '^running' "$label.output"
	await prints 20 peek "$label/run.db" 'SELECT informed FROM spread'
	kill -INT -- "-$pid"
	wait "$pid"
	status=$?
	output=$(cat "$label.output")
	same "$label: exit status" "$status" 1
	has "$label: reports the interruption" "$output" 'interrupted; the data recorded so far was kept'
	has "$label: shows the summary" "$output" '20/20'
	same "$label: ended_by" "$(sql "$label/run.db" "SELECT value FROM meta WHERE key = 'ended_by'")" interrupt
	same "$label: integrity" "$(sql "$label/run.db" 'PRAGMA integrity_check')" ok
}
interrupted here "$work/gossipnet" run native.yaml -o here
interrupted guest "$work/gossipnet" run long.yaml --kernel uml -o guest
interrupted nobody "${as_nobody[@]}" "$work/gossipnet" run long.yaml -o nobody
same "an ordinary user's run belongs to that user" "$(stat -c %u nobody/run.db)" 65534
same "root's result in a user's directory belongs to that user" "$(stat -c %u guest/run.db here/log here | sort -u)" 65534
running() { pgrep -f "^$work/gossipnet" >/dev/null; }
for _ in $(seq 20); do running || break; sleep 0.1; done
check "no process remains" eval '! running'
finish
