#!/bin/bash
# SPDX-License-Identifier: MIT
set -e
export PGDATA=/data
PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
if [ "$1" = ask ]; then
	exec psql -qAt -h postgres -U postgres -c 'INSERT INTO runs DEFAULT VALUES' -c 'SELECT count(*) FROM runs'
elif [ "$1" = ready ]; then
	exec pg_isready -h 127.0.0.1
fi
mkdir -p /var/run/postgresql
chmod 700 $PGDATA
chmod 3775 /var/run/postgresql
if [ "$(id -u)" = 0 ]; then
	find $PGDATA /var/run/postgresql ! -user postgres -exec chown postgres {} +
	exec gosu postgres "$0" "$@"
fi
if [ ! -s $PGDATA/PG_VERSION ]; then
	initdb --pwfile=<(echo "$PGPASSWORD")
	echo 'host all all all scram-sha-256' >>$PGDATA/pg_hba.conf
	pg_ctl -o "-c listen_addresses=''" -w start
	psql -c 'CREATE TABLE runs (n serial)'
	pg_ctl -m fast -w stop
fi
exec postgres -c 'listen_addresses=*'
