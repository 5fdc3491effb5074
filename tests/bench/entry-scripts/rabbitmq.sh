#!/bin/bash
# SPDX-License-Identifier: MIT
set -e
export HOME=/data RABBITMQ_MNESIA_BASE=/data/mnesia RABBITMQ_LOG_BASE=/data/log RABBITMQ_LOGS=- LANG=C.UTF-8
export RABBITMQ_CONFIG_FILE=/data/rabbitmq.conf PATH=/usr/lib/rabbitmq/bin:$PATH
# Spinning schedulers make Erlang very slow on a busy machine.
export ERL_FLAGS="+S 1 +sbwt none +sbwtdcpu none +sbwtdio none" ERL_MAX_PORTS=4096
if [ "$1" = ready ]; then
	exec 3<>/dev/tcp/127.0.0.1/5672
	exit
elif [ "$(id -u)" = 0 ]; then
	[ "$1" = ask ] || find /data ! -user rabbitmq -exec chown rabbitmq {} +
	exec gosu rabbitmq "$0" "$@"
elif [ "$1" = ask ]; then
	# Each question adds a user, which the cluster replicates and stores.
	exec erl_call -sname rabbit -c secret -e <<<'
		N = length(rabbit_auth_backend_internal:list_users()),
		ok = rabbit_auth_backend_internal:add_user(integer_to_binary(N), <<"secret">>, <<"test">>),
		{N, lists:sort(rabbit_nodes:all_running())}.'
fi
if [ ! -e /data/.erlang.cookie ]; then
	(umask 277 && echo secret >/data/.erlang.cookie)
	echo 'cluster_formation.peer_discovery_backend = classic_config' >$RABBITMQ_CONFIG_FILE
	echo 'cluster_formation.discovery_retry_limit = 2' >>$RABBITMQ_CONFIG_FILE
	for i in 1 2 3; do
		echo "cluster_formation.classic_config.nodes.$i = rabbit@rabbitmq$i"
	done >>$RABBITMQ_CONFIG_FILE
fi
exec rabbitmq-server
