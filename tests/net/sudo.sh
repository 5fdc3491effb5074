#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet under sudo, in a home directory that only its owner can enter. It reads Compose files and runs
# programs with the permissions of that user, and leaves a result that the user can delete.
. "$(dirname "$0")/../lib.sh"
need_root
chmod 755 "$work"
install -d -m 700 -o 65534 -g 65534 "$work/home"
cd "$work/home" || exit 1
with_sudo() { SUDO_UID=65534 SUDO_GID=65534 gn "$@" 2>&1; }
# users_file NAME, roots_file NAME: save the standard input in a file that only its owner can read.
users_file() { install -m 600 -o 65534 -g 65534 /dev/stdin "$1"; }
roots_file() { install -m 600 /dev/stdin "$1"; }

users_file compose.yaml <<<"services: {a: {image: 'a:\$TAG'}}"
users_file .env <<<TAG=mine
has "a Compose file gets its variables from the user's private file" "$(with_sudo import compose.yaml)" a:mine
roots_file .env <<<TAG=secret
has "but not from root's" "$(with_sudo import compose.yaml)" '\.env": Permission denied; pass --trust'
has "unless the user passes --trust" "$(with_sudo import --trust compose.yaml)" a:secret
install -m 640 -g 4242 /dev/stdin .env <<<TAG=team
{ cat /etc/group && echo "team:x:4242:$(id -nu 65534)"; } >"$work/group"
# shellcheck disable=SC2016
has "the user's groups count" "$(SUDO_UID=65534 SUDO_GID=65534 unshare -m \
	sh -c 'mount --bind "$0" /etc/group && exec "$GN" import compose.yaml' "$work/group" 2>&1)" a:team

users_file program <<EOF
echo \$(id -u) \$(id -G) \$(cat $PWD/.env 2>&1) | tee /tmp/written
EOF
users_file net.yaml <<EOF
duration: 2m
until: exited
nodes: [{name: a, command: sh $PWD/program, expect: no failure}, {name: b}]
links: [{between: [a, b]}]
EOF
with_sudo run -q net.yaml
completed "a live run" $?
has "the program reads the user's script, and has none of root's permissions" \
	"$(cat results/net/latest/nodes/a/tmp/written)" '^65534 65534 cat: .*\.env: Permission denied$'
with_sudo export -q net -o tables
same "the result and its export belong to the user" "$(find results tables ! -user 65534 2>&1)" ""
check "the user can delete the result" setpriv --reuid 65534 --regid 65534 --clear-groups rm -rf results

# killed FILE ARGUMENT...: kill gossipnet when it has created FILE in the directory `killed`.
killed() {
	SUDO_UID=65534 SUDO_GID=65534 "$GN" "${@:2}" -q -o killed 2>/dev/null &
	local main=$! family
	await shows . find killed -name "$1"
	mapfile -t family < <(descendants $main)
	{ kill -KILL $main && wait $main; } 2>/dev/null
	await prints "" still_run "${family[@]}"
	same "after SIGKILL, all files of a $2 belong to the user" "$(find killed ! -user 65534 2>&1)" ""
	rm -r killed
}
users_file long.yaml <<'EOF'
duration: 10m
nodes: [{name: a, command: touch /tmp/started && exec sleep 999}, {name: b}]
links: [{between: [a, b]}]
schedule: [{at: 9m, power-off: a, lose: writes}]
EOF
users_file long.study.yaml <<<'{topology: long.yaml, backend: live, seeds: 2}'
killed started run long.yaml
killed started study long.study.yaml
killed started hunt long.yaml
finish
