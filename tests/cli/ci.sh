#!/bin/bash
# SPDX-License-Identifier: MIT
# .ci/run and .ci/full: a failed stage fails them, their summary is complete, and together they run every
# test.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# The test files that these make goals would run.
planned() { make -C "$top" -n "$@" | grep -oE 'tests/run [^;]*' | tr ' ' '\n' | grep '^tests/.*\.'; }
same "each test of a tier is in exactly one script" \
	"$(planned check check-gate check-rest | sort)" "$(planned check-all | sort)"
has "the gate has live tests" "$(planned check-gate)" '^tests/net/restarts.sh$'
same "a test that needs a valid verdict runs alone" \
	"$(grep -rlw is_valid "$top"/tests/{net,remote,interop} | xargs grep -L '^# tests/run: alone')" ""

# This make prints the file `output`, and fails, if its arguments match $BROKEN.
mkdir -p project/tests bin
cp -r "$top/.ci" project
cat >bin/make <<-EOF
	#!/bin/bash
	echo "\$*" >>$work/calls
	[[ \$* =~ \$BROKEN ]] && { cat $work/output; exit 2; }
	[[ \$* != check* ]] || { cat $work/flaky; echo "2 passed, 0 failed, 0 skipped"; }
EOF
# These two record their call and run their arguments.
tee bin/sudo >project/tests/sudo-user <<-EOF
	#!/bin/sh
	echo "\${0##*/} \$*" >>$work/calls
	exec "\$@"
EOF
chmod +x bin/* project/tests/sudo-user
# ci BROKEN SCRIPT ARGUMENT...: print the script's exit status and last line.
ci() {
	: >calls
	BROKEN=$1 PATH=$work/bin:$PATH "project/.ci/$2" "${@:3}" >printed 2>&1
	echo "$? $(tail -1 printed)"
}
summary() { sed -E '1,/^==== The stages took/d; s/^ *[0-9]+ s  //' printed; }
touch output flaky

same "the gate passes" "$(ci nothing run)" "0 4 passed, 0 failed, 0 skipped"
has "an ordinary user types the README's test command" "$(cat calls)" '^sudo-user sudo make check$'
for goal in deps-all lint fuzz; do
	same "a failure of make $goal ends the gate" "$(ci $goal run) $(grep -c ^check calls)" \
		"1 0 passed, 1 failed, 0 skipped 0"
done

printf '%s\n' 'FAIL  tests/net/a.sh (1 ok)' '      not ok - wrong' '      other output' 'PASS  tests/net/b.sh' \
	'failed: tests/net/a.sh' '1 passed, 1 failed, 0 skipped' >output
same "the gate continues after a failed test" "$(ci '^check$' run)" "1 3 passed, 1 failed, 0 skipped"
printf '%s\n' 'FLAKY tests/web/c.py (2 ok)' '      not ok - late' >flaky
ci TIERS=net full net web >/dev/null
same "the summary" "$(summary)" "passed  packages
FAILED  net
passed  web
FAIL  tests/net/a.sh (1 ok)
      not ok - wrong
FLAKY tests/web/c.py (2 ok)
      not ok - late
3 passed, 1 failed, 0 skipped"
same "--failed runs only the failed tests, and a flaky test passes" "$(ci nothing full --failed) $(grep ^check calls)" \
	"0 2 passed, 0 failed, 0 skipped check-rest TIERS=net TESTS=tests/net/a.sh"
same "--failed then has nothing to run" "$(ci nothing full --failed)" "0 build/ci has no record of a failed tier."
same "the virtual machine runs only by name" "$(ci nothing full >/dev/null; grep -c vm calls; ci nothing full vm >/dev/null; grep ^check calls)" \
	$'0\ncheck-vm'
has "an unknown tier is refused" "$(ci nothing full nett)" '^2 usage: '
finish
