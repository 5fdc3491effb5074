#!/bin/bash
# SPDX-License-Identifier: MIT
# A connection that the server closes while it is idle is no error, even if the close crosses a request. A
# request that the server may have read is not repeated.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
command -v openssl >/dev/null || skip "needs the package openssl"
cd "$work" || exit 1
chmod 755 .
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout key -out crt -subj /CN=s 2>/dev/null
chmod 644 key

# The first request of a connection says what the server does after its reply. The server accepts a client's
# connection at 0.45 s, and the second request is under way from 2 s to 2.15 s.
cat >server.py <<'P'
import os, re, select, socket, ssl, threading, time
def serve(s, context):
    crossing = time.monotonic() + 1.55
    s = context.wrap_socket(s, server_side=True) if context else s
    ending = None
    while request := s.recv(9999):
        first, (when, how, value) = not ending, re.search(rb"/(\w+)/(\w+)/(\w+)", request).groups()
        ending = how
        os.write(1, b"executed %s\n" % value)
        if not first and when == b"read":
            break
        s.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok\n" if b"HTTP" in request else b"ok\n")
        wait = 0.2 if when == b"idle" else max(crossing - time.monotonic(), 0)
        if not first or when == b"read" or select.select([s], [], [], wait)[0]:
            continue
        if how.startswith(b"408"):
            s.sendall(b"HTTP/1.1 408 X\r\n%sContent-Length: 4\r\n\r\nidle" % (b"Connection: close\r\n" * (how == b"408")))
        elif how != b"fin":
            s.sendall(b"bye\n")
        if how != b"junk":
            break
    if context:
        s.setblocking(False)
        try:
            s.unwrap()
        except OSError:
            pass
    s.close()
def listen(listener, version):
    context = version and ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    if context:
        context.load_cert_chain("crt", "key")
        context.maximum_version = version
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0], context)).start()
for port, version in (12, ssl.TLSVersion.TLSv1_2), (13, ssl.TLSVersion.TLSv1_3), (80, None):
    threading.Thread(target=listen, args=(socket.create_server(("", 8000 + port)), version)).start()
P

# The columns: the protocol, when and how the server ends a connection, and the outcome of the second request.
cases='http idle fin ok
tls12 idle fin ok
tls13 idle fin ok
http idle 408 ok
tls13 idle 408 ok
tcp idle bye ok
http cross fin ok
tls12 cross fin ok
tls13 cross fin ok
http cross 408 ok
http cross 408open ok
tls13 cross 408 ok
tcp cross fin ok
tcp cross bye ok
tcp cross junk ok
http cross junk (ok|error)
http read fin reset
tls12 read fin reset
tls13 read fin reset
tcp read fin reset'
{
	echo 'duration: 2100ms
network: {delay: 150ms}
nodes: [{name: s, command: exec /usr/bin/python3 -S server.py, ready: {port: 8080}}, {name: c}]
clients:'
	while read -r protocol when how _; do
		path=/$when/$how/'$VALUE'
		case $protocol in
		http) request="http: {url: 'http://s:8080$path', body: x}" ;;
		tls*) request="http: 'https://s:80${protocol#tls}$path'" ;;
		tcp) request="tcp: {host: s, port: 8080, send: \"$path\\n\"}" ;;
		esac
		echo "  - {name: $protocol-$when-$how, node: c, every: 2s, timeout: 60s, expect: ^ok, $request}"
	done <<<"$cases"
} >close.yaml
gn run close.yaml -q --no-report -o close 2>/dev/null
completed close $?

while read -r protocol when how second; do
	has "$protocol, $when, $how" "$(sql close/run.db "SELECT outcome FROM request JOIN client ON id = client
		WHERE name = '$protocol-$when-$how' ORDER BY t_ns" | xargs)" "^ok $second$"
done <<<"$cases"
same "the server executed each request once" \
	"$(sql close/run.db "SELECT count(*), count(DISTINCT line) FROM output WHERE line LIKE 'executed %'")" '40|40'
finish
