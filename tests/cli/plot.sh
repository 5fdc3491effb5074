#!/bin/bash
# SPDX-License-Identifier: MIT
# gossipnet plot: all output formats, the data that gnuplot receives, the escaping of names, and errors, which
# must leave no file behind.
. "$(dirname "$0")/../lib.sh"
sample=$tools/sample_run
gnuplot=$(command -v gnuplot) || skip "needs the package gnuplot-nox"

# run NODES EVENTS [ARG...]: create a sample result and print its directory.
run() {
	local directory=$work/run-$*
	mkdir -p "$directory"
	[ -e "$directory/run.db" ] || "$sample" "$directory/run.db" "$@"
	echo "$directory"
}
begin() { head -c "$2" "$1" | tr -d '\0'; }
# fails DESCRIPTION PATTERN COMMAND...: expect a nonzero exit status, an error message and no new file.
fails() {
	local description=$1 pattern=$2 before after
	shift 2
	before=$(find "$work" | sort)
	message=$("$@" 2>&1 >/dev/null)
	check "$description: exit status" [ $? != 0 ]
	has "$description: message" "$message" "$pattern"
	after=$(find "$work" | sort)
	same "$description: nothing left" "$after" "$before"
}

# Plot several numbers of nodes and events in every format.
for case in "50 1" "50 8" "50 9" "50 300" "2 1" "1000 1" "50 5 3" "50 9 3" "50 1 49"; do
	# shellcheck disable=SC2086
	directory=$(run $case)
	for ending in svg png pdf; do
		message=$(gn plot "$directory" -o "$work/f.$ending" 2>&1 >/dev/null)
		same "$case to $ending: exit status and silence" "$? $message" "0 "
	done
	has "$case: SVG" "$(begin "$work/f.svg" 200)" '<svg'
	same "$case: SVG ends" "$(tail -n 2 "$work/f.svg" | tr -d '\n')" '</svg>'
	has "$case: PNG" "$(begin "$work/f.png" 8)" 'PNG'
	has "$case: PDF" "$(begin "$work/f.pdf" 8)" '%PDF-1'
	same "$case: only the figures" "$(cd "$work" && echo f.*)" "f.pdf f.png f.svg"
	text=$(gn plot "$directory" -o - 2>&1)
	has "$case: on the terminal" "$text" 'time since the event was published \((ms|s)\)'
	same "$case: on the terminal, widest line" "$(awk '{ if (length > w) w = length } END { print w <= 80 }' <<<"$text")" 1
done

svg=$(gn plot "$(run 50 5)" -o "$work/f.svg" && cat "$work/f.svg")
for text in 'time since the event was published \(ms\)' '>informed nodes<' '>quickstart<' \
	'50 nodes, push-pull, fanout 1, period 200 ms, seed 1; links, one way: delay 10 ms, jitter 2 ms, loss 1 %' \
	'event 5: all after [0-9.]+ m?s'; do
	has "the plot contains '$text'" "$svg" "$text"
done

# A wrapper records gnuplot's input. The plotted curve must equal the view coverage.
mkdir "$work/bin"
printf '#!/bin/sh\ntee "%s/script" | "%s" "$@"\n' "$work" "$gnuplot" >"$work/bin/gnuplot"
chmod +x "$work/bin/gnuplot"
drawn() { # NUMBER: print a curve's points, except the last one, which only extends it to the right
	sed -n "/^\$curve$1 /,/^end_of_curve/p" "$work/script" | sed '1d;$d' | sed '$d'
}
PATH=$work/bin:$PATH gn plot "$(run 50 5 3)" -o "$work/f.svg" >/dev/null
for event in 1 5; do
	same "event $event as drawn" "$(drawn $((event - 1)))" \
		"$(sql "$(run 50 5 3)/run.db" "SELECT printf('%.7g %d', t_ns / 1e6, informed) FROM coverage WHERE event = $event ORDER BY informed")"
done

# Compare the quantiles of 300 events in the middle of the plot with an SQL query.
PATH=$work/bin:$PATH gn plot "$(run 50 300)" -o "$work/f.svg" >/dev/null
# shellcheck disable=SC2016
row=$(sed -n '/^\$band /,/^end_of_band/p' "$work/script" | sed -n 202p)
read -r x low middle high <<<"$row"
same "quantiles at $x ms as drawn" "$low $middle $high" "$(sql "$(run 50 300)/run.db" "
	WITH known AS (SELECT e.id, (SELECT count(*) FROM arrival AS a WHERE a.event = e.id AND (a.t_ns - e.t_ns) / 1e6 <= $x) AS n
		FROM event AS e ORDER BY n)
	SELECT group_concat(n, ' ') FROM (SELECT n, row_number() OVER (ORDER BY n) AS k FROM known) WHERE k IN (15, 150, 285)")"

