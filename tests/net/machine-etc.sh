#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests nodes on machines whose /etc has links into /run, dangling links, missing files or a resolver daemon.
. "$(dirname "$0")/../lib.sh"
need_root
if [ -z "${GN_OWN_MOUNTS-}" ]; then
	rm -rf "$work"
	GN_OWN_MOUNTS=1 exec unshare --mount "$0"
fi
cd "$work" || exit 1
cp -a /etc etc && mount --bind etc /etc && mount -t tmpfs -o mode=755 none /run || exit 1
mkdir -m 777 results
output() { sql "results/$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }

mkdir -p /run/resolve /run/nscd /run/logs /etc/app
mkdir -m 700 /run/closed
echo "nameserver 127.0.0.53" >/run/resolve/stub
echo generated >/run/resolve/settings
echo secret >/run/closed/secret
touch /run/nscd/socket
ln -s ../../run/resolve/settings /etc/app/relative
ln -s /run/resolve/settings /etc/absolute
ln -s /etc/absolute /etc/indirect
ln -s /run/closed/secret /etc/closed
ln -s /run/logs /etc/app/logs
ln -s /run/nothing /etc/dangling
rm -f /etc/nsswitch.conf /etc/resolv.conf /etc/machine-id
printf 'passwd: files\nhosts: myhostname resolve [!UNAVAIL=return] dns\n' >/etc/nsswitch.conf
touch /etc/machine-id
echo "own \$NAME" >own

# A node with `files` has an overlay on /etc.
cat >links.yaml <<'Y'
until: done
nodes:
  - {name: a, command: exec sleep 999}
  - {name: b, files: {/etc/dangling: own, /etc/absolute: own, /etc/new: own}, command: exec sleep 999}
  - {name: c}
  - {name: lan, kind: switch}
links: [{between: [a, lan]}, {between: [b, lan]}, {between: [c, lan]}]
schedule:
  - {node: a, run: cat /etc/resolv.conf; getent hosts b}
  - {node: c, run: cat /etc/app/relative /etc/absolute /etc/indirect}
  - {node: b, run: cat /etc/app/relative /etc/indirect /etc/dangling /etc/resolv.conf}
  - {node: a, run: "mkdir /run/logs && touch /etc/app/logs/new && ls /run/logs"}
  - {node: a, run: "cat /etc/closed || echo changed >/etc/absolute", expect: fail}
  - {node: a, run: cat /etc/machine-id}
  - {node: b, run: cat /etc/machine-id}
Y
cat >served.yaml <<'Y'
until: done
nodes: [{name: a, command: exec sleep 999}, {name: b}]
networks: [default]
schedule: [{node: a, run: head -n 1 /etc/resolv.conf; getent hosts b | wc -l; getent hosts localhost | wc -l}]
Y

# run NAME TOPOLOGY: run it as $who.
run() {
	local as=()
	[ "$who" = root ] || as=(as_user 0)
	# shellcheck disable=SC2016
	"${as[@]}" sh -c 'exec "$GN" "$@"' sh run -q --no-report --kernel host "$2" -o "results/$1"
	completed "$1" $?
}

chmod 755 .
for who in root user; do
	ln -sf ../run/resolve/stub /etc/resolv.conf
	run $who links.yaml
	same "$who: names resolve without the machine's daemon" "$(output $who 1)" "nameserver 127.0.0.1 10.0.0.2 b"
	same "$who: links into /run" "$(output $who 2)" "generated generated generated"
	same "$who: files replace links" "$(output $who 3)" "generated own b own b nameserver 127.0.0.1"
	same "$who: a link to a directory leads to the node's" "$(output $who 4)" new
	has "$who: machine IDs" "$(output $who 6) $(output $who 7)" '^[0-9a-f]{32} [0-9a-f]{32}$'
	check "$who: the machine IDs differ" test "$(output $who 6)" != "$(output $who 7)"

	ln -sf /run/nothing /etc/resolv.conf
	run $who-dangling served.yaml
	same "$who: a dangling resolv.conf" "$(output $who-dangling 1)" "nameserver 127.0.0.11 1 1"
	rm /etc/resolv.conf && mv /etc/hosts hosts
	run $who-missing served.yaml
	same "$who: no resolv.conf or hosts" "$(output $who-missing 1)" "nameserver 127.0.0.11 1 1"
	check "$who: the machine has not gained them" test ! -e /etc/resolv.conf -a ! -e /etc/hosts
	mv hosts /etc/hosts
done

# Here, exec sees the machine's /run.
echo "{name: etc-$$, nodes: [{name: a}, {name: b}], links: [{between: [a, b]}], duration: 10m}" >exec.yaml
"$GN" run -q --no-report --kernel host exec.yaml -o results/exec 2>/dev/null &
wait_for_start $!
same "exec reaches neither nscd nor a resolver daemon" \
	"$(gn exec "etc-$$" a -- sh -c 'ls /run/nscd; grep ^hosts /etc/nsswitch.conf')" "hosts: files dns"
kill $! && wait $!
umount /etc
finish
