#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests schedules on three machines: they must do and record the same as in a local run. The arguments are
# the seeds of the random schedules.
#
#   distributed-faults.sh [SEED...]
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .
[ $# -gt 0 ] || set -- 1
"$top/tests/machines" start "$work/m" || exit
coordinator() { "$top/tests/machines" coordinator "$work/m" "$GN" "$@"; }

# both NAME: run NAME.yaml into NAME-local and, at the same time, into NAME.
both() {
	gn run "$1.yaml" -q --shaper user -o "$1-local" &
	coordinator run "$1.yaml" -q --on m1,m2,m3 -o "$1"
	completed "$1" $?
	wait $!
	completed "$1, locally" $?
}
# agree NAME DESCRIPTION QUERY
agree() {
	local wanted
	wanted=$(sql "$1-local/run.db" "$3")
	same "$1: $2" "$(diff <(sql "$1/run.db" "$3") - <<<"${wanted:-no rows}")" ""
}
agree_on_faults() {
	agree "$1" "the same actions" "SELECT what, target, detail FROM action
		WHERE what NOT IN ('publish', 'unpublished', 'crash') ORDER BY rowid"
	agree "$1" "the same faults" "SELECT what, title, until_ns >= t_ns FROM fault ORDER BY id"
	agree "$1" "on the same nodes" "SELECT * FROM fault_node ORDER BY 1, 2"
	agree "$1" "the same choices" "SELECT entry, text, nodes, failure FROM choice ORDER BY rowid"
}

# ---- programs: each command checks the effect of the faults before it ----

cat >programs.yaml <<'Y'
until: done
nodes:
  - name: a
    machine: m1
    command: echo now leader; exec nc -lk 7000
    ready: {port: 7000}
    state: {output: 'now (\w+)'}
  - name: b
    machine: m2
    command: nc -z a 7000 && echo now follower && exec nc a 7000 >/dev/null
    ready: {output: follower}
    state: {output: 'now (\w+)'}
    depends_on: {a: healthy}
    expect: no failure
  - {name: c, machine: m3, command: trap 'sleep 0.5; exit 1' HUP; sleep 999 & wait, depends_on: {b: healthy}}
  - {name: lan, kind: switch, machine: m1}
links: [{between: [a, lan], delay: 5ms}, {between: [b, lan], delay: 5ms}, {between: [c, lan], delay: 5ms}]
schedule:
  - {node: c, run: ping -c1 -W5 b}
  - {node: a, run: ss -Htn state established | grep -c ., within: 20s}
  - {reset-connections: a}
  - {partition: [[a]]}
  - {node: [b, c], run: "! ping -c1 -W0.1 a"}
  - {heal: true}
  - {set: [c, lan], delay: 50ms}
  - {node: c, run: "ping -c1 -W5 b | grep -E 'time=[0-9]{3}'"}
  - {set: [c, lan], delay: 5ms}
  - {cut: [b, c]}
  - {node: b, run: "! ping -c1 -W0.1 c && ping -c1 -W5 a"}
  - {heal: true}
  - {down: [c, lan]}
  - {node: c, run: "! ping -c1 -W0.1 a"}
  - {up: [c, lan]}
  - {power-off: c}
  - {node: a, run: "! ping -c1 -W0.1 c"}
  - {power-on: c}
  - {node: c, run: touch /var/lib/old && ping -c1 -W5 a}
  - {restart: c, wipe: true}
  - {node: c, run: test ! -e /var/lib/old}
  - {clock: -3h, node: c}
  - {disk: full, node: c}
  - {node: c, run: 'touch /dev/shm/t; test $(($(stat -c %Y /dev/shm/t) - $(date +%s))) -gt 10000'}
  - {node: c, run: "! echo x >/tmp/x"}
  - {disk: normal, node: c}
  - {cpu: 50%, node: [a, c]}
  - {memory: 200m, node: c}
  - {pause: {state: leader}, for: 20ms}
  - {sleep: 30ms}
  - {node: {state: leader, within: 20s}, run: hostname}
  - {kill: {state: leader}}
  - {signal: HUP, node: c, expect: crash}
Y
both programs
agree_on_faults programs
agree programs "the same commands" "SELECT id, node, outcome, status FROM command ORDER BY 1, 2"
same "all commands pass" "$(sql programs/run.db "SELECT text, output FROM command WHERE outcome != 'passed'")" ""
same "the run waits for the expected crash" \
	"$(sql programs/run.db "SELECT target FROM action WHERE what = 'crash'")" c
same "programs start after their dependencies on other machines" "$(sql programs/run.db "SELECT count(*)
	FROM node_stat x, node_stat y WHERE x.key = 'ready_ns' AND y.key = 'started_ns' AND y.node = x.node + 1
	AND y.value > x.value")" 2

# ---- random faults with a membership protocol ----

cat >schedule.py <<'PY'
import random, sys
rng = random.Random(int(sys.argv[1]))
print(f"""seed: {sys.argv[1]}
duration: 2500ms
nodes: [{{name: n, count: 9}}, {{name: lan, kind: switch}}]
links: [{{between: [n, lan], delay: 5ms}}]
gossip: {{protocol: swim, period: 100ms}}
schedule:
  - {{at: 100ms, churn: [n7, n8, n9], every: 200ms, down_for: 100ms, until: 1200ms}}
  - {{at: 200ms, kill: {{random: n}}, for: 100ms, every: 100ms, repeat: 5}}""")
end = 0
for _ in range(24):
    verb = rng.choice(["pause: N", "kill: N", "kill: [N, n6]", "leave: N", "power-off: N", "down: [N, lan]",
                       "partition: [[N, n6]]", "cut: [N, n9]", "set: [N, lan], loss: 5%", "pause: {random: n}",
                       "partition: {minority: n}"])
    at = end if 0 < end < 120 and rng.random() < 0.4 else rng.randrange(0, 120, 2)
    end = at + rng.randrange(2, 40, 2)
    print(f"  - {{at: {at}0ms, {verb.replace('N', f'n{rng.randint(1, 5)}')}, for: {end - at}0ms}}")
PY
for seed; do
	python3 schedule.py "$seed" >"random$seed.yaml"
	both "random$seed"
	agree_on_faults "random$seed"
	agree "random$seed" "the same true states" "SELECT node, state, part FROM presence ORDER BY node, rowid"
	same "random$seed: no record is refused" \
		"$(sql "random$seed/run.db" "SELECT count(*) FROM meta WHERE key = 'records_refused' AND value > 0")" 0
done

# ---- the time of a partition, manual faults and added events ----

cat >live.yaml <<'Y'
name: live
duration: 10m
nodes:
  - {name: a, count: 2, machine: m1, command: exec sleep 999}
  - {name: b, count: 2, machine: m2, command: exec sleep 999}
  - {name: c, count: 2, machine: m3, command: exec sleep 999}
  - {name: lan, kind: switch}
links: [{between: [a, lan], delay: 3ms}, {between: [b, lan], delay: 3ms}, {between: [c, lan], delay: 3ms}]
gossip: {on: [a, b, c], protocol: push, period: 5ms}
events: [{at: 0s, from: a1}]
schedule:
  - {at: 300ms, partition: [[a], [b], [c]], for: 200ms}
  - {at: 600ms, node: [a1, b1, c1], run: 'echo "{\"publish\": \"$(hostname)\"}" | nc -NU "$GOSSIPNET_SOCKET"'}
Y
"$top/tests/machines" coordinator "$work/m" "$GN" run live.yaml -q --on m1,m2,m3 -o live &
run=$!
db=live/run.db
informed() { await prints "$1|6" peek $db "SELECT count(*), min(informed) FROM spread"; }
informed 4
coordinator fault live kill b2 c2 for=50ms >/dev/null
same "a manual fault" $? 0
coordinator fault live drop-next 3 random:b >/dev/null
same "a manual fault with a selector" $? 0
coordinator set live c1-lan delay=4ms >/dev/null
same "a manual setting" $? 0
coordinator fault live pause a2 c2 >/dev/null
coordinator fault live clear >/dev/null
same "the manual faults are cleared" $? 0
has "an invalid fault is refused" "$(coordinator fault live kill nobody 2>&1)" 'unknown node or group "nobody"'
echo 1 >here.trace
has "a fault that needs a file which the machines lack is refused" \
	"$(coordinator set live c1-lan "trace=$work/here.trace" 2>&1)" 'machine m[123]: .*here.trace'
coordinator publish live c1 manual >/dev/null
informed 5
check "restarted nodes learn the events again" \
	await prints "0|1" peek $db "SELECT sum(nodes), count(*) > 0 FROM forgotten"
kill $run
wait $run
same "the manual actions are recorded" \
	"$(sql $db "SELECT what FROM action WHERE detail LIKE '%by hand' ORDER BY 1" | xargs)" \
	"drop-next kill kill pause pause reset restart restart resume resume set"
same "added events have consecutive numbers" \
	"$(sql $db "SELECT max(id) - min(id), count(DISTINCT label) FROM event WHERE label != ''")" "3|4"
crossing="FROM arrival, fault WHERE what = 'partition' AND (via - 1) / 2 != (node - 1) / 2"
same "nothing crosses the partition between its two times" \
	"$(sql $db "SELECT count(*) $crossing AND sent_ns > fault.t_ns AND arrival.t_ns < until_ns")" 0
same "no machine ends it early" "$(sql $db "SELECT until_ns > 499.9e6 FROM fault WHERE what = 'partition'")" 1
timing within "the partition begins on all machines at its time, in ms" \
	"$(sql $db "SELECT t_ns / 1e6 FROM fault WHERE what = 'partition'")" 300 302
timing within "and ends at its time, in ms" "$(sql $db "SELECT until_ns / 1e6 FROM fault WHERE what = 'partition'")" 499.99 502
finish
