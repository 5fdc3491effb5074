#!/bin/bash
# SPDX-License-Identifier: MIT
# Test the file sharing workloads (`gossipnet app node`, `supernode` and `fetch`) with curl and with an
# independent implementation of the protocol. The test runs in its own namespaces, as 10.0.0.100 on a LAN with
# the hosts 10.0.0.1 and 10.0.0.2.
[ "$(id -u)" != 0 ] || [ $$ = 1 ] || exec unshare --net --pid --mount-proc --kill-child "$0"
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
export http_proxy=http://127.0.0.1:9 # must not be used
stranger=(python3 -u "$top/tests/tools/sharing_stranger.py")

# soon PATTERN COMMAND...: wait until the command's output matches PATTERN.
soon() {
	local end=$((SECONDS + 40))
	until "${@:2}" 2>&1 | grep -qaE -- "$1"; do
		[ $SECONDS -lt $end ] || { not_ok "no '$1' from ${*:2}" && return 1; }
		sleep 0.1
	done
}
# start HOST LOG PATTERN ARGS...: start a workload as $!, and wait until its log matches PATTERN.
start() {
	: >"$2"
	nsenter -n -t "${hosts[$1]}" "$GN" app "${@:4}" >"$2" 2>&1 &
	soon "$3" cat "$2"
}
get() { curl -sg --noproxy '*' --path-as-is -m 30 "$@"; }
status() { get -o /dev/null -w '%{http_code}\n' "$@"; }
sum() { sha256sum | cut -c 1-64; }
pick() { python3 -c 'import json, sys; d = json.load(sys.stdin); print(eval(sys.argv[1]))' "$1"; }
url() { echo "http://$1/node/resources/$2/content"; }

ip link set lo up
ip link add lan address 02:00:00:00:00:64 up type bridge mcast_snooping 0
ip address add 10.0.0.100/24 dev lan
hosts=($$)
for i in 1 2; do
	unshare --net sleep infinity &
	hosts+=($!)
	soon sleep cat /proc/$!/comm
	ip link add port$i master lan up type veth peer eth0 netns $!
	printf 'link set lo up\nlink set eth0 up\naddress add 10.0.0.%s/24 dev eth0\n' $i | nsenter -n -t $! ip -b -
done

mkdir -p a/below b outside
echo one >a/one && echo two >b/two && echo deep >a/below/deep && : >a/empty
echo odd >a/$'"ü;\\ \n\xff' && echo secret >outside/deep && echo hidden >a/.hidden
ln -s ../outside/deep a/link && ln -s ../outside a/linked && ln -s . a/loop && mkfifo a/pipe
one=$(sum <a/one) two=$(sum <b/two) deep=$(sum <a/below/deep) none=$(echo none | sum)
s1=10.0.0.1:7000 s2=10.0.0.2:7000 a=10.0.0.1:7001 b=10.0.0.2:7001

start 1 a.log 'not registered' node 10.0.0.1 folder=a port=7001 interval=200ms
same "find without a supernode" "$(status "$a/node/resources/find?hash_ids=$one")" 502
start 1 s1.log listening supernode
start 2 s2.log listening supernode name=second interval=200ms timeout=1s && second=$!
start 2 b.log ^registered node $s2,$s1 folder=b port=7001 interval=200ms && node_b=$!
check "a node waits for its supernode" soon ^registered cat a.log
"${stranger[@]}" ailing $s1 "$(echo ailing | sum)" >ailing.log & # runs for 20 s in the background

# HTTP routes.
same "the list has regular files, but no symbolic links, FIFOs or hidden files" "$(get $a/node/resources | pick '"|".join(r["name"] for r in d)')" \
	'"ü;\ ??|below/deep|empty|one'
