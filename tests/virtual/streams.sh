#!/bin/bash
# SPDX-License-Identifier: MIT
# A log line, another command or another node leaves the random numbers and the timing of programs alone.
. "$(dirname "$0")/lib"

lines_of() { sed 's/.*\(draw\|time=\)/\1/;t;d' "$1/nodes/$2/output"; }

cat >draw.py <<'EOF'
import os, sys, time
if "LOG" in os.environ:
    import logging, uuid
    logging.warning("request %s", uuid.uuid4())
import random
print("draw", random.getrandbits(64), hash("a"), os.urandom(12).hex(), flush=True)
time.sleep(9)
EOF
cat >plain.yaml <<'EOF'
duration: 2s
nodes:
  - {name: a, count: 2, command: '[ -z "$LOG" ] || date; /usr/bin/python3 draw.py'}
  - {name: b, command: 'sleep 0.2; ping -c 9 -i 0.02 a1; sleep 9'}
  - {name: lan, kind: switch}
links:
  - {between: [a, lan], delay: 3ms, jitter: 2ms}
  - {between: [b, lan], delay: 3ms, jitter: 2ms}
schedule: [{at: 1s, restart: a1}]
EOF
sed -e "/^nodes/a\\  - {name: noise, command: 'while sleep 0.02; do od -N 9 /dev/urandom; done'}" \
	-e '/^links/a\  - {between: [noise, lan]}' plain.yaml >noisy.yaml
virtual plain plain.yaml
same "exit status" $? 0
same "nodes and restarts draw different numbers" \
	"$(output plain | grep ^draw | tr ' ' '\n' | sort -u | grep -vc draw)" 9
same "the link has jitter" "$(($(lines_of plain b | sort -u | wc -l) > 5))" 1
virtual logging plain.yaml --set 'nodes.a.environment={LOG: "1"}'
has "the logging has taken place" "$(output logging)" '^WARNING:root:request'
same "a logging library and a command leave the numbers alone" "$(lines_of logging a1)" "$(lines_of plain a1)"
virtual noisy noisy.yaml
same "so does a node at the top of the list" "$(lines_of noisy a1)" "$(lines_of plain a1)"
same "which leaves the jitter alone too" "$(lines_of noisy b)" "$(lines_of plain b)"

gcc -g -pthread -o tickets "$top/tests/virtual/tickets.c"
cp tickets renamed
pair 'exec ./tickets' 5s >race.yaml
crash() { sql "$1/run.db" 'SELECT t_ns, status FROM crash'; }
failed=0
for seed in $(seq 12); do
	virtual "race$seed" race.yaml --seed "$seed" && continue
	failed=$((failed + 1))
	virtual "log$seed" race.yaml --seed "$seed" --set 'nodes.a.command=LOG=1 exec ./renamed --verbose'
	same "seed $seed: a race fails in the same nanosecond with logging" \
		"$(crash "log$seed") $(output "log$seed" | grep -cm1 looking)" "$(crash "race$seed") 1"
done
within "the race depends on the seed" $failed 2 10

pair 'while :; do echo again; done' 1s >flood.yaml
virtual flood flood.yaml
same "time passes for a program that only prints" $? 0
finish
