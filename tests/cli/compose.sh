#!/bin/bash
# SPDX-License-Identifier: MIT
# The translation of Compose files, as validate, plan and import show it. No image is opened.
# shellcheck disable=SC2016
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
cd "$work" && mkdir shop && cd shop || exit 1
unset COMPOSE_PROJECT_NAME COMPOSE_PROFILES

cat >compose.yaml <<'EOF'
services:
  db:
    image: db:1
    labels: {a: b}
    cpus: 2.5
    mem_limit: 1g
    restart: on-failure:3
    healthcheck: {test: ping db, interval: 1m30s}
    x-gossipnet: {region: tokyo, ports: ["7000"]}
    ports: ["15432:5432"]
  web:
    image: web:${TAG:-1}
    labels: {c: d}
    deploy: {replicas: 2}
    depends_on: {db: {condition: service_healthy}}
  debug: {image: debug:1, profiles: [debug]}
x-gossipnet:
  regions: [frankfurt, tokyo]
EOF
same "validate, with one warning for a key that two services use" "$(gn validate compose.yaml 2>&1 | sed 's/.*compose.yaml://')" \
	"4:5: the key \"labels\" is ignored: only Docker's tools read it
 fine: 5 nodes, 4 links, 3 containers"
imported=$(gn import -q compose.yaml)
for want in '^name: shop$' '^until: exited$' 'cpu: 250%' 'memory: 1024m' 'max_restarts: 3' 'depends_on: \{db: healthy\}' \
	'command: \[/bin/sh, -c, ping db\], interval: 90s' 'ports: \["15432:5432", "7000"\]' 'shop-web-\$INDEX'; do
	has "import writes $want" "$imported" "$want"
done
echo "$imported" >imported.yaml
same "the imported topology has the same plan" "$(gn plan -q imported.yaml)" "$(gn plan -q compose.yaml)"
has "--regions replaces the file's regions" "$(gn plan -q compose.yaml --regions tokyo,sydney)" '^region sydney: web'
has "--profile" "$(gn import -q compose.yaml --profile debug)" 'name: debug'
echo TAG=7 >tag.env
has "--env-file" "$(gn import -q compose.yaml --env-file tag.env)" 'image: "web:7"'
echo 'services: {web: {user: guest}}' >more.yaml
has "-f, with the first file in another directory" "$(cd .. && gn import -q shop/compose.yaml -f shop/more.yaml)" 'user: guest'
has "--set reaches a service" "$(gn import -q compose.yaml --set nodes.web.count=5)" 'count: 5'
has "--set bounds the run" "$(gn plan -q compose.yaml --set duration=30s)" 'duration 30s, until exited'

cat >../experiment.yaml <<'EOF'
compose: {files: [shop/compose.yaml, shop/more.yaml], profiles: debug}
nodes:
  - {name: web, count: 3, environment: {A: b}}
  - {name: client, command: sleep 9}
schedule: [{at: 1s, kill: web3}]
EOF
plan=$(gn plan -q ../experiment.yaml)
for want in 'duration 10s, log' 'kill.* web3' 'node debug' 'node client'; do
	has "a topology adds to the project: $want" "$plan" "$want"
done

cat >ignored.yaml <<'Y'
services: {a: {build: ., pull_policy: build, devices: ["/dev/null:/dev/x:r", /dev/zero]}}
networks: {default: {enable_ipv4: false, enable_ipv6: true}}
Y
same "values that have no effect draw a warning" \
	"$(gn validate ignored.yaml 2>&1 | grep -oE '(pull_policy|permissions|enable_ipv4)[^ ]* (build. )?is ignored' | wc -l)" 3

# refused DESCRIPTION SERVICES PATTERN: validation fails with one line.
refused() {
	printf 'services:\n  %b\n' "$2" >bad.yaml
	same "$1: status and lines" "$(gn validate bad.yaml 2>err; echo $? "$(wc -l <err)")" "2 1"
	has "$1" "$(cat err)" "$3"
}
refused "a misspelled key" 'a: {image: a, enviroment: {}}' '^bad.yaml:2:17: .*did you mean "environment"'
refused "a misspelled inner key" 'a: {image: a, deploy: {replica: 2}}' '^bad.yaml:2:26: .*did you mean "replicas"'
refused "the host's network" 'a: {image: a, network_mode: host}' '^bad.yaml:2:31: .*bypass the emulated network'
refused "a shared namespace" 'a: {image: a, pid: host}' '^bad.yaml:2:17: the key "pid" is not supported'
refused "an external secret" 'a: {image: a, secrets: [s]}\nsecrets: {s: {external: true}}' '^bad.yaml:3:15: .*"external"'
refused "an error of planning" 'a:\n    image: a\n    sysctls: {vm.swappiness: 1}' '^bad.yaml:4:15: .*not namespaced'
refused "an error in x-gossipnet" 'a: {image: a, x-gossipnet: {redy: {}}}' '^bad.yaml:2:31: .*did you mean "ready"'
refused "a file cannot trust itself" 'a: {image: a}\nx-gossipnet: {trust: true}' '^bad.yaml:3:15: unknown key "trust"'
refused "only profiles" 'a: {image: a, profiles: [p]}' 'choose one with --profile'
same "sim refuses in one line" "$(gn sim compose.yaml 2>&1 | sed 's/.*; //')" "use gossipnet run"
has "--profile needs a project" "$(gn validate imported.yaml --profile a 2>&1)" 'need a Compose file'

echo 'services: {tokyo: {image: a}, web: {image: a, scale: 2}, web1: {image: a}}' >names.yaml
has "services give way to regions and to each other" "$(gn plan -q names.yaml --regions tokyo)" \
	'^region tokyo: tokyo-1 web-1 web-2 web1$'
{
	printf 'services:\n  a:\n    image: a\n    environment:\n'
	seq -f '      V%g: x' 200
} >many.yaml
gn import many.yaml -o again.yaml
check "a service with 200 variables can be loaded again" gn validate -q again.yaml
has "a project's own network replaces the default one" "$(gn import many.yaml --set network.delay=5ms | grep ^network)" '^network:$'
finish
