/* SPDX-License-Identifier: MIT */
/* Tests the description of the node at which events start. */
#include "unit/topo/topo.h"

#include "topo/load/warnings.h"

#define STAR                                             \
	"nodes: [{name: hub}, {name: leaf, count: 8}]\n" \
	"links: [{between: [hub, leaf]}]\ngossip: {overlay: neighbours}\n"

/* An unusual origin, such as a hub, is described because it biases spreading times. An ordinary origin is
 * not. */
static void unusual_origins_are_described(void **state)
{
	static const struct {
		const char *why, *text, *want;
	} cases[] = {
		{ "all nodes are alike", "nodes: [{name: n, count: 9}]\n", "" },
		{ "random", "nodes: [{name: n, count: 9}]\nevents: [{from: random, repeat: 3, every: 1s}]\n",
		  "random nodes" },
		{ "the first node is a hub", STAR, "hub, which has 8 partners, 1.8 on average" },
		{ "a node like most", STAR "events: [{from: leaf2}]\n", "" },
		{ "several nodes", STAR "events: [{from: hub}, {from: leaf2}]\n", "" },
		{ "no events", STAR "events: []\n", "" },
	};
	char text[GN_ORIGIN_TEXT];

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_topology *t = load_text(cases[i].text);

		print_message("# %s\n", cases[i].why);
		gn_origin_text(t, text);
		assert_string_equal(text, cases[i].want);
		gn_topology_free(t);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unusual_origins_are_described),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
