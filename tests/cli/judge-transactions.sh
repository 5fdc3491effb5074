#!/bin/bash
# SPDX-License-Identifier: MIT
# `gossipnet judge` with transactions: their forms, the words of each witness, the promised level, and wrong
# files. tests/sim/isolation.c tests the verdicts.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

entry() { echo "{:process $1, :type :$2, :f :txn, :value [$3]}"; }
# txn PROCESS STEPS [TYPE]: a transaction that nothing overlaps.
txn() { entry "$1" invoke "$(sed -E 's/(:r \w+) (\[[^]]*\]|\w+)/\1 nil/g' <<<"$2")" && entry "$1" "${3:-ok}" "$2"; }
# judged DESCRIPTION STATUS TEXT [OPTIONS] <HISTORY
judged() {
	local output
	cat >h
	output=$(gn judge h "${@:4}" 2>&1)
	output="$? $(tr -s '\n ' ' ' <<<"$output")"
	[[ $output == "$2 "*"$3"* ]] && output=$3
	same "$1" "$output" "$3"
}

# ---- levels ----

skew() {
	entry 0 invoke '[:r 1 nil] [:append 2 1]' && entry 1 invoke '[:r 2 nil] [:append 1 1]'
	entry 0 ok '[:r 1 []] [:append 2 1]' && entry 1 ok '[:r 2 nil] [:append 1 1]'
	txn 0 '[:r 1 [1]] [:r 2 [1]]'
}
same "the whole output" "$(skew | gn judge -; echo "status $?")" "transactions on 2 lists: 3 committed, 0 aborted, 0 unknown
not strict-serializable: 1 write skew (G2-item)
  T1 read key 1 as [] before T2 appended 1.
  T2 read key 2 as [] before T1 appended 1.
  T1 is by process 0, from line 1 to line 3.
  T2 is by process 1, from line 2 to line 4.
ruled out: repeatable-read, and all stronger levels
holds: strong-snapshot-isolation, and all weaker levels
status 1"
judged "a weaker promise" 0 'allowed by snapshot-isolation: 1 write skew' --isolation snapshot-isolation < <(skew)
judged "an unknown level" 2 'expected read-committed, snapshot-isolation, ' --isolation strong < <(skew)
judged "JSON" 1 'write skew' < <(skew | sed -E 's/:(process|type|f|value) /"\1"=/g; s/:(\w+)/"\1"/g; s/nil/null/g; s/=/:/g')
judged "a log" 1 'write skew' < <(skew | sed -E 's/.:process|,|:type|:f|:value|}//g; s/^/INFO -/')
judged "any function" 1 'write skew' < <(skew | sed 's/:txn/:transfer/')
stale() { txn 0 '[:append 1 1]' && txn "$1" '[:r 1 []]' && txn 2 '[:r 1 [1]]'; }
judged "a stale read" 1 '(G-single-realtime) T1 committed before T2 began. T2 read key 1 as [] before T1 appended 1.' < <(stale 1)
judged "is serializable" 0 'holds: strong-session-serializable' --isolation strong-session-serializable < <(stale 1)
judged "but not in one session" 1 'T1 committed before T2 began in the same session.' \
	--isolation strong-session-snapshot-isolation < <(stale 0)
judged "without a process, there is no session" 0 'G-single-realtime' --isolation strong-session-serializable \
	< <(stale 0 | sed -E 's/:process .,|:f :txn//g')

# ---- witnesses ----

judged "aborted" 1 '(G1a) T1 read key 1 as [1], but T2, which appended 1, was aborted.' \
	< <(txn 0 '[:append 1 1]' fail && txn 1 '[:r 1 [1]]')
judged "intermediate" 1 '(G1b) T1 read key 1 as 1, but T2 wrote 1 and then 2 before its commit.' \
	< <(txn 0 '[:w 1 1] [:w 1 2]' && txn 1 '[:r 1 1]')
judged "an own write" 1 'inconsistency T1 appended 1 to key 1, but then read key 1 as [].' < <(txn 0 '[:append 1 1] [:r 1 []]')
judged "a later write" 1 'T1 read key 1 as [1], but appended 1 only afterward.' < <(txn 0 '[:r 1 [1]] [:append 1 1]')
both() { txn 0 '[:append 1 1] [:append 2 1]' && txn 1 '[:append 1 2] [:append 2 2]'; }
judged "two orders" 1 'T1 read key 1 as [2], but T2 read key 1 as [1 2], and neither list is the beginning of the other.' \
	< <(both && txn 0 '[:r 1 [1 2]]' && txn 0 '[:r 1 [2]]')
