#!/bin/bash
# SPDX-License-Identifier: MIT
# Clients of PostgreSQL, as an ordinary user, against a primary and its standby: setup, parameters, the pool,
# failover, and which errors prove that a write had no effect.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
servers=(/usr/lib/postgresql/*/bin)
[ -x "${servers[-1]}/postgres" ] || skip "needs the package postgresql"
cd "$work" || exit 1
chmod 777 .

# of CLIENT TABLE COLUMNS [REST]: select from the rows of a client in $db.
of() { sql "$db" "SELECT $3 FROM $2 JOIN client ON id = client WHERE name = '$1' ${4:-}" | paste -sd ' '; }
details() { of "$1" request "DISTINCT outcome || ifnull(' ' || detail, '')" 'ORDER BY 1'; }
adds() { of "$1" operation "DISTINCT outcome" "AND function = 'add' ORDER BY 1"; }
# adder NAME STATEMENT [KEYS OF postgres]
adder() {
	echo "  - {name: $1, $on_db, model: set, history: $1, final: {timeout: 1ms}, postgres: {${3:-}},"
	echo "     add: {sql: \"$2\"}, read: {sql: SELECT 1 WHERE false}}"
}
on_db='node: c, target: db, until: 1s, timeout: 60s, rate: 4'
insert='INSERT INTO t VALUES ($VALUE)'

# Only the clients that ask for it wait for the synchronous standby, which does not exist.
cat >server <<E
PATH=${servers[-1]}:\$PATH
if [ \$NAME = db ]; then
	initdb -D /tmp/db -U postgres -A trust --no-sync --no-locale --wal-segsize=1 >/dev/null || exit
	printf '%s\n' 'host all app all password' 'host all,replication all all trust' >/tmp/db/pg_hba.conf
else
	until pg_isready -q -h db -U postgres; do sleep 0.2; done
	pg_basebackup -D /tmp/db -h db -U postgres -R -c fast --no-sync --no-manifest || exit
fi
exec postgres -D /tmp/db -h '*' -k '' -F -c shared_buffers=8MB -c synchronous_standby_names=nobody -c synchronous_commit=local
E
{
	cat <<Y
until: done
network: {delay: 1ms}
nodes:
  - {name: db, command: exec sh server, ready: {output: ready to accept, timeout: 5m}, stop: {signal: QUIT}}
  - {name: standby, command: exec sh server, ready: {output: ready to accept, timeout: 5m}, stop: {signal: QUIT}}
  - {name: c}
  - {name: d}
clients:
  - name: plain
    node: [c, d]
    target: [c, standby, db]
    until: 1s
    timeout: 60s
    postgres:
      setup:
        - |
          CREATE TABLE t (v text PRIMARY KEY);
          CREATE TABLE kv (k text PRIMARY KEY, v text);
        - CREATE TABLE t (v text)
        - CREATE TABLE deferred (v text, n int UNIQUE DEFERRABLE INITIALLY DEFERRED); INSERT INTO deferred VALUES ('', 1)
        - CREATE USER app PASSWORD 'secret'
        - CREATE FUNCTION raise(text, text) RETURNS void LANGUAGE plpgsql AS \$\$ BEGIN RAISE USING errcode = \$1; END \$\$
        - CREATE PROCEDURE midway(text) LANGUAGE plpgsql AS 'BEGIN COMMIT; PERFORM 1 / 0; END'
    sql: $insert
    verify: {sql: SELECT v FROM t, timeout: 15s}
  - {name: lossy, $on_db, sql: "INSERT INTO t VALUES (replace(\$VALUE, '000000002', 'other'))",
     verify: {sql: SELECT v FROM t WHERE v = \$VALUE, timeout: 15s}}
  - {name: parameter, $on_db, sql: "SELECT current_query(), \$NAME || 'it''s \$5' -- why?", expect: '^SELECT current_query\(\), \\\$1 .*\ncit.s \\\$5\$'}
  - name: kv
    node: [c, d]
    target: db
    rate: 10 # a cas succeeds only if few operations overlap
    until: 10s
    timeout: 60s
    model: register
    keys: 1
    read: {sql: SELECT v FROM kv WHERE k = \$KEY}
    write: {sql: "INSERT INTO kv VALUES (\$KEY, \$VALUE) ON CONFLICT (k) DO UPDATE SET v = \$VALUE"}
    cas: {sql: UPDATE kv SET v = \$VALUE WHERE k = \$KEY AND v = \$OLD}
  - {name: function, node: c, target: db, until: 10s, timeout: 60s, history: function, model: register, keys: 1, read: {sql: SELECT v FROM kv WHERE k = \$KEY},
     write: {sql: "INSERT INTO kv VALUES (\$KEY, \$VALUE) ON CONFLICT (k) DO UPDATE SET v = \$VALUE"},
     cas: {sql: "SELECT \$KEY || \$OLD = \$VALUE", weight: 3}}
  - {name: standby, node: c, target: [standby, db], rate: 2, until: 8s, timeout: 60s, sql: CREATE TEMPORARY TABLE IF NOT EXISTS x ()}
  - {name: password, $on_db, postgres: {user: app, password: secret, database: template1}, sql: "SELECT user || current_database()", expect: apptemplate1}
  - {name: leak, $on_db, postgres: {user: app}, sql: SELECT 1}
  - {name: refused, $on_db, postgres: {host: \$TARGET_IP, port: 1}, sql: SELECT 1}
  - {name: cancel, node: c, target: db, until: 10s, timeout: 60s, rate: 4,
     sql: "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND application_name = 'local'"}
  - {name: stuck, node: c, target: db, until: 6s, timeout: 2s, sql: "$insert",
     postgres: {connections: 2, connect: {application_name: stuck, options: -c synchronous_commit=on}}}
  - {name: count, node: c, target: db, start: 7s, until: 8s, rate: 1, timeout: 60s, expect: ^2$,
     sql: "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'stuck'"}
  - {name: narrow, node: c, target: db, until: 5s, timeout: 4s, rate: 100, postgres: {connections: 1}, sql: SELECT pg_sleep(0.1)}
Y
	adder local "$insert" 'connect: {application_name: local, options: -c synchronous_commit=on}'
	adder deferred 'INSERT INTO deferred VALUES ($VALUE, 1)'
	adder nothing 'UPDATE t SET v = $VALUE WHERE false'
	adder call '/* /* nested */ SELECT */ -- comment\ncall midway($VALUE)'
	adder commented '-- CALL\n/* CALL */ (select 1 / 0, $VALUE)'
	adder killed 'SELECT pg_terminate_backend(pg_backend_pid()), $VALUE'
	for state in 40001 40003 08006 57014; do adder "e$state" "SELECT raise('$state', \$VALUE)"; done
} >t.yaml
as_user 0 sh -c 'echo "*:*:*:*:secret" >~/.pgpass && chmod 600 ~/.pgpass'
as_user 0 env PGPASSWORD=secret PGOPTIONS=--no-such-option gossipnet run t.yaml -q --no-report -o out 2>log
completed "the run" $?
db=out/run.db
same "writers begin at the primary, after the setup" "$(of plain request 'DISTINCT target, outcome')" "1|ok"
same "their values are read back" "$(of plain durability 'acknowledged, lost')" "10|0 10|0"
same "a lost value is found missing" "$(of lossy durability 'acknowledged, lost')" "4|1"
same "variables are parameters" "$(details parameter)" ok
same "a register has all operations" "$(of kv operation "DISTINCT function || ':' || outcome" 'ORDER BY 1')" \
	"cas:ok cas:rejected read:ok write:ok"
