#!/bin/bash
# SPDX-License-Identifier: MIT
# `gossipnet judge`: the forms of a history, what its entries mean, and the refusal of wrong files.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# entries 'PROCESS TYPE FUNCTION VALUE [FIELDS]'...: print a history in EDN.
entries() { printf '%s\n' "$@" | sed -E 's/^(\S+) (\S+) (\S+) (.*)/{:process \1, :type :\2, :f :\3, :value \4}/'; }
# op PROCESS FUNCTION ARGUMENT [TYPE [RESULT]]: an operation that nothing overlaps.
op() { entries "$1 invoke $2 $3" "$1 ${4:-ok} $2 ${5:-$3}"; }
# judged DESCRIPTION STATUS PATTERN [OPTIONS] <HISTORY
judged() {
	local output
	cat >h
	output=$(gn judge h "${@:4}" 2>&1)
	has "$1" "$? $(tr -s '\n ' ' ' <<<"$output")" "^$2 .*$3"
}
stale() { op 0 write 1 && op 0 write 2 && op 1 read nil ok 1; }

# ---- forms ----

witness='process 1 read the register at line 5 and got "1", written at line 2, but process 0 had overwritten it at line 4'
judged "EDN" 1 "$witness" < <(stale)
judged "a vector of tagged entries" 1 "$witness" < <(stale | sed 's/^/#jepsen.history.Op/; 1s/^/[/; $s/$/]/')
judged "a list with comments" 1 "$witness" < <(stale | sed 's/$/ #_ {:x 1} ; a } comment/; 1s/^/(/' && echo ')')
json() { stale | sed -E 's/:(\w+) /"\1":/g; s/::(\w+)/:"\1"/g; s/nil/null/'; }
judged "JSON Lines" 1 "$witness" < <(json)
judged "JSON in one line" 1 "${witness//line/entry}" < <(echo "[$(json | paste -sd ,)]")
judged "indented JSON" 1 "at line 26 and got" < <(echo "[$(json | paste -sd ,)]" | python3 -m json.tool)
judged "UTF-16 with CRLF" 1 "$witness" < <(stale | sed 's/$/\r/' | iconv -t UTF-16)
judged "a log" 1 "$witness" < <(printf 'INFO [worker 9] jepsen.util - %s\t:%s\t:%s\t%s\n' 0 invoke write 1 0 ok write 1 \
	0 invoke write 2 0 ok write 2 1 invoke read nil 1 ok read 1 :nemesis info start '"cut [' 2 invoke read nil 2 info read 'nil no "reply')
judged "a log that begins with a bracket" 1 "$witness" < <(stale | sed -E 's/.:process|,|:type|:f|:value|}//g; s/^/[main] INFO -/')
judged "Knossos's vectors" 1 "$witness" < <(stale | sed -E 's/,|:process|:type|:f|:value//g; y/{}/[]/')
judged "metadata and a var" 1 "$witness" < <(stale | sed "s/^/^{:a 1} /; s/}\$/, :x #'a}/")
has "standard input" "$(stale | gn judge -)" '^not linearizable'
judged "times give the staleness" 1 \
	'by up to 1.000 s process 1 \(line 5\) .* at 5.00 s and got "1", .* process 0 \(line 3\)' < <(stale | awk '{ sub(/}/, ", :time " NR "000000000}") } 1')
timed() { awk -v times="$*" 'BEGIN { split(times, t) } { sub(/}/, ", :time " t[NR] "}") } 1'; }
judged "the times outrank the order of the entries" 0 holds < <(stale | timed 1 2 3 6 4 5)
judged "and can show an anomaly" 1 '1 stale read' < <((op 1 read nil ok 1 && op 0 write 1 && op 0 write 2) | timed 5 6 1 2 3 4)
judged "completions may repeat the time of their invocations" 0 holds < <((op 0 write 1 && entries '0 invoke write 2' &&
	op 1 read nil ok 1 && entries '0 ok write 2') | timed 1 1 2 3 3 2)
