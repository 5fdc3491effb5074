#!/bin/bash
# SPDX-License-Identifier: MIT
# Valgrind must find no memory error or leak in the main process or in a gossip process during a whole run.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1

cat > small.yaml <<'Y'
name: small
duration: 6s
nodes: [{name: n, count: 8}, {name: a, kind: switch}, {name: b, kind: switch}, {name: r, kind: router}, {name: far}]
links: [{between: [n, a]}, {between: [a, b]}, {between: [b, r]}, {between: [r, far]}]
gossip: {period: 200ms, fanout: 2}
events: [{at: 1s, from: n1, repeat: 20, every: 10ms, size: 1024}]
Y

# Only definite and indirect leaks count as errors.
valgrind --quiet --error-exitcode=99 --leak-check=full --show-leak-kinds=definite,indirect \
	--errors-for-leak-kinds=definite,indirect --trace-children=no --log-file="$work/valgrind.%p" \
	"$GN" run small.yaml -q -o valgrind
completed "under valgrind" $?
same "under valgrind: processes watched (parent, 9 nodes, probes)" \
	"$([ "$(find "$work" -name 'valgrind.*' | wc -l)" -ge 10 ] && echo enough)" enough
# Ignore valgrind's notices that it does not support some bpf(2) commands, fsopen(2) or epoll_pwait2(2)
# (system calls 430 and 441).
same "under valgrind: findings" "$(cat "$work"/valgrind.* |
	sed '/WARNING: unhandled eBPF command/d; /WARNING: unhandled .* syscall: \(430\|441\)$/,+4d' | head -40)" ''
same "under valgrind: all events reach all nodes" "$(sql valgrind/run.db 'SELECT count(*) FROM spread WHERE informed = 9')" 20
finish
