#!/bin/bash
# SPDX-License-Identifier: MIT
# A hunt steers by the behavior of programs, and draws loads, operations and preemptions.
# shellcheck disable=SC2016
. "$(dirname "$0")/lib"

# hunt DIR FILE OPTION...: the messages go to DIR.log.
hunt() { gn hunt "${@:2}" --virtual-time --findings 1 -o "$1" >"$1.log" 2>&1; }
summary() { sqlite3 :memory: "SELECT json_extract(CAST(readfile('$1/hunt.json') AS TEXT), '$.$2')"; }

# The program cannot restart after a kill in the millisecond of a compaction.
cat >compactor.pl <<'EOF'
$| = 1;
sub claim {
	open my $f, '>>', "$ENV{ANTITHESIS_OUTPUT_DIR}/sdk.jsonl";
	print $f qq({"antithesis_assert": {"assert_type": "$_[0]", "condition": $_[1], "message": "$_[2]"}}\n);
}
claim 'always', 'false', 'no compaction is half done' and exit 1 if -d '/var/lib/new' && !$ENV{FIXED};
claim 'always', 'false', 'Go application under test compiled with CGO enabled'; # as the Go SDK does
claim 'always', '0', 'malformed' if $ENV{SLOPPY};
claim 'sometimes', 'false', 'the log is empty';
for (my $i = 0; ; $i++) {
	select undef, undef, undef, 0.7;
	mkdir '/var/lib/new';
	print "compacting the log up to $i\n";
	print 'session ', (map { ('g' .. 'z')[rand 20] } 1 .. 9), " expired\n" for 1 .. $ENV{NOISE};
	select undef, undef, undef, 0.0005;
	rmdir '/var/lib/new';
}
EOF
cat >compactor.yaml <<'EOF'
duration: 4s
network: {}
nodes: [{name: db, count: 2, command: exec perl compactor.pl, environment: {FIXED: 0, NOISE: 0}}]
hunt: {kinds: [kill], triggers: [output], max_faults: 2, openings: false}
EOF
fixed=(--set nodes.db.environment.FIXED=1)

hunt steered compactor.yaml --runs 12
same "a fault at a rare moment is found" $? 3
has "it waits for the program's line" "$(<steered/crash.yaml)" 'when: \{output: "compacting the log up to", node: db,'
same "one finding has both broken properties" "$(summary steered 'findings[0].also') $(summary steered unconfirmed)" \
	'["no assertion is violated"] []'
same "JUnit fails both" "$(grep -c '<failure' steered/junit.xml)" 2
check "the corrected program passes the retest" gn retest steered/crash "${fixed[@]}" -q
hunt blind compactor.yaml --runs 12 --set hunt.feedback=none --set nodes.db.environment.NOISE=9
same "the same search without feedback misses it" "$? $(summary blind behavior.steered_runs)" "0 0"
has "random words do not stay new" "$(<blind.log)" '^no new behavior appeared after run [1-3] of 12'
has "an assertion that never held is listed" "$(grep -A1 '^assertions that' blind.log)" '^  the log is empty$'
has "the report has the file operations" "$(<blind/report.md)" '^ +12 +1  db: delete /var/lib/new$'
has "a line after a change of files concludes a step" "$(<steered/corpus.json)" '"compacting the log up to"[0-9,]*true'
has "unless more lines follow" "$(<blind/corpus.json)" '"compacting the log up to"[0-9,]*false'
hunt sloppy compactor.yaml --runs 2 --set nodes.db.environment.SLOPPY=1
has "an unreadable assertion is no pass" "$? $(summary sloppy inconclusive)" '^1 an assertion could not be read'

hunt whole compactor.yaml "${fixed[@]}" --runs 12 --cores 3
"$GN" hunt compactor.yaml --virtual-time "${fixed[@]}" --runs 12 --cores 1 -o killed >/dev/null 2>&1 &
has_runs() { [ -s killed/hunt.db ] && [ "$(sql killed/hunt.db 'SELECT count(*) > 6 FROM trial' 2>&1)" = 1 ]; }
await has_runs
{ kill -KILL $! && wait $!; } 2>/dev/null
hunt killed compactor.yaml "${fixed[@]}" --runs 12 --cores 1
has "a killed hunt resumes" "$(<killed.log)" 'resuming the hunt'
check "neither that nor the cores change the search" cmp {whole,killed}/corpus.json

hunt whole compactor.yaml "${fixed[@]}" --runs 3 --inherit whole --set nodes.db.count=3
within "a later hunt is steered from its start" "$(summary whole behavior.steered_runs)" 1 2
has "inherited behavior is not new" "$(<whole.log)" '^no behavior was new'
hunt renamed compactor.yaml --runs 2 --inherit whole --set nodes.db.name=store
has "what does not fit is left out" "$(<renamed.log)" 'do not fit this topology'
truncate -s 100 killed/corpus.json
hunt damaged compactor.yaml --inherit killed
has "a damaged corpus is refused" "$? $(tail -1 damaged.log)" '^2 .*corpus.json is damaged'