judged "the order decides between equal times" 1 'not linearizable' < <(stale | sed 's/}/, :time 7}/')
judged "one operation without a duration keeps the times" 0 holds < <(stale | timed 1 2 5 6 3 3)
judged "and hides no anomaly" 1 '1 stale read' < <((op 1 read nil ok 1 && op 0 write 1 && op 0 write 2) | timed 5 5 1 2 3 4)
judged "a missing time is harmless if the others are in order" 1 "$witness" < <(stale | timed 1 2 nil 4 -1 6)
judged "and so are times in another form" 1 "$witness" < <(stale | timed 0.5 1.5 9.5 10.5 1.1e1 12)
judged "refused: a missing time among unordered ones" 2 'h:2: .*no time.* line 5' < <(stale | timed 1 nil 5 6 3 4)
judged "refused: unordered seconds" 2 'h:1: .*whole nanoseconds.* line 5' < <(stale | timed 0.1 0.2 10.5 10.6 9.3 9.4)
judged "refused: unordered dates" 2 'whole nanoseconds.* line 5' < <(stale | timed '"2026-12-31T10:00:0'{1,2,5,6,3,4}'Z"')
judged "refused: a clock that was set back" 2 'h:3: .*runs backward' < <(stale | timed 5 6 1 2 3 4)
judged "refused: unordered times without durations" 2 'h:5: .*no operation ends later' < <(stale | timed 1 1 4 4 3 3)
judged "equal times of two logs are simultaneous" 0 holds < <(stale | timed 1 2 3 5 5 6 && op 2 read nil ok 1 | timed 2 3)
own_stale() { op 0 write 1 && op 0 write 2 && op 0 read nil ok 1; }
judged "but those of one process are in order" 1 '1 stale read' < <(own_stale | timed 1 2 3 5 5 6 && op 2 read nil ok 1 | timed 2 3)
judged "a clock can be too coarse" 3 'depends on the order of entries that have the same time' < <(own_stale |
	timed 1 2 3 5 5 6 && op 2 read nil ok 1 | timed 2 5)

indexed() { timed "$@" | sed -E 's/(.*):time/\1:index/'; }
judged "the indexes outrank the lines" 0 holds < <(stale | indexed 0 1 4 5 2 3)
judged "also where a completion comes first" 1 'process 1 \(line 2\) read the register at entry 5' < <(stale | indexed 0 1 2 3 4 7 | tac)
judged "an index may number the operations" 1 "$witness" < <(stale | indexed 0 0 1 1 2 2)
judged "refused: each log has its own indexes" 2 'h:5: the index is lower' < <(stale | indexed 0 1 2 3 0 1)
judged "unless it has times too" 0 holds < <(stale | timed 1 2 5 6 3 4 | indexed 0 1 2 3 0 1)
judged "indexes and times contradict each other" 3 'whether the times or the indexes' < <(stale | timed 1 2 5 6 3 4 | indexed {0..5})
judged "which need not matter" 1 '1 stale read' < <((stale && op 2 read nil ok 2) | timed 1 2 3 4 7 8 5 6 | indexed {0..7})

# ---- registers ----

judged "a healthy register" 0 'holds: linearizable $' < <(op 0 write 1 && op 0 cas '[1 2]' && op 1 read nil ok 2)
judged "a read beside a write" 0 holds < <(op 0 write 1 && entries '0 invoke write 2' && op 1 read nil ok 1 && entries '0 ok write 2')
judged "an unknown write may happen late" 0 holds < <(op 0 write 1 info :timeout && op 1 write 2 && op 1 read nil ok 1)
judged "a write without a completion is unknown" 0 holds < <(entries '0 invoke write 1' && op 1 write 2 && op 1 read nil ok 1)
judged "a failed write must not happen" 1 'refused write' < <(op 1 write 2 && op 0 write 1 fail && op 1 read nil ok 1)
failed_cas() { op 0 write 1 && op 0 cas '[1 2]' fail "[1 2]$1" && op 1 read nil ok 1; }
judged "a failed cas proves nothing" 0 holds < <(failed_cas '')
judged "a mismatch does" 1 'was told that the value was not "1"' < <(failed_cas ', :error :mismatch')
judged "keys are separate" 0 holds < <(op 0 write '[:a 1]' && op 0 write '[:b 2]' && op 0 cas '[:b [2 3]]' && op 1 read '[:a nil]' ok '[:a 1]')
judged "refused: pairs that may be values" 2 'h:6: the pair may be one value' < <(op 0 write '[1 "a"]' &&
	op 0 write '[2 "b"]' && op 1 read nil ok '[1 "a"]')
judged "refused: a write without a key" 2 'h:3: .*no key.* line 1' < <(op 0 write '1, :key "k"' && op 0 write 2 &&
	op 1 read 'nil, :key "k"' ok 1)
