#!/bin/bash
# SPDX-License-Identifier: MIT
# In virtual time, gossipnet's own processes sleep while nothing happens, and still miss nothing. If one of
# them polled through these weeks, the test would reach its timeout.
. "$(dirname "$0")/lib"

DAY=86400
seconds() { sql "$1/run.db" "SELECT CAST(($2) / 1e9 AS INTEGER)"; }
ended() { seconds "$1" "SELECT value FROM meta WHERE key = 'ended_ns'"; }

pair 'sleep 366d; date -u +%F; exec sleep 9d' 370d >year.yaml
"$GN" run year.yaml --virtual-time -o year >year.log 2>&1
same "a year passes" "$? $(output year)" "0 2031-01-02"
has "progress counts days" "$(<year.log)" '^running, [0-9.]+ of 370 days'
has "the summary has the guest's CPU time" "$(<year.log)" '^guest: [0-9.]+ s of CPU time, [0-9]+ % of it for '
same "no number has an exponent" "$(grep -c '[0-9]e+' year.log)" 0
within "the samples are few" "$(sql year/run.db "SELECT count(*) FROM resource WHERE node = 1")" 300 500
check "the report is written" test -s year/report.html

# shellcheck disable=SC2016
pair 'sleep 7d; for i in $(seq 200); do seq 40; sleep 0.1; done; sleep 7d; exit 3' 30d >burst.yaml
virtual burst burst.yaml --set resource_interval=0s
same "no line of a burst after a week is lost" "$(output burst | grep -c '^[0-9]*$')" 8000
same "a crash after another week ends the run at once" "$(ended burst)" $((14 * DAY + 20))

cat >done.yaml <<'END'
until: done
duration: 30d
resource_interval: 0s
nodes: [{name: a, command: exec sleep infinity}, {name: b}]
links: [{between: [a, b], delay: 1ms}]
schedule: [{run: sleep 2d, node: b, timeout: 3d}, {sleep: 3d}]
END
virtual tail done.yaml
same "a schedule that ends with a long sleep ends the run" "$? $(ended tail)" "0 $((5 * DAY))"

cat >server.py <<'END'
import socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("", 7))
for n in range(1, 99):
    s.sendto(*s.recvfrom(99))
    print("served", n, flush=True)
END
cat >faults.yaml <<'END'
duration: 20d
nodes:
  - {name: s, command: exec /usr/bin/python3 -S server.py, ready: {port: 7}, state: {output: 'served (\d)'}}
  - {name: d, command: 'cat /var/lib/data 2>&1; sleep 1d; echo old >/var/lib/data; sleep 1d; date -u +%F; exec sleep infinity'}
  - {name: app}
  - {name: lan, kind: switch}
links: [{between: [s, lan], delay: 1ms}, {between: [d, lan]}, {between: [app, lan]}]
clients: [{name: ask, node: app, target: s, start: 1d, every: 3d, udp: {port: 7, send: hi}}]
schedule:
  - {at: 36h, clock: 10d, node: d}
  - {at: 3d, power-off: d, lose: writes, for: 1d}
  - {when: {state: '2', node: s}, partition: [[app]], for: 1h}
  - {at: 9d, pause: s, for: 2d}
END
virtual faults faults.yaml
same "clients, states and faults over 20 days" $? 0
same "each request has its outcome" "$(sql faults/run.db "SELECT group_concat(outcome = 'ok', '') FROM request")" 1010111
same "a trigger fires within a second" \
	"$(seconds faults "SELECT t_ns FROM fault WHERE what = 'partition'")" $((4 * DAY))
has "a clock fault applies" "$(output faults)" '^2030-01-13$'
has "data is written back while the run is idle" "$(output faults)" '^old$'
replays "that run" faults
same "its capture reaches the last request" \
	"$(seconds faults/replay "SELECT min(t_ns) FROM packet WHERE t_ns >= 19 * 864e11")" $((19 * DAY))

# ---- the date ----

pair 'date -u +%FT%T; exec sleep 9' >date.yaml
virtual chosen date.yaml --set 'start_date=2001-02-03 06:05:06+02:00'
same "a chosen date" "$(output chosen)" 2001-02-03T04:05:06
before=$(date +%s)
virtual now date.yaml --set start_date=now
within "now is not in the past" "$(date -ud "$(output now)" +%s)" "$before" $(($(date +%s) + 1))
sleep 1
replays "a run that started now" now
virtual failed date.yaml --set 'nodes.a.command=exit 1'
has "a failure names the date and the key" "$(<failed.log)" 'clocks started at 2030-01-01T00:00:00Z; .* start_date=now'
same "a success does not" "$(grep -c 'clocks started' now.log)" 0

pair 'echo up; exec sleep infinity' 3d >hunted.yaml
gn hunt hunted.yaml --virtual-time --set 'hunt.kinds=[pause]' --set 'checks=[{eventually: ready}]' \
	--set 'nodes.a.ready={output: up}' --runs 3 -o hunted >hunted.log 2>&1
same "a hunt can have runs of days" $? 0
finish
