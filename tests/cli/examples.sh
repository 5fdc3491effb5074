#!/bin/bash
# SPDX-License-Identifier: MIT
# A shipped example is found by its name from any directory, and the examples are listed if no name is given.
# Bash completes commands, options and examples.
. "$(dirname "$0")/../lib.sh"
mkdir "$work/empty"
cd "$work/empty" || exit 1

same "an example by its name" "$(gn sim quickstart -q 2>&1; sql results/quickstart/latest/run.db 'SELECT count(*) FROM arrival WHERE first')" 50
has "a misspelled example name" "$(gn sim quikstart 2>&1)" 'no such file or example \(did you mean quickstart\?\)'
same "a misspelled example name: exit status" "$(gn validate quikstart 2>/dev/null; echo $?)" 2
sed 's/count: 50/count: 7/' "$top/topo/quickstart.yaml" >quickstart
has "a file of that name takes precedence" "$(gn plan quickstart)" '^nodes 8: hosts 7,'
rm quickstart
mkdir quickstart
has "a directory of that name is ignored" "$(gn plan quickstart 2>&1)" '^nodes 51: hosts 50,'
has "run without an argument lists the examples" "$(gn run 2>/dev/null)" '^  partition +A cluster falls into two halves'
same "run without an argument: exit status" "$(gn run >/dev/null 2>&1; echo $?)" 2
same "study lists studies" "$(gn study 2>/dev/null | sed 1d | cut -d ' ' -f 3 | tr '\n' ' ')" "defaults detection etcd-election gossipsub live-vs-sim loglog-live loglog rounds slow-members "
has "help with a command" "$(gn help sim)" '^Usage: gossipnet sim '
same "help without a command" "$(gn help)" "$(gn --help)"

# complete_words WORD...: print the completions that bash offers for the last word.
complete_words() {
	PATH=$(dirname "$GN"):$PATH bash -c '. "$0" && COMP_WORDS=(gossipnet "$@") COMP_CWORD=$# && _gossipnet && echo "${COMPREPLY[*]}"' \
		"$top/completions/gossipnet.bash" "$@"
}
same "completion of a command" "$(complete_words pl)" "plan plot"
same "completion of an example" "$(complete_words run qu)" quickstart
same "completion of an option" "$(complete_words run quickstart --s)" "--seed --set --shaper --secret-file"
same "completion of an option's value" "$(complete_words run quickstart --shaper n)" netem
same "completion of a study" "$(complete_words study loglog-)" loglog-live
finish
