#!/bin/bash
# SPDX-License-Identifier: MIT
# Clients send and expect any bytes: DNS with dnsmasq, MQTT with Mosquitto, and every byte through an echo.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
if [ ! -x /usr/sbin/dnsmasq ] || [ ! -x /usr/sbin/mosquitto ]; then
	skip "needs the packages dnsmasq-base and mosquitto"
fi
cd "$work" || exit 1
chmod 755 .
install -m 755 "$GN" gossipnet
printf '%s\n' 'listener 1883' 'allow_anonymous true' >mosquitto.conf
cat >mirror.py <<'P'
import http.server
class Mirror(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + body + body.hex().encode())
    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/pl")
http.server.HTTPServer(("", 80), Mirror).serve_forever()
P

k='node: c, timeout: 60s' all=$(printf %02x {0..255})
question='0100 0001 0000 0000 0000 03 776562 00 0001 0001'
connect='10 0c 0004 4d515454 04 02 0000 0000'
cat >bytes.yaml <<Y
duration: 500ms
network: {delay: 1ms}
nodes:
  - {name: dns, command: "exec /usr/sbin/dnsmasq -d -C /dev/null -R -h --host-record=web,10.9.8.7", ready: {port: 53}}
  - {name: mqtt, command: exec /usr/sbin/mosquitto -c mosquitto.conf, ready: {port: 1883}}
  - {name: echo, command: exec ./gossipnet app echo, ready: {port: 7000}}
  - {name: web, command: exec /usr/bin/python3 -S mirror.py, ready: {port: 80},
     state: {http: {url: "http://localhost/", body: {hex: 00ff}}, timeout: 60s, match: {hex: 00ff 30306666}, as: up}}
  - {name: c}
clients:
  - {name: dns, $k, udp: {host: dns, port: 53, send: {hex: 1234 $question}},
     expect: '(?s)^\x12\x34.\x80\x00\x01\x00\x01.*\x0a\x09\x08\x07\z'}
  - {name: wrong, $k, udp: {host: dns, port: 53, send: {hex: 00e3 $question}}, expect: {hex: 0a090806}}
  - {name: udp, $k, udp: {host: echo, port: 7000, send: {hex: "$all"}}, expect: {hex: "$all"}}
  - {name: tcp, $k, tcp: {host: echo, port: 7000, send: {hex: "$all"}, end: {hex: feff}}, expect: {hex: "$all"}}
  - {name: http, $k, http: {url: "http://web/", body: {hex: "$all"}}, expect: '\xfe\xff$all\z'}
  - {name: cut-off, $k, http: "http://web/"}
  - {name: dollar, $k, http: {url: "http://web/", body: {hex: 244950 00 \$NAME 5c}}, expect: '2449500063(?#c)5c\z'}
  # Each value is the topic of a retained message, which a subscription reads back. A connection accepts only
  # one CONNECT, so there is one write.
  - name: mqtt
    node: c
    timeout: 60s
    tcp: {host: mqtt, port: 1883, send: {hex: $connect 33 15 0010 \$VALUE 0001 ff}, end: {hex: 40 02 0001}}
    expect: {hex: 20 02 0000 40 02 0001}
    every: 1s
    verify:
      tcp: {host: mqtt, port: 1883, send: {hex: $connect 82 15 0001 0010 \$VALUE 00 c0 00}, end: {hex: d0 00}}
      expect: '^\x20\x02\x00\x00\x90'
      found: {hex: 31 13 0010 \$VALUE ff}
Y
gn run bytes.yaml -q --no-report -o bytes 2>/dev/null
completed bytes $?

of() { sql bytes/run.db "SELECT DISTINCT $2 FROM request JOIN client ON id = client WHERE name = '$1'"; }
for name in dns udp tcp http dollar mqtt; do
	same "$name" "$(of $name 'outcome, detail')" 'ok|'
done
same "a reply that ends within its header" "$(of cut-off outcome)" reset
has "a wrong reply is stored with escapes" "$(of wrong 'outcome, detail')" '^unexpected\|\\x00\\xe3\\x8.\\x80\\x00\\x01.*\\x03web\\x00'
same "the read-back over MQTT" "$(sql bytes/run.db 'SELECT acknowledged, lost, reason FROM durability')" '1|0|'
same "a state" "$(sql bytes/run.db "SELECT count(*) FROM state WHERE value = 'up'")" 1
finish
