#!/bin/bash
# SPDX-License-Identifier: MIT
# Damage that a client alone would miss keeps a check from passing, and each healthy counterpart passes.
# shellcheck disable=SC2016
. "$(dirname "$0")/lib"

# The file /var/lib/mode, or else $MODE, says how the server behaves. It passes its writes on to $PEER.
cat >server.py <<'EOF'
import os, select, socket, time
data, connections = {}, []
time.sleep(float(os.environ.get("BOOT", 0)))
listener = socket.create_server(("", 7000))
copies = socket.socket(type=socket.SOCK_DGRAM)
copies.bind(("", 7000))
def mode():
    return open("/var/lib/mode").read().strip() if os.path.exists("/var/lib/mode") else os.environ["MODE"]
def answer(verb, key="", value="", *headers):
    if mode() == "quota":
        data[len(data)] = ""
        return f"HTTP/1.1 {429 if len(data) > 50 else 200} -\nContent-Length: 0\n"
    if verb == "list":
        return "=" + " ".join(data)
    if verb in ("get", "take"):
        return "=" + (data.get if verb == "get" else data.pop)(key, "")
    if mode().startswith("say "):
        return mode()[4:]
    if mode() == "shard" and int(key[-1]) % 2 == 0:
        with socket.socket() as shard:
            if shard.connect_ex(("b", 7000)):
                return "no"
    if mode() == "balanced" and s is not connections[0] and int(key[-1]) % 2:
        return "no"
    if mode() == "full" and s is not connections[0]:
        return "no"
    time.sleep(0.3 if mode() == "slow" else 0)
    data[key] = value
    if os.environ["PEER"] != "none":
        copies.sendto(f"{key} {value}".encode(), (os.environ["PEER"], 7000))
    return "ok"
while True:
    listens = mode() != "deaf" and not (mode() == "single" and connections)
    for s in select.select(connections + [copies] + [listener] * listens, [], [])[0]:
        while mode() == "frozen":
            time.sleep(0.1)
        if s is listener:
            connections.append(s.accept()[0])
        elif s is copies:
            data.update([s.recv(99).decode().split()])
        elif line := s.recv(99).decode():
            s.send(answer(*line.split()).encode() + b"\n")
        else:
            connections.remove(s)
            s.close()
EOF
bare='tcp: {port: 7000, send: "put $VALUE $VALUE\n"}'
put="$bare, expect: ^ok"
reader() { printf 'tcp: {port: 7000, send: "%s\\n", end: "\\n"}, expect: ^=' "$1"; }
register='model: register, rate: 20, write: {tcp: {port: 7000, send: "put $KEY $VALUE\n"}, expect: ^ok}'
register+=", read: {$(reader 'get $KEY'), value: {pattern: '^=(.*)'}}"
available='{max_outage: 1s}, {eventually: served}'
alone=(--set nodes.a.environment.PEER=none --set nodes.b.environment.PEER=none)
turn() { echo "{at: $1, node: $2, run: 'echo $3 >/var/lib/mode'}"; }

# try NAME OUTCOMES CLIENT-KEYS SCHEDULE [OPTION...]: judge $checks.
try() {
	cat >case.yaml <<EOF
duration: 8s
network: {delay: 1ms}
nodes:
  - {name: a, command: exec /usr/bin/python3 -S server.py, environment: {MODE: ok, PEER: b}}
  - {name: b, command: exec /usr/bin/python3 -S server.py, environment: {MODE: ok, PEER: a}}
  - {name: app}
clients: [{name: w, node: app, $3}]
schedule: [$4]
checks: [$checks]
EOF
	rm -rf out
	virtual out case.yaml "${@:5}"
	same "$1" "$(sql out/run.db 'SELECT outcome FROM grade' | xargs)" "$2" || cat out.log
}
requests() { sql out/run.db 'SELECT t_ns, target, outcome FROM request ORDER BY 1'; }

checks=$available both="target: [a, b], $put"
try "an unused target breaks" "unjudged unjudged" "$both" "$(turn 2s b 'say no')"
has "and is named" "$(<out.log)" 'warning: b failed the probes of the client w from 2\.[0-9]+ s to the end \(no\)'
audited=$(requests)
try "the key turns the audit off" "passed passed" "$both, audit: false" "$(turn 2s b 'say no')"
same "and the requests are the same" "$(requests)" "$audited"
try "it breaks for 3 s" "unjudged passed" "$both" "$(turn 2s b 'say no'), $(turn 5s b ok)"
try "it breaks for less than the limit" "passed passed" "$both" "$(turn 2.5s b 'say no'), $(turn 3.2s b ok)"
try "a roll breaks it" "unjudged unjudged" "$both" '{at: 2s, roll: b, environment: {MODE: say no}}'
try "a lasting delay is no excuse" "unjudged unjudged" "$both" "{at: 1s, set: network, delay: 5ms}, $(turn 2s b 'say no')"
try "every other new connection fails" "unjudged unjudged" "target: a, $put" "$(turn 1s a balanced)"
try "a fault stops it" "passed passed" "$both" '{at: 2s, kill: b}'
same "and the end does not wait" "$(sql out/run.db "SELECT count(*) FROM audit WHERE stage = 'after'")" 2
try "it is cut off" "passed passed" "$both" '{at: 2s, partition: [[b]]}'
try "it is still starting at the end" "passed passed" "$both" '{at: 2s, roll: b, environment: {BOOT: 9}}'
try "the roles change" "passed passed" "$both" "$(turn 2s b ok), $(turn 2s a 'say no')" \
	--set 'nodes.b.environment.MODE=say no'
