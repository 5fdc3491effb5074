#!/bin/bash
# SPDX-License-Identifier: MIT
# A guest kernel that runs out of memory fails the run, even if the program survives, and takes the blame.
. "$(dirname "$0")/../lib.sh"
need_guest
chmod 755 "$work"
cd "$work" || exit 1
cat >greedy.yaml <<'Y'
duration: 5m
until: done
nodes:
  - {name: a, command: dd if=/dev/zero of=/dev/null bs=320M count=1; true, expect: exit 0}
  - {name: b}
links: [{between: [a, b]}]
Y
message='the guest kernel has used up its [0-9]+ MiB of memory'
# outcome DIR OPTION...: print the exit status, the kind of failure and the messages.
outcome() {
	gn run greedy.yaml --kernel uml -q --no-report -o "$@" >"$1.log" 2>&1
	echo "$? $(sql "$1/run.db" "SELECT value FROM meta WHERE key = 'failure'" 2>/dev/null) $(<"$1.log")"
}

has "a child is killed" "$(outcome short)" "^1 memory .*$message"
has "a child is killed during the start" "$(outcome start --set 'nodes.a.ready={port: 80}')" "^1 .*$message"
# Other load on the machine may make these runs invalid, which is no failure.
has "a memory limit enlarges the guest" "$(outcome enlarged --set nodes.a.memory=400m)" '^[03]  '
has "a kill by that limit is not the guest's fault" "$(outcome limited --set nodes.a.memory=50m)" '^[03]  '
has "that limit has killed the child" "$(sql limited/run.db 'SELECT line FROM output')" Killed
finish
