/* SPDX-License-Identifier: MIT */
/* Tests the placement of nodes on machines, and the description of the traffic between the machines. */
#include "topo/machines/placement.h"

#include "../topo.h"
#include "topo/load/warnings.h"
#include "util/rand.h"

#define GIB (UINT64_C(1) << 30)
#define CENTRES                                                                                                 \
	"nodes: [{name: us, count: 8}, {name: eu, count: 8}, {name: jp, count: 8%s},\n"                         \
	"  {name: W, kind: router}, {name: F, kind: router}, {name: T, kind: router}]\n"                        \
	"links: [{between: [us, W]}, {between: [eu, F]}, {between: [jp, T]}, {between: [W, F], delay: 45ms},\n" \
	"  {between: [W, T], delay: 84ms}, {between: [F, T], delay: 115ms}]\n"                                  \
	"events: [{at: 0s}]\n%s"

static const struct gn_placed_machine equal[] = {
	{ "a", 2, 8 * GIB }, { "b", 2, 8 * GIB }, { "c", 2, 8 * GIB }, { "d", 2, 8 * GIB }
};

GN_PRINTF(1, 2) static struct gn_topology *load(const char *format, ...)
{
	static const struct gn_load_options o = { .file = "t.yaml", .live = true, TOPO_PROTOCOLS };
	struct gn_topology *t = NULL;
	struct gn_diag_lines f = { 0 };
	char text[4096];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), &t, &f))
		fail_msg("%s\n%s", text, f.n ? f.lines[0] : "");
	gn_diag_lines_done(&f);
	return t;
}

static struct gn_topology *placed(struct gn_topology *t, const struct gn_placed_machine *machines, uint32_t n)
{
	struct gn_err err;

	assert_int_equal(gn_topology_place(t, machines, n, &err), 0);
	assert_true(gn_is_coordinator(t));
	return t;
}

static uint32_t hosts_on(const struct gn_topology *t, uint32_t machine)
{
	uint32_t n = 0;

	for (uint32_t v = 0; v < t->n_nodes; v++)
		n += t->placement->machine_of[v] == machine && t->nodes[v].kind == GN_HOST;
	return n;
}

static uint32_t links_cut(const struct gn_topology *t)
{
	const uint16_t *of = t->placement->machine_of;
	uint32_t n = 0;

	for (uint32_t l = 0; l < t->n_links; l++)
		n += of[t->links[l].node[0]] != of[t->links[l].node[1]];
	return n;
}

static gn_dur shortest_crossing(const struct gn_topology *t)
{
	struct gn_crossing all[16];
	gn_dur least = GN_NEVER;

	gn_placement_crossings(t, all);
	for (uint32_t i = 0; i < t->placement->n_machines * t->placement->n_machines; i++)
		least = GN_MIN(least, all[i].allowed);
	return least;
}

static char *printed(const struct gn_topology *t)
{
	char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);

	gn_placement_print(t, f);
	fclose(f);
	return text;
}

static void each_centre_gets_a_machine(void **state GN_UNUSED)
{
	struct gn_topology *t = placed(load(CENTRES, "", ""), equal, 3);
	GN_CLEANUP(gn_free_p) char *text = printed(t);

	assert_string_equal(text, "machine a, 2 cores, 8.0 GiB: us1..us8 W\n"
				  "machine b, 2 cores, 8.0 GiB: eu1..eu8 F\n"
				  "machine c, 2 cores, 8.0 GiB: jp1..jp8 T\n"
				  "crossing a - b: link W - F, 45ms\n"
				  "crossing a - c: link W - T, 84ms\n"
				  "crossing b - c: link F - T, 115ms\n");
	assert_int_equal(shortest_crossing(placed(t, equal, 2)), 84 * GN_MSEC);
	assert_int_equal(shortest_crossing(placed(t, equal, 1)), GN_NEVER);
	placed(t, (struct gn_placed_machine[]){ { "a", 1, 0 }, { "b", 64, GIB }, { "c", 0, 0 } }, 3);
	assert_int_equal(shortest_crossing(t), 45 * GN_MSEC);
	/* A fourth machine divides only one centre. */
	assert_in_range(links_cut(placed(t, equal, 4)), 4, 3 + 4);
	gn_topology_free(t);
}

