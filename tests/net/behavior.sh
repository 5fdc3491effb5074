#!/bin/bash
# SPDX-License-Identifier: MIT
# Assertions, file operations and coverage counters. With --go, it also downloads and tests the Go SDK.
go_cache=$(go env GOCACHE 2>/dev/null)
. "$(dirname "$0")/../virtual/lib"
need_root
command -v busybox >/dev/null || skip "needs busybox"
chmod 777 .
export DOCKER_HOST=unix://$work/none

# run NAME OPTION...: run NAME.yaml, whose result the function `rows` then queries.
run() { last=$1 && gn run "$1.yaml" ${VIRTUAL:+--virtual-time} -o "$1" "${@:2}" >"$1.out" 2>"$1.log"; }
rows() { sql "$last/run.db" "SELECT $1" | paste -sd ' '; }
exact() { [ -z "${VIRTUAL:-}" ] || replays "$last" "$last"; }
cat >lib <<'EOF'
sdk=$ANTITHESIS_OUTPUT_DIR/sdk.jsonl
line() { echo '{"antithesis_assert":{"assert_type":"'$1'","condition":'$2',"message":"'$3'"'$4'}}'; }
say() { line "$@" >>$sdk; }
idle() { echo up; exec sleep 1000d; }
EOF
# program NAME KEYS LINE...: write a topology whose node `a` runs the standard input.
program() {
	cat lib - >"$1.sh"
	printf '%s\n' 'network: {}' \
		"nodes: [{name: a, command: [sh, $work/$1.sh], ready: {output: up}$2}, {name: b}]" \
		"${@:3}" >"$1.yaml"
}

# ---- assertions ----

program holds '' 'duration: 100ms' <<'EOF'
echo '{"antithesis_setup":{"status":"complete"}}' >>$sdk
say always true a; say always false b ',"hit":false,"must_hit":false'; say sometimes false c
say reachability true d; say reachability false e ',"hit":false,"must_hit":false'
touch /tmp/file; idle
EOF
run holds
completed "no violation" $?
same "all kinds" "$(rows 'kind, hit, condition FROM assertion')" \
	'always|1|1 always-or-unreachable|0|0 sometimes|1|0 reachable|1|1 unreachable|0|0'
same "no gap, and no observation" \
	"$(rows "path FROM file_operation UNION SELECT kind FROM gap WHERE node")" ''

program fails '' 'duration: 3s' 'checks: [{eventually: ready}]' <<'EOF'
echo up; sleep 1
say always false broken ',"location":{"file":"x.c","begin_line":7},"details":{"n":1}'; idle
EOF
run fails
same "a violation fails the run, but neither ends it nor blocks a check" \
	"$? $(rows "value + 0 >= 3e9, outcome FROM meta, grade WHERE key = 'ended_ns'")" '1 1|passed'
said='node a violated the assertion "broken" at [-0-9.]+ s in x.c:7'
has "it leads the summary" "$(head -1 fails.out)" "$said"
has "and the report" "$(page_data fails/report.html 'd["finding"]')" "$said"
has "JUnit has it" "$(<fails/junit.xml)" 'no assertion is violated"><failure'
has "it is the witness" "$(gn explain fails)" '^>.* a +violates "broken" with \{"n":1\}'
if [ "${VIRTUAL:-}" ]; then
	has "it recurs" "$(gn replay fails 2>&1)" 'the same failure recurred'
	has "a replay stops at it" "$(gn replay fails --at failure 2>&1)" 'fails.sh'
	sed -i s/broken/other/ fails.sh
	has "another message is another failure" "$(gn replay fails 2>&1)" 'did NOT recur'
fi

program own ', environment: {ANTITHESIS_OUTPUT_DIR: /tmp}' 'duration: 100ms' <<<'say always false x; idle'
run own
check "the user's variable stays" test -s own/nodes/a/tmp/sdk.jsonl

program flood '' 'duration: 3s' <<'EOF'
local=$ANTITHESIS_SDK_LOCAL_OUTPUT
renamed() { while [ -e $local ]; do sleep 0.01; done; }
exec 3>$local; renamed
for i in $(seq 90); do line sometimes true short >$local; renamed; done
line sometimes true long >&3
echo files $(ls $ANTITHESIS_OUTPUT_DIR | wc -l)
mkfifo $ANTITHESIS_OUTPUT_DIR/fifo
yes "$(line always true same)" | head -5000 >>$sdk
seq -f "$(line sometimes true n%g)" 3000 >>$sdk
head -c 1000000 /dev/zero >>$sdk
yes | head -c 3000000 | tr -d '\n' >>$sdk
printf '\n{"antithesis_assert":{"cut' >>$sdk
echo up; sleep 1; say reachability false last ',"must_hit":false'; exit 7
EOF
run flood
same "truncation loses nothing, and a flood is bounded" \
	"$(rows "message, count(*) FROM assertion WHERE message NOT GLOB 'n*' GROUP BY 1")" \
	'last|1 long|1 same|100 short|90'
within "old files are deleted" "$(rows "substr(line, 7) FROM output WHERE line GLOB 'files*'")" 60 70
same "the limits are gaps" \
	"$(rows 'kind, hides FROM gap WHERE node')" 'unobserved behavior| unread assertion|'
