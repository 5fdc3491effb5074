#!/bin/bash
# SPDX-License-Identifier: MIT
# The test runner itself: a test that hangs, crashes or misses a time bound never counts as passed.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
unset CI GN_MUST_RUN GN_TEST_RUN
export GN_LOGS=$work/logs

# outcome BODY...: run a test for each body, and print the runner's exit status and last line. A body can read
# the number of its attempt from $attempt.
outcome() {
	local body tests=()
	rm -f ./*.attempts
	for body; do
		tests+=("$work/test${#tests[@]}.sh")
		printf '#!/bin/bash\n. %q\necho >>"$0.attempts"; attempt=$(wc -l <"$0.attempts")\n%s\nfinish\n' \
			"$top/tests/lib.sh" "$body" >"${tests[-1]}"
	done
	chmod +x "${tests[@]}"
	"$top/tests/run" "${tests[@]}" >printed
	echo "$? $(tail -1 printed)"
}
attempts() { wc -l <test0.sh.attempts; }
passes="0 1 passed, 0 failed, 0 skipped" fails="1 0 passed, 1 failed, 0 skipped"
late='timing within "late, ms" 5 0 1'
late_once='timing within "late, ms" $((attempt == 1 ? 5 : 1)) 0 1'

same "a test that passes" "$(outcome 'ok one')" "0 1 passed, 0 failed, 0 skipped"
same "its log is removed" "$(ls logs)" ""
same "a case that fails" "$(outcome 'ok one; not_ok two')" "1 1 passed, 1 failed, 0 skipped"
has "its log is kept" "$(cat logs/*)" '^not ok - two'
same "a test that checks nothing" "$(outcome :)" "1 0 passed, 1 failed, 0 skipped"
same "a test that crashes" "$(outcome 'ok one; exit 5')" "1 1 passed, 1 failed, 0 skipped"
same "a test that hangs" "$(outcome $'# tests/run: timeout 1\nsleep 100')" "1 0 passed, 1 failed, 0 skipped"
same "a missing tool" "$(outcome 'skip needs a tool')" "0 0 passed, 0 failed, 1 skipped"
same "a missing tool in CI" "$(CI=true outcome 'skip needs a tool')" "1 0 passed, 1 failed, 0 skipped"
same "a missing ../shared in CI" "$(CI=true outcome 'skip needs ../shared/data')" "$fails"
for form in 'ok' 'not ok'; do
	same "cmocka's skip, as \"$form\"" "$(outcome "echo $form 1 '# SKIP x'")" "0 0 passed, 0 failed, 1 skipped"
	same "cmocka's skip in CI, as \"$form\"" "$(CI=true outcome "echo $form 1 '# SKIP x'")" "$fails"
done

# ---- what is no time bound ----

for value in '' 'Error: no such table' '0 rows' $'0\n0' nan 0x0; do
	has "within rejects '${value//$'\n'/ }'" "$(within text "$value" 0 1)" '^not ok'
done
has "within rejects a missing bound" "$(within text 0 '' 1)" '^not ok'
has "within accepts SQLite's exponents" "$(within small -1.0e-05 -1 1)" '^ok'
for misuse in 'timing same "a status, s" 1 1' 'timing within "lost writes" 1 0 1' 'timing within "x, s" "" 0 1' \
	'lasts "early, ms" 1 2 3' 'is_valid run /dev/null'; do
	same "fails at once: $misuse" "$(outcome "$misuse") $(attempts)" "$fails 1"
done

# ---- repeats ----

same "a bound that is met" "$(outcome 'lasts "in time, ms" 2 2 3') $(attempts)" "$passes 1"
same "a bound that the repeat meets" "$(outcome "$late_once") $(attempts)" "$passes 2"
same "the repeat ends with the missed bound" "$(outcome "$late_once; same rest \$attempt 1")" \
	"0 2 passed, 0 failed, 0 skipped"
same "a bound that was met stays met" "$(outcome "lasts 'late, ms' \$attempt 0 1; $late_once")" \
	"0 2 passed, 0 failed, 0 skipped"
same "another failure is not repeated" "$(outcome "$late_once; same wrong \$attempt 2") $(attempts)" \
	"1 0 passed, 2 failed, 0 skipped 1"
same "nor is a test that gives up" "$(outcome "$late_once; exit 1") $(attempts)" "$fails 1"
same "a failure in the repeat counts" "$(outcome "same flaky \$attempt 1; $late_once")" \
	"1 2 passed, 1 failed, 0 skipped"
same "the repeat waits for the other tests" \
	"$(outcome "lasts 'late, ms' \$([ -e $work/over ]; echo \$?) 0 0" "sleep 1; touch $work/over; ok other")" \
	"0 2 passed, 0 failed, 0 skipped"

same "a light test waits for the other tests" \
	"$(outcome $'# tests/run: light\n'"check later test -e $work/done" "sleep 0.3; touch $work/done; ok other")" \
	"0 2 passed, 0 failed, 0 skipped"
same "a part in the background that crashes" "$(outcome 'in_background exit 5; ok one')" \
	"1 1 passed, 1 failed, 0 skipped"
same "its bounds are repeated too" "$(outcome "in_background $late_once; lasts 'other, ms' 1 0 1") $(attempts)" \
	"0 2 passed, 0 failed, 0 skipped 2"

# With GN_TEST_RUN=1, every process belongs to the test run. Only a hypervisor can then excuse a bound.
start_loops
same "outside load excuses a bound, even in CI" "$(CI=true outcome "sleep 0.5; $late") $(attempts)" \
	"0 0 passed, 0 failed, 1 skipped 2"
has "the output names it" "$(cat printed)" '^ +excused by outside load: late, ms: 5, wanted 0 \.\. 1$'
same "but not a bound that the repeat does not reach" "$(outcome "sleep 0.5; [ \$attempt != 1 ] || $late")" "$fails"
stolen() { awk '{ print $9, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9; exit }' /proc/stat; }
before=$(stolen)
GN_TEST_RUN=1 "$top/tests/outside_load.py" load sleep 1
within "the load of the test run is not outside load, % beyond the stolen time" \
	"$(echo "$before $(stolen) $(<load)" | awk '{ print $5 - 100 * ($3 - $1) / (100 * '"$(nproc)"') }')" -1000 5
end_loops
# A copy of the runner whose measurement always finds a quiet machine.
mkdir -p quiet/tests
cp "$top"/tests/{run,lib.sh} quiet/tests
printf '#!/bin/sh\necho 10 >"$1"; shift; exec "$@"\n' >quiet/tests/outside_load.py
chmod +x quiet/tests/outside_load.py
same "without outside load, a bound fails after two repeats" "$(top=$work/quiet outcome "$late") $(attempts)" "$fails 3"
"$top/tests/outside_load.py" load sh -c 'setsid sleep 100 & echo $! >daemon; exit 5'
same "a repeat keeps its exit status, and leaves no process" "$? $(ps -o pid= "$(<daemon)")" "5 "

# ---- the background job ----

setsid sh -c 'setsid sleep 100 & echo $! >child; wait' &
export GN_BACKGROUND=$!
await test -s child
child=$(<child)
await kill -0 -- "-$child" 2>/dev/null
running="\$(sleep 0.5; ps -o stat= $GN_BACKGROUND $child | grep -cv ^T)"
same "it is suspended with its descendants during an idle test" \
	"$(outcome $'# tests/run: idle\n'"same running $running 0") $(attempts)" "$passes 1"
same "and during a repeat" "$(outcome "lasts 'late, ms' $running 0 0") $(attempts)" "$passes 2"
same "it excuses no other failure" "$(outcome $'# tests/run: alone\n'"same running $running 0") $(attempts)" "$fails 1"
kill "$child"
finish
