#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests nodes on machines whose /etc has links into /run, dangling links, missing files or a resolver daemon,
# and whose files are replaced during a run.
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

# ---- the machine replaces its files ----

mount -t tmpfs -o mode=755 none /mnt || exit 1
names=(/etc/{host.conf,hostname,hosts,machine-id,nsswitch.conf,resolv.conf})
others=(/etc/{absolute,app/conf,app/relative})
replace() {
	local file
	for file; do echo "# replaced" >"$file.new" && mv "$file.new" "$file"; done
}
cat >look <<LOOK
echo waiting
until [ -e $work/replaced ]; do sleep 0.05; done
grep -l replaced ${names[*]} "\$@"
getent hosts b >/dev/null && echo resolves
LOOK
cat >replaced.yaml <<Y
duration: 5m
networks: [default]
nodes:
  - name: a
    command: sh look ${others[*]}; echo end; exec sleep 999
    files: {/etc/app/conf: own, /mnt/conf: own, /mnt/kept: own}
    writable: [/mnt/state]
  - {name: b}
  - {name: w, writable: [/etc], command: exec sleep 999}
Y
replaced="SELECT subject FROM gap WHERE kind = 'replaced file' ORDER BY 1"
# keeps NAME COMMAND...: COMMAND runs gossipnet.
keeps() {
	local as=("${@:2}" "$work/bin/gossipnet") out=results/$1 run command
	rm -f replaced "${names[@]}" "${others[@]}" /run/resolve/{stub,settings}
	touch "${names[@]}" /etc/app/conf /mnt/{conf,kept,state} /run/resolve/{stub,settings}
	ln -sf ../run/resolve/stub /etc/resolv.conf
	ln -s /run/resolve/settings /etc/absolute
	ln -s ../../run/resolve/settings /etc/app/relative
	"${as[@]}" run -q --no-report --trust --kernel host replaced.yaml -o "$out" 2>"$1.log" &
	run=$!
	await grep -qs waiting "$out/nodes/a/output"
	"${as[@]}" exec "$out" b -- sh "$work/look" >"$1.exec" &
	command=$!
	await grep -qs waiting "$1.exec"
	replace /run/resolve/{stub,settings} "${names[@]}" "${others[@]}" /mnt/{conf,state}
	touch replaced
	wait $command
	await grep -qs end "$out/nodes/a/output"
	kill $run && wait $run
	same "$1: a program keeps its files" \
		"$(grep -oE '/etc/.*|resolves' "$out/nodes/a/output" | xargs)" resolves
	same "$1: so does exec" "$(xargs <"$1.exec")" "waiting resolves"
	same "$1: the mounts elsewhere, and in a writable /etc, are gaps" \
		"$(sql "$out/run.db" "$replaced" | xargs)" "${names[*]} /mnt/conf /mnt/state"
}
keeps overlay env
keeps user-overlay setpriv --reuid 65534 --regid 65534 --clear-groups \
	env -u XDG_CACHE_HOME HOME="$work/home-0"
# With a mount below /etc, such as those of as_user, a mirror takes the place of the overlay.
keeps user-mirror exec_as_user 0
mkdir /etc/mounted && mount -t tmpfs none /etc/mounted && echo shown >/etc/mounted/file
keeps mirror env
mkdir -m 700 /etc/private && echo secret | tee /etc/private/key >/etc/private/conf
cat >mounted.yaml <<'Y'
until: done
network: {}
nodes: [{name: a, files: {/etc/private/conf: own}, command: exec sleep 999}]
schedule: [{node: a, run: cat /etc/mounted/file /etc/private/key 2>&-; true}]
Y
who=root run mounted mounted.yaml
same "a mirror keeps mounts and permissions" "$(output mounted 1)" shown
umount /etc/mounted

# Here, exec sees the machine's /run.
echo "{name: etc-$$, nodes: [{name: a}, {name: b}], links: [{between: [a, b]}], duration: 10m}" >exec.yaml
"$GN" run -q --no-report --kernel host exec.yaml -o results/exec 2>/dev/null &
wait_for_start $!
same "exec reaches neither nscd nor a resolver daemon" \
	"$(gn exec "etc-$$" a -- sh -c 'ls /run/nscd; grep ^hosts /etc/nsswitch.conf')" "hosts: files dns"
has "a new file in its /etc is refused, and not lost" "$(gn exec "etc-$$" a -- touch /etc/new 2>&1)" Read-only
gn exec "etc-$$" a -- touch /etc/app/new
check "it can write to the machine's subdirectories" test -e /etc/app/new
kill $! && wait $!
umount /etc
finish
