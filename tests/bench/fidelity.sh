#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests the fidelity verdict. On an idle machine, a run must be valid, even if its nodes hit their CPU limits.
# With a busy loop on every CPU, it must be suspect or invalid and give the reason. Each case runs
# FIDELITY_RUNS times on the host kernel (unshaped) and in the guest kernel (shaped). The default of 20 takes
# eight minutes on an idle machine; tests/net/fidelity.sh is the short version.
#   FIDELITY_SHARED=1: the machine is shared, so a run that should be valid gets three attempts.
. "$(dirname "$0")/../lib.sh"
need_root
need_guest
cd "$work" || exit 1
runs=${FIDELITY_RUNS:-20}

cat >lan-host.yaml <<'Y'
duration: 2500ms
nodes: [{name: n, count: 20}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {protocol: push-pull, period: 200ms}
events: [{at: 300ms, from: n1, repeat: 3, every: 500ms}]
Y
sed 's/lan\]}/lan], delay: 10ms, jitter: 2ms, loss: 1%}/' lan-host.yaml >lan-uml.yaml
# CPU limits that the nodes reach. The host kernel accounts CPU time exactly, but the guest uses 10 ms ticks
# and releases all throttled nodes at the same moment, so the guest's topology has fewer nodes.
sed 's/period: 200ms/period: 5ms/; $a schedule: [{at: 100ms, cpu: 1%, node: n}]' lan-host.yaml >limited-host.yaml
sed -e 's/count: 20/count: 10/' -e '$a schedule: [{at: 100ms, cpu: 2%, node: n}]' lan-uml.yaml >limited-uml.yaml

trap 'end_loops; rm -rf "$work"' EXIT

# run FILE KERNEL: run a topology, and set $status, $verdict and $reason.
run() {
	rm -rf run
	gn run "$1" -q -o run --kernel "$2" 2>/dev/null
	status=$?
	verdict=$(sql run/run.db "SELECT value FROM meta WHERE key = 'verdict'")
	reason=$(sql run/run.db "SELECT value FROM meta WHERE key = 'verdict_reason'")
}

# idle FILE KERNEL DESCRIPTION
idle() {
	run "$1" "$2"
	for _ in ${FIDELITY_SHARED:+2 3}; do
		[ "$verdict" = valid ] || run "$1" "$2"
	done
	is_valid "$3" run/run.db
}

# doubted DESCRIPTION CAUSE: check that the run is not valid, that the reason matches CAUSE, and that the exit
# status is 3 only for an invalid run. The status is 1 if a throttled node fails to respond at the end.
doubted() {
	has "$1" "$verdict" '^(suspect|invalid)$'
	has "$1: the reason" "$reason" "$2"
	case $verdict in
	invalid) has "$1: exit status" "$status" '^[31]$' ;;
	*) has "$1: exit status" "$status" '^[01]$' ;;
	esac
}

for kernel in uml host; do
	for i in $(seq "$runs"); do
		idle lan-$kernel.yaml $kernel "idle, $kernel, $i"
	done
	# Every datagram must be accounted for: it was either received or dropped by a link.
	same "$kernel: datagrams that were lost and not counted" "$(sql run/run.db "SELECT
		sum(CASE key WHEN 'datagrams_sent' THEN value WHEN 'datagrams_received' THEN -value ELSE 0 END) -
		(SELECT total(value) FROM link_stat WHERE key = 'dropped') FROM node_stat")" 0.0
	start_loops
	for i in $(seq "$runs"); do
		run lan-$kernel.yaml $kernel
		doubted "busy loops, $kernel, $i" 'no idle CPU .*other programs used [0-9]+ %'
	done
	end_loops
	for i in $(seq "$runs"); do
		idle limited-$kernel.yaml $kernel "limits, $kernel, $i"
	done
done

# The last run was on the host kernel. In the guest, a node may miss every tick and never be throttled.
text=$(gn fidelity run)
same "fidelity: exit status" $? "$([ "$verdict" = invalid ] && echo 3 || echo 0)"
has "fidelity: a metric" "$text" '^cpu_limit  +[0-9.]+ %  +-  +-  +valid    n[0-9]+$'
same "exactly the unmeasured metrics have no verdict" "$(sql run/run.db 'SELECT sum((value IS NULL) <> (verdict IS NULL)) FROM fidelity')" 0
has "fidelity: the verdict" "$text" "^verdict: $verdict"
finish
