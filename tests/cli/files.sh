#!/bin/bash
# SPDX-License-Identifier: MIT
# Input files as editors and other programs save them: each variant gives the same result or a clear error.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1

# says PATTERN TEXT: a topology with this text is rejected with this message.
says() {
	printf '%b' "$2" >wrong.yaml
	has "$1" "$(gn validate wrong.yaml 2>&1)" "^wrong.yaml:[0-9]+:[0-9]+: $1"
}

# ---- overlay files ----

cat >flood.yaml <<'Y'
nodes: [{name: n, count: 4}]
network: {delay: 10ms}
until: informed
gossip: {protocol: flood, overlay: file, file: pairs}
Y
# sent DESCRIPTION PAIRS: a flood over the ring of four nodes sends as many datagrams as it has pairs.
sent() {
	rm -rf flood
	printf '%b' "$2" >pairs
	gn sim flood.yaml -q -o flood
	same "$1" "$(sql flood/run.db "SELECT sum(value) FROM node_stat WHERE key = 'datagrams_sent'")" 4
}
ring='n1 n2\nn2 n3\nn3 n4\nn4 n1\n'
sent "a ring" "$ring"
sent "each pair from both ends" "${ring}n2 n1\nn3 n2\nn4 n3\nn1 n4\n"
sent "a byte order mark, and line ends of Windows" "\xef\xbb\xbf${ring//\\n/\\r\\n}"
sent "as networkx writes it" "# made by hand\nn1 n2 {}\nn2 n3 {}\nn3 n4 {}\nn4 n1 {}\n"
sent "as a spreadsheet does" 'n1;n2\n"n2";"n3"\nn3,n4\nn4\tn1\n'
sent "with a header" "Source,Target\n${ring// /,}"
sent "line ends of old Macs" "${ring//\\n/\\r}"
printf '%b' "$ring" | iconv -t UTF-16 >utf16
rm -rf flood && mv utf16 pairs && gn sim flood.yaml -q -o flood
same "in UTF-16" "$(sql flood/run.db "SELECT sum(value) FROM node_stat WHERE key = 'datagrams_sent'")" 4
printf 'n1 n2\nn1 n2\nn2 n1\nn2 n3\nn3 n4\n' >pairs
has "a pair listed twice in the same order counts twice" "$(gn plan flood.yaml)" '^member 0 n1 partners n2 n2$'

# ---- several files ----

printf 'nodes: [{name: c, count: 3}]\nevents: [{at: 1s}]\ngossip: {period: 100ms}\n' >common.yaml
printf 'include: common.yaml\nnodes: [{name: a, count: 2}]\ngossip: {period: 300ms}\n' >a.yaml
printf 'include: common.yaml\nnodes: [{name: b, count: 2}]\n' >b.yaml
printf 'include: [a.yaml, b.yaml]\n' >all.yaml
plan=$(gn plan all.yaml)
same "a file that two others include counts once" "$(grep -c '^event [0-9]' <<<"$plan")" 1
has "its nodes, too" "$plan" '^nodes 7:'
has "the second include does not undo an override" "$plan" 'period 300ms'

# ---- YAML as other programs write it ----

cat >words.yaml <<'Y'
nodes: [{name: "off"}, {name: n, count: 3}]
gossip:
  true: n
events:
  - at: 1s
    label: >
      two lines
      that are one
Y
gn sim words.yaml -q -o words
same "the key true means on, and a folded scalar is a string" \
	"$(sql words/run.db "SELECT value, (SELECT label FROM event) FROM meta WHERE key = 'members'")" \
	"3|two lines that are one"
has "the key on is quoted for YAML 1.1 parsers" "$(cat words/topology.yaml)" '"on": n'
has "the name off is quoted, too" "$(cat words/topology.yaml)" 'name: "off"'

# ---- encodings and line endings ----

mkdir netem
printf '# f\xc3\xbcr alle\ndelay: 15ms\nup: {rate: 1mbit}\n' >netem/radio.yaml
printf -- '-32768 0\n0 32767\n' >half.dist
cat >saved.yaml <<'Y'
# für alle
nodes: [{name: a}, {name: b}]
links:
  - between: [a, b]
    profile: radio
    jitter: 1ms
    distribution: ./half.dist
events:
  - {at: 1s, label: "ein Gerücht"}
Y
gn plan saved.yaml >wanted 2>&1
has "a topology with its files" "$(cat wanted)" 'delay 15ms jitter 1ms distribution ./half.dist.* rate 1mbit'
# saved DESCRIPTION COMMAND...: the plan stays the same if all files pass through this filter.
saved() {
	rm -rf other && mkdir -p other/netem
	for file in saved.yaml netem/radio.yaml half.dist; do "${@:2}" <$file >other/$file; done
	same "$1" "$(cd other && gn plan saved.yaml 2>&1)" "$(cat wanted)"
}
for encoding in UTF-16 UTF-16LE UTF-16BE UTF-32; do
	saved "$encoding" iconv -f UTF-8 -t $encoding
