#!/bin/bash
# SPDX-License-Identifier: MIT
# Tests what is peculiar to `gossip.processes: shared`: the processes and their privileges, nodes that need a
# process of their own, and the blame for a plugin that fails. BOTH_WAYS in mk/tests.mk lists the tests of
# faults and protocols that also run with shared processes.
. "$(dirname "$0")/../lib.sh"
need_root
cd "$work" || exit 1
chmod 755 .

cat >lan.yaml <<'Y'
duration: 5m
nodes: [{name: n, count: 12}, {name: lan, kind: switch}]
links: [{between: [n, lan]}]
gossip: {period: 100ms, processes: shared}
events: [{at: 200ms, from: n1}]
Y
meta() { sql "$1/run.db" "SELECT value FROM meta WHERE key = '$2'"; }
children() { ps -o comm= --ppid "$1" | sed -nE '/^(gossip|n[0-9]+)$/p' | sort | paste -sd ' '; }
udp_ports() { gn exec "$1" "$2" -- ss -Hlun | awk '{ print $4 }' | sed 's/.*://' | sort | paste -sd ' '; }
one_cpu=(taskset -c "$(sed -nE 's/^Cpus_allowed_list:\s*([0-9]+).*/\1/p' /proc/self/status)")

running() {
	"${one_cpu[@]}" "$GN" run lan.yaml -q -o up --set 'schedule=[{at: 4m, cpu: 50%, node: n5}]' &
	local pid=$! shared all
	wait_for_start "$pid"
	shared=$(pgrep -P "$pid" -x gossip)
	same "one CPU has one shared process, and a node with a limit has its own" "$(children "$pid")" "gossip n5"
	same "the process has no capability" "$(awk '/^Cap(Prm|Eff|Bnd)/ { print $2 }' "/proc/$shared/status" | uniq)" \
		0000000000000000
	check "it is not root" [ "$(ps -o uid= -p "$shared")" -gt 65535 ]
	same "its own network namespace is empty" "$(nsenter -t "$shared" -n ip -o link | cut -d' ' -f2)" lo:
	same "a node has its sockets in its own namespace" "$(udp_ports up n3)" "61946 61947"
	gn fault -q up kill n3
	check "a kill closes them" await prints "" udp_ports up n3
	same "but not those of another node" "$(udp_ports up n4)" "61946 61947"
	gn fault -q up restart n3
	check "a restart opens them again" await prints "61946 61947" udp_ports up n3
	same "in the same process" "$(children "$pid")" "gossip n5"
	has "a manual limit is refused with a remedy" "$(gn fault up cpu 10% n3 2>&1; echo "status $?")" \
		'shares its process; set gossip.processes to separate'
	all=$(descendants "$pid")
	kill -9 "$pid"
	wait "$pid" 2>/dev/null
	# shellcheck disable=SC2086
	check "kill -9 leaves no process" await prints "" still_run $all
}
in_background running

resources() {
	local last="FROM resource WHERE t_ns = (SELECT max(t_ns) FROM resource)"
	"${one_cpu[@]}" "$GN" run lan.yaml -q -o usage --set duration=2s
	same "the nodes of a process have equal parts of its resources, and their own traffic" \
		"$(sql usage/run.db "SELECT count(cpu_ns), count(DISTINCT cpu_ns), min(cpu_ns) > 0,
			count(DISTINCT memory_bytes), count(DISTINCT sent_bytes) > 1 $last")" "12|1|1|1|1"
	within "the parts add up to the memory of one process, MB" \
		"$(sql usage/run.db "SELECT sum(memory_bytes) / 1e6 $last")" 0.5 12
}
in_background resources

# With streams, the descriptors of 40 nodes do not fit into one process.
(ulimit -n 1024 && "${one_cpu[@]}" "$GN" run lan.yaml -q -o files --set nodes.n.count=40 \
	--set gossip.protocol=gossipsub --set until=informed)
same "a low limit on open files adds processes" "$(sql files/run.db 'SELECT informed FROM spread')" 40

as_user 0 gossipnet run lan.yaml -q -o "$work/home-0/user" --set gossip.protocol=memberlist --set duration=3s \
	--set gossip.membership=true --set gossip.join=n1 --set events.0.at=1500ms \
	--set 'schedule=[{at: 500ms, kill: n2, for: 200ms}]'
same "without root, a restarted member joins over TCP and is informed" \
	"$(sql home-0/user/run.db 'SELECT informed FROM spread')" 12

# ---- a plugin that fails in n7, 0.3 s after the start ----

