/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
/* Tests of the collector, which reads the nodes' ring buffers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* The command layer is not linked, because it contains main(). */
#include "live/collector/collector.c"
#include "live/collector/stats.c"
#include "live/fidelity/delays.c"
#include "live/fidelity/verdict.c"
#include "live/collector/beliefs.c"

enum { CAPACITY = 64 };

/* Two members; the first publishes one event a second after the start. */
static const struct gn_node nodes[] = { { .name = "a", .member = 0 }, { .name = "b", .member = 1 } };
static const uint32_t members[] = { 0, 1 };
static const struct gn_event_plan events[] = { { .at = GN_SEC, .node = 0, .label = "" } };
static const struct gn_protocol nothing;
static const struct gn_topology topology = {
	.name = "collector",
	.nodes = nodes,
	.n_nodes = 2,
	.gossip = { .protocol = &nothing, .members = members, .n_members = 2 },
	.events = events,
	.n_events = 1,
};

struct fixture {
	struct gn_shared shared;
	struct gn_collector c;
};

/* The run started two seconds ago. */
static void set_up_of(struct fixture *p, const struct gn_topology *t)
{
	struct gn_err err;

	assert_int_equal(gn_shared_init(&p->shared, 2, CAPACITY, &err), 0);
	assert_int_equal(gn_collector_init(&p->c, t, &p->shared, NULL, NULL, gn_now() - 2 * GN_SEC, &err), 0);
}

static void set_up(struct fixture *p)
{
	set_up_of(p, &topology);
}

static void tear_down(struct fixture *p)
{
	gn_collector_done(&p->c);
	gn_shared_done(&p->shared);
}

static void unread_event_is_not_lost(void **state GN_UNUSED)
{
	struct fixture p;

	set_up(&p);
	const struct gn_record r = { .type = GN_RECORD_ARRIVAL,
				     .t = p.c.start + GN_SEC,
				     .arrival.via = GN_NO_MEMBER };

	assert_true(gn_ring_write(gn_shared_slice(&p.shared, 0), CAPACITY, &r));
	gn_collector_ended(&p.c, 0, 0, true);
	assert_false(gn_collector_is_lost(&p.c, 0, 2 * GN_SEC));
	gn_ring_release(gn_shared_slice(&p.shared, 0), 1);
	assert_true(gn_collector_is_lost(&p.c, 0, 2 * GN_SEC));
	tear_down(&p);
}

static void event_due_before_restart_is_lost(void **state GN_UNUSED)
{
	struct fixture p;

	set_up(&p);
	gn_collector_ended(&p.c, 0, 0, false);
	gn_collector_restarted(&p.c, 0, p.c.start + GN_SEC);
	assert_false(gn_collector_is_lost(&p.c, 0, 2 * GN_SEC));
	gn_collector_ended(&p.c, 0, 0, false);
	gn_collector_restarted(&p.c, 0, p.c.start + GN_SEC + 1);
	assert_true(gn_collector_is_lost(&p.c, 0, 2 * GN_SEC));
	tear_down(&p);
}

static void non_member_is_not_counted(void **state GN_UNUSED)
{
	struct fixture p;

	set_up(&p);
	gn_collector_ended(&p.c, GN_NONE, 0, true);
	assert_int_equal(p.c.living, 2);
	gn_collector_restarted(&p.c, GN_NONE, p.c.start);
	assert_int_equal(p.c.living, 2);
	tear_down(&p);
}

static void last_lateness_bucket_has_a_bound(void **state GN_UNUSED)
{
	uint64_t buckets[GN_LATENESS_BUCKETS] = { 0 };

	assert_int_equal(gn_lateness_quantile(buckets, 99), -1);
	buckets[GN_LATENESS_BUCKETS - 1] = 1;
	assert_int_equal(gn_lateness_quantile(buckets, 99), gn_lateness_upper(GN_LATENESS_BUCKETS - 2));
	buckets[0] = 99;
	assert_int_equal(gn_lateness_quantile(buckets, 99), gn_lateness_upper(0));
}

static void manual_corruption_allows_socket_drops(void **state GN_UNUSED)
{
	struct gn_measure v = { 0 };
	struct fixture p;

	set_up(&p);
	gn_shared_slice(&p.shared, 0)->counters.socket_drops = 5;
	measure_socket_drops(&p.c, &v);
	assert_true(v.value == 5 && v.allowance == 0);
	p.c.fields_set = GN_SHAPE_CORRUPT;
	measure_socket_drops(&p.c, &v);
	assert_true(v.value == 5 && isinf(v.allowance));
	tear_down(&p);
}

static bool always(const struct gn_cluster *c GN_UNUSED)
{
	return true;
}

/* When a run ends during a sync, most of its messages are still in the sender's socket. */
static void tcp_messages_are_not_missing(void **state GN_UNUSED)
{
	struct fixture p;
	double sent;

	set_up(&p);
	struct gn_counters *a = &gn_shared_slice(&p.shared, 0)->counters;
	struct gn_counters *b = &gn_shared_slice(&p.shared, 1)->counters;

	a->tcp_sent = 64;
	a->datagrams_sent = 64 + 7;
	b->tcp_received = 10;
	b->datagrams_received = 10 + 5;
	assert_true(gn_collector_missing(&p.c, &sent) == 2);
	assert_true(sent == 7);
	tear_down(&p);
}

static void invalid_beliefs_are_refused(void **state GN_UNUSED)
{
	static const struct gn_protocol membership_protocol = { .abi = GN_PROTOCOL_ABI,
								.membership = always };
	static const struct gn_belief wrong[] = {
		{ .subject = 0, .state = GN_DEAD }, /* about the observer itself */
		{ .subject = 2, .state = GN_DEAD },
		{ .subject = 1, .state = (enum gn_state)4 },
		{ .subject = 1, .why = (enum gn_reason)4 },
	};
	const struct gn_belief right = { .subject = 1, .state = GN_DEAD };
	struct gn_topology with = topology;
	struct fixture p;

	with.gossip.protocol = &membership_protocol;
	set_up_of(&p, &with);
	for (size_t i = 0; i < GN_ARRAY_LEN(wrong); i++) {
		const struct gn_record r = { .type = GN_RECORD_BELIEF,
					     .t = p.c.start + 1,
					     .belief = wrong[i] };

		handle_record(&p.c, 0, &r);
	}
	const struct gn_record early = { .type = GN_RECORD_BELIEF, .t = p.c.start - 1, .belief = right },
			       late = { .type = GN_RECORD_BELIEF, .t = gn_now() + GN_SEC, .belief = right };

	handle_record(&p.c, 0, &early);
	handle_record(&p.c, 0, &late);
	assert_int_equal(p.c.refused, GN_ARRAY_LEN(wrong) + 2);
	assert_int_equal(p.c.beliefs->n, 0);
	tear_down(&p);
	set_up(&p); /* with a protocol that does not track membership */
	const struct gn_record alone = { .type = GN_RECORD_BELIEF, .t = p.c.start + 1, .belief = right };

	handle_record(&p.c, 0, &alone);
	assert_int_equal(p.c.refused, 1);
	tear_down(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unread_event_is_not_lost),
		cmocka_unit_test(event_due_before_restart_is_lost),
		cmocka_unit_test(non_member_is_not_counted),
		cmocka_unit_test(last_lateness_bucket_has_a_bound),
		cmocka_unit_test(manual_corruption_allows_socket_drops),
		cmocka_unit_test(tcp_messages_are_not_missing),
		cmocka_unit_test(invalid_beliefs_are_refused),
	};

	return cmocka_run_group_tests_name("collector", tests, NULL, NULL);
}