# Only observed times are plotted. Of 20 events published one second apart, the last ones are observed for
# only a few seconds, so their curves end early. The median ends when fewer than half of the events remain.
cat >"$work/short.yaml" <<'Y'
nodes: [{name: n, count: 1000}]
duration: 22s
gossip: {protocol: push, clock: rounds, period: 1s}
events: [{at: 0s, repeat: 20, every: 1s}]
Y
# shellcheck disable=SC2016
band() { sed -n '/^\$band /,/^end_of_band/p' "$work/script" | sed '1d;$d'; }
gn sim "$work/short.yaml" -q -o "$work/short"
gn sim "$work/short.yaml" -q -o "$work/long" --set duration=60s
PATH=$work/bin:$PATH gn plot "$work/short" -o "$work/f.svg" >/dev/null
band >"$work/short.band"
same "the median ends where half of the events were observed" "$(tail -n 1 "$work/short.band" | cut -d' ' -f1)" 13
has "the legend says so" "$(cat "$work/f.svg")" 'median of 20 events: 949 of 1000 in 13\.00 s'
known='SELECT count(*), sum(n > 900) FROM (SELECT (SELECT max(informed) FROM coverage AS c WHERE c.event = e.id AND c.t_ns <= 13000000000) AS n
	FROM event AS e WHERE e.t_ns + 13000000000 <= (SELECT value FROM meta WHERE key = "ended_ns"))'
same "the events of that last row, by SQL" "$(sql "$work/short/run.db" "$known")" "10|10"
within "the lower quantile uses only those events" "$(tail -n 1 "$work/short.band" | cut -d' ' -f2)" 900 1000
PATH=$work/bin:$PATH gn plot "$work/long" -o "$work/f.svg" >/dev/null
same "observed for longer, the median goes on" "$(band | tail -n 1 | cut -d' ' -f3) $(band | wc -l)" "1000 401"
for ((event = 0; event < 15; event++)); do echo "DELETE FROM event WHERE id = $((event + 1));"; done | sqlite3 "$work/short/run.db"
PATH=$work/bin:$PATH gn plot "$work/short" -o "$work/f.svg" >/dev/null
same "a curve ends with its observation" \
	"$(for i in 0 4; do sed -n "/^\$curve$i /,/^end_of_curve/p" "$work/script" | tail -n 2 | head -n 1 | cut -d' ' -f1; done | tr '\n' ' ')" "7 3 "
has "its legend says when" "$(cat "$work/f.svg")" 'event 20: [0-9]+ of 1000 in 3\.000 s'

# The opaque legend of an SVG must not cover a curve. Depending on the curves, it is inside or below the axes.
cat >"$work/key.yaml" <<'Y'
nodes: [{name: n, count: 60}]
duration: 60s
gossip: {protocol: push-pull, clock: rounds, period: 1s}
events: [{at: 0s}, {at: 500ms}, {at: 3s, repeat: 2, every: 2s}]
Y
cat >"$work/hidden.py" <<'Y'
import re, sys
svg = open(sys.argv[1]).read()
box = re.findall(r"<polygon fill = '#FFFFFF' points = '([^']*)'", svg)
corners = [tuple(map(float, c.split(','))) for c in box[-1].split()] if box else []
hidden = 0
for path in re.findall(r"<path stroke='rgb\([^']*' *d='(M[^']*)'", svg):
    points = [tuple(map(float, p)) for p in re.findall(r'[ML]([-0-9.]+),([-0-9.]+)', path)]
    for (x, y), (u, v) in zip(points, points[1:]) if len(points) > 3 and corners else ():
        hidden += (max(x, u) > min(c[0] for c in corners) and min(x, u) < max(c[0] for c in corners) and
                   max(y, v) > min(c[1] for c in corners) and min(y, v) < max(c[1] for c in corners))
print(hidden, 'box' if corners else 'no box')
Y
gn sim "$work/key.yaml" -q -o "$work/key"
gn plot "$work/key" -o "$work/f.svg" >/dev/null
same "the legend covers no curve" "$(python3 "$work/hidden.py" "$work/f.svg" | cut -d' ' -f1)" 0
gn plot "$(run 50 1)" -o "$work/f.svg" >/dev/null
same "the legend of one event is within the axes, and hides nothing" "$(python3 "$work/hidden.py" "$work/f.svg")" "0 box"

