#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests `state:` with real services: etcd's election, from its log and by polling, and a Redis replica that is
# promoted. The leader of etcd is killed by its state.
. "$(dirname "$0")/../lib.sh"
need_live
type etcd etcdctl redis-server redis-cli >/dev/null || skip "needs etcd-server, etcd-client and redis-server"
cd "$work" || exit 1
chmod 755 .
cat >await-polls <<'Y'
: >/tmp/polls
until test "$(grep -c -e master -e slave /tmp/polls)" -ge 3; do sleep 0.05; done
Y
cat >t.yaml <<'Y'
until: done
nodes:
  - name: etcd
    count: 3
    environment: {ETCD_INITIAL_CLUSTER: {each: "$NAME=http://$IP:2380", join: ","}}
    command: >-
      exec etcd --name $NAME --data-dir /var/lib/etcd --listen-peer-urls http://$IP:2380
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$IP:2379
      --initial-advertise-peer-urls http://$IP:2380
    ready: {output: ready to serve client requests, timeout: 60s}
    state:
      - {name: log, output: 'became (leader|follower|candidate|pre-candidate) at term'}
      - name: polled
        http: {url: "http://localhost:2379/v3/maintenance/status", body: "{}"}
        match: '"member_id":"(\d+)".*"leader":"\1"'
        as: leader
        otherwise: follower
        every: 50ms
        timeout: 10s
      - name: view
        http: {url: "http://localhost:2379/v3/maintenance/status", body: "{}"}
        match: '"leader":"(\d+)"'
        every: 50ms
        timeout: 10s
  - name: redis
    count: 2
    command: exec redis-server --dir /tmp --protected-mode no $(test $INDEX = 1 || echo --replicaof redis1 6379)
    ready: {port: 6379, timeout: 60s}
    state: {name: role, command: redis-cli role | tee -a /tmp/polls, leader: master, timeout: 60s}
  - {name: lan, kind: switch}
links: [{between: [etcd, lan], delay: 5ms}, {between: [redis, lan], delay: 5ms}]
schedule:
  - {node: redis, run: sh await-polls}
  - {kill: {state: leader, within: 60s}}
  - {kill: redis1}
  - {node: redis2, run: redis-cli replicaof no one}
  - {node: redis2, run: "etcdctl put k v --endpoints etcd1:2379,etcd2:2379,etcd3:2379", within: 60s}
  - {sleep: 1s} # for the polls of etcd
  - {node: redis2, run: sh await-polls}
Y
gn run t.yaml -q --no-report -o t
completed "the run" $?
agreement() { sql t/run.db "SELECT $2 FROM agreement WHERE name = '$1' ORDER BY fault DESC LIMIT 1"; }
killed=$(sql t/run.db "SELECT name FROM fault_node JOIN node ON id = node WHERE fault = 1")
elected=$(grep -c 'became leader' t/nodes/etcd*/output | grep -v -e "/$killed/" -e ':0$' | cut -d/ -f3 | xargs)

same "Redis: the master dies" "$(sql t/run.db "SELECT value FROM state WHERE node = 4 AND value NOT NULL")" master
same "Redis: the replica is promoted" \
	"$(sql t/run.db "SELECT value FROM state WHERE node = 5 AND value NOT NULL ORDER BY t_ns" | xargs)" "slave master"
same "Redis: the nodes agree on it" "$(agreement role 'outcome, value')" "agreed|redis2"
has "etcd: the killed member was the leader" "$(cat "t/nodes/$killed/output")" "became leader"
# On a busy machine, etcd may hold several elections.
has "etcd: the log shows the election" "$(agreement log 'outcome, value')" "^agreed\|(${elected// /|})$"
has "etcd: so does polling" "$(agreement polled 'outcome, value')" "^agreed\|(${elected// /|})$"
within "etcd: the election is not immediate, in s" "$(agreement log 'after_ns / 1e9')" 0.2 60
timing within "etcd: the election takes at least about its timeout, in s" "$(agreement log 'after_ns / 1e9')" 0.8 60
timing within "etcd: the views follow the log, in ms" "$(agreement view "(after_ns - $(agreement log after_ns)) / 1e6")" -50 300
finish
