#!/bin/bash
# SPDX-License-Identifier: MIT
# report.sh [run]: the HTML report of a simulated or live run names the node that was informed last and the
# cause of the delay. It escapes all text from the user.
. "$(dirname "$0")/../lib.sh"
how=${1:-sim}

# why NAME: run NAME.yaml and print the report's explanation for the last node.
why() {
	gn "$how" -q "$1.yaml" -o "$1"
	page_data "$1/report.html" '[p["say"] for p in d["paths"] if p["which"] == "last"]'
}

cd "$work" || exit 1
cat >slow-link.yaml <<-EOF
	duration: 6s
	until: informed
	nodes: [{name: a, count: 4}, {name: b, count: 4}, {name: near, kind: switch}, {name: far, kind: switch}]
	links: [{between: [a, near], delay: 2ms}, {between: [b, far], delay: 2ms}, {between: [near, far], delay: 300ms}]
	gossip: {period: 50ms}
	events: [{at: 1s, from: a1}]
EOF
has "the link that takes the longest is named" "$(why slow-link)" 'last node to receive the event, after .*: the link near - far added a delay of 300.0 ms'

cat >paused.yaml <<-EOF
	duration: 6s
	nodes: [{name: n, count: 5}]
	links: [{between: [n1, n2]}, {between: [n2, n3]}, {between: [n3, n4]}, {between: [n4, n5]}]
	gossip: {protocol: push, period: 50ms, overlay: neighbours}
	events: [{at: 1s, from: n1}]
	schedule: [{at: 900ms, pause: n4, for: 2s}]
EOF
has "a paused node is named" "$(why paused)" 'n5 was the last node to receive the event, after .*: n4 was paused for 1\.[0-9]* s'

cat >parted.yaml <<-EOF
	duration: 6s
	nodes: [{name: n, count: 6}, {name: lan, kind: switch}]
	links: [{between: [n, lan], delay: 1ms}]
	gossip: {period: 50ms}
	events: [{at: 1s, from: n1}]
	schedule: [{at: 900ms, partition: [[n4]], for: 2s}, {at: 1s, pause: n2, for: 1s}]
EOF
has "a partition is named instead of a shorter pause" "$(why parted)" 'n4 was the last .*: a partition separated n1 and n4 for 1\.[89]'
[ "$how" = sim ] || finish

gn sim -q parted.yaml --set 'schedule=[{at: 900ms, partition: [[n4, n5]]}]' -o apart
gn sim -q parted.yaml --set 'schedule=[{at: 900ms, partition: [[n1]]}]' -o alone
has "an event that never leaves its origin" "$(page_data alone/report.html '[p["say"] for p in d["paths"]]')" \
	'The event originated at n1 and reached no other node\.'
has "uninformed nodes are named" "$(page_data apart/report.html 'd["headline"]')" 'missed the event: n4, n5\.'

cat >hostile.yaml <<-'EOF'
	# </script><script>alert(1)</script>
	name: hostile
	nodes: [{name: n, count: 3}]
	network: {delay: 1ms}
	events: [{at: 1s, label: "</script><script>alert(2)</script>"}, {at: 2s, label: "=1+1 \" ' & \u202e \\"}]
EOF
gn sim -q hostile.yaml -o hostile
same "user text cannot close the script element" "$(grep -c 'script>alert' hostile/report.html)" 0
same "user text is preserved" "$(page_data hostile/report.html 'ascii(d["event"]["rows"][1][3])')" \
	"$(python3 -c 'print(ascii("=1+1 \" '"'"' & \u202e \\"))')"

gn sim -q hostile.yaml -o without --no-report
check "--no-report: there is none" test ! -e without/report.html
same "the report can be generated later" "$(gn report without)" "report: $work/without/report.html"
gn report without -o - >page
check "also to standard output" cmp page without/report.html
has "a full disk is reported" "$(gn report without -o /dev/full 2>&1)" '/dev/full: No space left on device'
rm without/topology.yaml
gn report -q without
has "a missing topology file is reported" "$(page_data without/report.html 'd["left_out"]')" \
	'The configured link delays are unknown: .*topology.yaml'

sqlite3 without/run.db 'ALTER TABLE link ADD COLUMN "one, more" DEFAULT 1; INSERT INTO link(id, src, dst) VALUES(1, 1, 2)'
gn report -q without
sqlite3 hostile/run.db "INSERT INTO action VALUES(0, 'pause', NULL, 'by hand')"
gn report -q hostile
same "an action without a target causes no error" $? 0
has "a column name may contain a comma" "$(page_data without/report.html 'd["link"]["columns"]')" "'one, more'"

# When root reports on another user's result, symbolic links in it must not expose or overwrite root's files.
if [ "$(id -u)" = 0 ]; then
	echo "of root" >secret
	chmod 600 secret
	cp -r hostile theirs
	ln -sf "$work/secret" theirs/topology.yaml
	chown -hR 65534:65534 theirs
	chmod 755 "$work"
	same "a symbolic link does not expose root's file" "$(gn report theirs -o - | grep -c "of root")" 0
	printed=$(setpriv --bounding-set -setuid "$GN" report theirs -o - 2>&1)
	same "root that cannot switch to the owner fails instead" $? 1
	has "the error names the capability" "$(tail -c 200 <<<"$printed")" 'cannot access files as user 65534 .*CAP_SETUID'
	ln -sf "$work/secret" theirs/report.html
	chown -h 65534 theirs/report.html
	has "root does not write through a symbolic link" "$(gn report theirs 2>&1)" 'report.html: Permission denied'
	same "the target of the link is unchanged" "$(cat secret)" "of root"
fi

# Report size: 20 events on 1000 nodes fit completely, and 60 events exceed the limit.
cat >large.yaml <<-EOF
	duration: 10s
	log: first
	nodes: [{name: n, count: 1000}, {name: lan, kind: switch}]
	links: [{between: [n, lan], delay: 5ms}]
	events: [{at: 1s, repeat: 20, every: 100ms}]
EOF
gn sim -q large.yaml -o large
check "1000 nodes and 20 events: below 2 MB" test "$(stat -c %s large/report.html)" -lt 2000000
same "no arrival is omitted" "$(page_data large/report.html 'len(d["arrival"]["rows"]), d["left_out"]')" "(20000, [])"
gn sim -q large.yaml -o larger --set events.0.repeat=60
has "60 events: the slowest keep their arrivals, and the others only a curve" \
	"$(page_data larger/report.html 'len(d["arrival"]["rows"]), len({r[0] for r in d["coverage"]["rows"]}), d["left_out"]')" \
	'\(40000, 20, .*arrivals are omitted for 20 of 60 events'
finish
