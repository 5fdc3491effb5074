/* SPDX-License-Identifier: MIT */
#include <linux/rtnetlink.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "tools/made_topology.h"
#include "live/shaper/shapes.h"

/* Hosts 1 and 2 at switch 0, over links 0 and 1; direction 0 of each goes to the switch. */
static const struct gn_topology *make(struct made *m, bool shared, uint64_t rate)
{
	made_lan(m, 2);
	m->nodes[0].shared = shared;
	for (int i = 0; i < 2; i++)
		m->links[i].shape[0] = (struct gn_shape){ .delay = GN_MSEC,
							  .jitter = 1,
							  .rate_bps = rate,
							  .packet_overhead = 8,
							  .limit = 1000 + (uint32_t)i };
	return &m->t;
}

static void a_link_has_its_own_rate(void **state)
{
	struct made m = { 0 };
	struct gn_shapes s;
	struct gn_netem n;

	(void)state;
	gn_shapes_init(&s, make(&m, false, 8000));
	assert_int_equal(gn_shapes_shared_queue_at(&m.t, 0), GN_NONE);
	assert_int_equal(gn_shapes_netem(&s, 0, &n, NULL), 0);
	assert_int_equal(n.rate, 1000);
	assert_int_equal(n.latency, GN_MSEC);
	assert_int_equal(n.limit, 1000);
	assert_true(s.has_netem[0]);
	assert_false(s.has_netem[1]);
	gn_shapes_done(&s);
	made_done(&m);
}

static void a_shared_rate_is_at_the_switch(void **state)
{
	struct made m = { 0 };
	struct gn_shapes s;
	struct gn_netem n;

	(void)state;
	gn_shapes_init(&s, make(&m, true, 8000));
	assert_int_equal(gn_shapes_shared_queue_at(&m.t, 0), gn_shapes_shared_queue(&m.t, 0, GN_TO_SWITCH));
	assert_int_equal(gn_shapes_shared_queue_at(&m.t, 3), gn_shapes_shared_queue(&m.t, 0, GN_FROM_SWITCH));

	/* The link keeps all other parameters, and keeps the packet order as a rate would. */
	assert_int_equal(gn_shapes_netem(&s, 0, &n, NULL), 0);
	assert_int_equal(n.rate, GN_NETEM_ORDER_RATE);
	assert_int_equal(n.packet_overhead, 0);
	assert_int_equal(n.latency, GN_MSEC);

	assert_int_equal(gn_shapes_netem(&s, gn_shapes_shared_queue(&m.t, 0, GN_TO_SWITCH), &n, NULL), 0);
	assert_int_equal(n.rate, 1000);
	assert_int_equal(n.packet_overhead, 8);
	assert_int_equal(n.latency, 0);
	assert_int_equal(n.limit, 1001);
	assert_int_equal(gn_shapes_netem(&s, gn_shapes_shared_queue(&m.t, 0, GN_FROM_SWITCH), &n, NULL), 0);
	assert_int_equal(n.rate, 0);
	assert_true(n.limit > 0);
	gn_shapes_done(&s);
	made_done(&m);
}

static void members_have_one_rate(void **state)
{
	struct made m = { 0 };
	struct gn_err err = { "" };
	struct gn_shapes s;
	struct gn_netem n;

	(void)state;
	gn_shapes_init(&s, make(&m, true, 8000));
	s.current[2].rate_bps = 16000;
	assert_int_equal(gn_shapes_netem(&s, gn_shapes_shared_queue(&m.t, 0, GN_TO_SWITCH), &n, &err),
			 -EINVAL);
	assert_string_equal(err.text, "switch sw0: its members share one rate, so all of "
				      "their links must have the same rate");
	gn_shapes_done(&s);
	made_done(&m);
}

static void scheduled_directions_have_a_netem(void **state)
{
	const uint32_t targets[] = { 1, 2 };
	const struct gn_action actions[] = {
		{ .what = GN_ACTION_DOWN, .targets = (const uint32_t[]){ 3 }, .n_targets = 1 },
		{ .what = GN_ACTION_SET, .targets = targets, .n_targets = 2 },
	};
	struct made m = { 0 };
	struct gn_shapes s;
	struct gn_netem n;

	(void)state;
	make(&m, false, 0);
	m.t.actions = actions;
	m.t.n_actions = 2;
	gn_shapes_init(&s, &m.t);
	assert_true(s.has_netem[0] && s.has_netem[1] && s.has_netem[2] && !s.has_netem[3]);
	assert_int_equal(gn_shapes_netem(&s, 1, &n, NULL), 0);
	assert_true(n.limit > 0 && !n.latency && !n.rate);
	gn_shapes_done(&s);
	made_done(&m);
}