same "a cas that returns false is rejected" "$(of function operation 'DISTINCT outcome' "AND function = 'cas'")" rejected
same "a write on a standby fails over" "$(of standby request 'DISTINCT target, substr(detail, 1, 5)' 'ORDER BY t_ns')" "2|25006 1|"
same "user, password and database" "$(details password)" ok
has "the machine's password is not used" "$(details leak)" 'no password supplied$'
same "a closed port" "$(details refused)" "refused Connection refused"
same "statements that wait time out" "$(of stuck request 'DISTINCT outcome')" timeout
same "and keep their places in the pool" "$(details count)" ok
has "a small pool is the client's fault" "$(details narrow)" 'unfinished not sent: all connections were busy'
has "a local commit is no success" "$(details local)" 'error committed only locally'
same "and may have an effect" "$(adds local)" unknown
same "a commit that fails after the statement's result" "$(adds deferred)" failed
has "a write that changes no row" "$(details nothing)" 'unexpected the statement changed no row \(UPDATE 0\)'
same "definite and indefinite errors" "$(for name in e40001 e40003 e08006 e57014 killed; do adds $name; done | xargs)" \
	"failed unknown unknown unknown unknown"
has "a serialization failure is an aborted transaction" "$(details e40001)" 'aborted 40001'
same "a procedure may have committed before its error, but a query has not" "$(adds call) $(adds commented)" "unknown failed"