try "a standby refuses in words" "passed passed" "target: [a, b], $bare" "" --set 'nodes.b.environment.MODE=say not leader'
try "the listener stops accepting" "failed failed" "target: a, $put" "$(turn 2s a deaf)"
try "a server takes one connection at a time" "passed passed" "target: a, $put" "" \
	--set nodes.a.environment.MODE=single
try "time zero waits for the service" "passed passed" "target: a, $put" "" --set nodes.a.environment.BOOT=5
try "but not for ever" "unjudged passed" "target: a, $put" "" --set nodes.a.environment.BOOT=23
has "and then names the key" "$(<out.log)" 'give the servers the key "ready"'

checks='{max_outage: 1s}' connect='target: a, tcp: {port: 7000}'
try "a handshake with a frozen program" failed "$connect" "$(turn 2s a frozen), $(turn 7s a ok)"
try "with a paused one" unjudged "$connect" '{at: 2s, pause: a, for: 1.2s}'
try "with a healthy one" passed "$connect" '{at: 2s, pause: a, for: 0.3s}'
try "a dead shard" unjudged "target: a, $put" '{at: 2s, kill: b}' --set nodes.a.environment.MODE=shard
checks+=', {max_error_rate: 50%}' try "whose errors have their own limit" "passed passed" "target: a, $put" \
	'{at: 2s, kill: b}' --set nodes.a.environment.MODE=shard
try "a shard that dies without a fault" unjudged "target: a, $put" "$(turn 3s a shard)" --set 'nodes.b.command=sleep 99'
try "steady errors" passed "target: a, $put" "" --set nodes.a.environment.MODE=shard --set 'nodes.b.command=sleep 99'
try "a command that hides its failure" unjudged 'target: a, rate: 2, command: "true $TARGET"' '{at: 2s, kill: a}'
try "a server at its limit of connections" unjudged "target: a, $put" "" --set nodes.a.environment.MODE=full
try "a rate limit" unjudged 'target: a, http: "http://$TARGET:7000"' "" --set nodes.a.environment.MODE=quota
while IFS='|' read -r healthy later outcome; do
	try "the reply $healthy becomes $later" "$outcome" "target: a, $bare" "$(turn 2s a "say $later")" \
		--set "nodes.a.environment.MODE=say $healthy" </dev/null
done <<'EOF'
+OK|-NOREPLICAS|failed
hello|database is down|unjudged
STORED|QUEUED|unjudged
200|503|unjudged
ok=true|ok=false|unjudged
17|503|passed
blue version 1|green version 2|passed
ok|ok|passed
EOF

checks='{max_latency: 100ms}'
try "an unused target becomes slow" unjudged "$both" "$(turn 2s b slow)"
has "and is the reason" "$(sql out/run.db 'SELECT reason FROM grade')" 'b failed the probes .*slow replies'

checks='{max_lost_writes: 0}' cut='{at: 2s, cut: [a, b], for: 3s}' pause='{at: 2s, pause: b, for: 0.5s}'
for verify in list 'get $VALUE'; do
	try "$verify: a replica lacks values" unjudged "$both, verify: {$(reader "$verify")}" "$cut" \
		--set 'nodes.b.environment.MODE=say no'
	has "$verify: how many" "$(<out.log)" 'but b lacks 3[1-5] of the values of w'
	try "$verify: it has all" passed "$both, verify: {$(reader "$verify")}" "$pause"
done
try "reading removes the values" passed "$both, verify: {$(reader 'take $VALUE')}" "$pause"
try "the audit's own writes to another store are not lost" unjudged "$both, verify: {$(reader list)}" "$pause" "${alone[@]}"

checks='{max_staleness: 1s}, {read_your_writes: true}'
try "an unused replica is stale, outside the client's session" "failed passed" "target: [a, b], keys: 2, $register" "$cut"
try "it is current" "passed passed" "target: [a, b], keys: 2, $register" "$pause"

checks='{linearizable: true}' two="target: a, $register}, {name: v, node: app, target: b, $register"
try "two independent stores" passed "$two" "$pause" "${alone[@]}"
try "one of them forgets" failed "$two" '{at: 2s, kill: b, for: 1s}' "${alone[@]}"
try "they are said to be replicas" failed "${two//model/history: h, model}" "$pause" "${alone[@]}"
try "they are replicas, and diverge" failed "$two" "$cut"
finish
