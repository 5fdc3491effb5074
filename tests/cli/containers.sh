#!/bin/bash
# SPDX-License-Identifier: MIT
# A bad key of a container is refused with its place, and a run without --trust refuses to expose the machine.
. "$(dirname "$0")/../lib.sh"
mkdir -p "$work/project/data" "$work/outside" && cd "$work/project" || exit 1
ln -s ../outside link
mkfifo pipe

# The image does not exist, so a run that passes the check for --trust fails for that reason.
write() { printf 'nodes:\n  - {name: a, %s}\n  - {name: b}\nlinks: [{between: [a, b]}]\n' "$1" >t.yaml; }
image='image: "docker-archive:missing.tar"'
refused() {
	write "$1"
	has "refused: $1" "$(gn validate t.yaml 2>&1)" "t.yaml:2:[0-9]+: .*$2"
}
distrusted() {
	write "$image, $1"
	has "needs --trust: $1" "$(gn run t.yaml 2>&1)" "t.yaml:2:[0-9]+: .*$2.*; add --trust"
}
harmless() {
	write "$image, $1"
	same "needs no trust: $1" "$(gn validate -q t.yaml 2>&1; gn run t.yaml 2>&1 | grep -e --trust)" ''
}

refused 'image: --privileged' 'not the name of an image'
refused 'image: "a b"' 'not the name of an image'
refused 'image: "oci:"' 'a path must follow'
refused 'image: "oci:x", build: .' 'cannot be a file'
refused "image: x, volumes: [\"./data/\$NAME:/x\"]" 'variables are not substituted'
refused 'command: date, volumes: [/data]' 'applies only to a container'
refused 'image: x, folder: /' 'use "working_dir"'
refused 'image: x, working_dir: data' 'must be an absolute path'
refused 'image: x, command: "a > b"' 'no shell interprets the ">"'
refused "image: x, entrypoint: \"a 'b\"" 'unclosed quote'
refused 'image: x, volumes: /data' 'must be a list'
refused 'image: x, volumes: ["a:data"]' 'must be an absolute path'
refused 'image: x, volumes: ["a:/"]' "below the container's root"
refused 'image: x, volumes: ["a:/x/../y"]' "below the container's root"
refused 'image: x, volumes: ["a:/x:z"]' ':ro or :rw'
refused 'image: x, volumes: ["a:/x", "b://x/."]' 'two volumes have the target /x'
refused 'image: x, volumes: [{source: ../a, target: /x}]' 'not the name of a volume'
refused 'image: x, volumes: [{source: a, target: /x, subpath: ../b}]' 'inside the volume'
refused 'image: x, volumes: [{type: bind, target: /x}]' 'requires the key "source"'
refused 'image: x, volumes: [{type: tmpfs, target: /x, source: a}]' 'does not apply to "type: tmpfs"'
refused 'image: x, volumes: [{type: text, text: a, target: /x, mode: 4755}]' 'at most 1777'
refused 'image: x, container: {cap_add: [NET_MAGIC]}' 'unknown capability'
refused 'image: x, container: {ulimits: {files: 1}}' 'unknown resource limit'
refused 'image: x, container: {ulimits: {nofile: "2:1"}}' 'SOFT at most HARD'
refused 'image: x, container: {devices: [fuse]}' 'absolute paths'

distrusted 'container: {privileged: true}' 'privileged'
distrusted 'container: {seccomp: false}' 'system call filter'
distrusted 'container: {devices: [/dev/null]}' 'a device'
distrusted 'volumes: ["../outside:/x"]' "/outside, outside the project's directory"
distrusted 'volumes: ["./link:/x"]' "/outside, outside the project's directory"
distrusted 'volumes: ["./missing/../link/new:/x"]' "/outside/new, outside the project's directory"
distrusted 'volumes: ["../project2:/x"]' "/project2, outside the project's directory"
distrusted 'volumes: ["../new:/x:ro"]' "/new, outside the project's directory"
distrusted 'volumes: ["/:/x:ro"]' 'access to this machine'
distrusted 'volumes: ["/var/run:/x:ro"]' 'access to this machine'
distrusted 'volumes: ["./pipe:/x:ro"]' 'access to this machine'
write 'build: {context: ., dockerfile: link/Dockerfile}'
has "needs --trust: a Dockerfile outside the project" "$(gn run t.yaml 2>&1)" '/outside/Dockerfile, .*; add --trust'
write 'build: link'
has "needs --trust: a build outside the project" "$(gn run t.yaml 2>&1)" 't.yaml:2:.*/outside, .*; add --trust'
write "$image, volumes: [\".:/x\"]"
mv t.yaml ../outside/included.yaml && echo 'include: ../outside/included.yaml' >t.yaml
has "an included file does not extend the project" "$(gn run t.yaml 2>&1)" 'included.yaml:2:.*add --trust'
write "$image, volumes: [\"/dev:/x\"]"
has "standard input has no project" "$(gn run /dev/stdin <t.yaml 2>&1)" 'add --trust'
harmless 'volumes: [".:/x", "./data:/y", "../outside:/z:ro", "shared:/s", /own], user: root'

write "image: x, entrypoint: [], command: \"a 'b  c' d\\\\ e \\\"\\\"\""
has "the plan shows the image and the words of its command" "$(gn plan t.yaml)" 'runs "?x a b  c d e "?$'
has "the simulator refuses a container" "$(gn sim t.yaml 2>&1)" 't.yaml:2:.*gossipnet run'
finish