static void the_schedule_shortens_delays(void **state GN_UNUSED)
{
	static const struct {
		const char *schedule;
		gn_dur shortest_ms;
	} cases[] = {
		{ "{at: 1s, set: [F, T], delay: 2ms, for: 1s}", 45 }, /* T joins F instead of W */
		{ "{at: 1s, set: [W, T], jitter: 14ms}", 70 },
		{ "{at: 1s, set: [W, T], jitter: 14ms}, {at: 2s, set: [W, T], delay: 74ms}", 60 },
		{ "{at: 1s, set: [W, T], jitter: 14ms, for: 1s}, {at: 3s, set: [W, T], delay: 74ms}", 70 },
		{ "{at: 1s, set: [W, T], reorder: 1%}", 45 },
		{ "{at: 1s, set: [us1, jp1], delay: 50ms}", 50 },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		GN_CLEANUP(gn_free_p) char *schedule = gn_format("schedule: [%s]", cases[i].schedule);
		struct gn_topology *t = placed(load(CENTRES, "", schedule), equal, 2);

		assert_int_equal(shortest_crossing(t), cases[i].shortest_ms * GN_MSEC);
		gn_topology_free(t);
	}
}

static void pins_are_obeyed(void **state GN_UNUSED)
{
	struct gn_topology *t = load(CENTRES, ", machine: a", "");
	struct gn_err err;

	assert_non_null(gn_ignored_key_warning(t, GN_BACKEND_LIVE, 0));
	assert_int_equal(gn_topology_place(t, equal + 1, 2, &err), -EINVAL);
	assert_non_null(strstr(err.text, "jp has \"machine: a\", which is not a machine of this run"));
	assert_int_equal(links_cut(placed(t, equal, 3)), 3);
	assert_int_equal(t->placement->machine_of[16], 0);
	assert_null(gn_ignored_key_warning(t, GN_BACKEND_LIVE, 0));
	gn_topology_free(t);

	t = placed(load("generate: {graph: ring, nodes: 9, machine: b}\ngossip: {overlay: neighbours}"),
		   equal, 3);
	assert_int_equal(hosts_on(t, 1), 9);
	GN_CLEANUP(gn_free_p) char *text = printed(t);

	assert_non_null(strstr(text, "GiB: no nodes\n"));
	gn_topology_free(t);
}

static void a_volume_stays_on_one_machine(void **state GN_UNUSED)
{
#define SHARING                                                                              \
	"nodes: [{name: x, image: i, volumes: ['v:/v']%s}, {name: n, count: 2, image: i},\n" \
	"  {name: y, image: i, volumes: ['v:/v']%s}]\nnetwork: {delay: 0s}"
	struct gn_topology *t = placed(load(SHARING, "", ""), equal, 4);
	struct gn_err err;

	assert_int_equal(t->placement->machine_of[0], t->placement->machine_of[3]);
	gn_topology_free(t);
	t = load(SHARING, ", machine: a", ", machine: b");
	assert_int_equal(gn_topology_place(t, equal, 2, &err), -EINVAL);
	assert_non_null(strstr(err.text, "x and y are pinned to different machines"));
	gn_topology_free(t);
}

static void uniform_networks_follow_the_cores(void **state GN_UNUSED)
{
	static const struct gn_placed_machine machines[] = { { "a", 2, 0 }, { "b", 4, 0 }, { "c", 6, 0 } };
	static const struct {
		const char *text;
		uint32_t most_links_cut;
	} cases[] = {
		{ "nodes: [{name: n, count: 3000}, {name: s, kind: switch}]\nlinks: [{between: [n, s]}]",
		  3000 },
		{ "nodes: [{name: n, count: 3000}, {name: s, kind: router}]\nlinks: [{between: [n, s]}]",
		  3000 },
		{ "nodes: [{name: n, count: 3000}]\nnetwork: {delay: 0s}", 3000 },
		{ "nodes: [{name: n, count: 3000}]\nnetwork: {delay: 20ms}", 3000 },
		{ "nodes: [{name: n, count: 3000}]\nregions: [paris]", 3000 },
		{ "nodes: [{name: n, count: 900, networks: [lan]}]\nnetworks: [lan]", 3000 },
		{ "generate: {graph: ring, nodes: 3000, delay: 1ms}\ngossip: {overlay: neighbours}", 3 },
		{ "generate: {graph: grid, rows: 100, columns: 30}\ngossip: {overlay: neighbours}", 70 },
		{ "generate: {graph: tree, nodes: 3000}\ngossip: {overlay: neighbours}", 24 },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_topology *t = placed(load("%s\nevents: [{at: 0s}]", cases[i].text), machines, 3);

		for (uint32_t m = 0; m < 3; m++)
			assert_in_range(600 * hosts_on(t, m) / t->gossip.n_members, 90 * (m + 1),
					110 * (m + 1));
		assert_in_range(links_cut(t), 1, cases[i].most_links_cut);
		gn_topology_free(t);
	}
}

