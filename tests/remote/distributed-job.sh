#!/bin/bash
# SPDX-License-Identifier: MIT
# Plugins, files and images reach the agents of a distributed run, whose machines see none of the user's
# files.
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work" && mkdir -m 777 "$work/project" && cd "$work/project" || exit 1
export DOCKER_HOST=unix://$work/none
machines() { "$top/tests/machines" "$1" "$work/m" "${@:2}"; }
machines start --count 2 --delay 0 || exit
trap 'machines stop; rm -rf "$work"' EXIT
install -D "$GN" "$work/bin/gossipnet"
# coordinate [--user] ARGUMENT...: set $said and $status.
coordinate() {
	local user=()
	[ "$1" != --user ] || { user=(--user) && shift; }
	said=$(machines coordinator "${user[@]}" "$work/bin/gossipnet" "$@" 2>&1)
	status=$?
}
# fails DESCRIPTION STATUS PATTERN ARGUMENT...
fails() {
	coordinate "${@:4}"
	has "$1" "$status $(tail -1 <<<"$said")" "^$2 gossipnet: $3"
}

# ---- a plugin, and a program with its files

cc -shared -fPIC -I"$top/include" -o own.so "$top/tests/plugin/mongering.c" || exit 1
mkdir lib && echo 'word=imported' >lib/words.sh && ln -s words.sh lib/link && echo configured >app.conf
# shellcheck disable=SC2016
printf '%s\n' '#!/bin/sh' '. lib/words.sh' 'echo "$word $(cat /etc/app.conf) $1"' 'exec sleep 60' >app.sh
chmod +x app.sh
cat >files.yaml <<'EOF'
until: informed
duration: 30s
nodes:
  - {name: n, count: 6}
  - {name: a, machine: m1, command: ./app.sh plain, files: {/etc/app.conf: app.conf}, ready: {output: set}}
  - {name: b, machine: m2, command: ./app.sh set, files: {/etc/app.conf: app.conf}, ready: {output: set}}
network: {delay: 20ms}
gossip: {on: n, protocol: ./own.so, period: 50ms}
events: [{at: 0s, from: random}]
EOF
coordinate run files.yaml --on m1,m2 --trust --with lib --seed 7 --set 'nodes.a.command=./app.sh set' -o files
completed "a plugin and a script: $said" $status
has "the placement is printed" "$said" 'nodes on 2 machines: [0-9] on m1, [0-9] on m2$'
has "a symbolic link is not dropped silently" "$said" 'warning: lib/link is not sent'
same "the script has its files on both machines" "$(cat files/nodes/[ab]/output | grep -c 'imported configured set')" 2
check "the plugin spreads the event" test "$(sql files/run.db 'SELECT count(DISTINCT node) FROM arrival')" -ge 4

coordinate plan files.yaml --on m1,m2
has "plan says what it assumes" "$status $said" '^0 .*assumed to be equal'
has "plan prints the machines" "$said" '^machine m2'

# ---- a Compose project

image() { "$top/tests/tools/make-image.py" "$@" >/dev/null; }
head -c 3000000 /dev/urandom >noise && mkdir gone && : >gone/.wh.group
tar -cf whiteout.tar --transform s/gone/etc/ gone
image --file /noise=noise --layer whiteout.tar --dir /data=1000:1000 --user app --compression gzip --format oci big
image --text /small=small small.tar
mkdir conf scratch && echo mounted >conf/text && echo GREETING=hello >.env
cat >compose.yaml <<'EOF'
services:
  one:
    image: oci:big
    command: [sh, -c, 'test ! -e /etc/group && echo $GREETING $$(cat /conf/text) $$(md5sum </noise) >/data/x && cat /data/x']
    volumes: ["./conf:/conf:ro", "./scratch:/scratch"]
  two: {image: "docker-archive:small.tar", command: [cat, /small], profiles: [both]}
EOF
# compose RESULT MACHINE MACHINE [--user]
compose() {
	coordinate "${@:4}" run compose.yaml --profile both --on "$2,$3" -v --no-report -o "$1" \
		--set "nodes.one.machine=$2" --set "nodes.two.machine=$3"
	completed "$1: $(tail -1 <<<"$said")" $status
	has "$1: the image, its owners, .env and the bind mount" "$(cat "$1/nodes/one/output")" "hello mounted $(md5sum <noise | cut -c -32)"
	has "$1: the service of a profile" "$(cat "$1/nodes/two/output")" small
}
received() { sed -n "s/.*machine $1 is ready, and has received \(.*\) MB.*/\1/p" <<<"$said"; }
compose first m1 m2
has "writes to a bind mount are not lost silently" "$said" 'warning: node one: .*/scratch, and changes to it are discarded'
same "the result names the images" "$(sql first/run.db 'SELECT count(DISTINCT image_id) FROM container')" 2
same "a machine receives only its own images" "$(find "$work/m/m2/root" -name noise)" ""
compose swapped m2 m1
same "a machine receives only the layers that it lacks" "$(received m1)" 0.0
within "which here is the noise" "$(received m2)" 3.0 3.1
compose rootless u1 u2 --user

# ---- errors

machines in m1 gossipnet cache clear >/dev/null
for archive in "$XDG_CACHE_HOME"/gossipnet/images/layers/*/archive; do
	if grep -q 'small' "$archive"; then sed -i s/small/wrong/2g "$archive"; fi
done
fails "a damaged layer" 1 'machine m1: node two: image .*small.tar: layer [0-9]: .*digest' \
	run compose.yaml --profile both --on m1 -o damaged
fails "a plugin as root" 1 'machine m[12]: .*the agent would load the protocol plugin as root; add --trust' \
	run files.yaml --on m1,m2 -o untrusted
fails "a writable path that a machine lacks" 1 "machine m[12]: writable: $PWD is not an existing" \
	run files.yaml --on m1,m2 --trust --set "nodes.a.writable=[$PWD]" -o unwritable
fails "a user without --trust" 2 'the program of node a would run as user root' \
	run files.yaml --on m1,m2 --set nodes.a.user=root
fails netem 2 '--shaper netem: ' run files.yaml --on m1,m2 --shaper netem
fails "the guest kernel" 2 '--kernel uml: ' run files.yaml --on m1,m2 --kernel uml
fails "--with without --on" 2 '--with applies only' run files.yaml --with lib
check "the machines are clean" await prints "" machines left
finish