same "one file" "$(get "$a/node/resources/${one^^}")" "{\"hash\": \"$one\", \"name\": \"one\", \"size\": 4}"
same "the content of a file with an unusual name" "$(get "$(url $a "$(echo odd | sum)")")" odd
same "health" "$(get $a/node/health)" '{"status": "ok"}'
same "alive" "$(get $s2/supernode/alive)" "{\"supernode\": \"second\", \"nodes\": [{\"node\": \"$b\", \"resources\": 1}]}"
same "a search goes to the other supernode" "$(get "$s1/supernode/search/$two")" \
	"{\"hash\": \"$two\", \"locations\": [\"$(url $b "$two")\"]}"
for route in $s2/supernode/search $b/node/resources/find; do
	same "$route" "$(get "$route?hash_ids=$one,$none,$two" | pick '[r["locations"] for r in d]')" \
		"[['$(url $a "$one")'], [], ['$(url $b "$two")']]"
done
same "50 searches at once" "$(status -Z --parallel-immediate --no-globoff "$s1/supernode/search/$two?[1-50]" 2>&1 | grep -c '200$')" 50

head -c 9000000 /dev/zero >huge
while read -r wanted request; do
	read -ra words <<<"$request"
	has "refused: ${request:0:70}" "$(get -w '%{http_code}' "${words[@]}" | tr -d '\n')" "^\{\"error\": \".+\"\}$wanted$"
