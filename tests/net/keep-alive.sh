#!/bin/bash
# SPDX-License-Identifier: MIT
# Healthy nginx and HAProxy, with short keep-alive limits and graceful reloads, serve the clients as they
# serve curl. PostgreSQL ends idle sessions without an error.
# tests/run: alone
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
postgres=(/usr/lib/postgresql/*/bin)
if [ ! -x /usr/sbin/nginx ] || [ ! -x /usr/sbin/haproxy ] || [ ! -x "${postgres[-1]}/postgres" ]; then
	skip "needs the packages nginx-light, haproxy and postgresql"
fi
cd "$work" || exit 1
chmod 755 .
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout pem -out pem -subj /CN=s 2>/dev/null
chmod 644 pem

# The round trip takes 100 ms, so a close after 250 ms crosses a request that follows after 300 ms.
cat >nginx.conf <<C
daemon off; pid /tmp/pid; error_log stderr notice; events {}
http {
  access_log off; keepalive_timeout 250ms; keepalive_requests 10;
  client_body_temp_path /tmp; proxy_temp_path /tmp; fastcgi_temp_path /tmp; uwsgi_temp_path /tmp; scgi_temp_path /tmp;
  ssl_certificate $work/pem; ssl_certificate_key $work/pem;
  server { listen 80; listen 8012 ssl; ssl_protocols TLSv1.2; return 200 ok; }
  server { listen 8013 ssl; ssl_protocols TLSv1.3; return 200 ok; }
}
C
cat >haproxy.cfg <<C
global
  nbthread 1
  maxconn 200
frontend web
  mode http
  timeout client 10s
  timeout http-keep-alive 250ms
  bind :80
  bind :8012 ssl crt $work/pem ssl-max-ver TLSv1.2
  bind :8013 ssl crt $work/pem ssl-min-ver TLSv1.3
  http-request return status 200 content-type text/plain string ok
C
# reloading SIGNAL COMMAND...
cat >reloading <<'S'
while sleep 1.7; do kill -"$1" $$ && echo reloaded; done &
shift
exec "$@"
S

urls=(http://@:80 https://@:8012 https://@:8013)
{
	cat <<Y
duration: 7s
network: {delay: 50ms}
nodes:
  - {name: nginx, command: exec sh reloading HUP /usr/sbin/nginx -e stderr -c $work/nginx.conf, ready: {port: 8013},
     state: {http: "https://localhost:8013/", every: 400ms}}
  - {name: haproxy, command: exec sh reloading USR2 /usr/sbin/haproxy -W -db -f haproxy.cfg, ready: {port: 8013}}
  - {name: c}
clients:
Y
	for server in nginx haproxy; do
		for url in "${urls[@]/@/$server}"; do
			for every in 100 300 500; do
				echo "  - {name: $server-${url##*:}-$every, node: c, every: ${every}ms, timeout: 60s, http: '$url/'}"
			done
			curl="curl -sk --http1.1 --rate 200/m -o /dev/null -w '%{http_code}\\n' '$url/[1-18]'"
			echo "  - {name: curl-$server-${url##*:}, node: c, every: 60s, timeout: 60s, command: \"$curl\","
			echo "     expect: '^(200[[:space:]]){18}\$'}"
		done
	done
} >web.yaml
cat >sql.yaml <<Y
duration: 3s
network: {delay: 50ms}
nodes:
  - name: db
    ready: {output: ready to accept, timeout: 60s}
    command: |
      PATH=${postgres[-1]}:\$PATH
      initdb -D /tmp/db -U postgres -A trust --no-sync --no-locale --wal-segsize=1 >/dev/null || exit
      echo 'host all all all trust' >/tmp/db/pg_hba.conf
      exec postgres -D /tmp/db -h '*' -k '' -F -c shared_buffers=8MB -c idle_session_timeout=250ms
  - {name: c}
clients:
  - {name: cross, node: c, target: db, every: 300ms, timeout: 60s, sql: INSERT INTO t VALUES (\$VALUE),
     postgres: {setup: CREATE TABLE t (v text PRIMARY KEY)}, verify: {sql: SELECT v FROM t}}
  - {name: idle, node: c, target: db, start: 500ms, every: 1s, timeout: 60s, sql: SELECT 1}
Y
for name in web sql; do
	gn run $name.yaml -q --no-report -o $name 2>/dev/null
	completed $name $?
done

# of RUN CLIENTS COLUMNS: select from the requests of the clients whose names match a pattern.
of() { sql "$1/run.db" "SELECT $3 FROM request JOIN client ON id = client WHERE name GLOB '$2'"; }
# A request that arrives while the server is about to close is acknowledged, and is thus an error. That window
# lasts until the server gets a CPU, so the bound allows for two such requests.
errors="sum(outcome != 'ok')"
for server in nginx haproxy; do
	for port in 80 8012 8013; do
		same "$server, port $port: curl's errors" "$(of web "curl-$server-$port" "$errors")" 0
		same "$server, port $port: requests" "$(of web "$server-$port-*" 'count(*)')" 108
		timing within "$server, port $port: errors in 7 s" "$(of web "$server-$port-*" "$errors")" 0 2
		within "$server, port $port: new connections" "$(of web "$server-$port-*" 'count(connect_ns)')" 15 108
	done
done
within "reloads" "$(sql web/run.db "SELECT count(*) FROM output WHERE line = 'reloaded'")" 6 100
same "a state that is polled over TLS stays known" \
	"$(sql web/run.db "SELECT count(*) FROM state WHERE value = 'ok'")" 1
timing within "PostgreSQL: errors in 3 s" "$(of sql '*' "$errors")" 0 0
same "no write is lost" "$(sql sql/run.db 'SELECT lost FROM durability')" 0
same "a login takes at least two round trips" "$(of sql idle 'sum(connect_ns >= 200e6)')" 3
finish