static void programs_and_memory_weigh(void **state GN_UNUSED)
{
	static const struct gn_placed_machine machines[] = { { "a", 8, 2 * GIB }, { "b", 8, 8 * GIB } };
	struct gn_topology *t =
		load("nodes: [{name: n, count: 10, command: x, memory: 1024m}]\nnetwork: {delay: 0s}");

	assert_int_equal(hosts_on(placed(t, machines, 2), 0), 2);
	gn_topology_free(t);
	t = placed(
		load("nodes: [{name: p, count: 4, command: x}, {name: idle, count: 40}]\nnetwork: {delay: 0s}"),
		equal, 4);
	for (uint32_t v = 0; v < 4; v++)
		assert_int_equal(t->placement->machine_of[v], v);
	gn_topology_free(t);
}

static void near_classes_stay_together(void **state GN_UNUSED)
{
	for (unsigned count = 2; count <= 200; count *= 100) { /* with and without a class for each host */
		struct gn_topology *t = load(
			"nodes: [{name: w, count: %u}, {name: x, count: %u}, {name: y, count: %u}, {name: z, count: %u}]\n"
			"network: {delay: 50ms, matrix: {w: {y: 1ms}, x: {z: 2ms}}}\nevents: [{at: 0s}]",
			count, count, count, count);

		assert_int_equal(shortest_crossing(placed(t, equal, 2)), 50 * GN_MSEC);
		assert_int_equal(hosts_on(t, 0), 2 * count);
		gn_topology_free(t);
	}
}

/* Ten regions on three machines are unbalanced anyway, so each continent can stay on one machine. */
static void near_regions_stay_together(void **state GN_UNUSED)
{
	struct gn_topology *t = load(
		"nodes: [{name: n, count: 50}]\nevents: [{at: 0s}]\n"
		"regions: [dallas, toronto, washington, london, frankfurt, madrid, sao-paulo, osaka, sydney, tokyo]");

	assert_true(shortest_crossing(placed(t, equal, 3)) > 20 * GN_MSEC);
	gn_topology_free(t);
}

static void switches_are_bypassed(void **state GN_UNUSED)
{
#define TWO_SWITCHES                                                                                        \
	"nodes: [{name: x, machine: a}, {name: y, machine: b}, {name: z, machine: d},\n"                    \
	"  {name: s, kind: switch, machine: c%s}, {name: u, kind: switch, machine: a}]\n"                   \
	"links: [{between: [x, s], delay: 1ms, rate: 1mbit}, {between: [y, s], delay: 2ms, rate: 1mbit},\n" \
	"  {between: [s, u], delay: 4ms}, {between: [z, u], delay: 8ms}]\n%s"
	static const struct {
		const char *key, *section;
		gn_dur ms[16]; /* 0 if nothing crosses */
	} cases[] = {
		{ "", "", { 0, 3, 1, 0, /**/ 3, 0, 2, 0, /**/ 0, 0, 0, 12, /**/ 8, 0, 0, 0 } },
		{ ", shared: true", "", { 0, 0, 1, 0, /**/ 0, 0, 2, 0, /**/ 1, 2, 0, 12, /**/ 8, 0, 0, 0 } },
		{ "", "lan: ethernet", { 0, 3, 1, 8, /**/ 3, 0, 2, 0, /**/ 1, 2, 0, 12, /**/ 8, 0, 0, 0 } },
	};
	struct gn_crossing all[16];

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_topology *t = placed(load(TWO_SWITCHES, cases[i].key, cases[i].section), equal, 4);

		gn_placement_crossings(t, all);
		for (uint32_t k = 0; k < 16; k++)
			assert_int_equal(all[k].links ? all[k].allowed : 0, cases[i].ms[k] * GN_MSEC);
		gn_topology_free(t);
	}
}

/* ---- comparison with brute force ---- */

enum { HOSTS = 6 };

/* Return a connected graph of hosts, or with @star a switch, and store the delays between the hosts in ms. */
static struct gn_topology *random_graph(struct gn_rand *r, bool star, unsigned ms[HOSTS][HOSTS])
{
	char links[2048], *end = links;
	unsigned up[HOSTS], down[HOSTS];

