#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# Test the web server of `gossipnet view`: the data of a run in progress, access control, commands sent over
# HTTP, and that serving requests does not disturb the run.
. "$(dirname "$0")/../lib.sh"
need_guest
cd "$work" || exit 1

serve() { # FILE ARGUMENTS...: start a server, and set $server to its PID and $url to its URL
	local file=$1
	shift
	"$GN" view --no-open "$@" >"$file" 2>"$file.err" &
	server=$!
	for _ in $(seq 300); do [ ! -s "$file" ] || break; sleep 0.1; done
	url=$(head -1 "$file")
}
stop() { kill "$server" && wait "$server"; } 2>/dev/null
status() { curl -s --path-as-is -o answer -w '%{http_code}' "$@"; }
part() { python3 -c "import json, sys; d = json.load(sys.stdin); print($1)"; }
# Print the number of manual actions in the run.
by_hand() { curl -s "${url}data" | part 'len([a for a in d["action"]["rows"] if "by hand" in str(a[3])])'; }
words='{"words": ["fault", "pause", "n2"]}'

refused() { # KIND: unauthorized and invalid requests must be rejected
	local other=${url%/*/}/00000000000000000000000000000000/
	same "$1: without a token" "$(status "${url%/*/}/data")" 403
	same "$1: with a wrong token" "$(status "${other}data")" 403
	same "$1: with a foreign Host header" "$(status -H 'Host: example.org:4040' "${url}data")" 403
	same "$1: from another site" "$(status -H 'Origin: http://example.org' "${url}data")" 403
	same "$1: from another site, according to Sec-Fetch-Site" "$(status -H 'Sec-Fetch-Site: cross-site' "${url}data")" 403
	same "$1: from another port of this machine" "$(status -H 'Origin: http://127.0.0.1:1' "${url}data")" 403
	same "$1: by the name localhost" "$(status -H "Host: localhost:${url##*:}" "${url}data")" 200
	same "$1: act without a token" "$(status -d "$words" "${url%/*/}/act")" 403
	same "$1: act with a foreign Host header" "$(status -H 'Host: example.org' -d "$words" "${url}act")" 403
	same "$1: act from another site" "$(status -H 'Origin: http://example.org' -d "$words" "${url}act")" 403
	same "$1: act with a null Origin" "$(status -H 'Origin: null' -d "$words" "${url}act")" 403
	same "$1: GET does not act" "$(status "${url}act?words=fault")" 404
	same "$1: a body of 10 MB" "$(head -c 10000000 /dev/zero | status --data-binary @- "${url}act")" 413
	same "$1: a chunked body of 10 MB" \
		"$(head -c 10000000 /dev/zero | status -H 'Transfer-Encoding: chunked' --data-binary @- "${url}act" | grep -c 200)" 0
	same "$1: the rejected requests had no effect" "$(by_hand)" 0
}

acts() { # KIND
	local next t
	next=$(curl -s "${url}data" | part 'd["next"]')
	t=$(curl -s -d "$words" "${url}act" | part 'd["t_ns"]')
	for _ in 1 2 3 4 5; do
		sleep 0.1
		curl -s "${url}data?after=$next" >update
		! grep -q '"pause"' update || break
	done
	same "$1: the action appears in an update within half a second" \
		"$(part '[a[:3] for a in d["action"]["rows"] if a[1] == "pause"]' <update)" "[[$t, 'pause', 'n2']]"
	same "$1: the node is paused" \
		"$(part '[dict(zip(d["node_stat"]["columns"], r))["paused"] for r in d["node_stat"]["rows"][:3]]' <update)" '[0, 1, 0]'
	same "$1: an invalid command" "$(status -d '{"words": ["fault", "pase", "n2"]}' "${url}act")" 400
	has "$1: the response has the command's error message" "$(cat answer)" '^fault: unknown verb "pase" \(did you mean pause\?\)'
	same "$1: words that are not strings" "$(status -d '{"words": [1]}' "${url}act")" 400
	same "$1: publishing an event" "$(status -d '{"words": ["publish", "n3", "<script>"]}' "${url}act")" 200
	same "$1: an invalid value of after" "$(status "${url}data?after=x")" 400
}

# Hold idle connections to the server open.
idle() { # CONNECTIONS SECONDS
	local port=${url#http://*:}
	python3 -c 'import socket, sys, time
s = [socket.create_connection(("127.0.0.1", int(sys.argv[1]))) for _ in range(int(sys.argv[2]))]
time.sleep(float(sys.argv[3]))' "${port%%/*}" "$1" "$2"
}

# One node of the emulated network serves a result to another node. This has a run of its own, because the
# server and the client compete with the nodes for the guest's only CPU.
others() { # KIND
	rm -f others others.err
	"$GN" run --kernel "$1" -q -o "$1-others" "$1.yaml" 2>/dev/null &
	local run=$!
	wait_for_node "$1-others" n2
	"$GN" exec "$1-others" n1 -- "$GN" view --no-open --listen 10.0.0.1 "$work/earlier" >others 2>others.err &
	local there=$!
	await test -s others -a -s others.err
	has "$1: --listen warns about remote access" "$(cat others.err)" 'anyone who has the URL can see and control the runs'
	same "$1: another node is served" \
		"$(gn exec "$1-others" n2 -- curl -s "$(tr -d '\r\n' <others)data" | part 'd["meta"]["backend"]')" sim
	kill "$there"
	wait "$there"
	kill "$run"
	wait "$run"
}

kinds=(uml)
[ "$(id -u)" != 0 ] || kinds=(host uml)
for kind in "${kinds[@]}"; do
	cat >"$kind.yaml" <<-Y
		name: view-$kind-$$
		duration: 10m
		nodes: [{name: n, count: 10}, {name: lan, kind: switch}]
		links: [{between: [n, lan]}]
		gossip: {on: [n], spare_events: 5}
		events: [{at: 1s, from: n1}, {at: 9m, from: n1}]
	Y
	[ -e earlier ] || gn sim -q -o earlier "$kind.yaml"
	"$GN" run --kernel "$kind" "$kind.yaml" >"$kind.out" 2>&1 &
	run=$!
	for _ in $(seq 300); do ! gn ls | grep -q "view-$kind-$$" || break; sleep 0.1; done
	serve "$kind.url" "view-$kind-$$"
	has "$kind: the URL has the loopback address" "$url" '^http://127\.0\.0\.1:40[0-9][0-9]/[0-9a-f]{32}/$'
	has "$kind: the page" "$(curl -si "$url")" "<title>view-$kind-$$</title>"
	has "$kind: other sites cannot frame the page" "$(curl -si "$url")" "^Content-Security-Policy: frame-ancestors 'none'"
	same "$kind: the run is in progress" "$(curl -s "${url}data" | part 'd["live"]')" True
	refused "$kind"
	acts "$kind"
	idle 1000 3 &
	idler=$!
	sleep 1
	timing within "$kind: response time with 1000 idle connections, s" "$(curl -s -m 5 -o answer -w '%{time_total}' "${url}data")" 0 0.5
	wait "$idler"
	kill "$run"
	wait "$run"
	db=results/view-$kind-$$/latest/run.db
	is_valid "$kind: the web server did not disturb the run" "$db"
	same "$kind: the finished run has a verdict" \
		"$(curl -s "${url}data" | part '(d["live"], "verdict" in d["meta"])')" '(False, True)'
	same "$kind: the finished run rejects commands" "$(status -d "$words" "${url}act")" 409
	stop
	others "$kind"
done

serve list.url
same "the list has the results" "$(curl -s "${url}data" | part 'len(d["result"]["rows"])')" ${#kinds[@]}
for address in $(curl -s "${url}data" | part '*[r[0] for r in d["result"]["rows"]]') "view-uml-$$/latest"; do
	has "$address" "$(curl -s "$url$address/data" | part 'd["meta"]["name"]')" "^${address%%/*}\$"
done
same "paths outside the results are not served" "$(status "$url../$(basename "$work")/results/data")$(status "${url}results/../..//data")" 404404
(
	serve next.url
	has "a second server takes the next port" "$url" '^http://127\.0\.0\.1:40[0-9][0-9]/'
	stop
)
stop
echo '{nodes: [{name: n, count: 2}, {name: lan, kind: switch}], links: [{between: [n, lan]}], duration: 60s}' >listened.yaml
"$GN" run --listen 127.0.0.1 --no-open -q listened.yaml >listened.url 2>/dev/null &
server=$!
for _ in $(seq 300); do [ ! -s listened.url ] || break; sleep 0.1; done
has "run --listen implies --view" "$(cat listened.url)" '^http://127\.0\.0\.1:'
stop
# The browser runs as the invoking user, even under sudo. The URL on its command line works only once.
chmod 711 "$work" && mkdir bin && touch opened && chmod 666 opened
cat >bin/xdg-open <<X
#!/bin/sh
{ id -u; echo "\$1"; } >$work/opened
X
chmod 755 bin/xdg-open
me=$(id -u)
PATH=$work/bin:$PATH DISPLAY=:9 SUDO_UID=65534 "$GN" view earlier >url &
server=$!
await grep -q ^http opened
await test -s url
same "the browser runs as the invoking user" "$(head -1 opened)" "$([ "$me" = 0 ] && echo 65534 || echo "$me")"
once=$(tail -1 opened)
as_user=()
if [ "$me" = 0 ]; then
	as_user=(setpriv --reuid=65534 --clear-groups)
	same "the one-time URL rejects other users" "$(status "$once")" 403
fi
same "the one-time URL redirects to the page" "$("${as_user[@]}" curl -s -o /dev/null -w '%{http_code} %{redirect_url}' "$once")" \
	"303 $(cat url)"
same "the one-time URL does not work twice" "$("${as_user[@]}" curl -s -o /dev/null -w '%{http_code}' "$once")" 403
stop

if [ "$(id -u)" = 0 ]; then
	mkdir own && cp -r results own && chown -R 12345:12345 own && cd own || exit 1
	serve own.url
	same "a server started by root switches to the owner of the results" "$(awk '/^Uid/ { print $2, $3, $4 }' "/proc/$server/status")" \
		"12345 12345 12345"
	stop
fi
finish
