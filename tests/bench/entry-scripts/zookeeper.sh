#!/bin/bash
# SPDX-License-Identifier: MIT
set -e
java=(/usr/lib/jvm/default-java/bin/java -XX:TieredStopAtLevel=1 -cp /usr/share/java/zookeeper.jar)
if [ "$1" = ask ]; then
	grep -E -o '(CPUs|Memory|Heap Max Capacity): .*' /tmp/jvm.log
	"${java[@]}" org.apache.zookeeper.ZooKeeperMain -server "$HOSTNAME" create -s /run 2>&1 | grep Created
	exit
elif [ "$1" = ready ]; then
	exec 3<>/dev/tcp/127.0.0.1/2181
	echo srvr >&3
	exec grep -E 'Mode: (leader|follower)' <&3
elif [ "$(id -u)" = 0 ]; then
	mkdir -p /conf
	chown -R zookeeper /data /conf
	exec gosu zookeeper "$0" "$@"
fi
printf '%s\n' dataDir=/data clientPort=2181 initLimit=30 syncLimit=10 admin.enableServer=false >/conf/zoo.cfg
for i in 1 2 3; do echo "server.$i=zookeeper$i:2888:3888"; done >>/conf/zoo.cfg
[ -e /data/myid ] || echo "$NUMBER" >/data/myid
exec "${java[@]}" -XX:+UseG1GC -Xlog:gc+init:/tmp/jvm.log org.apache.zookeeper.server.quorum.QuorumPeerMain /conf/zoo.cfg
