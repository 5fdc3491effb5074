#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: light
# GossipSub members that accept no connections take part in a live run, also after faults.
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work"
cd "$work" || exit 1
cp "$top/tests/data/outbound-only.yaml" t.yaml

# judge WHO RESULT COMMAND...
judge() {
	"${@:3}" run -q --no-report -o "$2" t.yaml
	completed "$1" $?
	same "$1: every event reaches every member after each fault" \
		"$(sql "$2/run.db" 'SELECT count(*) FROM (SELECT DISTINCT event, node FROM arrival)')" 48
	same "$1: no message is malformed, and no socket fails" \
		"$(sql "$2/run.db" "SELECT total(value) FROM node_stat WHERE key IN ('malformed', 'send_errors')")" 0.0
}
in_background judge "an ordinary user" "$work/home-0/user" as_user 0 gossipnet
judge root root gn
finish
