#!/bin/bash
# SPDX-License-Identifier: MIT
# Two suites of docs/test-suites.md run at once as an ordinary user. The second is also pytest, but
# with --go, it is `go test`. With --then COMMAND..., only that command runs, in the example's directory.
. "$(dirname "$0")/../lib.sh"
need_root
bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -1)
[ -x "$bin/postgres" ] || skip "needs postgresql"
command -v newuidmap >/dev/null || skip "needs uidmap"
/usr/bin/python3 -c 'import pytest, psycopg2' || skip "needs python3-pytest and python3-psycopg2"
install -d -o 65534 "$work/suite" && cd "$work/suite" && cp -r "$top"/topo/compose/postgres/* . || exit 1

programs=("$bin"/{postgres,initdb,pg_basebackup,pg_isready} "${bin%/*}"/lib/{plpgsql,dict_snowball,libpqwalreceiver}.so)
mapfile -t libraries < <(ldd "${programs[@]}" | awk '/=>/ { print $3 }' | sort -u)
tar -chf layer.tar --exclude man "${programs[@]}" "${libraries[@]}" /usr/share/{postgresql,zoneinfo/UTC} 2>/dev/null
"$top/tests/tools/make-image.py" --layer layer.tar --env "PATH=$bin:/usr/bin:/bin" --dir /var/run/postgresql=999:999 \
	--text /etc/passwd=$'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/tmp:/bin/sh\n' postgres.tar >/dev/null
export POSTGRES_IMAGE=docker-archive:$PWD/postgres.tar DOCKER_HOST=unix://$work/none
as_user 65536 gossipnet cache add "$POSTGRES_IMAGE" >/dev/null
if [ "${1:-}" = --then ]; then
	as_user 65536 "${@:2}"
	exit
fi

suite() {
	as_user 65536 gossipnet run compose.yaml --regions frankfurt,tokyo --free-ports -o "$1" "${@:2}" >"$1.said" 2>&1
	same "$1: the suite passes" $? 0
	same "$1: the cut lies within the test's mark" "$(sql "$1/run.db" 'SELECT what FROM fault AS f
		JOIN mark AS m ON m.t_ns < f.t_ns AND f.until_ns < m.until_ns')" partition
	sed 's/^/# /' "$1.said"
}
pytest=(/usr/bin/python3 -m pytest -q -p no:cacheprovider)
in_background suite pytest -- "${pytest[@]}"
if [ "${1:-}" = --go ]; then
	suite go -- go test -count=1 .
else
	suite again -- "${pytest[@]}"
fi

guide=$(<"$top/docs/test-suites.md")
for fixture in "$(sed 1d conftest.py)" "$(sed -n '/^func/,$p' gossipnet_test.go)"; do
	check "the guide shows the fixture" [ "${guide/"$fixture"/}" != "$guide" ]
done
finish
