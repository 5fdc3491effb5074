#!/bin/bash
# SPDX-License-Identifier: MIT
# The action `load` changes what the clients send, and neither fails a healthy store nor hides a broken one.
# shellcheck disable=SC2016
. "$(dirname "$0")/lib"

cat >store.py <<'EOF'
import os, socketserver, threading, time
log, lock = os.open("/var/lib/log", os.O_CREAT | os.O_APPEND | os.O_RDWR), threading.Lock()
class Store(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            if line == b"get\n":
                self.wfile.write(os.pread(log, 999999, 0) + b"\n")
                continue
            value, padding = line.split()
            with lock:
                time.sleep(float(os.environ["WORK"]))
            if len(padding) != 1024:  # the planted bug
                os.write(log, value + b" ")
            self.wfile.write(b"ok\n")
socketserver.TCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 7000), Store).serve_forever()
EOF
put='tcp: {port: 7000, send: "$VALUE $PADDING\n"}, expect: ^ok'
get='tcp: {port: 7000, send: "get\n", end: "\n"}, expect: "^[a-z0-9 ]*$"'
cat >verify.yaml <<EOF
duration: 8s
network: {delay: 1ms}
nodes:
  - {name: a, command: exec /usr/bin/python3 -S store.py, environment: {WORK: 0}, ready: {port: 7000}}
  - {name: b}
clients: [{name: w, node: b, target: a, $put, verify: {$get}}]
checks: [{max_lost_writes: 0}, {eventually: served}, {max_outage: 1s}, {max_error_rate: 20%}]
EOF
# grades NAME ENTRIES OPTION...
grades() {
	virtual "$1" verify.yaml --set "schedule=[$2]" "${@:3}"
	sql "$1/run.db" "SELECT group_concat(outcome, ' ') FROM grade" || cat "$1.log"
}
rates() { sql "$1/run.db" "SELECT count(*) FROM request WHERE client = ${2:-1} GROUP BY t_ns / 1000000000" | xargs; }
passed='passed passed passed passed'

same "bursts and a pause" "$(grades mix '{at: 1s, load: 500%, for: 5s, value_size: 2k}, {at: 2s, load: 0%, for: 2s},
	{at: 5s, load: 30%, for: 2s}')" "$passed"
same "the latest entry applies" "$(rates mix)" '10 50 50 3 3 10'
same "no outage, gap, or probe in the pause" "$(sql mix/run.db 'SELECT t_ns FROM outage UNION SELECT kind FROM gap
	UNION SELECT t_ns FROM audit WHERE t_ns BETWEEN 2e9 AND 4e9')" ''
has "the summary" "$(<mix.log)" 'load clients: 500%, value_size 2k'
has "explain" "$(gn explain mix 2>&1)" 'end of load clients: 0%'
replays "a load" mix

same "fifty times the capacity" "$(grades slow '{at: 1s, load: 10000%}' --set nodes.a.environment.WORK=0.05)" "$passed"
same "causes no error" "$(sql slow/run.db 'SELECT errors, requests > 130 FROM client_total')" '0|1'
has "but a warning" "$(<slow.log)" 'sent only [0-9]+ of 6930 additional requests'

large='{at: 1s, load: 300%, value_size: 1k, for: 1s}'
grades large "$large" --set clients.w.audit=false >/dev/null
same "all large values are missed" "$(sql large/run.db 'SELECT count(*) FROM lost_write')" 30
set="clients=[{name: w, node: b, target: a, model: set, add: {$put}, read: {$get, value: {pattern: 'gn[0-9x]+'}}},
	{name: other, node: b, target: a, $get}]"
same "a set" "$(grades set '{at: 1s, load: 300%, client: w, for: 1s}' --set "$set")" "$passed"
same "only the named client" "$(rates set 1), $(rates set 2)" '10 30 10 10 10 10 10 10, 10 10 10 10 10 10 10 10'
has "a set with large values" "$(grades large-set "$large" --set "$set")" ^failed

pause='{at: 2s, load: 0%, for: 3s}'
same "a pause is no evidence" "$(grades hidden "$pause, {at: 2500ms, pause: a, for: 2s}")" \
	'passed passed unjudged unjudged'
same "and does not join two outages" "$(grades two "$pause, {at: 1750ms, kill: a, for: 1s},
	{at: 4900ms, kill: a, for: 300ms}")" 'passed passed unjudged unjudged'
same "in the estimates either" "$(sql two/run.db 'SELECT count(*), max(until_ns - t_ns) < 1e9 FROM outage')" '2|1'
has "an outage at a low load" "$(grades low '{at: 1s, load: 30%}, {at: 2s, kill: a, for: 3s}')" '^passed passed failed'

refuses() { has "refuses $1" "$(gn validate verify.yaml --set "schedule=[$1]" "${@:3}" 2>&1)" "$2"; }
refuses '{load: 200%}' 'needs the key "at"'
refuses '{at: 1s, load: 10001%}' 10000%
refuses '{at: 1s, load: 200%, when: {output: x}}' 'remove the key "when"'
refuses '{at: 1s, load: 200%, client: x}' 'not a built-in client'
refuses '{at: 1s, load: 200%, client: other, value_size: 1k}' 'none of these clients' --set "$set"
refuses '{at: 1s, load: 200%}' 'needs a built-in client' --set 'clients=[]'
refuses '' 'a read cannot know' --set 'clients.w.verify.tcp.send=$PADDING'
finish