# Faults that occur while an event spreads are marked by name. With several events, the marks are on the
# curves.
cat >"$work/faults.yaml" <<'Y'
duration: 10s
nodes: [{name: n, count: 20}]
network: {delay: 20ms}
gossip: {period: 1s}
events: [{at: 1s, from: n1}]
schedule: [{at: 500ms, pause: n5, for: 100ms}, {at: 2s, kill: [n7, n8]}, {at: 2500ms, pause: n9, for: 1s}]
Y
gn sim "$work/faults.yaml" -q -o "$work/faults"
svg=$(gn plot "$work/faults" -o "$work/f.svg" >/dev/null && cat "$work/f.svg")
for text in 'kill n7 and 1 more' 'pause n9' 'resume n9'; do
	has "the plot names the fault '$text'" "$svg" ">$text<"
done
gn sim "$work/faults.yaml" --set 'schedule=[{at: 8s, kill: [n7, n8]}]' -q -o "$work/died"
gn plot "$work/died" -q -o "$work/f.svg"
has "all nodes were informed, and two died later" "$(cat "$work/f.svg")" '>event 1: all after [0-9.]+ s, 18 at the end<'
same "faults before the event" "$(grep -c 'pause n5' <<<"$svg")" 0
gn sim "$work/faults.yaml" --set events.1.at=2200ms -q -o "$work/faults2"
has "two events: faults are on the curves" "$(gn plot "$work/faults2" -o "$work/f.svg" >/dev/null && cat "$work/f.svg")" '>pause n9<'
gn sim "$work/faults.yaml" --set events.1.at=2200ms --set schedule.3='{at: 3s, churn: n, every: 100ms, until: 9s}' -q -o "$work/faults3"
has "many faults have no names" "$(gn plot "$work/faults3" -o "$work/f.svg" >/dev/null && cat "$work/f.svg")" '>start or end of a fault<'

# The failure detection plot matches the table detection.
cat >"$work/members.yaml" <<'Y'
duration: 40s
nodes: [{name: n, count: 12}]
network: {delay: 5ms}
gossip: {protocol: swim}
schedule: [{at: 5s, kill: n7, for: 20s}]
Y
gn sim "$work/members.yaml" -q -o "$work/members"
text=$(PATH=$work/bin:$PATH gn plot --members "$work/members")
same "the path of the plot is printed" "$text" "figure: $work/members/members.png"
# shellcheck disable=SC2016
gone=$(sed -n '/^\$gone0 /,/^end/p' "$work/script" | sed '1d;$d')
same "the plotted detection times of the first, half and all members" \
	"$(for share in 0.1 50 99.9; do awk -v s=$share '$2 >= s { print $1; exit }' <<<"$gone"; done | xargs)" \
	"$(sql "$work/members/run.db" "SELECT printf('%.7g %.7g %.7g', first_ns / 1e9, t50_ns / 1e9, t100_ns / 1e9) FROM detection")"
has "the outage is named" "$(cat "$work/script")" "'n7 killed at 5.000 s: all after [0-9.]+ s'"
gn sim "$work/members.yaml" -q -o "$work/parted" --set gossip.suspicion_mult=7 --set 'schedule=[{at: 5s, partition: [[n1]], for: 6s}, {at: 20s, kill: n2, for: 2s}]'
gn plot --members "$work/parted" -q -o "$work/f.svg"
has "an incomplete detection shows the number of beliefs" "$(cat "$work/f.svg")" '>partition at 5\.000 s: [0-9]+ of 22 beliefs<'
has "the subtitle shows explicit parameters" "$(cat "$work/f.svg")" '>12 simulated nodes, swim, period 1 s, suspicion_mult 7, seed 1'
has "an undetected outage" "$(cat "$work/f.svg")" '>n2 killed at 20\.00 s: 0 of 11 others<'
sed -i 's/kill: n7, for: 20s/churn: n, every: 1s, down_for: 9s, until: 30s/' "$work/members.yaml"
gn sim "$work/members.yaml" -q -o "$work/churn"
for ending in svg png pdf; do
	check "many outages to $ending" gn plot --members "$work/churn" -q -o "$work/f.$ending"
done
has "many outages are a median and a band" "$(cat "$work/f.svg")" ">kill: median of $(sql "$work/churn/run.db" 'SELECT count(*) FROM detection')<"
fails "no beliefs" 'push-pull keeps no membership table; use swim' gn plot --members "$work/faults" -o "$work/no.svg"
gn sim "$work/members.yaml" -q --set log=coverage -o "$work/unlogged"
fails "beliefs were not logged" '"log: coverage"; remove that key' gn plot --members "$work/unlogged" -o "$work/no.svg"

