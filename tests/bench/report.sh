#!/bin/bash
# SPDX-License-Identifier: MIT
# Measure the generation time (median of seven) and size of the HTML report, for 1000 and 10,000 nodes and 20
# events. Exit with status 1 if a report with a million requests takes more than 3 s to open.
. "$(dirname "$0")/../lib.sh"
cd "$work" || exit 1
cat >run.yaml <<'Y'
duration: 12s
log: first
nodes: [{name: n, count: 1000}, {name: lan, kind: switch}]
links: [{between: [n, lan], delay: 5ms}]
events: [{at: 1s, repeat: 20, every: 500ms}]
Y
for n in 1000 10000; do
	gn sim -q run.yaml -o "$n" --no-report --set "nodes.n.count=$n"
	for _ in 1 2 3 4 5 6 7; do
		start=${EPOCHREALTIME/./}
		gn report -q "$n"
		echo $((${EPOCHREALTIME/./} - start))
	done | sort -n | awk -v n="$n" \
		'NR == 4 { printf "%d nodes, 20 events: %.2f s, ", n, $1 / 1e6 }'
	stat -c "%s bytes" "$n/report.html"
done

# Measure a run with a million requests and 300 nodes: how long the report takes to write, as if the run had
# been killed, and how long Chromium takes from opening the file until it has drawn the timeline.
export PYTHONPATH=$top/tests
/usr/bin/python3 -m service_fixture service 300 5000 200
start=${EPOCHREALTIME/./}
gn report -q service
printf '1,000,000 requests, 300 nodes: written in %d ms, %s bytes\n' \
	$(((${EPOCHREALTIME/./} - start) / 1000)) "$(stat -c %s service/report.html)"
opened=$(/usr/bin/python3 - "$work/service/report.html" <<'Y'
import sys
from browser import Page

times = []
with Page("about:blank") as page:
    for _ in range(3):
        page.get(f"file://{sys.argv[1]}")
        page.until(lambda: page.all(".panel.client"))
        times.append(page.execute_async_script(
            "requestAnimationFrame(() => requestAnimationFrame(() => arguments[0](performance.now())))"))
print(round(sorted(times)[1]))
Y
)
within "opening it takes $opened ms (median of three)" "$opened" 0 3000
finish
