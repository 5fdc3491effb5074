#!/bin/bash
# SPDX-License-Identifier: MIT
# topo/galera.yaml keeps its commits and regains all servers after a power loss of one, two and three of them.
. "$(dirname "$0")/../lib.sh"
{ [ -x /usr/sbin/mariadbd ] && /usr/bin/python3 -c 'import pymysql'; } 2>/dev/null ||
	skip "needs mariadb-server and python3-pymysql"
unshare -rn true 2>/dev/null || skip "needs user namespaces"
cd "$work" || exit 1
chmod 777 .
cp "$GN" "$top"/topo/galera* .
ordinary=()
[ "$(id -u)" != 0 ] || ordinary=(setpriv --reuid=65534 --regid=65534 --clear-groups --reset-env)

cat >all-serve <<'END'
for n in 1 2 3; do
	timeout 5 mariadb --no-defaults -h db$n -e 'SELECT count(*) FROM test.t' || exit
done
END
schedule='{sleep: 2s}'
for servers in db1 '[db2, db3]' db; do
	schedule+=", {power-off: $servers, lose: writes, for: 500ms}, {sleep: 1s},
		{node: app, run: sh all-serve, within: 3m, timeout: 3m}, {sleep: 2s}"
done
"${ordinary[@]}" "./${GN##*/}" run galera.yaml -o result --set until=done --set duration=10m \
	--set "schedule=[$schedule]" >said 2>&1
status=$?

has "exit status 0 or 3: $(tail -1 said)" $status '^[03]$'
same "all servers return" "$(sql result/run.db 'SELECT status FROM command' | xargs)" "0 0 0"
has "no commit is lost" "$(cat said)" '^acknowledged writes lost: 0 of [1-9][0-9]+$'
finish
