#!/bin/bash
# SPDX-License-Identifier: MIT
# Test connections to a real broker: addresses, passwords, TLS, and a broker that is absent, crashes, is full
# or is frozen.
# shellcheck disable=SC2317
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
chmod 755 . # root's jobs run as another user
unset "${!GOSSIPNET_@}"
export TMPDIR=$work
broker() { "$top/tests/broker" "$1" "$work/broker" "${@:2}"; }
trap 'jobs -p | xargs -r kill -9 2>/dev/null; broker stop; rm -rf "$work"' EXIT
mkdir broker
echo 'max_message_size = 4194304' >broker/more.conf
echo 'SECRET, a:b@c' >broker/password
broker start || exit
url=$(cat broker/url) tls=$(cat broker/tls-url) password=$(cat broker/password)
absent=${url/127.0.0.1/127.0.0.2}
file=(--password-file broker/password)

eventually() {
	for _ in {1..1200}; do
		if "$@" 2>/dev/null; then return; fi
		sleep 0.1
	done
	return 1
}
# works DESCRIPTION ADDRESS OPTION...
works() {
	if gn queue --queue "${@:2}" >said 2>&1; then ok "$1"; else not_ok "$1: $(cat said)"; fi
	cat said >>all.log
}
# fails DESCRIPTION PATTERN ADDRESS OPTION...: the error must be one line.
fails() {
	gn queue --queue "${@:3}" >said 2>&1
	has "$1" "$? $(wc -l <said) $(cat said)" "^[12] 1 .*$2"
	cat said >>all.log
}

GOSSIPNET_QUEUE=$tls GOSSIPNET_CA_FILE=broker/ca.pem GOSSIPNET_PASSWORD=$password \
	check "queues, confirmations and deliveries" "$tools/broker_calls"

works "a password in a file" "$url" "${file[@]}"
printf '\xef\xbb\xbf%s\r\n' "$password" >notepad
GOSSIPNET_PASSWORD=other works "as Notepad saves it" "$url" --password-file notepad
printf %s "$password" | iconv -t UTF-16 >wide
GOSSIPNET_PASSWORD_FILE=wide works "or PowerShell" "$url"
GOSSIPNET_PASSWORD=$password works "in the environment" "$url"
works "in the address" "${url/@/:$password@}"
works "with percent signs" "${url/@/:SECRET%2c%20a%3Ab%40c@}%2F"
works "an IPv6 address" "${url/127.0.0.1/[::ffff:127.0.0.1]}" "${file[@]}"
fails "a wrong password" 'rejected the password of user tester' "${url/@/:SECRET@}"
fails "none" 'requires the password .* --password-file' "$url"
fails "no user" 'user guest; specify your user' "${url/tester@/}"
fails "no file" 'password file none: No such file' "$url" --password-file none
fails "an empty one" 'is empty' "$url" --password-file /dev/null
fails "another file" 'not one line' "$url" --password-file broker/rabbitmq.conf
fails "an unknown virtual host" 'refused the virtual host' "${url}other" "${file[@]}"
has "no address" "$(gn queue 2>&1)" '--queue.*GOSSIPNET_QUEUE'
for address in "u:SECRET@${url#*@}" amqp://127.0.0.1:SECRET amqp://u:SECRET@ "${url/@/:SECRET/1@}" \
	"${url/@/:SECRET%@}" "$url?password=SECRET" 'amqp://u:SECRET@[::1' "$url,SECRET"; do
	fails "a malformed address" "the broker's address" "$address"
done

works "TLS" "$tls" "${file[@]}" --ca-file broker/ca.pem
SSL_CERT_FILE=broker/ca.pem works "with an authority of the system" "$tls" "${file[@]}"
fails "with an unknown one" 'not trusted.*--ca-file' "$tls" "${file[@]}"
fails "under another name" 'not valid for localhost' "${tls/127.0.0.1/localhost}" "${file[@]}" --ca-file broker/ca.pem
fails "or number" 'not valid for ::ffff' "${tls/127.0.0.1/[::ffff:127.0.0.1]}" "${file[@]}" --ca-file broker/ca.pem
fails "with a file that is no certificate" 'contains no certificate' "$tls" "${file[@]}" --ca-file notepad
fails "at the plain port" 'TLS handshake on port [0-9]+ failed' "${url/amqp/amqps}" "${file[@]}"
fails "plain at its port" 'requires amqps://' "${tls/amqps/amqp}" "${file[@]}"