/* Return the seed in the queued netem request, which may follow a link request. */
static uint64_t seed_sent(const struct gn_shapes *s, uint32_t direction, bool built)
{
	struct gn_nl_batch *b = calloc(1, sizeof(*b));
	const struct nlmsghdr *m = (const void *)b->buffer;
	struct gn_netem sent = { 0 };
	uint32_t index;

	assert_int_equal(gn_shapes_queue(s, b, direction, built, NULL), 0);
	if (m->nlmsg_type == RTM_NEWLINK)
		m = (const void *)(b->buffer + NLMSG_ALIGN(m->nlmsg_len));
	assert_true(gn_netem_parse(m, &index, &sent));
	assert_true(sent.seeded);
	free(b);
	return sent.seed;
}

/* netem reseeds at each change, so the same seed would lose the same packets again. */
static void each_change_has_a_seed_of_its_own(void **state)
{
	struct made m = { 0 };
	struct gn_shapes s[2], copy;
	uint64_t seeds[2][4];

	(void)state;
	make(&m, false, 0);
	for (int run = 0; run < 2; run++) {
		gn_shapes_init(&s[run], &m.t);
		seeds[run][0] = seed_sent(&s[run], 0, false);
		seeds[run][1] = seed_sent(&s[run], 2, false);
		for (int change = 2; change < 4; change++) { /* to the same shape */
			copy = gn_shapes_copy(&s[run]);
			gn_shapes_done(&s[run]);
			s[run] = copy;
			gn_shapes_set(&s[run], 0, &m.links[0].shape[0]);
			seeds[run][change] = seed_sent(&s[run], 0, true);
		}
		assert_int_equal(seed_sent(&s[run], 2, true), seeds[run][1]);
		gn_shapes_done(&s[run]);
	}
	assert_memory_equal(seeds[0], seeds[1], sizeof(seeds[0])); /* a run is reproducible */
	for (int i = 0; i < 4; i++)
		for (int k = 0; k < i; k++)
			assert_int_not_equal(seeds[0][i], seeds[0][k]);
	made_done(&m);
}

/* The kernel cannot remove a table, so every later change must send one. */
static void a_table_is_remembered(void **state)
{
	const struct gn_distribution normal = { .name = "normal" };
	const struct gn_shape with = { .delay = 2, .jitter = 1, .distribution = &normal, .limit = 1 },
			      none = { 0 };
	struct made m = { 0 };
	struct gn_shapes s, copy;

	(void)state;
	gn_shapes_init(&s, make(&m, false, 0));
	assert_false(s.had_table[3]);
	gn_shapes_set(&s, 3, &with);
	assert_true(s.had_table[3] && s.has_netem[3]);
	copy = gn_shapes_copy(&s);
	gn_shapes_set(&copy, 3, &none);
	assert_true(copy.had_table[3] && copy.has_netem[3] && !copy.had_table[2]);
	gn_shapes_set(&copy, 2, &(struct gn_shape){ .slot.max_delay = (UINT64_C(1) << 31) + 1, .limit = 1 });
	assert_true(copy.had_table[2]);
	gn_shapes_done(&copy);
	gn_shapes_done(&s);
	made_done(&m);
}

static void a_zero_queue_limit_is_rejected(void **state)
{
	struct made m = { 0 };
	struct gn_shapes s;
	struct gn_netem n;

	(void)state;
	gn_shapes_init(&s, make(&m, false, 0));
	s.current[0].limit = 0;
	assert_int_equal(gn_shapes_netem(&s, 0, &n, NULL), -EINVAL);
	gn_shapes_done(&s);
	made_done(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_link_has_its_own_rate),
		cmocka_unit_test(a_shared_rate_is_at_the_switch),
		cmocka_unit_test(members_have_one_rate),
		cmocka_unit_test(scheduled_directions_have_a_netem),
		cmocka_unit_test(each_change_has_a_seed_of_its_own),
		cmocka_unit_test(a_table_is_remembered),
		cmocka_unit_test(a_zero_queue_limit_is_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
