#!/bin/bash
# SPDX-License-Identifier: MIT
# A bad `state:` or group variable is refused with its place, and a doubtful one draws a warning.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# validate KEYS [KEYS OF A SECOND GROUP] [COUNT]
validate() {
	cat >t.yaml <<-Y
		nodes:
		  - {name: a, count: ${3:-2}, command: 'echo \$GROUP_IPS', $1}
		  - {name: b, count: 2, command: date, ${2:-}}
		  - {name: s, kind: switch}
		links: [{between: [a, s]}, {between: [b, s]}]
	Y
	gn validate t.yaml 2>&1
	echo "status $?"
}
refused() { has "refused: $1" "$(validate "$1" "${@:3}" | tr '\n' ' ')" "t.yaml:[23]:[0-9]+: .*$2.*status [12]"; }
warned() { has "warned: $1" "$(validate "$1" "${@:3}" | tr '\n' ' ')" "t.yaml:[23]:[0-9]+: .*$2.*status 0"; }

refused 'state: {name: x}' 'exactly one of the keys'
refused 'state: {output: a, command: b}' 'exactly one of the keys'
refused 'state: leader' 'must be a list of maps'
refused 'state: {output: "(a"}' 'not a valid regular expression'
refused 'state: {command: a, match: "[a"}' 'match is not a valid regular expression'
refused "state: {output: (a), as: \$2}" 'has 1 group'
refused "state: {output: \$EVENT}" 'cannot use .EVENT'
refused 'state: {output: a, every: 1s}' 'only to a state that is polled'
refused 'state: {command: a, every: 1ms}' 'every must be from 10ms'
refused 'state: {command: ""}' 'the command is empty'
refused 'state: {http: localhost/x}' 'invalid URL'
refused 'state: {http: "http://nowhere/"}' 'unknown host'
refused 'state: {output: a, rename: {a: ""}}' '1 to 255 bytes'
refused 'state: [{output: a}, {output: b}]' 'two states called "state"'
refused "state: [$(printf '{name: s%d, output: a}, ' {1..17})]" 'at most 16 states'
refused 'state: {output: a}' 'another "leader"' 'state: {output: a, leaders: 2}'
warned 'state: {output: a}' 'a and b count as one cluster' 'state: {output: a}'
same "a shared name confirms one cluster" \
	"$(validate 'state: {name: x, output: a}' 'state: {name: x, output: a}' | grep -c warning)" 0
echo 'nodes: [{name: a, state: {output: x}}]' >t.yaml
has "a state needs a program" "$(gn validate t.yaml 2>&1)" 'only to a node that runs a program'

refused 'environment: {A: {join: x}}' 'requires the key "each"'
refused "environment: {A: {each: \$IP, of: c}}" 'unknown node or group "c"'
refused "environment: {A: {each: \$IP, of: []}}" 'is empty'
refused 'environment: {A: [b]}' 'environment must be a map'
refused "environment: {A: {each: \$NAME$(printf '%0200d' 0)}}" "kernel's limit of 128 KiB" '' 700
warned "environment: {A: {each: '\${IP}'}}" 'the same text for every node'
warned 'restart: never' 'GROUP_IPS is not set in the group a' '' 1001
same "a large group can define the list itself" \
	"$(validate "environment: {GROUP_IPS: {each: \$IP}}" '' 1001 | grep -c warning)" 0
finish
