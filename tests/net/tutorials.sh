#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: alone
# Execute the given tutorials, or those in docs/tutorials that need no server.
# The info string of a Markdown code block selects its role:
#   LANGUAGE file=NAME   a file that the reader saves
#   sh                   commands that must succeed; the blocks of one tutorial share a shell
#   sh status=N          commands whose last one must exit with status N
#   sh live              a live run, which may also exit with status 3 (invalid) on a busy machine
#   sh creates=FILE      commands that must also create FILE
#   text exact           lines that the preceding commands must print in this order; "..." marks an omission
# Other blocks are illustrations, such as the output of a live run, whose times vary.
. "$(dirname "$0")/../lib.sh"
need_root

# The programs in the nodes run as another user, who must be able to read the tutorial's files.
chmod 755 "$work"
ln -s "$(realpath "$GN")" "$work/gossipnet"
ln -s "$top/topo" "$top/tests" "$work"
# compose.md needs etcd, so compose-clusters.sh runs it. patroni.md takes minutes and runs only if given.
# replay.md needs the kernel for virtual time, so the tier of that kernel runs it.
[ $# != 0 ] || for file in "$top"/docs/tutorials/*.md; do
	[[ $file == */compose.md || $file == */patroni.md || $file == */replay.md ]] || set -- "$@" "$file"
done

# run_commands PLACE ATTRIBUTE: run $work/block in this shell, and leave its output in $work/output.
run_commands() {
	local status=0 failures=0 wanted=0
	trap 'status=$? failures=$((failures + 1))' ERR
	# shellcheck disable=SC1090
	. <(cat "$work/block" && echo 'last_status=$?') >"$work/output" 2>&1 </dev/null
	trap - ERR
	case $2 in
	status=*) wanted=${2#status=} ;;
	live) [ $status != 3 ] || wanted=3 ;;
	creates=*) check "$1: creates ${2#creates=}" test -s "${2#creates=}" ;;
	esac
	if [ "$last_status $failures" = "$wanted $((wanted != 0))" ]; then
		ok "$1: exit status $wanted"
	else
		not_ok "$1: exit status $last_status, wanted $wanted; $failures commands failed"
		cat "$work/output"
	fi
}

# compare_output PLACE: the lines of $work/block are in $work/output, apart from trailing spaces.
compare_output() {
	local wanted
	wanted=$(grep -vxF ... "$work/block")
	if [ -n "$wanted" ] && [ "$(sed 's/ *$//' "$work/output" | grep -xF -- "$wanted")" = "$wanted" ]; then
		ok "$1: output"
	else
		not_ok "$1: the tutorial shows other output than this:"
		cat "$work/output"
	fi
}

# follow FILE: follow one tutorial, starting in $work, which stands for the checkout.
follow() {
	local line number=0 place='' language attribute steps=0 last_status
	cd "$work" || exit 1
	while IFS= read -r line; do
		number=$((number + 1))
		if [[ $line != '```'* ]]; then
			[ -z "$place" ] || printf '%s\n' "$line" >>"$work/block"
		elif [ -z "$place" ]; then
			place=${1##*/}:$number
			read -r language attribute <<<"${line:3}"
			: >"$work/block"
		else
			case $language:$attribute in
			*:file=*) cp "$work/block" "${attribute#file=}" ;;
			sh:*) run_commands "$place" "$attribute" ;;
			text:exact) compare_output "$place" && steps=$((steps + 1)) ;;
			*:?*) not_ok "$place: unknown attribute $attribute" ;;
			esac
			place=
		fi
	done <"$1"
	check "${1##*/}: has output to compare" test $steps -gt 0
}

# Bash disables the ERR trap within && and || lists, so this loop uses neither.
for tutorial; do
	(follow "$tutorial"; finish)
	bad=$((bad | $?))
done
finish
