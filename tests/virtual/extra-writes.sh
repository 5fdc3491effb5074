#!/bin/bash
# SPDX-License-Identifier: MIT
# A store that saves a write soon after its acknowledgment loses one, however round the times of its file are.
# shellcheck disable=SC2016
. "$(dirname "$0")/lib"

cat >store.py <<'EOF'
import os, socketserver, threading
log = os.open("/var/lib/log", os.O_CREAT | os.O_APPEND | os.O_RDWR)
class Store(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            if line == b"get\n":
                self.wfile.write(os.pread(log, 99999, 0) + b"\n")
                continue
            save = threading.Timer(float(os.environ["LAG"]), os.write, (log, line.strip() + b" "))
            save.start()
            save.interval or save.join()
            self.wfile.write(b"ok\n")
socketserver.TCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 7000), Store).serve_forever()
EOF
put='tcp: {port: 7000, send: "$VALUE\n"}, expect: ^ok'
get='tcp: {port: 7000, send: "get\n", end: "\n"}, expect: "^[a-z0-9 ]*$"'
# topology CLIENT-KEYS
topology() {
	cat <<EOF
duration: 6s
network: {delay: 1ms}
nodes:
  - {name: a, command: exec /usr/bin/python3 -S store.py, environment: {LAG: 0}, ready: {port: 7000}}
  - {name: b}
clients: [{name: w, node: b, target: a, $1}]
schedule: [{at: 2s, kill: a, for: 1s}]
checks: [{max_lost_writes: 0}]
EOF
}
topology "$put, verify: {$get}" >verify.yaml
topology "model: set, add: {$put}, read: {$get, value: {pattern: 'gn[0-9x]+'}}" >set.yaml
outcome() { virtual "$@"; sql "$1/run.db" 'SELECT outcome FROM grade' || cat "$1.log"; }

for client in verify set; do
	same "$client: a lag of 10 ms" "$(outcome $client-lazy $client.yaml --set nodes.a.environment.LAG=0.01)" failed
	same "$client: no lag" "$(outcome $client $client.yaml)" passed
	has "$client: the age of the youngest write" "$(<$client.log)" 'youngest write was acknowledged ([12]\.[0-9] ms|[0-9.]+ us) before "kill a"'
done
same "a slow network and a slow client" "$(outcome far verify.yaml --set network.delay=40ms --set clients.w.rate=2 \
	--set nodes.a.environment.LAG=0.1)" failed
full='{at: 2s, disk: full, node: a, for: 1s}'
same "a full disk needs a restart" "$(outcome full verify.yaml --set "schedule=[$full]" --set 'checks=[{max_lost_writes: 99}]')" unjudged
virtual unchecked verify.yaml --set 'checks=[{max_outage: 2s}]'
requests() { sql "$1/run.db" "SELECT t_ns, outcome = 'ok' FROM request ORDER BY 1"; }
same "extra writes leave the requests alone" "$(requests verify)" "$(requests unchecked)"
same "and need the check" "$(for d in verify unchecked; do sql $d/run.db 'SELECT count(*) FROM extra_write'; done | xargs)" "4 0"
finish
