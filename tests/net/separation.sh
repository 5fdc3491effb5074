#!/bin/bash
# SPDX-License-Identifier: MIT
# Faults that separate the same nodes give the same rows of `separation` and the same outcomes, live and
# simulated. Overlapping faults equal their union. A ping without a reply needs evidence.
. "$(dirname "$0")/../lib.sh"
need_live
cd "$work" || exit 1
chmod 755 .

start() { gn "$1" "$2.yaml" -o "$2-$1" --no-report >"$2-$1.said" 2>&1 & }
outcomes() { sql "$1/run.db" "SELECT outcome FROM grade ORDER BY id" | xargs; }

cat >rows.yaml <<'Y'
duration: 1s
nodes:
  - {name: a, command: exec sleep 99, state: {output: x}}
  - {name: b, count: 2, command: exec sleep 99}
  - {name: side, sidecar_of: a, command: exec sleep 99}
  - {name: idle}
  - {name: r, count: 2, kind: router}
links: [{between: [a, r1]}, {between: [r1, r2]}, {between: [b, r2]}, {between: [idle, r2]}]
schedule:
  - {at: 100ms, cut: [a, b], for: 50ms}
  - {at: 200ms, partition: [[a]], for: 50ms}
  - {at: 300ms, down: [r1, r2], for: 50ms}
  - {at: 400ms, set: [a, r1], loss: 100%, for: 50ms}
  - {at: 500ms, set: [a, b], loss: 100%, for: 50ms}
  - {at: 600ms, power-off: r1, for: 50ms}
  - {at: 700ms, power-off: b1, for: 50ms}
  - {at: 700ms, down: [idle, r2], for: 50ms}
  - {at: 700ms, down: [a, r1], port: 80, for: 50ms}
  - {at: 800ms, kill: b2, for: 50ms}
  - {at: 820ms, kill: b2, for: 100ms}
  - {at: 830ms, pause: b2, for: 10ms}
Y
start run rows

# flood NAME OUTCOME SCHEDULE: the event misses n3 unless the schedule is harmless.
names=() wanted=()
flood() {
	cat >"$1.yaml" <<-Y
		duration: 1500ms
		until: duration
		nodes: [{name: n, count: 3}, {name: idle}, {name: lan, kind: switch}]
		links: [{between: [n, lan]}, {between: [idle, lan]}]
		gossip: {protocol: flood, on: n}
		events: [{at: 500ms, from: n1}]
		checks: [{eventually: informed}]
		schedule: [$3]
	Y
	names+=("$1") wanted+=("$2")
	start run "$1"
	start sim "$1"
}
flood cut unjudged '{at: 0s, cut: [[n1, n2], [n3]], one_way: true}'
flood loss unjudged '{at: 0s, set: [lan, n3], a_to_b: {loss: 100%}}'
flood idle failed '{at: 0s, kill: n3, for: 1400ms}, {at: 0s, cut: [idle, n1]}'
flood overlap passed '{at: 0s, kill: n3, for: 1s}, {at: 100ms, kill: n3}'
flood missed unjudged '{at: 100ms, restart: n3}'

# ping NAME HEAD: the same checks on each kind of LAN.
ping() {
	cat >"$1.yaml" <<-Y
		$2
		duration: 100ms
		nodes: [{name: h, count: 6}, {name: h7, sysctl: {net.ipv4.icmp_echo_ignore_all: 1}}, {name: s, kind: switch}]
		links: [{between: [h, s], delay: 1ms}, {between: [h7, s], delay: 1ms}]
		schedule:
		  - {at: 0s, set: [h2, s], delay: 5s}
		  - {at: 0s, set: [h3, s], loss: 99.99%}
		  - {at: 0s, set: [h4, s], rate: 80bit}
		  - {at: 0s, set: [h1, h5], delay: 5s}
		  - {at: 0s, set: [h6, s], delay: 5s}
		  - {at: 0s, down: [h6, s]}
		checks:
		  - {node: h1, reaches: h2, timeout: 1s}
	Y
	printf '  - {node: h1, does_not_reach: h%s, timeout: 1s}\n' 2 3 4 5 6 7 >>"$1.yaml"
	start run "$1"
}
ping direct ''
ping ethernet 'lan: ethernet'
wait

ranges="group_concat(src || '>' || first_dst || '-' || last_dst, ' ')"
pairs="1>2-3 2>1-1 2>4-4 3>1-1 3>4-4 4>2-3"
same "each verb blocks the same pairs" \
	"$(sql rows-run/run.db "SELECT fault, $ranges FROM separation JOIN fault USING (t_ns) WHERE blocked AND id = fault GROUP BY 1")" \
	"$(printf "%s|$pairs\n" 1 2 3 4 5 6)"
same "and its end unblocks them" \
	"$(sql rows-run/run.db "SELECT id, $ranges FROM separation AS s JOIN fault ON until_ns = s.t_ns WHERE NOT blocked AND fault IS NULL GROUP BY 1")" \
	"$(printf "%s|$pairs\n" 1 2 3 4 5 6)"
same "no other fault has a row" \
	"$(sql rows-run/run.db "SELECT count(*), (SELECT value FROM meta WHERE key = 'separation') FROM separation")" "72|1"
same "overlapping faults have rows in fault, and none in no_effect" \
	"$(sql rows-run/run.db "SELECT count(*) FROM fault WHERE title LIKE '% b2'; SELECT count(*) FROM no_effect WHERE entry > 9" | xargs)" "3 0"
for i in "${!names[@]}"; do
	same "${names[i]}: live and simulated" "$(outcomes "${names[i]}-run") $(outcomes "${names[i]}-sim")" "${wanted[i]} ${wanted[i]}"
done
for name in direct ethernet; do
	same "$name: a late or unlucky reply proves nothing, but a block does" "$(outcomes $name-run)" \
		"unjudged unjudged unjudged unjudged unjudged passed passed"
done
finish