judged "a delete writes nil" 0 holds < <(op 0 put 1 && op 0 delete nil ok 1 && op 1 get nil)
judged "a deleted value is stale" 1 '1 stale read' < <(op 0 put '[:a "1"]' && op 0 delete '[:a nil]' && op 1 get '[:a nil]' ok '[:a "1"]')
judged "a delete needs no value" 1 'got "1 as a number"' < <((op 0 delete nil | sed 's/, :value nil//') && op 0 put '"1"' && op 1 get nil ok 1)
judged "the field key, and appends" 1 'key k' < <(op 0 append '"a", :key "k"' && op 0 append '"b", :key "k"' && op 1 get 'nil, :key "k"' ok '"ba"')
judged "a register begins without a value" 1 'nobody had written.*--initial' < <(op 1 read nil ok 0 && op 0 write 1)
judged "also for a cas" 1 '"0" to "1" .* nobody had written.*--initial' < <(op 0 cas '[0 1]' && op 1 read nil ok 1)
judged "a number is no string" 1 'got "4 as a string", which nobody' < <(op 0 write 4 && op 1 read nil ok '"4"')
judged "a string is no number" 1 'got "4 as a number"' < <(op 0 write '[1 "4"]' && op 1 read '[1 nil]' ok '[1 4]')
judged "but a big integer is" 0 holds < <(op 0 write -4 && op 1 read nil ok -4N)
judged "a refused write may explain a stale read" 1 'holds: nothing invented "own' < <(op 0 write 3 && op 0 write 4 &&
	op 0 write 3 fail && op 1 read nil ok 3)
judged "--initial" 0 holds --initial 0 < <(op 1 read nil ok 0 && op 0 write 1 && op 1 read nil ok 1)
judged "1.0 is 1" 0 holds < <(op 0 write 1 && op 0 cas '[1.0 -2.50]' && op 1 read nil ok -2.5)
judged "also in --initial" 0 holds --initial 0.0 < <(op 1 read nil ok 0.0 && op 0 write 1 && op 1 read 1)
judged "but 10.0 is not" 1 'got "10"' < <(op 0 write 1 && op 1 read nil ok 10.0)
judged "and strings keep their zeros" 1 'got "1.0"' < <(op 0 write '"1"' && op 1 read nil ok '"1.0"')
judged "a read before all writes is no evidence" 3 'no read followed' < <(op 1 read nil && op 0 write 1)
during_write() { entries '0 invoke write 1' && op 1 read nil ok "$1" && entries '0 ok write 1'; }
judged "nor is one during the first write" 3 'no read followed' < <(during_write nil)
judged "unless it sees that write" 0 holds < <(during_write 1)
judged "escapes are decoded" 0 holds < <(op 0 write '"\u00e9\""' && op 1 read nil ok '"é\u0022"')
judged "values cannot control the terminal" 1 'got "\?\[2J"' < <(op 0 write 1 && op 1 read nil ok '"\u001b[2J"')
judged "the contents are counted" 0 'on 2 registers: 2 succeeded, 1 failed, 1 unknown' < <(op 0 write '[:a 1]' &&
	op 0 read '[:a nil]' ok '[:a 1]' && op 0 write '[:b 1]' fail && entries '0 invoke write [:b 2]')
judged "reads of another key are no evidence" 3 'no key was both' < <(op 0 write '[:a 1]' && op 1 read '[:b nil]')
judged "without a read, nothing passes" 3 'cannot be judged: no read succeeded' < <(op 0 write 1)

# ---- sets ----

adds() { op 0 add 1 && op 0 add 2; }
judged "a healthy set" 0 'no acknowledged write lost' < <(op 1 read nil ok '#{}' && adds && op 1 read nil ok '[2 1]')
judged "the last read is final" 1 '1 acknowledged write was lost' < <(adds && op 1 read nil ok '#{1 2}' && op 1 read nil ok '#{1}')
judged "Maelstrom's broadcast" 1 '1 acknowledged write was lost' < <(op 0 broadcast 1 && op 1 read nil ok '["1"]')
judged "a strong read is final" 0 'no acknowledged write lost' < <(adds && op 1 strong-read nil ok '#{1 2}')
judged "a duplicate" 1 '"2" more than once' < <(adds && op 1 read nil ok '[1 2 2]')
judged "final reads of two replicas" 1 'have diverged' < <(adds && op 1 read 'nil, :node "a", :final? true' ok '[1 2]' &&
	op 1 read 'nil, :node "b", :final? true' ok '[1]')