cat >faulty.c <<'C'
#include <gossipnet/protocol.h>
#include <time.h>

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	ret->head = sizeof(unsigned);
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	if (in->type == GN_DATAGRAM)
		return 0;
	*deadline = in->now + c->period;
	if (in->type == GN_TIMER && ++*(unsigned *)head == 3 && in->self == 6)
		FAILURE;
	out->send(out->host, (in->self + 1) % c->members, (const uint8_t *)"x", 1);
	return 0;
}

const struct gn_protocol gossipnet_protocol = {
	.abi = GN_PROTOCOL_ABI, .name = "faulty", .help = "fails in n7", .sizes = sizes, .step = step
};
C
# fails NAME STATEMENT [OPTION...]: run the plugin in one shared process, and print the messages and the
# exit status.
fails() {
	cc -shared -fPIC -I"$top/include" "-DFAILURE=$2" -o "$1.so" faulty.c
	"${one_cpu[@]}" "$GN" run lan.yaml --trust -q -o "$1" --set duration=3s --set 'events=[]' \
		--set "gossip.protocol=./$1.so" "${@:3}" 2>&1
	echo "status $?"
}
timers() { sql "$1/run.db" "SELECT value FROM node_stat JOIN node ON node = id WHERE key = 'timers' AND name = '$2'"; }

violation() {
	local said
	said=$(fails violation 'out->send(out->host, in->self, (const uint8_t *)"x", 1)')
	has "a violation is blamed on its node" "$said" 'node n7: .*protocol faulty sent .* itself'
	same "that node ends" "$(timers violation n7)" 3
	within "its neighbor in the process continues: rounds" "$(timers violation n8)" 10 30
}
in_background violation

crash() {
	local said
	said=$(fails crash '__builtin_trap()')
	has "a crash is blamed on its node" "${said/killed by/ended by}" \
		'node n7: its process was ended by signal .*also served 11 other nodes'
	same "and on no other" "$(grep -c 'node n' <<<"$said") $(tail -n 1 <<<"$said")" "1 status 1"
	# A member that leaves gets an early timer, which is its third if it leaves within the third period.
	said=$(fails leaving '__builtin_trap()' --set gossip.period=1s --set 'schedule=[{at: 2500ms, leave: n7}]')
	has "so is a crash in the last step of a node that leaves" "${said/killed by/ended by}" 'node n7: its process'
}
in_background crash

has "an endless loop is blamed on its node" "$(fails spin 'for (;;) nanosleep(&(struct timespec){ 1 }, NULL)')" \
	'node n7: its process did not respond.*with the other nodes'
same "and all nodes of its process are lost" \
	"$(sql spin/run.db "SELECT CAST(value AS int) FROM fidelity WHERE what = 'nodes_lost'")" 12
fails slow 'nanosleep(&(struct timespec){ 2 }, NULL)' >/dev/null
same "a long step, which stalls the other nodes, is blamed on its node" \
	"$(sql slow/run.db "SELECT verdict, detail FROM fidelity WHERE what = 'stalled'")" "invalid|n7"

"$tools/gossipnet_shared" run lan.yaml -q -o both --set gossip.processes=separate --set duration=300ms
same "the program for the tests of BOTH_WAYS shares processes" "$(meta both gossip_processes)" shared

overloaded=(run lan.yaml -q --set nodes.n.count=100 --set gossip.period=10us --set duration=300ms)
gn "${overloaded[@]}" -o separate --set gossip.processes=separate 2>/dev/null
has "an overloaded run names the key" "$(meta separate verdict_reason)" 'so set gossip.processes to shared'
gn "${overloaded[@]}" -o shared 2>/dev/null
same "unless it has the key" "$(meta shared verdict) $(meta shared verdict_reason | grep -c gossip.processes)" "invalid 0"

# interrupted PROCESSES FAULT: the fault hits all nodes while n7 is in a long step.
interrupted() {
	fails "$1-$2" 'nanosleep(&(struct timespec){ 1, 500000000 }, NULL)' --set "gossip.processes=$1" \
		--set "schedule=[{at: 1500ms, $2: n, for: 600ms}]" >/dev/null
	same "a stall counts although a $2 ends it: $1" \
		"$(sql "$1-$2/run.db" "SELECT verdict, value > 1e9, detail FROM fidelity WHERE what = 'stalled'")" "invalid|1|n7"
}
for processes in shared separate; do
	in_background interrupted "$processes" pause
	in_background interrupted "$processes" kill
done
finish
