#!/bin/bash
# SPDX-License-Identifier: MIT
set -e
if [ "$1" = ask ]; then
	exec mariadb -N -h mysql -u app -psecret app -e 'INSERT INTO runs VALUES (1); SELECT count(*) FROM runs'
elif [ "$1" = ready ]; then
	exec mariadb-admin -h 127.0.0.1 ping
elif [ "$(id -u)" = 0 ]; then
	mkdir -p /run/mysqld
	find /data /run/mysqld ! -user mysql -exec chown mysql: {} +
	exec gosu mysql "$0" "$@"
fi
if [ ! -d /data/mysql ]; then
	mariadb-install-db --datadir=/data --auth-root-authentication-method=normal --skip-test-db --skip-name-resolve
	mariadbd --datadir=/data --skip-networking &
	until mariadb-admin -u root ping 2>/dev/null; do sleep 0.2; done
	mariadb -u root -e "CREATE DATABASE app; CREATE TABLE app.runs (n int);
		GRANT ALL ON app.* TO app IDENTIFIED BY 'secret'"
	kill $!
	wait
fi
exec mariadbd --datadir=/data --skip-name-resolve
