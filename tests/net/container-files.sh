#!/bin/bash
# SPDX-License-Identifier: MIT
# The files that containers leave in a result must be ordinary files of the user, however the run ends. The
# test has a network namespace of its own, in which `reclaim` does not see the runs of other tests.
[ "$(id -u)" != 0 ] || [ "${1:-}" = inside ] || exec unshare --net "$0" inside
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 777 .
echo private >bystander
chmod 4600 bystander
cat >litter <<S
for d in /data /left; do
	mkdir -p \$d/closed/inner; cd \$d
	echo secret >closed/inner/file; cp /bin/busybox setuid; cp setuid capable
	ln -s $work/bystander link; ln -s $work directory-link; mkfifo -m 0 fifo
	chown -hR 1000:1000 closed link setuid 2>/dev/null
	setcap cap_net_raw+p capable; chmod 6777 setuid; chmod 0 closed/inner/file closed/inner closed
done
rm /etc/group
echo littered
S
"$top/tests/tools/make-image.py" --program setcap --file /litter=litter image.tar >/dev/null
# topology FILE COMMAND: write a topology whose container leaves its files and then runs the command.
topology() {
	cat >"$1" <<-Y
		duration: 100ms
		network: {delay: 1ms}
		nodes:
		  - {name: a, image: "docker-archive:image.tar", volumes: ["data:/data"], stop: {signal: KILL},
		     command: [sh, -c, "sh /litter; $2"], ready: {output: ^up, timeout: 5m}}
		  - {name: b}
	Y
}
topology good.yaml "echo up; exec sleep 999"
topology fails.yaml "exit 1"
user() { as_user "$ids" "$@" 2>&1; }
# is_ordinary DESCRIPTION RESULT: check the result, and remove it.
is_ordinary() {
	same "$1: the files are there" "$(user find "$2" -name file -exec cat {} + | xargs)" "secret secret"
	same "$1: nothing is foreign or privileged" \
		"$(find "$2"/{nodes,volumes} ! -uid 65534 -o ! -type l -perm /6002 && getcap -r "$2")" ""
	same "$1: cp and rm work" "$(user cp -r "$2" copy && user rm -r "$2" copy)" ""
}
# start RESULT: start a long run.
start() {
	exec_as_user "$ids" gossipnet run good.yaml --set duration=10m -q --no-report -o "$1" 2>/dev/null &
	run=$!
	wait_for_start $run || finish
}
# kill_run [PID]: kill the main process, after that other process.
kill_run() {
	mapfile -t family < <(descendants $run)
	{ kill -KILL "$@" $run && wait $run; } 2>/dev/null
	await prints "" still_run "${family[@]}"
	await prints "no network is running" gn ls
}

for ids in 0 65536; do
	user gossipnet run good.yaml -q --no-report -o ended
	completed "$ids IDs" $?
	is_ordinary "$ids IDs" ended
	start killed
	kill_run
	is_ordinary "$ids IDs, killed" killed
	start killed
	has "$ids IDs: reclaim spares a running network" "$(user gossipnet reclaim killed)" 'still writing'
	kill_run "$(pgrep -P $run -x cleaner)"
	check "$ids IDs: without the cleanup process, SIGKILL leaves closed files" test -n "$(user find killed -name nothing)"
	same "$ids IDs: reclaim finds the result" "$(user gossipnet reclaim .)" "reclaimed 1 result"
	is_ordinary "$ids IDs, reclaimed" killed
done

start interrupted
kill -TERM $run && wait $run
is_ordinary "an interrupted run" interrupted

user gossipnet run fails.yaml -q -o failed >/dev/null
chown -R 200005:200005 failed/volumes
has "-o replaces a failed start with foreign files" "$(user gossipnet run fails.yaml -o failed)" 'did not start'
is_ordinary "a failed start" failed

install -d -o 65534 -g 65534 home
SUDO_UID=65534 SUDO_GID=65534 gn run good.yaml -q --no-report -o home/sudo
completed sudo $?
is_ordinary sudo home/sudo
SUDO_UID=65534 SUDO_GID=65534 "$GN" run good.yaml --set duration=10m -q --no-report -o home/killed 2>/dev/null &
run=$!
wait_for_start $run && kill_run
is_ordinary "sudo, killed" home/killed

same "links were not followed" "$(stat -c '%a %u' bystander .)" $'4600 0\n777 0'
has "reclaim touches nothing but results" "$(user gossipnet reclaim home)" 'no result is in or below'

# ---- doctor ----

row() { user "${@:2}" gossipnet doctor | grep -A 1 "^  $1 " | xargs -d '\n'; }
has "doctor: subordinate IDs and overlays" "$(row 'subordinate IDs')" 'IDs +yes .* overlay +yes'
has "doctor: no_new_privs" "$(row 'subordinate IDs' setpriv --no-new-privs)" ' NO .*no_new_privs'
ids=0
has "doctor: no range" "$(row 'subordinate IDs')" ' NO .*usermod --add-subuids'
finish