done
saved "a byte order mark" sed $'1s/^/\xef\xbb\xbf/'
saved "line ends of Windows" sed 's/$/\r/'
saved "line ends of old Macs" tr '\n' '\r'
saved "non-breaking spaces" sed $'s/^  /\xc2\xa0 /; s/: /:\xc2\xa0/'
iconv -f UTF-8 -t CP1252 saved.yaml >windows.yaml
same "Windows-1252" "$(gn validate windows.yaml 2>&1)" \
	'windows.yaml:1:4: byte 0xfc is not valid UTF-8 text; save the file as UTF-8'

# ---- error messages ----

ok='nodes: [{name: a}]\n'
says 'invalid YAML: this line is indented with a tab' "nodes:\n\t- {name: a}\n"
says 'invalid YAML: the indentation does not match the rest of the map that starts on line 1' 'gossip:\n  period: 1s\n fanout: 2\n'
says 'invalid YAML: the indentation does not match the rest of the list that starts on line 2' 'nodes:\n  - {name: a}\n   - {name: b}\n'
says 'invalid YAML: this line is indented too far' 'nodes:\n  - name: a\n     kind: host\n'
says 'invalid YAML: expected a comma or the closing \] of the list that starts on line 1' 'nodes: [{name: a}\nlinks: []\n'
says 'invalid YAML: expected a comma or the closing \} of the map that starts on line 1' 'nodes: [{name: a count: 3}]\n'
says 'invalid YAML: unmatched \]' 'nodes: [{name: a}]]\n'
says 'invalid YAML: a string that starts with @ must be quoted' "name: @a\n$ok"
says 'invalid YAML: a string that contains a colon must be quoted' "name: a: b\n$ok"
says 'invalid YAML: missing closing quote for the string that starts on line 1' "name: \"a\n$ok"
says 'invalid YAML: ``` is a Markdown code fence; delete this line' '\x60\x60\x60yaml\nnodes: [{name: a}]\n'
says 'expected a colon and a space after the key count' 'nodes: [{name: a, count:3}]\n'
says 'loss: "0.01" has no unit; write 1% or 0.01%' "${ok}network: {loss: 0.01}\n"
{ echo 'nodes: [{name: a, count: 40}, {name: lan, kind: switch}]'; echo 'links:'
	for i in $(seq 40); do echo "  - {between: [a$i, lam]}"; done; } >wrong.yaml
same "repeated errors are reported once, with a count" "$(gn validate wrong.yaml 2>&1)" \
	'wrong.yaml:3:20: unknown node or group "lam" (did you mean "lan"?) (and 39 more like this)'

# ---- results ----

# gnuplot fills the plot with black shapes if no installed font has a character of a label.
if command -v gnuplot >/dev/null; then
	cat >fonts.conf <<-Y
		<?xml version="1.0"?><!DOCTYPE fontconfig SYSTEM "fonts.dtd">
		<fontconfig><dir>/usr/share/fonts/truetype/dejavu</dir><cachedir>$work/cache</cachedir></fontconfig>
	Y
	for label in 北京 '??'; do
		printf 'name: l\nduration: 3s\nnodes: [{name: n, count: 20}]\nevents: [{at: 1s, label: "%s"}]\n' "$label" >label.yaml
		gn sim label.yaml -q -o "$label"
		FONTCONFIG_FILE=$work/fonts.conf gn plot "$label" -o "$label.png" >/dev/null 2>"$label.said"
	done
	check "characters without a font become question marks" cmp 北京.png '??.png'
	same "a warning names the missing character" "$(cat 北京.said)" \
		'gossipnet: warning: no installed font has the character 北; install such a font or plot to an SVG file'
fi

gn sim flood.yaml -q
has "a misspelled run name" "$(gn plot floot 2>&1)" '\(did you mean flood\?\)$'
has "a misspelled result directory" "$(gn plot results/floot 2>&1)" '\(did you mean results/flood\?\)$'
gn plan lan-1000 2>err | head -n 1 >/dev/null
same "a closed pipe causes no error message" "$(cat err)" ""
printf 'duration: 3s\nnodes: [{name: n, count: 5}]\nschedule: [{at: 0s, kill: [n3, n5]}]\n' >dead.yaml
has "the summary names the uninformed nodes" "$(gn sim dead.yaml)" '^not informed: n3, n5$'
finish
