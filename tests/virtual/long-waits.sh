#!/bin/bash
# SPDX-License-Identifier: MIT
# In virtual time, a wait of the schedule for the nodes is free however long it lasts, and still ends on time.
# A wait that polled would reach the limit of real time.
. "$(dirname "$0")/lib"

DAY=86400
# waits NAME KEYS ENTRY...: run the schedule for at most 30 days, with these keys for the node a.
waits() {
	{
		printf '%s\n' 'duration: 30d' 'real_time_limit: 40s' 'resource_interval: 0s' \
			"nodes: [{name: a, $2}, {name: b}]" 'links: [{between: [a, b], delay: 1ms}]' 'schedule:'
		printf '  - %s\n' "${@:3}"
	} >"$1.yaml"
	virtual "$1" "$1.yaml"
}
# happens DESCRIPTION DIR QUERY SECONDS: the time that the query selects is within 0.15 s of this one.
happens() {
	within "$1" "$(sql "$2/run.db" "SELECT (SELECT $3) / 1000000 - ($4) * 1000")" -150 150
}
line() { echo "t_ns FROM output WHERE line = '$1'"; }
action() { echo "t_ns FROM action WHERE what = '$1'"; }
idle='exec sleep infinity'

# ---- selectors ----

leads="command: 'sleep 9d; echo is leader; sleep 0.03; echo is follower; $idle', state: {output: 'is (\w+)'}"
waits selector "$leads" '{pause: {state: leader, within: 20d}}' '{sleep: 1h}' '{resume: a}' '{run: date, node: b}'
same "a selector waits for days" $? 0
happens "it catches a state of 30 ms" selector "$(action pause)" "9 * $DAY"
happens "the fault after it keeps its distance" selector "$(action resume)" "9 * $DAY + 3600"
happens "so does the command" selector "t_ns FROM command" "9 * $DAY + 3600"
replays "that run" selector
sed '$d' selector.yaml >ends.yaml
virtual ends ends.yaml --set until=done
happens "the run can end with that schedule" ends "value FROM meta WHERE key = 'ended_ns'" "9 * $DAY + 3600"

waits chosen "$leads" '{run: date, node: {state: leader, within: 20d}}'
happens "the selector of a command" chosen "t_ns FROM command" "9 * $DAY"
waits missed "$leads" '{kill: {state: leader, within: 8d}}'
happens "a selector gives up on time" missed "t_ns FROM choice" "8 * $DAY"
replays "a run whose error names a line of its file" missed
waits outlasts "$leads" '{kill: {state: candidate, within: 90d}}'
has "or when the run ends" "$? $(<outlasts.log)" 'the entry at 259.* was not executed'

has "the summary counts days" "$(<selector.log)" '^passed +9\.042 d '
same "its table of faults stays aligned" "$(grep -A1 '^fault ' selector.log | awk '{ print length }' | uniq | wc -l)" 1

virtual trigger ends.yaml --set until=done --set 'schedule=[{when: {output: leader}, kill: a}]'
has "a trigger that gives up names its key" "$(xargs -d '\n' <trigger.log | tr -s ' ')" 'default of its "within"'

# ---- long intervals ----

waits polled "command: 'rm -f /tmp/s; sleep 3; echo leader >/tmp/s; $idle', state: {command: cat /tmp/s, every: 1d}" \
	'{at: 49h, kill: a, for: 1m}'
within "a state is known soon after a restart" \
	"$(sql polled/run.db "SELECT max(t_ns) / 1e9 - 49 * 3600 - 60 FROM state WHERE value = 'leader'")" 3 6

# ready_after COMMAND: print how a run ends whose daily health probe fails while /tmp/bad exists.
ready_after() {
	pair "$1; $idle" 10.5d >health.yaml
	rm -rf health
	virtual health health.yaml --set 'checks=[{eventually: ready}]' \
		--set 'nodes.a.healthcheck={command: "test ! -e /tmp/bad", interval: 1d}'
	echo "$? $(grep -m1 -o 'latest health probe' health.log)"
}
same "failed probes with retries left are no pass" "$(ready_after 'sleep 8.5d; touch /tmp/bad')" '1 latest health probe'
same "a later success is" "$(ready_after 'sleep 8.5d; touch /tmp/bad; sleep 1d; rm /tmp/bad')" '0 '