fails "no broker" 'cannot connect to port.*start the broker' "$absent" "${file[@]}"
works "several in turn" "$absent, $tls,$url" "${file[@]}"
fails "a refused login is reported before an unreachable broker" 'requires the password' "$url,$absent"
timeout 120 "$GN" worker "${url/@/:SECRET@}" 2>>all.log
same "a worker with a wrong password ends" $? 1

# A server that closes every connection and prints the length of the fourth backoff. The first is 0.25 s.
python3 -u - >calls <<-'EOF' &
	import socket, time
	server = socket.create_server(("127.0.0.1", 0))
	server.settimeout(120)
	print(server.getsockname()[1])
	times = []
	for _ in range(5):
	    with server.accept()[0]:
	        times.append(time.monotonic())
	print(times[4] - times[3])
EOF
rude=$!
eventually test -s calls
"$GN" worker "amqp://127.0.0.1:$(head -n 1 calls)/" --cores 1 --no-live 2>>all.log &
wait $rude
within "the pause grows" "$(sed -n 2p calls)" 2 1e9
kill $! && wait $!
same "a worker that waits can be ended" $? 0

GOSSIPNET_PASSWORD=$password "$GN" worker "$absent,${url/@/:$password@}" --cores 1 --no-live 2>worker.log &
worker=$!
has_worker() { broker ctl list_consumers | grep -q gossipnet; }
check "a worker finds the second broker" eventually has_worker
same "passwords in ps" "$(ps eww -p $worker --ppid $worker | grep -c 'SECRET,')" 0
broker kill
check "a crash is noticed" eventually grep -q 'was lost' worker.log
broker start
check "and the worker comes back" eventually grep -q "connected to $url" worker.log

broker ctl set_disk_free_limit 1000000GB
is_full() { broker ctl eval 'rabbit_alarm:get_alarms().' | grep -q disk; }
eventually is_full
"$GN" submit "$top/topo/quickstart.yaml" --queue "$url" "${file[@]}" >submit.log 2>&1 &
check "a full disk at the broker is named" eventually grep -q 'is blocking messages.*low on disk' submit.log
broker ctl set_disk_free_limit 1MB
wait $!
same "and waited out" $? 0
kill $worker && wait $worker

export GOSSIPNET_QUEUE=$url GOSSIPNET_PASSWORD_FILE=broker/password
echo '{topology: {nodes: [{name: n, count: 9}]}, vary: {nodes.n.count: [10, 20]}}' >study.yaml
echo 'machines: {a: {type: dummy}}' >proxy.yaml
echo '{network: {delay: 1ms}, nodes: [{name: n, image: "oci:."}]}' >container.yaml
has "a single run with a container is refused" "$(gn submit --live container.yaml 2>&1)" "node n runs a container"
run=$(gn submit "$top/topo/quickstart.yaml" --fresh 2>/dev/null)
# start GROUP COMMAND...: start gossipnet so that it receives SIGINT, and add its PID to the array GROUP.
start() {
	local -n group=$1
	env --default-signal=INT "$GN" "${@:2}" >>"$1.log" 2>&1 &
	group+=($!)
}
has_socket() { [ -n "$(find "/proc/$1/fd" -lname 'socket:*')" ]; }
once=() twice=()
for name in once twice; do
	start $name study study.yaml -o $name --queue "$url"
	start $name worker --cores 0
	start $name proxy -c proxy.yaml
	await grep -q 'serving requests' $name.log
done
start once wait "$run"
await prints 2 sh -c "cat once.log twice.log | grep -c 'no worker is available'"
kill -STOP "$(cat broker/pid)"
# The study starts last, so that the interrupt arrives before its login times out.
for command in worker "proxy -c proxy.yaml" "submit $top/topo/quickstart.yaml" queue "rpc a getstatus" \
	{status,wait,fetch,revoke}" $run" "study study.yaml -o late"; do
	# shellcheck disable=SC2086
	start once $command --queue "$url"
	await has_socket $!
done
interrupted=$(date +%s%3N)
kill -INT "${once[@]}" "${twice[@]}"
sleep 0.5 # signals in quick succession count as one
kill -INT "${twice[@]}" 2>/dev/null
wait "${twice[@]}"
timing within "a frozen broker: until a second Ctrl-C has worked, ms" $(($(date +%s%3N) - interrupted)) 0 1500
wait "${once[@]}"
timing within "and until a single one has, ms" $(($(date +%s%3N) - interrupted)) 0 3000
same "the studies can be resumed" "$(cat once.log twice.log | grep -c 'interrupted: 0 of .* repeat the command')" 3
same "passwords in logs" "$(grep SECRET ./*.log)" ""
finish
