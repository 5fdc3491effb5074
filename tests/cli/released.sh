#!/bin/bash
# SPDX-License-Identifier: MIT
# Compatibility: the topologies, options, results, studies, hunts and plugins of released versions still work.
. "$(dirname "$0")/../lib.sh"
cp -r "$top/tests/data/released" "$work"

json_keys() { grep -oE '"\w+":' "$1" | sort -u; }
# works DESCRIPTION COMMAND...: a case that passes if the command succeeds. A failure shows the last line.
works() {
	local said
	if said=$("${@:2}" 2>&1); then ok "$release: $1"; else not_ok "$release: $1: ${said##*$'\n'}"; fi
}
same_rows() { cmp <(sql sim/run.db "$1") <(sql new/run.db "$1"); }
columns() {
	sql "$1/run.db" "SELECT m.name || '.' || c.name FROM sqlite_master m, pragma_table_info(m.name) c
		WHERE m.type IN ('table', 'view')" | sort
}

check_examples() {
	local file
	for file in topo/*.yaml topo/gallery/*.yaml topo/compose/*/*.yaml; do
		[[ ! -f $file || $file == *.study.yaml ]] || works "$file is accepted" gn validate "$file"
	done
}

check_options() {
	local command listed option help missing=''
	[ -f options ] || return
	while read -r command listed; do
		help=$(gn "$command" --help 2>&1) || missing+=" $command"
		for option in $listed; do
			[[ $help =~ [[:space:],]$option([[:space:],=]|$) ]] || missing+=" $command:$option"
		done
	done <options
	same "$release: commands and options that --help no longer lists" "$missing" ""
}

check_simulation() {
	works "a simulation" gn sim topology.yaml -q -o new
	works "the same arrivals" same_rows 'SELECT node, event, t_ns, via, hop, first FROM arrival ORDER BY 1, 2, 3, 4'
	[ -z "$(sql sim/run.db 'SELECT 1 FROM belief LIMIT 1' 2>/dev/null)" ] ||
		works "the same beliefs" same_rows 'SELECT observer, subject, t_ns, state FROM belief ORDER BY 1, 2, 3, 4'
	same "$release: columns that a new result lacks" "$(comm -23 <(columns sim) <(columns new) | xargs)" ""
}

check_results() {
	local result file
	for result in live sim; do
		works "a $result result is plotted" gn plot $result -o $result.png
		works "a $result result is compared" gn compare $result $result
		works "a $result result is exported" gn export $result -q -o $result-csv
		works "a $result result has a report" gn report $result -q -o $result.html
		works "the views of a $result result" sql $result/run.db 'SELECT * FROM spread; SELECT * FROM coverage'
		[ "$release" != 9edaf4b ] || same "the report of a $result result: the times of the last arrivals" \
			"$(page_data $result.html '" ".join(str(p["t_ns"]) for p in d["paths"] if p["which"] == "last")')" \
			"$(sql $result/run.db "SELECT group_concat(t100_ns, ' ') FROM spread")"
	done
	gn fidelity live >/dev/null 2>&1
	has "$release: the fidelity of a result is read" $? '^[013]$'
	# A table may have gained columns at its end.
	for file in exported/*.csv; do
		[ ! -f "$file" ] || works "${file##*/} is exported as before" cmp "$file" \
			<(cut -d, -f"1-$(head -1 "$file" | tr , '\n' | wc -l)" "live-csv/${file##*/}" | tr -d '\r')
	done
}

# The released header gives a plugin the binary interface of its release.
check_plugin() {
	local headers
	printf 'nodes: [{name: n, count: 1000}]\ngossip: {protocol: ./mongering.so, counter: 2}\n' >plugin.yaml
	for headers in plugin "$top/include"; do
		works "a plugin compiles with ${headers##*/}/" \
			cc -std=c11 -O2 -I"$headers" -shared -fPIC -o mongering.so plugin/mongering.c
		works "the plugin from ${headers##*/}/ runs" gn sim plugin.yaml -q -o "with-${headers##*/}"
	done
}

same "each release in CHANGES.md has its files here" "$(basename -a "$work"/released/*/ | sort)" \
	"$(sed -n 's/^## .*commit \(.*\))$/\1/p' "$top/CHANGES.md" | sort)"

for directory in "$work"/released/*/; do
	cd "$directory" || exit 1
	release=${PWD##*/}
	check_examples
	check_options
	check_simulation
	check_results
	check_plugin
	if [ -d hunt ]; then
		mv hunt/hunt.json released.json
		works "a stored hunt continues" gn hunt hunt.yaml --runs 50 -q -o hunt
		same "hunt.json keeps its keys" "$(comm -23 <(json_keys released.json) <(json_keys hunt/hunt.json))" ""
	fi
	works "a finished study opens" gn study released.study.yaml -q -o study
	works "the study has a report" test -s study/report.md
done
finish