# The program writes its index in place, silently and only once among many other writes.
cat >indexer.pl <<'EOF'
chdir '/var/lib';
die "the index is empty\n" if -z 'index';
open my $log, '>>', 'log';
for (my $i = 1; ; $i++) {
	select undef, undef, undef, 0.01;
	syswrite $log, "$i\n";
	next if $i % 60;
	open my $index, '>', 'index';
	syswrite $index, $i;
}
EOF
echo '{duration: 6s, network: {}, nodes: [{name: db, command: exec perl indexer.pl}],
	hunt: {kinds: [kill], triggers: [write]}}' >indexer.yaml
hunt indexer indexer.yaml --runs 12
has "a crash point in a rare file is found" "$? $(<indexer/crash.yaml)" 'when: \{write: "/var/lib/index", node: db,'

# The server fails once its history is longer than that of a run at the file's rate.
cat >aging.yaml <<'EOF'
duration: 4s
network: {}
nodes:
  - name: db
    ready: {port: 7000}
    command: [perl, -MIO::Socket, -e, '$s = IO::Socket::INET->new(LocalPort => 7000, Proto => "udp");
      $s->recv($m, 99), $s->send($m) for 1 .. 100; die "the log is full\n"']
  - {name: app}
clients: [{name: c, node: app, target: db, udp: {port: 7000, send: x}}]
hunt: {kinds: [load, duplicate], openings: false, max_faults: 2}
EOF
hunt aging aging.yaml --runs 20
same "a finding records its load" "$(summary aging 'findings[0].kinds')" '["load"]'

# A node that restarts while it is drained cannot join again.
cat >drain.yaml <<'EOF'
duration: 4s
network: {}
nodes: [{name: db, command: "rmdir /var/lib/drained && mkdir /var/lib/stuck; exec sleep 999"}, {name: app}]
operations: [{name: drain, node: db, run: mkdir /var/lib/drained, undo: "cd /var/lib; rmdir drained; [ ! -e stuck ]"}]
hunt: {kinds: [operation, kill], max_faults: 3, quiet: 1s}
EOF
hunt drain drain.yaml --runs 40
same "an operation is combined with a fault" "$(summary drain 'findings[0].file') $(summary drain 'findings[0].faults')" \
	'undo.yaml 2'
hunt timeout drain.yaml --runs 40 --set 'operations.0.run=mkdir /var/lib/drained; false'
has "a finding keeps a failed operation that it needs" "$(<timeout/undo.yaml)" 'operation: drain, .*may_fail: true'
check "and the corrected program passes its retest" gn retest timeout/undo --set 'nodes.db.command=exec sleep 999' -q
hunt useless drain.yaml --runs 4 --set operations.0.run=false --set hunt.kinds=operation
has "one that never works is no pass" "$? $(summary useless inconclusive)" '^1 the operation drain did not work'
hunt unopened drain.yaml --runs 4 --set operations.0.run=false --set hunt.kinds=operation --set hunt.openings=false
has "not even without the opening scenarios" "$? $(summary unopened inconclusive)" '^1 the operation drain did not work'
hunt typo drain.yaml --runs 12 --set operations.0.run=mkdri --set hunt.openings=false
has "nor is one that cannot be executed" "$? $(summary typo inconclusive)" '^1 the hunt stopped drawing operations'

# The program fails if 10 ms pass between two of its system calls.
echo '{duration: 3s, network: {}, nodes: [{name: n, count: 2, command: [perl, "-MTime::HiRes=time,sleep", -e,
	"do { sleep 0.005; $t = time; stat q(/) } while time - $t < 0.01; exit 1"]}]}' >hasty.yaml
check "short preemptions are harmless" virtual short hasty.yaml --set 'schedule=[{preempt: 5ms, node: n}]'
virtual long hasty.yaml --set 'schedule=[{preempt: 1s, node: n1, for: 1ms}, {at: 1s, preempt: 100ms, node: n2}]'
same "a long one hits its node and its period" "$(sql long/run.db 'SELECT node, t_ns > 1e9 FROM crash')" '2|1'
replays "a run with preemptions" long
has "real time refuses them" "$(gn run hasty.yaml --set 'schedule=[{preempt: 5ms, node: n}]' 2>&1)" 'needs --virtual-time'

install -m 644 "$top"/tests/planted/{planted.py,store.py,store.yaml} .
hunt roles store.yaml --runs 2 --set nodes.n.environment.FIXED=true \
	--set 'nodes.n.state.rename={leader: master, follower: replica}'
has "roles are learned from the states" "$(summary roles 'openings[0].schedule')" '\{state: master,'
hunt shares indexer.yaml --runs 15 --set 'hunt.kinds=[pause, partition, clock, one-way]' --set nodes.db.count=3 \
	--set hunt.feedback=none
same "most of the first runs go to the opening scenarios" "$(summary shares openings | grep -o '"runs":1' | wc -l)" 12
finish