# Of six nodes in one group, three use 10 % of a CPU. The others use 30 %, on a machine with half as many
# samples.
directory=$(run 6 1)
sqlite3 "$directory/run.db" "UPDATE node SET grp = 'g'; INSERT INTO machine(id) VALUES (1), (2);
	REPLACE INTO meta VALUES ('resource_interval_ns', 1000000000), ('resource_interval_max_ns', 2000000000);
	INSERT INTO resource SELECT id, value * 1e9 + id, value * iif(id > 3, 3e8, 1e8), 1e6, 0, 0
	FROM node, generate_series(0, 6) WHERE id <= 3 OR id <= 6 AND value % 2 = 0"
PATH=$work/bin:$PATH gn plot --timeline "$directory" -o "$work/f.svg" >/dev/null
same "the mean of a group matches the samples of its machines by time" \
	"$(awk '/^end/ { on = 0 } on { print $3 + 0 } /^.used <</ { on = 1 }' "$work/script" | xargs)" "20 20 20"

# Names with gnuplot or shell syntax are plotted literally and never executed.
label="it's \`touch $work/owned\` \"\\_^{}"
directory=$(run 50 2 0 "$label")
sqlite3 "$directory/run.db" "UPDATE meta SET value = 'a''b\"; system \"touch $work/owned\"' || char(10) || 'set output' WHERE key = 'name'"
message=$(gn plot "$directory" -o "$work/f.svg" 2>&1 >/dev/null)
same "odd names: exit status and silence" "$? $message" "0 "
check "odd names: not executed" [ ! -e "$work/owned" ]
has "odd names: drawn as they are" "$(cat "$work/f.svg")" "it's \`touch"
has "odd names: one line" "$(cat "$work/f.svg")" "a'b&quot;; system|a'b\"; system"

# The texts of a plot are read back with an XML parser.
drawn() { python3 -c 'import sys, xml.etree.ElementTree as x; print(*x.parse(sys.argv[1]).getroot().itertext())' "$1"; }
cat >"$work/quotes.yaml" <<'Y'
nodes: [{name: n, count: 5}]
events: [{at: 1s, label: "'tis the news"}, {at: 2s, label: "&#x ]]> 5%s''"}]
Y
gn sim "$work/quotes.yaml" -q --no-report -o "$work/'quoted'"
gn plot "$work/'quoted'" -q -o "$work/quotes.svg"
has "a label that begins with an apostrophe" "$(drawn "$work/quotes.svg")" "'tis the news: all after"
has "a label with XML syntax" "$(drawn "$work/quotes.svg")" "&#x ]]> 5%s'': all after"
(cd "$work" && gn compare "'quoted'" "'quoted'" -q -o quotes.svg)
has "a directory name with apostrophes" "$(drawn "$work/quotes.svg")" "'quoted': median"
cat >"$work/percent.yaml" <<'Y'
topology: quotes.yaml
seeds: 2
vary: {events.0.label: [a'', 5%, a%s]}
Y
gn study "$work/percent.yaml" -q -o "$work/percent" >/dev/null
for text in "a''" 5% a%s; do
	has "a study's value on the axis: $text" "$(drawn "$(echo "$work"/percent/figures/*.svg)")" " $text *\$"
done

ln -s file.svg "$work/link.svg"
gn plot "$directory" -o "$work/link.svg" >/dev/null
same "a symbolic link is kept, and its target has the plot" "$(test -L "$work/link.svg" && tail -n 2 "$work/file.svg" | tr -d '\n')" '</svg>'

# Errors. An existing plot file is kept.
fails "nothing was published" 'nothing to plot: no event was published' gn plot "$(run 50 0)" -o "$work/no.svg"
fails "nothing arrived" 'nothing to plot: no event arrived' gn plot "$(run 50 2 50)" -o "$work/no.png"
fails "unknown ending" 'ending in \.svg, \.png or \.pdf' gn plot "$(run 50 1)" -o "$work/no.jpg"
fails "no ending" 'ending in \.svg, \.png or \.pdf' gn plot "$(run 50 1)" -o "$work/no"
fails "not a directory" 'Not a directory' gn plot "$(run 50 1)" -o "$(run 50 1)/run.db/no.svg"
mkdir "$work/directory.svg"
fails "a directory of that name" 'cannot write the plot' gn plot "$(run 50 1)" -o "$work/directory.svg"
mkdir "$work/empty"
fails "no gnuplot" 'install the package gnuplot-nox' env PATH="$work/empty" "$GN" plot "$(run 50 1)" -o "$work/no.svg"
printf '#!/bin/sh\necho "line 3: out of ink" >&2\nexit 1\n' >"$work/empty/gnuplot"
chmod +x "$work/empty/gnuplot"
echo old >"$work/old.svg"
fails "gnuplot fails" 'gnuplot failed: line 3: out of ink' env PATH="$work/empty:$PATH" "$GN" plot "$(run 50 1)" -o "$work/old.svg"
same "an existing plot is kept" "$(cat "$work/old.svg")" old
finish