	for (unsigned a = 0; a < HOSTS; a++) {
		const unsigned parent = a ? (unsigned)gn_rand_below(r, a) : 0;

		up[a] = 5 + (unsigned)gn_rand_below(r, 20);
		down[a] = 5 + (unsigned)gn_rand_below(r, 20);
		if (star)
			end += sprintf(end,
				       "{between: [n%u, s], a_to_b: {delay: %ums}, b_to_a: {delay: %ums}},",
				       a + 1, up[a], down[a]);
		for (unsigned b = 0; b < a; b++) {
			ms[a][b] = star ? GN_MIN(up[a] + down[b], up[b] + down[a]) : UINT32_MAX;
			if (star || (b != parent && gn_rand_below(r, 4)))
				continue;
			ms[a][b] = 5 + (unsigned)gn_rand_below(r, 20);
			end += sprintf(end, "{between: [n%u, n%u], delay: %ums},", a + 1, b + 1, ms[a][b]);
		}
	}
	return load("nodes: [{name: n, count: %d, command: x}%s]\nlinks: [%s]", HOSTS,
		    star ? ", {name: s, kind: switch}" : "", links);
}

static unsigned shortest_cut(unsigned ms[HOSTS][HOSTS], const uint16_t *machine_of)
{
	unsigned least = UINT32_MAX;

	for (unsigned a = 0; a < HOSTS; a++)
		for (unsigned b = 0; b < a; b++)
			least = machine_of[a] != machine_of[b] ? GN_MIN(least, ms[a][b]) : least;
	return least;
}

/* Return the longest shortest cut of all balanced assignments to @n machines. */
static unsigned best_cut(unsigned ms[HOSTS][HOSTS], unsigned n)
{
	unsigned best = 0;

	for (unsigned code = 0; code < 729; code++) {
		uint16_t machine_of[HOSTS];
		unsigned hosts[3] = { 0 };
		bool balanced = true;

		for (unsigned v = 0, rest = code; v < HOSTS; v++, rest /= n)
			balanced &= ++hosts[machine_of[v] = (uint16_t)(rest % n)] <= HOSTS / n;
		best = balanced ? GN_MAX(best, shortest_cut(ms, machine_of)) : best;
	}
	return best;
}

static void small_graphs_are_cut_optimally(void **state GN_UNUSED)
{
	for (uint64_t seed = 0; seed < 400; seed++) {
		const unsigned n = 2 + seed / 2 % 2;
		unsigned ms[HOSTS][HOSTS];
		struct gn_rand r;

		gn_rand_init(&r, seed, GN_RAND_NETEM, 0);
		struct gn_topology *t = placed(random_graph(&r, seed % 2, ms), equal, n);

		for (uint32_t m = 0; m < n; m++)
			assert_int_equal(hosts_on(t, m), HOSTS / n);
		assert_int_equal(shortest_cut(ms, t->placement->machine_of), best_cut(ms, n));
		assert_int_equal(shortest_crossing(t), best_cut(ms, n) * GN_MSEC);
		gn_topology_free(t);
	}
}

static void many_machines_are_all_used(void **state GN_UNUSED)
{
	struct gn_topology *t =
		load("nodes: [{name: n, count: 50000}]\nnetwork: {delay: 9ms}\nevents: [{at: 0s}]");
	struct gn_placed_machine machines[100];
	size_t lines = 0;

	for (uint32_t m = 0; m < 100; m++)
		machines[m] = equal[0];
	GN_CLEANUP(gn_free_p) char *text = printed(placed(t, machines, 100));

	for (uint32_t m = 0; m < 100; m++)
		assert_in_range(hosts_on(t, m), 1, 550);
	for (const char *c = text; *c; c++)
		lines += *c == '\n';
	assert_int_equal(lines, 100 + 21);
	gn_topology_free(t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_centre_gets_a_machine),
		cmocka_unit_test(the_schedule_shortens_delays),
		cmocka_unit_test(pins_are_obeyed),
		cmocka_unit_test(a_volume_stays_on_one_machine),
		cmocka_unit_test(uniform_networks_follow_the_cores),
		cmocka_unit_test(programs_and_memory_weigh),
		cmocka_unit_test(near_classes_stay_together),
		cmocka_unit_test(near_regions_stay_together),
		cmocka_unit_test(switches_are_bypassed),
		cmocka_unit_test(small_graphs_are_cut_optimally),
		cmocka_unit_test(many_machines_are_all_used),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
