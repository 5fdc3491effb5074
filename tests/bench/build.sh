#!/bin/bash
# SPDX-License-Identifier: MIT
# Compare the time to build, start and stop a LAN with the baseline in floor.c. The two run in alternating
# pairs, and the table shows medians in seconds.
#   tests/bench/build.sh                  all sizes, on the host and (shaped) in the guest: 20 minutes
#   tests/bench/build.sh host|uml N...    only this kernel and these sizes
# PAIRS sets the number of pairs (default: 7). PROCESSES=shared sets gossip.processes. GN selects another
# gossipnet binary.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
export LC_ALL=C
floor=$top/build/plain/tests/bench/floor
phases=(namespaces links settings filters processes ready stop cleaning gone)

cat >lan.yaml <<Y
duration: 1s
nodes: [{name: n, count: 2}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 1s, processes: ${PROCESSES:-separate}}
events: [{at: 0s, from: n1}]
Y

# The floor_* and ours_* functions print "PHASE SECONDS" lines for a LAN of $1 nodes.
floor_host() { "$floor" "$1" && "$floor" clean; }
floor_uml() {
	cat >init <<-EOF
		#!/bin/sh
		/bin/mount -t proc proc /proc
		$top/build/plain/tests/tools/load_modules veth bridge && $floor $1 >$work/said
		echo o >/proc/sysrq-trigger
		/bin/sleep 10
	EOF
	chmod +x init
	setsid -w linux.uml mem=$((256 + 2 * $1))M root=/dev/root rootfstype=hostfs rootflags=/ rw \
		init="$work/init" con=null ssl=null quiet uml_dir=/proc/ </dev/null >/dev/null 2>&1
	cat said
}
ours_host() { ours "$1" --kernel host && "$floor" clean && stored; }
ours_uml() { ours "$1" --kernel uml --set links.n-lan.delay=5ms && stored; }
# The timing process runs at real-time priority, so that the nodes cannot delay it.
ours() {
	rm -rf result
	chrt --reset-on-fork 10 python3 - "$GN" run lan.yaml --no-report -o result --set "nodes.n.count=$1" "${@:2}" <<-'EOF'
		import subprocess, sys, time
		run = subprocess.Popen(sys.argv[1:], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
		said = [(line, time.monotonic()) for line in run.stderr]
		if run.wait() not in (0, 3):
		    sys.exit(said[-1][0])
		print("stop", time.monotonic() - next(t for line, t in said if line.startswith("stopping")))
	EOF
}
stored() {
	sql result/run.db "SELECT replace(replace(key, '_ns', ''), 'build_', '') || ' ' || (value / 1e9) FROM meta
		WHERE key = 'ready_ns' OR key GLOB 'build_*_ns'"
}
with_sum() { awk '{ print; t[$1] = $2 } END { if ("cleaning" in t) print "gone", t["stop"] + t["cleaning"] }'; }

of() { awk -v phase="$2" '$1 == phase { print $2 }' "$1"; }
median() { sort -g | awk '{ v[NR] = $1 } END { if (NR) printf "%.2f", v[int((NR + 1) / 2)] }'; }
ratio() { paste <(of gossipnet "$1") <(of minimum "$1") | awk 'NF == 2 && $2 { print $1 / $2 }' | median; }

# beside KERNEL NODES: run the pairs, print the table, and check the limits.
beside() {
	rm -f minimum gossipnet
	for _ in $(seq "${PAIRS:-7}"); do
		"floor_$1" "$2" | with_sum >>minimum
		"ours_$1" "$2" | with_sum >>gossipnet
	done
	printf '# %-18s %9s %9s %6s\n' "$1, $2 nodes" gossipnet minimum times
	for phase in "${phases[@]}"; do
		printf '#   %-16s %9s %9s %6s\n' "$phase" "$(of gossipnet "$phase" | median)" \
			"$(of minimum "$phase" | median)" "$(ratio "$phase")"
	done
	same "$1, $2 nodes: pairs" "$(of gossipnet ready | wc -l) $(of minimum ready | wc -l)" "${PAIRS:-7} ${PAIRS:-7}"
	[ "$1" = host ] && [ "$2" -ge 1000 ] || return
	within "$2 nodes: ready, times the minimum" "$(ratio ready)" 0 1.5
	[ "$2" = 1000 ] || return
	within "$2 nodes: from the run's end to the command's, s" "$(of gossipnet stop | median)" 0 0.2
	within "$2 nodes: the kernel's cleaning, times the minimum" "$(ratio cleaning)" 0 1.2
}

if [ $# = 0 ]; then
	for n in 100 1000 4000 10000; do beside host $n; done
	for n in 100 300 1000; do beside uml $n; done
fi
for n in "${@:2}"; do beside "$1" "$n"; done
finish
