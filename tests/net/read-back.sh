#!/bin/bash
# SPDX-License-Identifier: MIT
# The read-back calls a write found or lost only on evidence, and waits for slow replies. Each client has its
# own store in one server, whose behavior the names in the URLs select.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .

cat >stores.py <<'P'
import asyncio, collections, json, os, time
stores, reads = collections.defaultdict(list), collections.Counter()
first_read = {}
KEEPS = {"all": lambda n: True, "holes": lambda n: n % 5, "old": lambda n: not 15 <= n < 20,
         "new": lambda n: n >= 20, "nothing": lambda n: False, "closed": lambda n: n < 15}
async def answer(verb, argument, value):
    store = stores[value[:6] if value else argument]
    reads[verb] += 1
    if verb == "put":
        if KEEPS[argument](int(value[7:])):
            store.append(value)
        return (503 if argument == "closed" and int(value[7:]) >= 20 else 200), "ok"
    if verb in ("set-lazy", "standby"):
        store = sum(stores.values(), [])
    if verb.endswith("lazy") and time.monotonic() < first_read.setdefault(verb, time.monotonic()) + 4:
        store = [v for v in store if int(v[7:]) != 7 or verb == "set-lazy" and v < "gn0002"]
    if verb == "standby" and os.environ["NAME"] == "s1":
        return 503, "not the primary"
    if verb == "slow":
        await asyncio.sleep(3.5)
    if verb == "swallow" and reads[verb] == 3 or verb == "replica" and os.environ["NAME"] == "s1":
        await asyncio.sleep(999)
    if verb == "html" or verb == "later" and reads[verb] > 10 or verb == "once" and reads[verb] < 3:
        return 200, "<html>back soon</html>"
    if verb.endswith("reset") and value not in store or verb == "shaky" and reads[verb] == 21:
        raise EOFError
    if verb.endswith("mute") and value not in store:
        await asyncio.sleep(999)
    if verb.startswith("take") and value in store:
        store.remove(value)
        return 200, value
    if verb == "drain":
        return 200, json.dumps([stores.pop(name) for name in list(stores)])
    if verb in ("echo", "shaky"):
        return 200, json.dumps({"key": value, "found": value in store})
    if value:
        return (200, value) if value in store else (500 if verb == "strict" else 404, "no " + value)
    shown = {"first": store[:5], "last": store[-5:], "hashed": sorted(store, key=lambda v: v[::-1])[:5],
             "hex": [v.encode().hex() for v in store]}
    return 200, json.dumps(shown.get(verb, store))
