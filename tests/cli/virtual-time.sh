#!/bin/bash
# SPDX-License-Identifier: MIT
# What --virtual-time refuses. None of this needs its kernel; tests/virtual has the runs.
. "$(dirname "$0")/../lib.sh"
unset SUDO_UID SUDO_GID
cd "$work" || exit 1
echo '{nodes: [{name: a, command: sleep 9}, {name: b}], links: [{between: [a, b]}], duration: 2s}' >t.yaml

# refused PATTERN OPTION...
refused() {
	local text
	text=$(gn run t.yaml --virtual-time "${@:2}" 2>&1)
	has "${*:2}" "$? ${text##*$'\n'}" "^2 .*$1"
}
refused 'test command runs on the wall clock' -- true
refused 'published ports' --set 'nodes.a.ports=[80]'
refused 'CPU limit of a' --set nodes.a.cpu=50%
refused 'CPU limit of a' --set 'schedule=[{at: 1s, cpu: 10%, node: a}]'
refused 'node a has a "writable" path' --set "nodes.a.writable=[$work]"
refused 'remove that option or --kernel' --kernel host
refused 'remove that option or --on' --on slurm
for date in tomorrow 2027-02-30 1970-01-01 2200-01-01 '2027-01-01 25:00' 2027-01-01T12:00x 01/02/2027; do
	refused 'start_date: expected now, or a date' --set "start_date=$date"
done
refused 'duration must be' --set duration=401d
for date in 2028-02-29 '2027-03-01 12:00' 2027-03-01T12:00:30Z '2027-03-01 12:00:30 UTC' 2027-03-01T12:00-05:00; do
	check "the date $date is valid" gn validate t.yaml -q --set "start_date=$date"
done
check "a refusal creates nothing" test ! -e results
for command in "hunt t.yaml --queue amqp://localhost/" "study loglog --machine cluster"; do
	# shellcheck disable=SC2086
	has "$command" "$(gn $command --virtual-time 2>&1)" 'a kernel of its own on this machine'
done
has "a worker cannot use it" "$(gn worker --virtual-time 2>&1) $(gn worker --kernel virtual 2>&1)" \
	'unknown option --virtual-time.*expected auto, host or uml'

if [ "$(id -u)" = 0 ]; then
	SUDO_UID=1000 SUDO_GID=1000 refused 'without sudo' -q
fi
if without_kernels true 2>/dev/null; then
	has "without the kernel" "$(without_kernels "$GN" run t.yaml --virtual-time 2>&1)" '"make kernel".*/kernel/build$'
fi
finish