judged "half a transaction" 1 'T1 read key 1 as [2], but T2 appended 1 before 2.' \
	< <(txn 0 '[:append 1 1] [:append 1 2]' && txn 1 '[:r 1 [2]]')
judged "a write cycle" 1 '(G0) T1 appended 1 to key 1 before T2 appended 2. T2 appended 2 to key 2 before T1 appended 1.' \
	< <(both && txn 2 '[:r 1 [1 2]] [:r 2 [2 1]]')
judged "a lost commit" 1 'T2 read key 1 as [2] before T1 appended 1, which no read shows.' < <(both && txn 2 '[:r 1 [2]]')
judged "circular flow" 1 '(G1c) T1 wrote 1 to key 1, and T2 then read key 1 as 1.' \
	< <(txn 0 '[:w 1 1] [:r 2 1]' && txn 1 '[:w 2 1] [:r 1 1]')
judged "a lost update" 1 'lost update T1 read key 1 as nil, and wrote 1. T2 read the same, and wrote 2.' \
	< <(txn 0 '[:r 1 nil] [:w 1 1]' && txn 1 '[:r 1 nil] [:w 1 2]')
judged "a non-repeatable read" 0 'T1 read key 1 as [1], and then read key 1 as [1 2], without having changed it.' \
	--isolation read-committed < <(both && txn 2 '[:r 1 [1]] [:r 1 [1 2]]')
judged "a stale register" 1 'T2 read key 1 as 1 before T1 wrote 2, going by real time.' \
	< <(txn 0 '[:w 1 1]' && txn 1 '[:w 1 2]' && txn 2 '[:r 1 1]')
judged "a long list shows the value" 1 'as [... 2 77 3 ... 8 9 10 11 12], but no transaction appended 77.' \
	< <(txn 0 "$(printf '[:append 1 %d]' {1..12})" && txn 1 "[:r 1 [1 2 77 $(seq -s ' ' 3 12)]]")
judged "a long cycle" 1 'before T9 appended 1, which no read shows. After 4 more of these dependencies, the cycle returns to T1.' \
	< <(for i in {0..11}; do txn "$i" "[:r $(((i + 1) % 12)) []] [:append $i 1]"; done)
judged "a text cannot forge a line" 1 'appended a?holds' < <(txn 0 '[:append 1 1]' && txn 1 '[:r 1 ["a\nholds"]]')

# ---- evidence ----

judged "an unknown outcome may be missing, or appear late" 0 'holds: strict-serializable' \
	< <(txn 0 '[:append 1 1]' info && txn 1 '[:append 1 2]' info && txn 2 '[:r 1 []]' && txn 2 '[:r 1 [2]]')
judged "no commit" 3 'cannot be judged: no transaction committed' < <(txn 0 '[:append 1 1]' fail)
judged "no reads" 3 'no transaction read a value that another had written' < <(both)
judged "a repeated value" 3 'key 1 gets the value 1, which it has or had already, by process 0, from line 5' < <(both && both)
first() { txn 0 '[:r 1 0] [:w 1 1]' && txn 1 '[:r 1 1]'; }
judged "an initial value" 0 'Registers hide a part' --initial 0 < <(first)
judged "which is invented without the option" 1 'no transaction wrote 0' < <(first)

# ---- wrong files ----

refused() { judged "refused: $1" 2 "h:3: $1" < <(txn 0 '[:append 1 1]' && echo "$2"); }
refused 'the history has both lists and registers' "$(entry 0 invoke '[:w 1 2]')"
refused 'the history has both transactions and single operations' '{:process 0, :type :invoke, :f :read}'
refused 'expected a step such as' "$(entry 0 invoke '[:r 1 nil] [:rp 1]')"
refused 'the value of a transaction must be a list' '{:process 0, :type :invoke, :f :txn}'
refused 'a read after "append" must return a list' "$(txn 0 '[:r 1 1]' | paste -s)"
refused 'the steps differ from those that were invoked in line 3' "$(entry 0 invoke '[:r 1 nil]') $(entry 0 ok '[:r 2 nil]')"
refused 'process nil completes an operation that it has not invoked' '{:type :ok, :value [[:append 1 2]]}'
refused 'the steps differ' "$(entry 0 invoke '[:r 1 nil]') $(entry 0 ok '')"
judged "refused: lists begin empty" 2 '--initial: h has lists' --initial 0 < <(skew)
judged "refused: a level without transactions" 2 '--isolation: h has no transactions' --isolation serializable \
	<<<'0 :invoke :write 1'
finish