async def serve(reader, writer):
    try:
        while True:
            path = (await reader.readuntil(b"\r\n\r\n")).split()[1].decode()
            status, body = await answer(*(path + "/").split("/")[1:4])
            writer.write(f"HTTP/1.1 {status} X\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    except (OSError, EOFError):
        writer.close()
async def main():
    await (await asyncio.start_server(serve, "0.0.0.0", 80, backlog=999)).serve_forever()
asyncio.run(main())
P

# The columns: the client, the writes that its store keeps, `verify`, and the expected
# "lost|unverified|reason".
# @ is the common beginning of the client's values. A verdict of "unknown" takes the whole timeout.
cases='
echo      holes   http: "http://s2/echo/-/$VALUE"                                 => \|20\|.*never written.*"found"
any       holes   http: "http://s2/echo/-/$VALUE", found: key                     => \|20\|.*never written
found     holes   http: "http://s2/echo/-/$VALUE", found: "true"                  => 4\|0\|$
strict    all     http: "http://s2/strict/-/$VALUE"                               => 0\|0\|$
take      all     http: "http://s2/take/-/$VALUE"                                 => 0\|0\|$
reset     all     http: "http://s2/reset/-/$VALUE"                                => 0\|0\|$
mute      all     http: "http://s2/take-mute/-/$VALUE", timeout: 5s               => 0\|0\|$
mute-tcp  all     tcp: {host: s2, port: 80, send: "GET /mute/-/$VALUE \r\n\r\n", end: "gn.{14}"}, expect: ., timeout: 5s => 0\|0\|$
mute-lost holes   http: "http://s2/mute/-/$VALUE", timeout: 5s                    => \|4\|.*timeout
shaky     holes   http: "http://s2/shaky/-/$VALUE"                                => \|20\|.*never written
swallowed holes   http: "http://s2/swallow/-/$VALUE", timeout: 6s                 => 4\|0\|$
later     all     http: "http://s2/later/-/$VALUE", timeout: 5s                   => \|10\|.*no longer finds
each-html all     http: "http://s2/html/-/$VALUE", timeout: 5s                    => \|20\|no value.*back soon
each-new  new     http: "http://s2/get/-/$VALUE"                                  => 20\|0\|$
each-none nothing http: "http://s2/get/-/$VALUE"                                  => 20\|0\|$
html      all     http: "http://s2/html/@", timeout: 5s                           => \|20\|no value.*back soon
once      all     http: "http://s2/once/@"                                        => 0\|0\|$
hex       all     http: "http://s2/hex/@", expect: ., timeout: 5s                 => \|20\|no value.*unencoded
pipeline  all     command: "false | cat", timeout: 5s                             => \|20\|no value
first     all     http: "http://s2/first/@", expect: ., timeout: 5s               => \|15\|.*one page
last      all     http: "http://s2/last/@", timeout: 5s                           => \|1[0-5]\|.*one page
hashed    all     http: "http://s2/hashed/@", timeout: 5s                         => \|15\|.*one page
holes     holes   http: "http://s2/list/@"                                        => 4\|0\|$
newest    old     http: "http://s2/list/@"                                        => 5\|0\|$
wiped     new     http: "http://s2/list/@"                                        => 20\|0\|$
discards  nothing http: "http://s2/list/@"                                        => 20\|0\|$
read-only closed  http: "http://s2/list/@"                                        => 5\|0\|$
lazy      all     http: "http://s2/lazy/@"                                        => 0\|0\|$
each-lazy all     http: "http://s2/each-lazy/-/$VALUE"                            => 0\|0\|$
slow      all     http: "http://s2/slow/@", timeout: 6s                           => 0\|0\|$
silent    all     http: "http://$TARGET/replica/@", timeout: 6s                   => 0\|0\|$'
cases=${cases#$'\n'}

{
	echo 'duration: 400ms
network: {delay: 1ms}
nodes: [{name: s, count: 2, command: exec /usr/bin/python3 -S stores.py, ready: {port: 80}}, {name: c}]
clients:'
	id=0
	while read -r name keeps rest; do
		verify=${rest%=>*} timeout=60s target=
		[ "$name" = slow ] && timeout=3s
		[ "$name" = silent ] && target='target: s,'
		echo "  - {name: $name, node: c, rate: 50, timeout: $timeout, $target"
		echo "     http: {url: 'http://s2/put/$keeps/\$VALUE', headers: {To: '${target:+\$TARGET}'}},"
		echo "     verify: {${verify//@/$(printf gn%04d $((id + 1)))}}}"
		id=$((id + 1))
	done <<<"$cases"
} >stores.yaml
gn run stores.yaml -q --no-report -o stores 2>/dev/null
completed stores $?

while read -r name _ rest; do
	has "$name" "$(sql stores/run.db "SELECT lost, unverified, reason FROM durability JOIN client ON id = client
		WHERE name = '$name'")" "^${rest#*=> }"
done <<<"$cases"
same "only proven losses are listed" "$(sql stores/run.db 'SELECT count(*) FROM lost_write')" \
	"$(sql stores/run.db 'SELECT sum(lost) FROM durability')"
same "control writes are not requests" "$(sql stores/run.db 'SELECT DISTINCT count(*) FROM request GROUP BY client')" 20

cat >drain.yaml <<'Y'
duration: 400ms
network: {delay: 1ms}
nodes: [{name: s, command: exec /usr/bin/python3 -S stores.py, ready: {port: 80}}, {name: c, count: 2}]
clients:
  - {name: w, node: c, rate: 50, timeout: 60s, http: "http://s/put/all/$VALUE",
     verify: {http: "http://s/drain/-"}}
Y
gn run drain.yaml -q --no-report -o drain 2>/dev/null
completed drain $?
has "values that another client has drained are not lost" \
	"$(sql drain/run.db 'SELECT total(lost), group_concat(reason) FROM durability')" '^0\.0\|.*reading removes them'

# final_reads NAME SERVERS KEYS: run a set with two clients, and print gossipnet's messages.
final_reads() {
	cat >"$1.yaml" <<-Y
		duration: 1s
		network: {delay: 1ms}
		nodes: [{name: s, count: $2, command: exec /usr/bin/python3 -S stores.py, ready: {port: 80}}, {name: c, count: 2}]
		clients: [{name: w, node: c, target: s, rate: 50, timeout: 60s, model: set, final: {timeout: 20s}, $3}]
	Y
	gn run "$1.yaml" --no-report -o "$1" 2>&1
}
last_read() { sql "$1/run.db" "SELECT $2 FROM operation WHERE final ORDER BY t_ns DESC LIMIT 1"; }
has "the run says what it waits for" "$(final_reads late 1 'add: {http: "http://$TARGET/put/all/$VALUE"},
  read: {http: "http://$TARGET/set-lazy/-", value: {json: /*}}')" 's1 lacks 1 of the acknowledged values; asking again'
same "the final reads wait for an early value of another client" "$(last_read late 'json_array_length(value)')" 2
final_reads standby 2 'spread: true, add: {http: "http://s2/put/all/$VALUE"},
  read: {weight: 1, http: "http://$TARGET/standby/-", value: {json: /*}}' >/dev/null
same "but not for a replica that has always refused reads" "$(last_read standby 't_ns < 20e9')" 1
set_keys='add: {http: "http://s2/put/all/$VALUE"}, read: {http: "http://s2/standby/$TARGET", value: {json: /*}}'
final_reads shared 2 "$set_keys}, {name: x, history: x, node: c1, target: s, timeout: 60s, model: set, $set_keys" >/dev/null
has "two histories that use one set are not blamed" \
	"$(sql shared/run.db "SELECT DISTINCT outcome, doubt FROM consistency WHERE property = 'no_invented_values'" | paste -s)" \
	'^unjudged.a read returned a value of another history[^|]*$'

# register NAME LAG: the clients use only s1, and s2 shows nothing in its first LAG reads.
register() {
	cat >"$1.yaml" <<-Y
		duration: 1s
		network: {delay: 1ms}
		nodes: [{name: s, count: 2, command: exec /usr/bin/python3 -S register.py $2, ready: {port: 80}}, {name: c}]
		clients: [{name: w, node: c, target: s, rate: 50, timeout: 60s, model: register, keys: 1,
		  read: {http: "http://\$TARGET/", value: {pattern: 'gn\w+'}}, write: {http: "http://\$TARGET/\$VALUE"}}]
	Y
	gn run "$1.yaml" -q --no-report -o "$1" >&2
	sql "$1/run.db" "SELECT outcome, doubt FROM consistency WHERE property = 'linearizable'"
}
cat >register.py <<'P'
import http.server, os, sys, urllib.request
class Register(http.server.BaseHTTPRequestHandler):
    value, lag = b"", int(sys.argv[1])
    def do_GET(self):
        Register.lag -= 1
        Register.value = self.path[1:].encode() or Register.value
        if os.environ["NAME"] == "s2" and Register.lag < 0:
            Register.value = urllib.request.urlopen("http://s1/").read()
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + Register.value)
http.server.HTTPServer(("", 80), Register).serve_forever()
P
has "a replica that is stale in the first round" "$(register stale 1)" '^unjudged.a replica returned an old value'
same "and one that is not" "$(register fresh 0)" 'holds|'
finish
