#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests how containers run: their settings, mounts and confinement, faults, exec, and runs of ordinary users.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .
image() { /usr/bin/python3 "$top/tests/tools/make-image.py" "$@"; }
# Like many official images, this one switches to its user by executing its entry script again.
id=$(image --program setpriv --dir /data=1000:1000 --text /data/seed=seed --volume /data --env 'A=from image' \
	--env B=image --workdir /new/dir --entrypoint /entry --cmd 'sleep 999' --text '/entry=#!/bin/sh
if [ "$1" = drop ] && [ "$(id -u)" = 0 ]; then
	chown -R app /data && exec /usr/local/bin/setpriv --reuid 1000 --regid 1000 --clear-groups "$0" "$@"
fi
[ "$1" != drop ] || shift
exec "$@"' app.tar)
nodes() { echo "until: done" && echo "network: {delay: 1ms}" && echo "nodes:"; }
app="image: 'docker-archive:$work/app.tar'"
output() { xargs <"$1/nodes/$2/output"; }
command_output() { sql "$1/run.db" "SELECT output FROM command WHERE id = $2" | xargs; }

# ---- settings, mounts and confinement ----

install -d -m 700 -o 4242 -g 4243 project project/rw
install -m 600 -o 4242 <(echo private) project/secret
echo 'file of $NAME' >template
cat >project/settings.yaml <<Y
$(nodes)
  - name: plain
    $app
    expect: exit 0
    environment: {B: topology}
    container: {variables: false}
    command: [sh, -c, 'echo \$\$ \$(id -G) \$(umask) \$PWD \$HOME \$A \$B \$HOSTNAME \${NAME-none} \$(cat /data/seed)']
  - name: user
    $app
    expect: exit 0
    user: app
    entrypoint: [sh, -c, 'echo \$# \$PPID \$(id -u) \$(id -G) \$HOME \$(ulimit -n) \$TERM \$(tty) >/proc/1/fd/1']
    container: {init: true, tty: true, group_add: [other], ulimits: {nofile: 77}}
  - name: mounts
    $app
    expect: exit 0
    files: {/etc/own/file: $work/template}
    container: {read_only: true}
    volumes:
      - ./rw:/rw
      - ./secret:/secret:ro
      - .:/project
      - {source: shared, target: /sub, subpath: a/b}
      - {type: tmpfs, target: /tmp}
      - {type: text, target: /text, text: text}
    command:
      - sh
      - -c
      - |
        exec 2>/dev/null
        cat /secret /etc/own/file /text; echo
        for f in /rw/made /sub/made /tmp/made /made /secret /proc/sys/net/ipv4/ip_forward /project/out/made; do
          (echo 1 >\$f) && echo yes || echo no
        done
        mkdir /rw/dir; ln -s /rw/made /tmp/link; cd /rw
        chmod 2775 dir && chmod 6750 /tmp/link && stat -c %a dir made
        mv /project/out /project/moved || echo no
  - name: confined
    $app
    expect: exit 0
    command:
      - sh
      - -c
      - |
        exec 2>/dev/null
        awk '{ print \$2 == 0 ? "root" : "mapped"; exit }' /proc/self/uid_map
        awk '/^Cap(Eff|Bnd)/ { print \$2 }' /proc/self/status
        ls /proc/\$\$/fd | head -n 3; ls /proc/self/fd | wc -l
        for c in 'ping -c 1 -w 50 plain' 'unshare -U true' 'ip link set eth0 down' 'mount -t tmpfs x /tmp'; do
          \$c >/dev/null && echo yes || echo no
        done
  - name: admin
    $app
    expect: exit 0
    container: {cap_add: [NET_ADMIN], cap_drop: [ALL]}
    command: [sh, -c, 'ip address add 192.0.2.1/32 dev lo && grep CapEff /proc/self/status']
  - name: entry
    $app
    expect: exit 0
    volumes: ['shared:/shared']
    entrypoint: [sh, -c, 'touch /own /shared/f; chmod 4755 /own /shared/f; exec /entry "\$@"', sh]
    command:
      - drop
      - sh
      - -c
      - |
        id -u >/dev/stdout; stat -c %u /data/seed; chmod 2777 /own 2>/dev/null; stat -c %a /own /shared/f
  - {name: default, $app, expect: exit 0, entrypoint: 'echo \$NAME "a b"'}
Y
printed=$(gn run project/settings.yaml -o project/out 2>&1)
completed settings $?
out=project/out
same "the image's defaults, overridden by the topology" "$(output $out plain)" \
	"1 0 0022 /new/dir /root from image topology plain none seed"
same "an entrypoint discards the image's command; user, groups, init, ulimit and terminal" \
	"$(output $out user | tr -d '\r')" "0 1 1000 1000 50 1001 /home/app 77 xterm /dev/pts/0"
same "mounts are readable and writable as declared, and the result is out of reach" "$(output $out mounts)" \
	"private file of mounts text yes yes yes no no no no 2775 750 no"
same "root's file in the project has no set-ID bit" "$(stat -c %u:%g:%a project/rw/made)" 0:0:750
check "a subpath is in the result's volume" test -f $out/volumes/shared/a/b/made
same "root is confined as in Docker" "$(output $out confined)" \
	"mapped 00000000a80425fb 00000000a80425fb 0 1 2 4 yes no no no"
same "NET_ADMIN applies to the node's network" "$(output $out admin)" "CapEff: 0000000000001000"
same "an entry script changes owners, users and modes" "$(output $out entry)" "1000 1000 4755 755"
same "the result records image, layers and command" \
	"$(sql $out/run.db "SELECT image_id, origin, command, count(*) FROM container JOIN layer USING (image_id)
		WHERE node = (SELECT id FROM node WHERE name = 'default')")" "$id|archive|echo default 'a b'|3"
has "the summary names the image" "$printed" "^image .*app.tar \(${id:7:12}\) in plain and 6 more: /entry sh -c"

install -D -m 600 <(echo key) keys/key
cat >project/compose.yaml <<Y
services:
  a: {$app, user: app, volumes: ['../keys:/keys:ro'], entrypoint: [cat, /run/secrets/s],
      secrets: [{source: s, uid: "1000", mode: 0400}]}
secrets: {s: {environment: SECRET}}
Y
printed=$(SECRET=mine gn run project/compose.yaml --no-report -o secret 2>&1)
same "a secret belongs to its user" "$(output secret a)" mine
has "private files outside the project draw a warning" "$printed" 'cannot read the private files of .*/keys,'

# ---- faults, commands and exec ----

cat >faults.yaml <<Y
name: containers-$$
duration: 15m
network: {delay: 1ms}
nodes:
  - name: a
    $app
    faults: [clock, disk]
    volumes: ['own:/own', 'shared:/shared', {type: tmpfs, target: /tmp}]
    state: {name: phase, command: [cat, /var/link/phase], every: 200ms}
    ready: {command: [test, -e, /tmp/ready]}
    stop: {signal: USR2}
    command:
      - sh
      - -c
      - |
        trap 'echo got HUP' HUP; trap 'echo stopped; exit' USR2
        for d in '' /data /own /shared /tmp; do echo >>\$d/count; echo -n "\$(wc -l <\$d/count)"; done
        echo " \$(cat /data/seed)"; touch /tmp/ready; ln -sfn /tmp /var/link
        while :; do sleep 999 & wait; done
  - {name: b, $app, volumes: ['shared:/shared']}
schedule:
  - {node: a, run: 'echo \$NAME \$(id -u) \$PWD \$(ls /tmp)'}
Y
"$GN" run faults.yaml -o faults >faults.log 2>&1 &
run=$!
inside() { gn exec containers-$$ "$1" -- "${@:2}"; }
fault() { gn fault containers-$$ "$@" >/dev/null; }
await shows "^running|^faults.yaml|^gossipnet: node" cat faults.log
kill -0 $run || { not_ok "the run starts: $(cat faults.log)" && finish; }
wait_for_start $run
await prints passed peek faults/run.db "SELECT outcome FROM command"
same "exec joins the container" "$(inside b sh -c 'echo $A $NAME $(hostname) $(cat /proc/1/comm) >/dev/stdout; exit 7'; echo $?)" \
	$'from image b b sleep\n7'
has "exec names a missing program" "$(inside b nothing 2>&1; echo $?)" "nothing: command not found in the container"
has "exec gives the command a terminal of the container" \
	"$(script -qec "$GN exec containers-$$ b -- tty" /dev/null </dev/null | tr -d '\0')" /dev/pts/0
inside a sh -c 'echo one >/tmp/phase'
await prints one peek faults/run.db "SELECT value FROM state WHERE value IS NOT NULL"
fault signal HUP a
await grep -qs 'got HUP' faults/nodes/a/output
fault clock +3650d a
check "a clock fault reaches the container" test "$(inside a date +%Y)" -gt "$(($(date +%Y) + 8))"
inside a env -u LD_PRELOAD sh -c 'sleep 0.3; :'
check "a command of exec that evades the clock fault does not end the run" fault clock +1s a
fault disk full a
has "a disk fault reaches the container" "$(inside a sh -c 'echo >/full' 2>&1)" "No space left"
fault disk normal a
fault pause b
await prints T inside b awk '{ print $3 }' /proc/1/stat
fault resume b
fault kill a
same "exec works in a container whose program is dead" "$(inside a wc -l /count)" "1 /count"
fault restart a
await grep -qs '^2' faults/nodes/a/output
inside a rm /data/seed
fault power-off a
fault power-on a wipe=true
await prints 3 grep -c '^[0-9]\{5\}' faults/nodes/a/output
await inside a test -L /var/link
fault leave a
await grep -qs stopped faults/nodes/a/output
same "the root and the volumes survive a restart, and a wipe resets all but shared volumes" \
	"$(grep -v '^gossipnet' faults/nodes/a/output | xargs)" "11111 seed got HUP 22221 seed 11131 seed stopped"
same "a scheduled command runs in the container" "$(peek faults/run.db 'SELECT output FROM command')" \
	"a 0 /new/dir count ready"
same "only the run's user can reach the containers' files" \
	"$(stat -c %u:%a faults/volumes faults/nodes/a/container | xargs)" "0:700 0:700"
holders() { grep -ls "${work##*/}/faults/" /proc/[0-9]*/mountinfo; }
check "the run has mounts" shows . holders
{ kill -KILL $run && wait $run; } 2>/dev/null
await prints "" holders
ok "no mount is left after SIGKILL"

# ---- an awkward image in an awkward place ----

mkdir outside layer lower upper scratch 'a,b:c'
ln -s "$work/outside" layer/escape
ln -s "../../../..$work/outside" layer/relative
tar -C layer -cf links.tar escape relative
layers=(--layer links.tar)
for i in $(seq 40); do
	echo "$i" >layer/top && tar -C layer -cf "$i.tar" top && layers+=(--layer "$i.tar")
done
image "${layers[@]}" --layer 1.tar --workdir /relative/dir deep.tar >/dev/null
cat >deep.yaml <<Y
$(nodes)
  - name: n
    count: 2
    image: docker-archive:deep.tar
    volumes: [{type: text, target: /escape/text, text: text}]
    informed: {file: /escape/events, output: \$EVENT}
    command: [sh, -c, 'cat /top; echo \$PWD; exec nc -ll -p 80 -e sh -c "cat >>/escape/events"']
    ready: {port: 80}
events: [{at: 0s, from: n1, command: 'for n in n1 n2; do echo \$EVENT | nc \$n 80; done'}]
checks: [{node: n1, reaches: n2}]
Y
sed -i 's/^until: done/until: informed\nduration: 15m/' deep.yaml
# An overlay cannot be the upper layer of another, as when gossipnet itself runs in a container.
printed=$(XDG_CACHE_HOME="$work/cache,of:deep" unshare --mount sh -c 'mount -t overlay overlay \
	-o lowerdir=lower,upperdir=upper,workdir=scratch a,b:c && "$GN" run deep.yaml -o a,b:c/out' 2>&1)
completed "many layers, a repeated layer, commas and colons" $?
same "the top layer wins, and links are resolved in the root" "$(output upper/out n2)" "1 $work/outside/dir"
same "nothing is created outside" "$(ls outside)" ""
same "events arrive through a file" "$(sql upper/out/run.db 'SELECT informed FROM spread')" 2
same "one warning about the file system" "$(grep -c 'cannot hold an overlay' <<<"$printed")" 1

# ---- ordinary users ----

cat >rootless.yaml <<Y
$(nodes)
  - {name: entry, $app, expect: exit 0, command: [drop, sh, -c, 'id -u; touch /data/new']}
  - {name: user, $app, user: 'app:other', command: [sh, -c, 'id -u; id -g; exec nc -l -p 80'], ready: {port: 80}}
schedule:
  - {node: user, run: id -u}
Y
{ nodes && echo "  - {name: own, $app, expect: exit 0, entrypoint: [/proc/self/exe, --version]}"; } >own.yaml
for ids in 65536 0; do
	printed=$(as_user $ids gossipnet run rootless.yaml -o "$work/home-$ids/out" 2>&1)
	completed "an ordinary user with $ids subordinate IDs" $?
	out=home-$ids/out
	same "the users, and a low port" "$(output $out entry) $(output $out user) $(command_output $out 1)" \
		"1000 1000 1001 1000"
	same "warnings about the IDs" "$(grep -c 'only one user ID.*usermod' <<<"$printed")" $((!ids))
done
chown 65534 bin/gossipnet
as_user 65536 gossipnet run own.yaml -o "$work/home-65536/own" >/dev/null 2>&1
same "a container cannot execute the user's own gossipnet" \
	"$(grep -ac 'libyaml\|^gossipnet [0-9]' home-65536/own/nodes/own/output)" 0

# ---- refusals ----

refuses() {
	{ nodes && echo "  - {name: n, $2}"; } >refused.yaml
	has "$1" "$(gn run refused.yaml -o refused "${@:4}" 2>&1)" "$3"
	rm -rf refused
}
refuses "an unknown user" "$app, user: nemo" 'node n: the image has no user "nemo"'
refuses "a file on a directory" "$app, volumes: ['./template:/etc']" 'cannot mount /etc in the container: Is a dir'
refuses "a working directory behind a descriptor" "$app, working_dir: /proc/self/fd/0, expect: exit 0" \
	'directory /proc/self/fd/0: Too many levels'
refuses "SYS_ADMIN" "$app, container: {cap_add: [SYS_ADMIN]}" 'SYS_ADMIN.*--trust'
image --no-base --text /lib/ld-musl-any.so.1= --cmd /program musl.tar >/dev/null
refuses "the clock library with musl" "image: 'docker-archive:musl.tar', faults: [preload]" 'node n: .* musl instead of glibc'
{ nodes && echo "  - {name: n, $app, faults: [disk]}"; } >disk.yaml
has "a disk fault with one ID" "$(as_user 0 gossipnet run disk.yaml -o "$work/home-0/disk" 2>&1)" \
	'node n: disk faults do not work in a container with only one user ID'
refuses "the guest kernel" "$app" 'node n runs a container, which this guest kernel does not' --kernel uml
finish
