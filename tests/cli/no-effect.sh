#!/bin/bash
# SPDX-License-Identifier: MIT
# A simulation records its actions without effect, and the summary and the report list them.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

cat >t.yaml <<'Y'
duration: 60s
until: informed
nodes: [{name: n, count: 4}, {name: idle}, {name: r, kind: router}]
links: [{between: [n, r], delay: 1ms}, {between: [idle, r]}]
gossip: {protocol: push-pull, period: 10ms, on: n}
events: [{at: 1ms, from: n1}, {at: 20s, from: n1}]
schedule:
  - {at: 1s, kill: n2, for: 1s}
  - {at: 1100ms, kill: n2, for: 100ms}
  - {at: 1200ms, pause: [n2, n3], for: 100ms}
  - {at: 3s, restart: n3}
  - {at: 3s, resume: n3}
  - {at: 4s, heal: true}
  - {at: 5s, up: [n1, r]}
  - {at: 5s, down: [n1, r]}
  - {at: 5100ms, down: [n1, r], for: 100ms}
  - {at: 5500ms, up: [n1, r]}
  - {at: 6s, set: [n1, r], delay: 1ms}
  - {at: 6s, set: [n, r], delay: 2ms, for: 1s}
  - {at: 8s, cut: [n1, n2], for: 1s}
  - {at: 9s, cut: [n1, idle], for: 1s}
  - {at: 11s, partition: [[n1]]}
  - {at: 12s, heal: true}
  - {at: 13s, partition: [[r]], for: 1s}
  - {at: 15s, pause: n4, for: 1ms, every: 4s}
  - {at: 16s, cpu: 10%, node: n1}
  - {at: 17s, cut: [n3, idle]}
  - {at: 40s, kill: n4, for: 1s}
Y
summary=$(gn sim -o run t.yaml 2>/dev/null)
same "the rows" "$(sql run/run.db "SELECT entry, t_ns / 1000000, what, target, reason, missed FROM no_effect ORDER BY entry")" \
	"4|3000|restart|n3|it runs|1
5|3000|resume|n3|it does not sleep|0
6|4000|heal||no partition or cut is active|0
7|5000|up|n1 - r|the link is not down|0
11|6000|set|n1 - r|these values already apply|0
14|9000|cut|[n1, idle]|it dropped no packet|0
17|13000|partition|[[r]]|it separates no hosts|1
18|23000|pause|n4|the run ended before it was due|0
19|16000|cpu|n1|the simulator does not model it|1
20|17000|cut|[n3, idle]|it dropped no packet|0
21|40000|kill|n4|the run ended before it was due|1"
same "the summary has a line for each" "$(grep -c '^warning: .* had no effect: ' <<<"$summary")" 11
same "faults that did not happen come first" "$(grep 'had no effect' <<<"$summary" | sed -n '1p; 3,4p')" \
	"warning: restart n3 at 3 s had no effect: it runs; correct that entry, or raise the duration
warning: kill n4 at 40 s had no effect: the run ended before it was due; correct that entry, or raise the duration
warning: resume n3 at 3 s had no effect: it does not sleep"
gn report run >/dev/null
same "so has the report" "$(page_data run/report.html 'json.dumps(d).count("had no effect: ")')" 11

repeated=$(gn sim -o repeated --no-report t.yaml --set 'schedule=[{at: 1s, set: [n1, r], delay: 1ms, for: 1ms, every: 1s, repeat: 3}]')
has "repetitions share a line" "$repeated" '^warning: set n1 - r at 1 s had no effect: these values already apply \(and 2 more like it\)$'

# The cuts drop nothing, because the idle host sends nothing.
gn sim -q -o overlap --no-report t.yaml --set 'schedule=[{at: 1s, down: [idle, r], for: 3s}, {at: 2s, cut: [n1, idle], for: 1s},
	{at: 5s, partition: [[n1]], for: 3s}, {at: 6s, cut: [n1, idle], for: 1ns},
	{at: 9s, set: [n1, r], loss: 5%, for: 2s}, {at: 10s, set: [n1, r], loss: 5%, for: 2s}]'
same "faults whose condition is in force have no row" "$(sql overlap/run.db "SELECT count(*) FROM no_effect")" 0
finish