judged "each set has its verdict" 1 'set a: holds.*set b: 1 acknowledged write was lost' < <(op 0 add '[:a 1]' &&
	op 0 add '[:b 1]' && op 1 read '[:a nil]' ok '[:a #{1}]' && op 1 read '[:b nil]' ok '[:b nil]')
judged "refused: a delete from a set" 2 'h:5: a set with deletes' < <(adds && op 0 delete 1)
judged "--initial is refused for a set" 2 'begin empty' --initial 0 < <(adds)

# ---- refusals ----

# refused PATTERN LINE: the line follows a right operation.
refused() { judged "refused: $1" 2 "h:3: .*$1" < <(op 0 write 1 && echo "$2"); }
refused '"\{" is not closed' '{:process 0, :type :invoke'
refused 'string is not closed' '{:process 0, :value "x}'
refused 'check the brackets' '{:process 0]'
refused 'has no value' '{:process}'
refused 'expected an entry' '42'
refused 'has no "process"' '{:type :invoke, :f :read}'
refused 'unknown type "okay"' "$(entries '0 okay read nil')"
refused 'function "lock" cannot be judged' "$(entries '0 invoke lock nil')"
refused 'both transactions and single operations' "$(entries '0 invoke txn [[:r 1 nil]]')"
refused 'has not invoked' "$(entries '0 ok read 1')"
refused 'before its previous one' "$(entries '0 invoke read nil' '0 invoke read nil' | paste -s)"
refused 'another function or key' "$(entries '0 invoke read [1 nil]' '0 ok read [2 1]' | paste -s)"
refused 'has no "value"' '{:process 0, :type :invoke, :f :write, :val 2}'
refused 'value differs' "$(op 0 write 2 ok 3 | paste -s)"
refused 'both registers and sets' "$(entries '0 invoke add 1')"
refused 'a delete has no value' "$(entries '0 invoke delete "k"')"
refused 'EXPECTED NEW' "$(entries '0 invoke cas 1')"
refused 'instead of a collection' "$(entries '0 invoke write {:a 1}')"
refused 'invalid escape' "$(entries '0 invoke write "\q"')"
refused 'not text' $'\001'
refused 'nested more than 64' "$(printf '{:a %.0s' {1..9999})"
judged "refused: a huge entry" 2 'h:1: an entry has more than' < <(echo -n '{:value [' && yes 1 | head -10000000 | tr '\n' ' ')
judged "refused: a read without a result" 2 'h:2: .*no "value"' < <(op 0 read nil ok 1 | sed s/:value/:result/)
judged "refused: two words in a log" 2 'h:1: text follows the value' <<<'0 :invoke :write two words'
judged "refused: a type in upper case in a log" 2 'h:2: ' <<<$'0 :invoke :read nil\n0 :OK :read 1'
judged "refused: a counter" 2 'h:4: .*counters' < <(op 0 add 1 && op 0 read nil ok 1)
judged "refused: a vector without its end" 2 'h:8: "\]" is missing' < <(echo '[' && stale)
judged "refused: two histories" 2 'h:7: text follows' < <(echo "[$(stale)]" && stale)
judged "refused: a compressed file" 2 zcat < <(stale | gzip)
judged "refused: an empty file" 2 'no operations' </dev/null
has "refused: a directory" "$(gn judge . 2>&1)" 'is a directory'
stale | gn judge - >/dev/full 2>said
same "a failure to write is no violation" $? 2

# Memory runs out in the reader or in a checker. A sanitizer cannot start under such a limit.
if (ulimit -v 200000 && ASAN_OPTIONS="" UBSAN_OPTIONS="" "$GN" --version) &>/dev/null; then
	seq 50000 | sed -E 's/.*/0 :invoke :write &\n0 :ok :write &\n1 :invoke :read nil\n1 :ok :read &/' >big
	statuses=$(for kilobytes in {8000..16000..50} {18000..200000..2000}; do
		(ulimit -v "$kilobytes" && "$GN" --version) &>/dev/null || continue
		(ulimit -v "$kilobytes" && "$GN" judge big) &>/dev/null && echo 0 && break
		echo $?
	done | uniq | xargs)
	same "a lack of memory is no violation" "$statuses" "2 0"
fi
finish