done <<-EOF
	404 $a/node/resources/$two
	404 $(url $a "$(sum <outside/deep)")
	404 $a/node/resources/../../outside/deep
	404 $s2/supernode/search/$none
	400 $a/node/resources/one/content
	400 $a/node/resources/${one}0
	400 $a/node/resources/%ff%00
	400 $a/node/resources/find
	400 $s1/supernode/search?hash_ids=$one,
	400 $s1/supernode/search?hash_ids=$(yes "$one" | head -101 | paste -sd,)
	405 -X DELETE $a/node/resources/$one
	405 $s1/supernode/register
	400 -X POST $s1/supernode/register
	400 -d {"port": $s1/supernode/register
	400 -d {"port":70000,"hash_ids":[]} $s1/supernode/register
	400 -d {"port":1,"hash_ids":[1]} $s1/supernode/register
	413 --data-binary @huge $s1/supernode/register
EOF
exec 5<>/dev/tcp/10.0.0.1/7001 6<>/dev/tcp/10.0.0.1/7001
printf 'GET /node/hea' >&5 && printf '\1\2 \377\r\n\r\n' >&6
same "incomplete and malformed requests do not block other clients" "$(status $a/node/health)" 200
exec 5>&- 6>&-

# Interoperability with an independent supernode implementation.
same "replies have the exact wire format" "$("${stranger[@]}" ask "$one")" "$s1;21;$(url $a "$one") second;22;$one"
same "a sender outside the multicast group gets replies" "$("${stranger[@]}" ask_aside "$none")" "$s1;22;$none second;22;$none"
same "malformed queries get no reply" "$("${stranger[@]}" babble "$one" "$none")" "$s1;22;$none second;22;$none"
x=$(echo x | sum) y=$(echo y | sum) z=$(echo z | sum)
"${stranger[@]}" supernode "$x=10.0.0.100:8001" "$y=10.0.0.100:8002" "$z=10.0.0.100:8003" >peer.log &
soon ready cat peer.log
has "lost datagrams delay an answer" "$(get "$s1/supernode/search/$x")" '\["10.0.0.100:8001"\]'
has "queries have the exact wire format" "$(cat peer.log)" "^b'$s1;20;$x'$"
same "replies whose location has no hash are matched to the right query" \
	"$(get "$s1/supernode/search?hash_ids=$y,$none,$z" | pick '[r["locations"] for r in d]')" \
	"[['10.0.0.100:8002'], [], ['10.0.0.100:8003']]"
kill $!

# gossipnet app fetch.
same "fetch" "$(gn app fetch 10.0.0.1 "$two" && cat "$two")" "$two: 4 bytes from $b, verified"$'\n'two
same "fetch through a node when the first server is down" "$(gn app fetch "10.0.0.1:9,$b" "$deep" to=-)" deep
has "an empty file" "$(gn app fetch $s1 "$(sum </dev/null)" to=got)" ' 0 bytes'
has "a file that no node has" "$(gn app fetch $s2 "$none" 2>&1; echo $?)" "no node has the file $none"
has "a full disk" "$(gn app fetch $s1 "$one" to=/dev/full 2>&1)" 'No space left'
head -c 100000000 /dev/urandom >a/large
large=$(sum <a/large)
soon 200 status "$s2/supernode/search/$large"
gn app fetch $s2 "$large" to=got
check "a new file of 100 MB" cmp got a/large
for lie in 'wrong:sent a different file' 'endless:exceeds the limit size=' 'silent:Timeout'; do
	"${stranger[@]}" liar $s2 "${lie%:*}" "$one" "$x" >"${lie%:*}.log" &
	soon ready cat "${lie%:*}.log"
	[ "${lie%:*}" != wrong ] || same "after wrong content, fetch tries another node" "$(gn app fetch $s2 "$one" to=-)" one
	printed=$(gn app fetch $s2 "$x" to=got size=1m timeout=3s 2>&1)
	has "a node that is ${lie%:*}" "$? $printed" "^1 .*${lie#*:}"
	kill $! && wait $!
done
check "failed downloads leave the existing file unchanged" cmp got a/large

# Changes to the shared files.
touch -r a/one stamp && echo uno >a/one && touch -r stamp a/one
same "the old hash of a modified file is rejected immediately" "$(status "$(url $a "$one")")" 404
check "a search finds the new hash" soon uno gn app fetch $s2 "$(sum <a/one)" to=-
check "a search no longer finds the old hash" soon 404 status "$s2/supernode/search/$one"
start 0 six.log listening supernode address=10.0.0.100 port=7002
start 0 six.log listening supernode
start 0 slow.log ^registered node ::1 folder=a port=7001 interval=60m
has "IPv6" "$(gn app fetch '[::1]:7000' "$deep" to=got)" 'from \[::1\]:7001'
has "two supernodes on one host" "$(get "10.0.0.100:7002/supernode/search/$deep?all=true")" '::1'
rm -r a/below && ln -s ../outside a/below
same "a directory that was replaced by a symbolic link" "$(status "$(url '[::1]:7001' "$deep")")" 404

# Failures of nodes and supernodes.
kill -STOP "$node_b"
check "the supernode removes an unresponsive node" soon '"nodes": \[\]' get $s2/supernode/alive
same "the files of that node are removed too" "$(status "$s2/supernode/search/$two")" 404
kill -CONT "$node_b"
check "the node registers again when it resumes" soon 200 status "$s2/supernode/search/$two"
kill "$second"
same "a dead supernode does not block a search" "$(status "$s1/supernode/search/$none")" 404
check "the node of a dead supernode registers with the next one" soon "$b" get $s1/supernode/alive
soon checks cat ailing.log
same "a node is removed after two consecutive failed health checks, not after one" "$(cat ailing.log)" "4 checks, 5 s apart"

while IFS='|' read -r command wanted; do
	read -ra words <<<"$command"
	printed=$(timeout 20 "$GN" app "${words[@]}" 2>&1)
	has "app $command" "$? $printed" "$wanted"
done <<-EOF
	node $s1|^2 .*needs a directory
	node $s1 folder=nowhere|^2 .*directory nowhere: No such file
	node 10.0.0.1:0 folder=b|^2 .*HOST or HOST:PORT
	node $s1 folder=b|^1 .*port 7000: Address already in use
	supernode name=a;b|^2 .*without ";"
	supernode address=10.0.0.1|^2 .*not an IPv4 address of this node
	fetch $s1|^2 .*needs a file's SHA-256
	fetch $s1 abc|^2 .*64 hexadecimal digits
EOF

# The programs start in the directory of the topology, and may not be able to enter the checkout.
chmod 755 . && cp "$top/topo/sharing.yaml" example.yaml
gn run -q --no-report example.yaml -o example
completed "the example" $?
same "the example's commands pass" "$(sql example/run.db "SELECT count(*) FROM command WHERE outcome = 'passed'")" 3
finish
