#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet import --model: Compose projects are read as Docker Compose v2 reads them, and hostile files are
# refused. To confirm the expected values, set COMPOSE to the command of Compose; see the end of this file.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
unset A B C D E F UNSET "${!COMPOSE_@}"
export SET=set EMPTY=

# project NAME: enter a new project, whose compose.yaml is the standard input.
project() { mkdir -p "$work/projects/$1/sub" && cd "$work/projects/$1" && cat >compose.yaml; }
# model PATHS [ARGS]: print the model's values at the dotted PATHS, with sorted keys and without quotes.
model() {
	gn import --model "${@:2}" compose.yaml 2>"$work/warnings" | python3 -c '
import functools, json, os, sys
model = json.load(sys.stdin)
for path in sys.argv[1].split():
    value = functools.reduce(lambda y, key: y.get(key, {}), path.split("."), model)
    print(json.dumps(value, sort_keys=True).replace(os.getcwd(), "DIR").replace("\"", ""))' "$1"
}
# refuses TEXT PATTERN: the Compose file TEXT, a format of printf, is refused with one line.
refuses() {
	printf '%b\n' "$1" >compose.yaml
	has "refused: $2" "$(gn import --model compose.yaml 2>&1 | tr '\n' '|')" "^[^|]*$2[^|]*\|$"
}

project My.Variables <<'EOF'
services:
  a:
    image: a
    env_file: [one.env, {path: none.env, required: false}, two.env]
    command: ["${UNSET:-${SET}x}", "${EMPTY-d}|${EMPTY:-d}", "${EMPTY+p}|${EMPTY:+p}", "$$SET $SET", $UNSET]
    environment: {A: , UNSET: , C: own, OCTAL: 010, VERSION: 3.10, T: True, OLD: yes, P: $COMPOSE_PROJECT_NAME}
    x-gossipnet: {informed: "echo $SET $$IP $UNSET ${SET} ${UNSET}"}
EOF
printf '\xef\xbb\xbfexport A = from env # note\r\nSET=hidden\r\n' >.env
printf '%s\n' 'B="$A\t\$A ${SET}"' "C=one" "D='\$A" "x'" 'E=one' 'SET' >one.env
printf 'E: $E+$C\xc2\xa0\n' >two.env
same "interpolation" "$(model services.a.command)" '[setx, |d, p|, $SET set, ]'
has "an unset variable is reported" "$(cat "$work/warnings")" 'compose.yaml:5:[0-9]+: .*UNSET is not set'
same "variables, their files and their types" "$(model services.a.environment)" \
	'{A: from env, B: from env\t$A set, C: own, D: $A\nx, E: one+own, OCTAL: 8, OLD: yes, P: myvariables,'\
' SET: set, T: true, UNSET: null, VERSION: 3.1}'
same "x-gossipnet keeps gossipnet's variables" "$(model services.a.x-gossipnet.informed)" \
	'echo $SET $IP $UNSET set ${UNSET}'
same "the project's name" "$(COMPOSE_PROJECT_NAME=p model networks)" '{default: {name: p_default}}'
echo A=other >other.env
same "COMPOSE_ENV_FILES" "$(COMPOSE_ENV_FILES=.env,other.env model services.a.environment.A)" other
same "COMPOSE_DISABLE_ENV_FILE" "$(COMPOSE_DISABLE_ENV_FILE=1 model services.a.environment.A)" null

project short <<'EOF'
services:
  a:
    build: sub
    entrypoint: sh -c 'a b' `c d` 2>log
    ports: [80, "[::1]:90-91:80-81/udp"]
    volumes: [/a/, "data:/b:nocopy", "./c:/c:ro"]
    healthcheck: {test: exit 0, interval: 1m0.5s}
    extra_hosts: ["h:10.0.0.1"]
    secrets: [{source: key, mode: 0440}]
    shm_size: 1.5k
    links: ["b:alias"]
  b: {image: b, devices: [/dev/x]}
  c: {image: c, profiles: [debug]}
volumes: {data: , unused: }
secrets: {key: {file: key}}
EOF
same "short forms" "$(model "$(echo services.a.{build,entrypoint,healthcheck,extra_hosts,secrets,shm_size})")" \
	'{context: DIR/sub, dockerfile: Dockerfile}
[sh, -c, a b, `c d`]
{interval: 60500000000ns, test: [CMD-SHELL, exit 0]}
[h=10.0.0.1]
[{mode: 0440, source: key, target: /run/secrets/key}]
1536'
same "ports" "$(model services.a.ports)" '[{mode: ingress, protocol: tcp, target: 80},'\
' {host_ip: ::1, mode: ingress, protocol: udp, published: 90, target: 80},'\
' {host_ip: ::1, mode: ingress, protocol: udp, published: 91, target: 81}]'
same "volumes" "$(model services.a.volumes)" '[{target: /a, type: volume},'\
' {source: data, target: /b, type: volume, volume: {nocopy: true}},'\
' {bind: {create_host_path: true}, read_only: true, source: DIR/c, target: /c, type: bind}]'
same "implied and unused parts" "$(model 'services.a.depends_on services.b.networks volumes services.c')" \
	'{b: {condition: service_started, required: true, restart: true}}
{default: {}}
{data: {name: short_data}}
{}'
same "profiles" "$(COMPOSE_PROFILES=x,debug model services.c.image)$(model services.c.image --profile '*')" cc

