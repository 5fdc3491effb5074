#!/bin/bash
# SPDX-License-Identifier: MIT
# Each schedule in tests/planted/deep shows the symptom of its bug with some seed, and passes with the same
# seed without the bug. No bug shows without faults. The output reveals nothing about the held-out bugs.
. "$(dirname "$0")/lib"

cp "$top"/tests/planted/deep/*.{c,yaml} .
check "the store builds" cc -O2 -Wall -Wextra -o store ./*.c

# find_seed BUG: set $seed to one with which the run fails as the comment "Symptom:" in its topology says.
find_seed() {
	local symptom
	symptom=$(sed -n 's/^# Symptom: //p' "$1.yaml")
	for seed in {1..16}; do
		virtual "$1-$seed" "$1.yaml" --seed "$seed" --set "nodes.db.environment.BUG=$1" && continue
		grep -qE -- "${symptom:?}" "$1-$seed.log" && return
	done
	return 1
}

for file in *.yaml; do
	bug=${file%.yaml}
	[ "$bug" != store ] || continue
	check "$bug: its schedule shows it" find_seed "$bug"
	check "$bug: the correct store passes with seed $seed" virtual "$bug-off" "$file" --seed "$seed"
	check "$bug: it needs faults" virtual "$bug-calm" store.yaml --set "nodes.db.environment.BUG=$bug"
done
finish