# ---- commands ----

waits ready "command: $idle" \
	"{run: 'sleep 9d; echo up; $idle', node: b, background: true, ready: {output: up, timeout: 10d}}" \
	"{run: '$idle', node: b, background: true, ready: {port: 7, timeout: 10d}}" \
	"{run: '$idle', node: b, background: true, ready: {port: 7, timeout: 90d}}"
happens "a command becomes ready" ready "ready_ns FROM command WHERE id = 1" "9 * $DAY"
happens "another reaches its timeout" ready "ended_ns FROM command WHERE id = 2" "19 * $DAY"
has "the end of the run is no timeout" "$(<ready.log)" 'was not ready when the run ended'

waits retried "command: 'sleep 3599; touch /tmp/done; $idle'" '{run: test -e /tmp/done, node: a, within: 1h}'
same "a command succeeds in the last second of its hour" $? 0
within "its attempts are few" "$(sql retried/run.db "SELECT tries FROM command")" 500 1000

# ---- starts and stops ----

slow="command: 'trap \"sleep 50m; exit\" TERM; sleep 2d; echo up; sleep infinity & wait',
    ready: {output: up, timeout: 3d}, stop: {patience: 1h}"
waits roll "$slow" '{at: 1d, roll: a, settle: 5d}' '{run: date, node: b}'
same "a program starts for days and stops for 50 minutes" $? 0
happens "a roll waits for both, and settles" roll "t_ns FROM command" "8 * $DAY + 3000"
waits leave "$slow" '{at: 1d, leave: a, for: 1s}'
happens "a restart waits for the program that leaves" leave "$(action restart)" "$DAY + 3000"
waits deaf "command: 'trap \"\" TERM; $idle', stop: {patience: 1h}" '{sleep: 1s}'
same "a program that ignores its stop signal is killed after an hour" $? 0
waits probed "command: 'sleep 3599; touch /tmp/up; $idle', ready: {command: test -e /tmp/up, timeout: 1h}" '{sleep: 1s}'
same "a program becomes ready in the last second of its hour" $? 0

# The program ignores its stop signal, and keeps the guest busy for an hour.
pair "trap 'echo asked' TERM; while :; do sleep 0.01; done" 2h >stubborn.yaml
for phase in 'running schedule=[{at: 0s, leave: a, for: 1s}]' 'stopping duration=1s'; do
	name=${phase%% *}
	"$GN" run stubborn.yaml --virtual-time --no-report --set 'nodes.a.stop={patience: 1h}' --set "${phase#* }" \
		-o "$name" >"$name.log" 2>&1 &
	await grep -q "^$name" "$name.log"
	sleep 1
	kill $! && wait $!
	has "an interrupt of a slow stop keeps the nodes' files ($name)" "$(cat "$name"/nodes/a/output "$name.log")" '^asked'
	same "the date is not blamed ($name)" "$(grep -c start_date "$name.log")" 0
done

# ---- disks ----

syncs="command: 'for i in 1 2; do sleep 1d; echo x >>/var/lib/f; sync -d /var/lib/f; echo \$i; done; $idle'"
for disk in model ext4; do
	waits $disk "$syncs, disk: $disk" '{at: 23h, disk: slow, sync_delay: 2h, node: a, for: 28h}'
	same "$disk: an idle month" $? 0
	happens "$disk: a sync is delayed for hours" $disk "$(line 1)" "$DAY + 7200"
	happens "$disk: the end of the fault ends the next delay" $disk "$(line 2)" "2 * $DAY + 3 * 3600"
done

waits foreign "command: 'sleep 9d; echo x >/var/lib/f; $idle', disk: ext4" \
	'{at: 777601s, run: sync, node: b}' '{at: 777603s, power-off: a, lose: writes}'
has "a sync in another node is detected after days of silence" "$(sql foreign/run.db "SELECT kind FROM gap")" sync
finish