has "a crash does not hide the violation" \
	"$(rows "value FROM meta WHERE key IN ('failure', 'violated_assertion')")" '^crash .*"last"'

# ---- faults and file operations ----

# faults NAME KEYS [LOSS]
faults() {
	program "$1" "$2" 'observe: true' 'until: done' 'schedule:' \
		'- {at: 0s, disk: write-errors, node: a}' \
		"- {at: 0s, when: {output: bye}, power-off: a, lose: ${3:-metadata}}" '- {sleep: 1s}' <<-'EOF'
		mkdir -p /tmp/d; sleep 0.2; : >/tmp/d/new; sleep 0.2; mv /tmp/d /tmp/e
		sleep 0.2; rm /tmp/e/new
		echo up; sleep 1; say always false dying; echo bye; idle
	EOF
	run "$1"
	same "$1: a violation survives a bad disk and a power loss" \
		"$? $(rows 'message FROM assertion')" '1 dying'
	same "$1: file operations" "$(rows 'what, path FROM file_operation')" \
		'create|/tmp/d create|/tmp/d/new rename|/tmp/e delete|/tmp/e/new'
	exact
}
"$top/tests/tools/make-image.py" image.tar >/dev/null
container=", image: 'docker-archive:image.tar', user: '7', volumes: ['$work/NAME.sh:$work/NAME.sh:ro']"
faults plain ''
faults disk ', disk: ext4' writes
faults container "${container//NAME/container}"

program many '' 'observe: true' 'until: done' \
	'schedule: [{at: 0s, restart: a, wipe: true}, {when: {output: up}, sleep: 1s}]' <<'EOF'
cd /tmp; seq -f %g.log 300 | xargs touch; seq 1000 2500 | tr 0-9 g-p | xargs touch; touch 1.snapshot; idle
EOF
run many
same "frequent paths hide no rare one, and a wipe is not recorded" \
	"$(rows "sum(path GLOB '*.log'), sum(path GLOB '*shot'), count(*) < 2500, max(what)
	FROM file_operation")" \
	'100|2|1|create'

# ---- coverage ----

cat >counted.c <<'EOF'
#include <stdio.h>
#include <unistd.h>
__attribute__((section("__sancov_cntrs"))) volatile char counters[9] = { 0 };
int main(void)
{
	counters[2] = 1, dprintf(1, "up\n"), sleep(1);
	counters[4] = 1, sleep(2);
	counters[8] = 1, dprintf(1, "bye\n"), pause();
}
EOF
cc -static-pie -s -o counted counted.c
killed=('observe: true' 'until: done' 'schedule: [{when: {output: bye}, restart: a}, {sleep: 500ms}]')
# counted NAME KEYS
counted() {
	program "$1" "$2" "${killed[@]}" <<<"say sometimes true x; : >/tmp/x; $work/counted; true"
	run "$1"
	same "$1: each counter is recorded once, up to the kill" \
		"$(rows 'executable, total, value FROM code_coverage, json_each(reached)')" \
		'counted|9|2 counted|9|4 counted|9|8'
	same "$1: other rows" "$(rows 'DISTINCT message, path FROM assertion, file_operation')" 'x|/tmp/x'
	exact
}
counted counters ''
if [ "${VIRTUAL:-}" ]; then
	timing=$(rows 't_ns, line FROM output')
	rm -r counters && run counters --set observe=false
	same "observation does not delay a restart" "$(rows 't_ns, line FROM output')" "$timing"
	program year '' 'observe: true' 'duration: 365d' 'resource_interval: 0s' \
		'real_time_limit: 30s' <<<./counted
	run year
	same "an idle year needs no polling" \
		"$? $(rows 'max(t_ns) < 5e9, max(reached) FROM code_coverage')" '0 1|[8]'
fi

if [ "${1:-}" = --go ]; then
	mkdir go
	cat >go/main.go <<-'EOF'
		package main
		import ("time"; "github.com/antithesishq/antithesis-sdk-go/assert")
		func late() { assert.Unreachable("a < b", map[string]any{"n": 1}); println("bye") }
		func main() {
			assert.Sometimes(true, "starts", nil); println("up")
			time.Sleep(1500 * time.Millisecond); late(); time.Sleep(time.Hour)
		}
	EOF
	(cd go && export GOCACHE=$go_cache CGO_ENABLED=0 && go mod init server &&
		go get github.com/antithesishq/antithesis-sdk-go@v0.7.0 &&
		go build -cover && strip -o bare server)
	program sdk '' "${killed[@]}" <<<'go/bare 2>/dev/null & sleep 0.2; go/server'
	run sdk
	same "the Go SDK in two processes" \
		"$? $(rows 'kind, message, details FROM assertion WHERE NOT condition')" \
		'1 unreachable|a < b|{"n":1} unreachable|a < b|{"n":1}'
	same "Go's counters" \
		"$(rows 'executable, json_array_length(reached) FROM code_coverage')" 'server|4 server|3'
	has "a stripped program is noticed" "$(<sdk.out)" 'unreadable coverage counters'
	exact
fi

container="${container%]}, '$work/counted:$work/counted:ro']"
for ids in 0 65536; do
	gn() { note_crash as_user "$ids" gossipnet "$@"; }
	counted "rootless-$ids" "${container//NAME/rootless-$ids}"
done
counted rootless ''
finish
