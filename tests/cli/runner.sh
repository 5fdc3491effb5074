#!/bin/bash
# SPDX-License-Identifier: MIT
# tests/run: real-time
# The test runner itself: which failures are final, and which tests are repeated and reported as flaky.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
unset CI GN_MUST_RUN
export GN_LOGS=$work/logs
export TMPDIR=$work # a test that crashes leaves its directory

# outcome BODY...: run a test for each body, and print the runner's exit status and last line. A body can read
# the number of its attempt from $attempt. The tests are written to $directory.
outcome() {
	local body tests=()
	mkdir -p "$directory"
	rm -f "$directory"/*.attempts
	for body; do
		tests+=("$directory/test${#tests[@]}.sh")
		printf '#!/bin/bash\n. %q\necho >>"$0.attempts"; attempt=$(wc -l <"$0.attempts")\n%s\nfinish\n' \
			"$top/tests/lib.sh" "$body" >"${tests[-1]}"
	done
	chmod +x "${tests[@]}"
	"$top/tests/run" "${tests[@]}" >printed
	echo "$? $(tail -1 printed)"
}
attempts() { wc -l <"$directory/test0.sh.attempts"; }
directory=$work/tests/cli
passes="0 1 passed, 0 failed, 0 skipped" fails="1 0 passed, 1 failed, 0 skipped"
late='timing within "late, ms" 5 0 1'
late_once='timing within "late, ms" $((attempt == 1 ? 5 : 1)) 0 1'
wrong_once='same "wrong" $attempt 2'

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

# ---- the caller's environment ----

# This test does not source lib.sh, like those in C and Python.
cat >"$directory/plain.sh" <<-'EOF'
	#!/bin/sh
	echo "not ok -" $(umask) $(env | grep -E '^(SUDO_|LANG|LC_|DISPLAY|PYTHONDONT)' | sort)
EOF
chmod +x "$directory/plain.sh"
has "a test inherits neither sudo's variables nor the user's locale, display and umask" \
	"$(umask 077 && env -u PYTHONDONTWRITEBYTECODE SUDO_UID=1000 SUDO_GID=1000 LANG=de_DE.UTF-8 LANGUAGE=de \
		LC_NUMERIC=C DISPLAY=:9 "$top/tests/run" "$directory/plain.sh")" \
	'not ok - 0022 LANG=C.UTF-8 PYTHONDONTWRITEBYTECODE=1$'

# ---- interruptions ----

printf '#!/bin/sh\necho $$ >"$0.pid"\nexec sleep 60\n' >"$directory/plain.sh"
for signal in INT TERM HUP; do
	rm -f "$directory/plain.sh.pid"
	# Like a terminal, this case signals the runner's whole process group, which timeout(1) creates.
	timeout 60 "$top/tests/run" "$directory/plain.sh" &
	await test -s "$directory/plain.sh.pid"
	kill -$signal -- -$! && wait $!
	same "after SIG$signal, the runner stops its tests before it exits" \
		"$? $(still_run "$(<"$directory/plain.sh.pid")")" "130 "
done

# ---- what is no time bound ----

for value in '' 'Error: no such table' '0 rows' $'0\n0' nan 0x0; do
	has "within rejects '${value//$'\n'/ }'" "$(within text "$value" 0 1)" '^not ok'
done
has "within rejects a missing bound" "$(within text 0 '' 1)" '^not ok'
has "within accepts SQLite's exponents" "$(within small -1.0e-05 -1 1)" '^ok'
for misuse in 'timing same "a status, s" 1 1' 'timing within "lost writes" 1 0 1' 'timing within "x, s" "" 0 1' \
	'lasts "early, ms" 1 2 3' 'is_valid run /dev/null'; do
	same "an ordinary failure: $misuse" "$(outcome "$misuse") $(grep -c TIMING printed)" "$fails 0"
done

# ---- deterministic tests ----

same "a deterministic test is not repeated" "$(outcome "$wrong_once") $(attempts)" "$fails 1"
same "not even for a time bound" "$(outcome "$late_once") $(attempts)" "$fails 1"
for option in real-time light alone; do
	same "the option $option allows a repeat" \
		"$(outcome "# tests/run: $option"$'\n'"$wrong_once") $(attempts)" "$passes 2"
done
same "a light test waits for the other tests" \
	"$(outcome $'# tests/run: light\n'"check later test -e $work/done" "sleep 0.3; touch $work/done; ok other") $(attempts)" \
	"0 2 passed, 0 failed, 0 skipped 1"
same "a part in the background that crashes" "$(outcome 'in_background exit 5; ok one')" \
	"1 1 passed, 1 failed, 0 skipped"

# ---- repeats ----

directory=$work/tests/net
same "a live test that is deterministic" "$(outcome $'# tests/run: deterministic\n'"$wrong_once") $(attempts)" "$fails 1"
same "a bound that is met" "$(outcome 'lasts "in time, ms" 2 2 3') $(attempts) $(grep -c FLAKY printed)" "$passes 1 0"
same "a bound that the repeat meets" "$(outcome "$late_once") $(attempts)" "$passes 2"
same "a bound of a part in the background" "$(outcome "in_background $late_once") $(attempts)" "$passes 2"
same "a case that the repeat passes, even in CI" "$(CI=true outcome "$wrong_once") $(attempts)" "$passes 2"
has "the test is named as flaky, with the case of its first attempt" "$(grep -A1 ^FLAKY printed | tr '\n' ' ')" \
	"^FLAKY $directory/test0.sh .* not ok - wrong: got '1', wanted '2' \$"
has "the log of that attempt is kept" "$(cat logs/net-test0.sh.log.first)" '^not ok - wrong'
same "a test that gives up once" "$(outcome '[ $attempt = 2 ] || exit 1; ok one') $(attempts)" "$passes 2"
same "a bound that is missed twice" "$(outcome "$late") $(attempts) $(grep -c FLAKY printed)" "$fails 2 0"
has "the test is named as failed" "$(cat printed)" "^failed: $directory/test0.sh\$"
same "another failure in the repeat" "$(outcome "$wrong_once; same other \$attempt 1") $(attempts)" \
	"1 1 passed, 1 failed, 0 skipped 2"
same "a repeat that is skipped" "$(outcome '[ $attempt = 1 ] || skip no tool; not_ok one') $(attempts)" "$fails 2"
same "the repeat waits for the other tests" \
	"$(outcome "check later test \$attempt = 2 -a -e $work/over" \
		$'# tests/run: alone\n'"sleep 0.3; touch $work/over; ok other")" "0 2 passed, 0 failed, 0 skipped"
exclusive="$wrong_once; [ \$attempt = 1 ] || { mkdir $work/lock && sleep 0.3 && rmdir $work/lock; } || exit"
same "repeats run one at a time" "$(outcome "$exclusive" "$exclusive")" "0 2 passed, 0 failed, 0 skipped"

# ---- failures that are final ----

printf '#!/bin/sh\nulimit -c 0\nkill -SEGV $$\n' >crashing
chmod +x crashing
# final DESCRIPTION COMMAND: the command spoils the first attempt of a test whose repeat would pass.
final() { has "final: $1" "$(GN=$work/crashing outcome "[ \$attempt = 2 ] || { $2; }; ok one") $(attempts)" '^1 .* 1$'; }
final "a sanitizer's report" 'echo overflow >"${ASAN_OPTIONS##*log_path=}.1"'
final "a crash that no case notices" '(gn run) 2>/dev/null'
has "the crash is named" "$(cat printed)" "not ok - crashed with signal 11: $work/crashing run"
final "a crash in a test in Python" "PYTHONPATH=$top/tests python3 -Bc 'import cases; cases.gn(1)'"
final "a crash of a process that Python has started" \
	"PYTHONPATH=$top/tests python3 -Bc 'import cases; cases.subprocess.Popen([cases.GN]).wait()'"
final "a crash that the shell reports" '"$GN" run || not_ok status'
final "a crash of the test program" 'exec "$GN"'
final "a crash of a child process of gossipnet" \
	'echo "node n1: its process was killed by signal 11" >"$work/log"; not_ok status'
same "a crash of a user's program is not final" \
	"$(outcome "echo 'the program terminated by signal 11 (Segmentation fault)'; $wrong_once") $(attempts)" "$passes 2"
finish