# The first server is read-only.
cat >plain-server <<E
PATH=${servers[-1]}:\$PATH
initdb -D /tmp/db -U postgres -A trust --no-sync --no-locale --wal-segsize=1 >/dev/null || exit
echo 'host all all all trust' >/tmp/db/pg_hba.conf
exec postgres -D /tmp/db -h '*' -k '' -F -c shared_buffers=8MB -c default_transaction_read_only=\$((INDEX == 1))
E
# alone NAME SERVERS CLIENT_KEYS [TOPOLOGY_KEYS]: run one client against the group db.
alone() {
	cat >"$1.yaml" <<-Y
		network: {delay: 1ms}
		until: done
		nodes:
		  - {name: db, count: $2, command: exec sh plain-server, ready: {output: ready to accept, timeout: 5m}, stop: {signal: QUIT}}
		  - {name: c}
		clients: [{name: k, node: c, $3}]
		${4:-}
	Y
	gn run "$1.yaml" -q --no-report -o "$1" 2>&1
}
has "a cas that selects NULL" "$(alone null-cas 1 'target: db, until: 10s, timeout: 60s, model: register, keys: 1,
  read: {sql: SELECT $KEY WHERE false}, write: {sql: SELECT $KEY || $VALUE},
  cas: {sql: SELECT true WHERE $KEY || $OLD || $VALUE IS NULL UNION SELECT NULL}')" 'has selected NULL.*coalesce'
has "a cas that returns false" "$(alone false-cas 2 'target: db2, until: 10s, timeout: 60s, model: register, keys: 1,
  postgres: {setup: [CREATE TABLE t (v text)]}, read: {sql: SELECT $KEY WHERE false}, write: {sql: SELECT $KEY || $VALUE},
  cas: {sql: INSERT INTO t VALUES ($KEY || $OLD || $VALUE) RETURNING false}')" 'changed a row and returned false'
has "a cas that answers in words" "$(alone text-cas 1 'target: db, until: 10s, timeout: 60s, model: register, keys: 1,
  read: {sql: SELECT $KEY WHERE false}, write: {sql: SELECT $KEY || $VALUE},
  cas: {sql: SELECT chr(65 + (random() * 9)::int) WHERE $KEY || $OLD || $VALUE NOTNULL}')" 'returns various texts'
redirected='target: db2, until: 1s, timeout: 60s, postgres: {setup: [CREATE TABLE t (v text), CREATE TABLE part (v text),
  "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS \x27BEGIN INSERT INTO part VALUES (NEW.v); RETURN NULL; END\x27",
  CREATE TRIGGER r BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()]}, verify: {sql: SELECT v FROM part}'
has "a trigger that redirects an INSERT" "$(alone trigger 2 "$redirected, sql: INSERT INTO t VALUES (\$VALUE)")" \
	'first INSERT reports no row.*SELECT 1'
alone remedy 2 "$redirected, sql: WITH i AS (INSERT INTO t VALUES (\$VALUE)) SELECT 1" >log
same "works with the remedy" "$(sql remedy/run.db 'SELECT acknowledged > 0, lost FROM durability')" '1|0'
alone hosts 4 'until: 12s, postgres: {host: db, connections: 5, connect: {target_session_attrs: read-write}},
  sql: SELECT inet_server_addr(), expect: "[.]4$"' 'schedule: [{at: 1s, power-off: db2}, {at: 1s, pause: db3}]' >log
db=hosts/run.db
has "a client passes a read-only, a dead and a frozen server" "$(details k)" '\<ok\>'

# refused NAME KEYS PATTERN: a run without a server does not begin.
refused() {
	echo "{duration: 1s, network: {}, nodes: [{name: c}, {name: db}], clients: [{name: k, $on_db, sql: SELECT 1, postgres: {$2}}]}" >r.yaml
	has "a bad $1" "$(gn run r.yaml -q --no-report -o "$1" 2>&1)" "cannot start client k in c: $3"
}
refused option 'connect: {sslmode: maybe}' '.*libpq: invalid sslmode value: "maybe"$'
refused setup 'setup: SELECT 1, setup_timeout: 200ms' 'statement 1 of setup failed \(refused: Connection refused\)$'
finish