project merged <<'EOF'
x-one: &one {image: one, user: one, cap_add: [CHOWN]}
x-two: &two {image: two, hostname: two}
include: [sub/included.yaml]
services:
  a: {<<: [*one, *two], user: own, command: [x], environment: [A=1, B=1], volumes: [/v, /w], dns: 10.0.0.1}
  b: {extends: {file: sub/base.yaml, service: child}, labels: !reset }
---
services:
  a: {expose: [1]}
EOF
cat >compose.override.yaml <<'EOF'
services:
  a:
    command: [y]
    environment: {B: !override 2.10}
    volumes: [{type: tmpfs, target: /v}]
    cap_add: [KILL]
    expose: !override [2]
    dns: !reset []
EOF
echo 'services: {parent: {build: ., labels: [a=b]}, child: {extends: parent, user: u}}' >sub/base.yaml
echo 'services: {c: {build: here, user: $A}}' >sub/included.yaml
echo A=included >sub/.env
same "anchors, documents and the override file" "$(model services.a)" \
	'{cap_add: [CHOWN, KILL], command: [y], environment: {A: 1, B: 2.10}, expose: [2], hostname: two,'\
' image: one, networks: {default: {}}, user: own, volumes: [{target: /v, type: tmpfs}, {target: /w, type: volume}]}'
same "extends and include" "$(model "$(echo services.{b,c}.{build.context,user} services.b.labels)" | xargs)" \
	'DIR/sub u DIR/sub/here included {}'
echo 'services: {a: {user: listed}}' >other.yaml
same "a list of files has no override file" "$(model 'services.a.user services.a.command' -f other.yaml | xargs)" \
	'listed [x]'

project only-include <<<'include: [../merged/sub/included.yaml]'
same "a file that only includes a Compose file" "$(model services.c.user)" included

mkdir "$work/bad" && cd "$work/bad" || exit 1
echo '{nodes: [{name: a}, {name: b}], links: [{between: [a, b]}]}' >services.yaml
echo 'include: [services.yaml]' >topology.yaml
has "a file that only includes a topology" "$(gn validate topology.yaml 2>&1)" 'fine: 2 nodes'
echo 'nodes: [&a {name: services}]' >topology.yaml
has "topologies reject anchors" "$(gn validate topology.yaml 2>&1)" 'anchors \(&\) are not supported'

a='services:\n  a:\n    image: a\n    '
refuses "$a"'user: ${UNSET:?say who}' ':4:11: the variable UNSET needs a value: say who'
refuses "$a"'user: ${A' ':4:11: invalid variable reference'
refuses "$a"'ports: ["1-3:1-2"]' 'must have the same length'
refuses "$a"'tty: maybe' '"tty" must be true or false'
refuses "$a"'volumes: ["data:/a"]' ':4:15: "data" is not defined; add it to "volumes"'
refuses "$a"'networks: [back]' '"back" is not defined; add it to "networks"'
refuses "$a"'depends_on: [b]' 'depends on "b", which is not defined'
refuses "$a"'depends_on: [b]\n  b: {image: b, links: [a]}' 'closes a cycle'
refuses "$a"'extends: {file: compose.yaml, service: a}' '"extends" forms a cycle'
refuses 'services: {}\ninclude: [compose.yaml]' '"include" forms a cycle'
refuses "$a"'labels: &l [*l]' 'inside of its own anchor'
mkfifo pipe
refuses "$a"'env_file: pipe' 'not a regular file'
refuses "$a"'env_file: /dev/zero' 'not a regular file'
laughs='services: {}\nx-0: &0 [a]' variables='V0=0123456789'
for i in {1..30}; do
	laughs+="\nx-$i: &$i [*$((i - 1)), *$((i - 1))]"
	variables+="\nV$i=\$V$((i - 1))\$V$((i - 1))"
done
refuses "$laughs" 'the project is too large'
printf '%b\n' "$variables" >laughs.env
refuses "$a"'env_file: laughs.env' 'the project is too large'

if [ "$(id -u)" = 0 ]; then
	chmod go+rx "$work" "$work/bad"
	install -m 600 /dev/stdin secret.env <<<A=secret
	SUDO_UID=65534 SUDO_GID=65534 refuses "$a"'env_file: secret.env' 'Permission denied; pass --trust'
	same "--trust reads it" "$(SUDO_UID=65534 model services.a.environment.A --trust)" secret
fi

if [ -n "${COMPOSE:-}" ]; then
	check "Docker Compose reads the projects in the same way" "$top/tests/bench/compose-config.py" "$work/projects"
fi
finish
