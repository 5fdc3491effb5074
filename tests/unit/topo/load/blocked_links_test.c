/* SPDX-License-Identifier: MIT */
/* Tests the warning about links that a spanning tree blocks. */
#include "unit/topo/topo.h"

#include "topo/load/warnings.h"

#define TRIANGLE(kind)                                                                  \
	"nodes: [{name: h, count: 2}, {name: b, kind: " kind "}, {name: a, kind: " kind \
	"}, {name: c, kind: " kind "}]\n"                                               \
	"links:\n"                                                                      \
	"  - {between: [h1, b]}\n  - {between: [h2, c]}\n"                              \
	"  - {between: [a, b], delay: 100ms}\n"                                         \
	"  - {between: [b, c], delay: 35ms}\n"                                          \
	"  - {between: [a, c], delay: 91ms, a_to_b: {delay: 90ms}}\n"

/* A ring of switches causes a warning that names the blocked links. */
static void blocked_links_are_named(void **state)
{
	static const struct {
		const char *why, *text;
		uint32_t n;
		const char *want;
	} cases[] = {
		{ "a triangle of switches", TRIANGLE("switch"), 1,
		  "the switches' spanning tree blocks a link: b - c (190ms apart instead of 35ms); change "
		  "these switches to \"kind: router\" to use every link" },
		{ "of routers", TRIANGLE("router"), 0, "" },
		{ "parallel links, and more than are named",
		  "nodes: [{name: h, count: 2}, {name: s, count: 2, kind: switch}]\n"
		  "links: [{between: [h, s1]}, {between: [s1, s2]}, {between: [s1, s2]}, {between: [s1, s2]},\n"
		  "  {between: [s1, s2]}, {between: [s1, s2]}]\n",
		  4,
		  "the switches' spanning tree blocks these links: s1 - s2 (linked twice), s1 - s2 (linked "
		  "twice), s1 - s2 (linked twice) and 1 more; "
		  "change these switches to \"kind: router\" to use "
		  "every link" },
		{ "an ideal network", "nodes: [{name: n, count: 9}]\n", 0, "" },
	};
	char text[GN_BLOCKED_TEXT];

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_topology *t = load_text(cases[i].text);

		print_message("# %s\n", cases[i].why);
		assert_int_equal(gn_blocked_links_warning(t, text), cases[i].n);
		assert_string_equal(text, cases[i].want);
		gn_topology_free(t);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(blocked_links_are_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
