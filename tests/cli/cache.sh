#!/bin/bash
# SPDX-License-Identifier: MIT
# The simulation cache: only an identical simulation is a cache hit, the cache stays within its size limit,
# and a cache error never fails a run.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
unset GOSSIPNET_CACHE_SIZE

cc -O2 -shared -fPIC -I"$top/include" -o own.so "$top/tests/plugin/mongering.c"
echo '-100 0 100' >delays
echo 'duration: 5s' >part.yaml
cat >net.yaml <<'Y'
include: part.yaml
nodes: [{name: n, count: 20}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 5ms, jitter: 1ms, distribution: ./delays}]
gossip: {protocol: ./own.so}
capture: {nodes: n1}
Y
# asked DESCRIPTION cached|simulated OPTION...: simulate net.yaml and check where the result came from.
asked() {
	local how=simulated
	rm -rf r
	gn sim net.yaml -o r "${@:3}" >out 2>said || how=$(cat said)
	! grep -q 'comes from the cache' said || how=cached
	same "$1" "$how" "$2"
}

asked "the first time" simulated
mv r first && mv out first.out
asked "the second time" cached
check "the same files" diff -r first r
check "the same summary" cmp first.out out
sql r/run.db 'DELETE FROM arrival'
echo '# a comment' >>net.yaml
asked "an added comment and --no-report" cached --no-report
same "its files" "$(cd r && echo *)" "log packets.pcapng run.db topology.yaml"
check "modifying a result does not modify the cache" cmp first/run.db r/run.db
gn sim -q net.yaml
check "in the default place" cmp first/run.db results/net/latest/run.db
asked "--fresh" simulated --fresh --no-report
asked "after that" cached
check "a missing HTML report is generated" [ -s r/report.html ]
asked "another seed" simulated --seed 2
asked "another value" simulated --set gossip.period=300ms
echo 'duration: 6s' >part.yaml
asked "another included file" simulated
echo 200 >>delays
asked "another table" simulated
echo >>own.so
asked "another plugin" simulated
LC_ALL=C sed -E 's/([0-9]\+)[0-9a-f]{12}\x00/\1000000000000\x00/' "$GN" >other && chmod +x other
GN=./other asked "another version" simulated
has "the list" "$(gn cache | sed -n '2p;$p' | xargs)" "^net 1 [0-9.]+ kB .* 7 results, .* of at most 1.07 GB, in $work"
truncate -s -4096 cache/gossipnet/*/run.db
asked "a truncated cache entry" simulated
asked "the truncated entry is replaced" cached
GOSSIPNET_CACHE_SIZE=0 asked "turned off" simulated
XDG_CACHE_HOME=/proc/none asked "a cache that cannot be made" simulated
has "a bad size" "$(GOSSIPNET_CACHE_SIZE=much gn sim net.yaml 2>&1)" 'GOSSIPNET_CACHE_SIZE=much: expected a size such as'

touch cache/gossipnet/mine
has "clear" "$(gn cache clear)" '^removed 7 results'
same "unrelated files are kept" "$(ls cache/gossipnet)" mine
for i in 1 2 3 4; do gn sim -q net.yaml -o "at-once-$i" & done
wait
asked "after four concurrent runs" cached
has "concurrent runs create one entry" "$(gn cache)" '^1 result,'

export GOSSIPNET_CACHE_SIZE=$(($(cat first/* | wc -c) * 11 / 2))
for seed in 2 3 4 5 6 7 8; do
	gn sim -q net.yaml --seed $seed && gn sim -q net.yaml
done
same "room for five entries: the most recently used are kept" "$(gn cache | awk '$1 == "net" { print $2 }' | sort | xargs)" "1 5 6 7 8"
gn sim -q net.yaml --set nodes.n.count=5000
asked "a large result is not kept" simulated --set nodes.n.count=5000
finish
