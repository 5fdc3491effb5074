/* SPDX-License-Identifier: MIT */
/* Makes each allocation of a topology load fail in turn, and expects a clear failure without a crash or leak.
 * Under a sanitizer, only the load without failures runs. */
#include "unit/topo/topo.h"

#include <errno.h>
#include <unistd.h>

#include "unit/out_of_memory.h"

static const char *const texts[] = {
	/* All parts of a plan. */
	("include: []\nnodes: [{name: n, count: 30}, {name: s, kind: switch, count: 4}, {name: r, kind: router, count: 3}]\n"
	 "links:\n- {between: [n, s1], delay: 1ms, a_to_b: {loss: 1%}}\n- {between: [s, s]}\n- {between: [r, s2]}\n"
	 "- {between: [r, r]}\n"
	 "generate:\n- {graph: k-regular, nodes: 20, degree: 3, name: k, kind: router}\n"
	 "- {graph: k-regular, nodes: 20, degree: 17, name: d, kind: router}\n"
	 "- {graph: watts-strogatz, nodes: 20, degree: 4, rewire: 50%, name: w, kind: switch}\n"
	 "- {graph: erdos-renyi, nodes: 20, edges: 30, name: e, kind: router}\n"
	 "- {graph: barabasi-albert, nodes: 20, edges: 2, name: b, kind: router}\n"
	 "gossip: {overlay: k-regular}\nevents: [{from: n, label: x}]\n"),
	"generate: {graph: full, nodes: 8}\nlinks: [{between: [n1, n2]}]\ngossip: {overlay: neighbours}\n",
	("routes: delay\nnodes: [{name: n, count: 9}, {name: s, kind: switch, shared: true}, {name: r, kind: router, count: 3}]\n"
	 "links: [{spread: n, over: [s, {r: 2}], rate: 1mbit}, {between: [r, s], rate: 1mbit}, {between: [r1, r2]}]\n"),
	/* Without links. */
	("nodes: [{name: n, count: 30}, {name: x}]\nnetwork: {matrix: {n: {x: 9ms, n2: {loss: 1%}}}}\ncapture: true\n"
	 "schedule: [{at: 1s, set: [n1, x], delay: 1ms, for: 1s}]\n"),
	("nodes: [{name: n, count: 30}, {name: x}]\nnetwork: {delay: 9ms}\n"
	 "gossip: {on: [x, n3, n2], protocol: ./mine.so, cap: 2, overlay: erdos-renyi, probability: 0.5}\n"),
	"nodes: [{name: n, count: 30}, {name: s, kind: switch}]\nlinks: [{between: [n, s]}]\n"
	"gossip: {overlay: chung-lu, degree: 1}\n",
	/* Selectors. */
	("nodes: [{name: n, count: 30}, {name: s, kind: switch}]\nlinks: [{between: [n, s]}]\n"
	 "schedule: [{kill: [n1, {random: n}], for: 1s, every: 2s}, {partition: {minority: n}},\n"
	 "  {set: [{majority: n}, s], delay: 1ms}]\n"),
	/* All netem features. */
	("nodes: [{name: n, count: 3}, {name: s, kind: switch}]\nlinks:\n- {between: [n, s], delay: 9ms, jitter: 1ms, distribution: normal, "
	 "loss: {gilbert-elliott: {p: 1%}}, slot: {delay: 2ms, jitter: 1ms, distribution: pareto}}\n"),
	/* An Ethernet network that is large enough to grow the arena in many planning steps. */
	("nodes: [{name: n, count: 900, drop: 80, gateway: 10.0.0.1}, {name: s, kind: switch}, {name: far},\n"
	 "  {name: r, kind: router, interfaces: {name: v, parent: eth0, vlan: 5, ip: 'fd00::1/64'}}]\n"
	 "links: [{between: [n, s], a: {ip: dhcp}}, {between: [r, s], a: {ip: 10.0.0.1/16, dhcp: true}},\n"
	 "  {between: [r, far], a: {masquerade: true}}]\ngossip: {on: [r, far]}\nstrict: false\n"
	 "schedule: [{run: ls, node: n}]\n"),
	/* Errors of all kinds. */
	("nodes: [{name: n, count: 3, kidn: x}, 5, {name: m}]\nlinks: [{between: [mn, no]}, {between: [m, m9], delay: 1}]\n"
	 "gossip: {overlay: rign, on: [n], protocol: ./tree.so, cap: 3, forget: after 3}\nseed: &a x\n"),
	("nodes: [{name: n, count: 3, kind: switch}]\nnetwork: {jitter: 1ms}\n"
	 "gossip: {protocol: tree, beta: 3, rapair: 2, x: 3, forget: {after: 3}, rows: 2, clock: rounds}\n"),
	"nodes: [\n",
};

/* Load a topology once, including the derived data, and return the result code. */
static int load_once(size_t i)
{
	const char *const text = texts[i];
	static const char *const sets[] = { "gossip.period=150ms", "links.0.b_to_a.delay=2ms" };
	const struct gn_load_options o = {
		.file = "t.yaml", .sets = sets, .n_sets = strstr(text, "links") ? 2 : 1, TOPO_PROTOCOLS
	};
	struct gn_topology *t = NULL;
	struct gn_diag_lines f = { 0 };
	int r = gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), &t, &f);

	if (!r && !gn_topology_resolved(t))
		r = -ENOMEM;
	if (r == -EINVAL && !f.n)
		r = -EBADMSG; /* an error without a message */
	if (r == -ENOMEM && counter.left >= 0)
		r = -EBADMSG; /* no allocation had failed */
	gn_topology_free(t);
	gn_diag_lines_done(&f);
	return r;
}

static void every_allocation_may_fail(void **state)
{
	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(texts); i++)
		fail_each_allocation(load_once, i, i < 9 ? 0 : -EINVAL);
}

static int write_schema(size_t unused GN_UNUSED)
{
	GN_CLEANUP(gn_free_p) char *json = gn_json_schema(topo_protocol_at);

	return json ? 0 : -ENOMEM;
}

static void schema_may_fail(void **state)
{
	(void)state;
	fail_each_allocation(write_schema, 0, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_allocation_may_fail),
		cmocka_unit_test(schema_may_fail),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
