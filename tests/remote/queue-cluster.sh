#!/bin/bash
# SPDX-License-Identifier: MIT
# A cluster of three brokers loses the node that all clients use: the study continues at the next address, and
# a single run waits for its node.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
broker() { "$top/tests/broker" "$@"; }
trap 'jobs -p | xargs -r kill -KILL; broker stop c; broker stop b; broker stop a; rm -rf "$work"' EXIT
broker start a && broker join b a && broker join c a || exit
GOSSIPNET_QUEUE=$(cat {a,b,c}/url | paste -sd,)
export GOSSIPNET_QUEUE GOSSIPNET_PASSWORD_FILE=a/password

echo '{topology: {nodes: [{name: n, count: 9}]}, vary: {nodes.n.count: [10, 20]}}' >study.yaml
gn study -q study.yaml -o here
before=$(gn submit -q quickstart)
timeout 400 "$GN" study study.yaml -o away --queue "$GOSSIPNET_QUEUE" >said 2>&1 &
study=$!
check "jobs wait" await grep -q 'no worker' said
broker kill a
"$GN" worker --cores 1 --no-live -q &
wait $study
same "the study ends" "$? $(grep -c 'failed after' said)" "0 0"
has "at the next address" "$(cat said)" "connected to $(cat b/url)"
same "its rows" "$(sql away/study.db 'SELECT * FROM result')" "$(sql here/study.db 'SELECT * FROM result')"
has "queue" "$(gn queue)" '^simulated'
check "a new single run" timeout 400 "$GN" wait -q "$(gn submit -q quickstart --seed 2)"
has "an old one" "$(gn status "$before" 2>&1)" 'on a node of the broker cluster that is down'
broker start a
check "is made when its node is back" timeout 400 "$GN" wait -q "$before"
finish
