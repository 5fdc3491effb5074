#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet retest in virtual time: false corrections, healthy programs that might fail, and moved findings.
. "$(dirname "$0")/lib"
command -v busybox >/dev/null || skip "needs busybox"
mkdir project && cd project || exit 1

# retest DESCRIPTION STATUS PATTERN ARGUMENT...
retest() {
	out=$(gn retest "${@:4}" 2>&1)
	same "$1: exit status" $? "$2"
	has "$1" "$out" "$3"
}
# dice N: print a program that crashes with a probability of N / 256.
dice() { echo "sleep 1; [ \$(od -An -N1 -tu1 /dev/urandom) -ge $1 ] || { echo bad luck; exit 1; }; sleep 9"; }

# ---- a crash without faults ----
pair "exec sh dice.sh" >dice.yaml
dice 160 >dice.sh
for seed in {1..20}; do rm -rf crash && ! virtual crash dice.yaml --seed "$seed" && break; done
dice 0 >dice.sh
retest "no pass before the broken program is measured" 1 'not known to fail' crash --runs 10
echo 'sleep 1; echo typo; exit 2' >dice.sh
retest "another crash is not the broken program's" 3 'not stored: .*another way' crash --runs 2
dice 160 >dice.sh
retest "the first retest measures" 3 'stored this rate' crash
has "and writes a bug report" "$(<crash/README.md)" '^ +[0-9.]+ s  a: the program terminated with status 1'
has "the measured result replays exactly, without a change" "$(gn replay crash --capture -q | tail -n 1)" '^replay: exact'
retest "the test is saved" 3 '^the broken program failed in 6 of' crash --runs 1 --save tests/dice.yaml
gn pack crash -o ../bug.tar >/dev/null 2>&1
dice 0 >fixed.sh
retest "--set names another program" 0 '^retest: passed' crash --set 'nodes.a.command=exec sh fixed.sh'

cp -a . ../copy && cd ../copy && cp fixed.sh dice.sh || exit 1
retest "a copied result tests the copied program" 0 '^retest: passed' crash
retest "so does a saved file" 0 '^retest: passed' tests/dice.yaml
retest "a file with the original's paths says so" 3 'uses .*/project, which is outside' crash/topology.yaml --runs 1
cd .. && rm -r project || exit 1
retest "an archive fails" 3 '^the broken program failed in 6 of' bug.tar --runs 1
has "and says that nothing was edited" "$out" '0 of the files that they read have changed'
dice 0 >bug.unpacked/project/dice.sh
retest "its corrected program passes" 0 '^retest: passed' bug.unpacked --save unpacked.yaml
has "a test that needs the archive says so" "$out" 'unpacked.yaml needs the unpacked archive'
(cd copy && gn retest ../bug.unpacked --runs 1 --save tests/mine.yaml >/dev/null 2>&1)
has "a test that is saved in a copy of the project uses that copy" "$(<copy/tests/mine.yaml)" 'folder: .?\.\.[^/]*$'
retest "an absolute path in a variable is named" 1 "contains $work/project, so" bug.unpacked --runs 1 \
	--set "nodes.a.environment={source: $work/project/data}"

# ---- a crash after a pause of LIMIT ms ----
cat >pause.yaml <<'EOF'
duration: 3s
nodes:
  - name: a
    command: |
      exec python3 -Sc "import time
      while (t := time.time(), time.sleep(0.001)): assert time.time() - t < $LIMIT / 1000"
    environment: {LIMIT: 500}
  - {name: b}
network: {}
schedule: [{at: 1s, pause: a, for: 1s}]
EOF
virtual pause pause.yaml
retest "a failure with a fault" 3 'failed in 6 of 6' pause
limit=(--set nodes.a.environment.LIMIT=1020)
retest "a correction that only moves a limit fails" 3 '^variation [0-9]+ broke' pause "${limit[@]}"
retest "unless no fault may be longer" 1 'failed in 0 of 10 ' pause "${limit[@]}" --set hunt.longest=1s --runs 10
retest "a trigger that never fires is no evidence" 1 '2 could not be judged' pause --runs 2 \
	--set 'schedule.0.when={output: never}'
slow=(pause --runs 1 --set 'schedule=[{at: 1s, kill: a, for: 1s}]' --set 'checks=[{eventually: ready}]'
	--set 'nodes.a.ready={output: up, timeout: 99s}' --set)
retest "a slow recovery is no failure" 1 'failed in 0 of 1 [a-z ]*$' "${slow[@]}" \
	'nodes.a.command=mkdir /var/lib/x || sleep 5; echo up; sleep 999'
retest "a hang is" 3 'broke "every program is ready' "${slow[@]}" 'nodes.a.command=mkdir /var/lib/x && echo up; sleep 999'

# ---- a container, whose replay would get the old contents of its bind mount ----
"$top/tests/tools/make-image.py" image.tar >/dev/null
mkdir app && echo 'sleep 1; exit 1' >app/main.sh
echo '{duration: 2s, network: {}, nodes: [{name: b},
  {name: a, image: "docker-archive:image.tar", command: [sh, /app/main.sh], volumes: ["./app:/app:ro"]}]}' >boxed.yaml
virtual boxed boxed.yaml
retest "a container fails" 3 'failed in 6 of 6' boxed --save tests/boxed.yaml
same "its saved test has no absolute path" "$(grep -c "$work" tests/boxed.yaml)" 0
gn pack boxed >/dev/null
echo 'sleep 9' >app/main.sh
retest "its correction passes" 0 '^retest: passed' boxed
retest "also in the saved test" 1 'needs 10 judged runs, not 1;' tests/boxed.yaml --runs 1
retest "its archive keeps the old files" 3 'failed in 1 of 1' boxed.tar.gz --runs 1
retest "unless --set names others" 1 'failed in 0 of 1 [a-z ]*$' boxed.tar.gz --runs 1 \
	--set 'nodes.a.volumes=["./app:/app:ro"]'
finish
