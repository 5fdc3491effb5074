/* SPDX-License-Identifier: MIT */
/* Tests the median-counter protocol: its state transitions, and that it terminates when nearly all members
 * are informed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <math.h>
#include <stdio.h>
#include <cmocka.h>

#include "unit/proto/hostile.h"

/* ---- one member with scripted peers ---- */

struct alone {
	struct gn_cluster cluster;
	int64_t counter_max;
	uint32_t shared;
	union {
		uint64_t align[32];
		uint8_t bytes[256];
	} head, body;
	struct gn_random random;
	uint64_t deadline;
	unsigned sent, answers; /* all datagrams, and answers */
	unsigned note;		/* note of the event's record in the last datagram, or 0 */
	bool knows;		/* the last digest contained the event */
};

static void alone_send(void *host, uint32_t to, const uint8_t *data, size_t size)
{
	struct alone *a = host;
	struct gn_wire_datagram d;
	struct gn_wire_record copy = { 0 };

	(void)to;
	assert_int_equal(gn_wire_read(&a->cluster, data, size, &d), 0);
	if (d.n_records)
		gn_wire_next(d.records, &copy);
	a->note = copy.note;
	a->knows = !(gn_wire_lacks(&d.digest, 0) & 1);
	a->sent++;
	a->answers += d.kind != 1;
}

static void alone_deliver(void *host, const struct gn_delivery *d)
{
	(void)host;
	(void)d;
}

static int alone_feed(struct alone *a, uint32_t round, struct gn_input in)
{
	uint8_t room[GN_DATAGRAM_MAX];
	const struct gn_output out = {
		.host = a, .send = alone_send, .deliver = alone_deliver, .room = room
	};

	in.now = round * PERIOD;
	in.round = a->cluster.clock == GN_CLOCK_ROUNDS ? round : 0;
	in.random = &a->random;
	return gn_protocol_find("median-counter")
		->step(&a->cluster, a->head.bytes, a->body.bytes, &in, &out, &a->deadline);
}

static void alone_start(struct alone *a)
{
	const struct gn_protocol *p = gn_protocol_find("median-counter");
	struct gn_sizes sizes;

	*a = (struct alone){ .counter_max = 2, .deadline = GN_NO_DEADLINE };
	a->cluster = (struct gn_cluster){
		.members = 10,
		.fanout = 1,
		.period = PERIOD,
		.clock = GN_CLOCK_ROUNDS,
		.max_events = 1,
		.parameters = &a->counter_max,
		.shared = &a->shared,
	};
	p->sizes(&a->cluster, &sizes);
	assert_true(sizes.head <= sizeof(a->head) && sizes.body <= sizeof(a->body) &&
		    sizes.shared <= sizeof(a->shared));
	assert_null(p->prepare(&a->cluster, &a->shared));
	assert_int_equal(alone_feed(a, 0, (struct gn_input){ .type = GN_START }), 0);
}

/* Pass in a call from a peer in state A, 1 or 2 (B), C or D. Return: the result of step(). */
static int call_from(struct alone *a, uint32_t round, char state)
{
	static const uint8_t known = 1;
	const struct gn_wire_digest digest = { .bits = state != 'A', .end = true, .map = &known };
	const bool b = state == '1' || state == '2';
	struct gn_wire_writer w;

	gn_wire_begin(&w, 1, b, round, round * PERIOD);
	gn_wire_put_digest(&w, &digest);
	if (b || state == 'C')
		gn_wire_put_record(
			&w, &(struct gn_wire_record){ .origin = 3, .note = b ? (uint16_t)(state - '0') : 3 });
	return alone_feed(
		a, round,
		(struct gn_input){ .type = GN_DATAGRAM, .from = 1, .data = w.data, .size = w.size });
}

/* Each word lists the peers of one round. The expected states are 0 for A, 1 and 2 for B, 3 and 4 for C,
 * and 5 for D. */
static void a_state_follows_from_the_partners(void **unused)
{
	static const struct {
		bool origin;
		const char *partners, *states;
	} cases[] = {
		{ true, "- - - -", "1111" }, /* without peers there is no reason to stop */
		{ true, "A AA AAA", "111" }, { true, "1", "2" },	  { true, "2", "2" },
		{ true, "D", "2" },	     { true, "A1", "1" },	  { true, "AD", "1" },
		{ true, "AADDD", "2" },	     { true, "1D1AA", "2" },	  { true, "1 1 11 112", "2222" },
		{ true, "1 2", "23" },	     { true, "1 D", "23" },	  { true, "1 12", "22" },
		{ true, "1 122 -", "234" },  { true, "C - -", "345" },	  { true, "CAAA", "3" },
		{ true, "1 CA1", "23" },     { true, "C C C C", "3455" }, { true, "C A - -", "3455" },
		{ false, "- A D", "000" },   { false, "1", "1" },	  { false, "2 2", "12" },
		{ false, "C - -", "345" },   { false, "1C2", "3" },	  { false, "1 A", "11" },
	};

	(void)unused;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const char *at = cases[i].partners;
		struct alone a;

		alone_start(&a);
		if (cases[i].origin)
			alone_feed(&a, 0, (struct gn_input){ .type = GN_PUBLISH });
		for (uint32_t round = 1; round <= strlen(cases[i].states); round++) {
			/* The member's timer runs first in odd rounds and last in even ones. */
			if (round % 2)
				alone_feed(&a, round, (struct gn_input){ .type = GN_TIMER });
			for (; *at && *at != ' '; at++) {
				if (*at != '-')
					assert_int_equal(call_from(&a, round, *at), 0);
			}
			at += *at == ' ';
			if (round % 2 == 0)
				alone_feed(&a, round, (struct gn_input){ .type = GN_TIMER });
			/* The member sends the state that it had at the start of the round. */
			const unsigned before =
				round > 1 ? (unsigned)(cases[i].states[round - 2] - '0') : cases[i].origin;

			assert_int_equal(a.note, before == 5 ? 0 : before);
			assert_int_equal(a.knows, before != 0);
		}
		alone_feed(&a, (uint32_t)strlen(cases[i].states) + 1, (struct gn_input){ .type = GN_TIMER });
		const unsigned last = (unsigned)(cases[i].states[strlen(cases[i].states) - 1] - '0');

		if (a.note != (last == 5 ? 0 : last) || a.knows != (last != 0))
			fail_msg("%s %s: %u instead of %u", cases[i].origin ? "origin" : "other",
				 cases[i].partners, a.note, last);
	}
}

/* A member with nothing to transmit answers only callers that are in B. */
static void silent_members_answer_callers_in_b(void **unused)
{
	struct alone a;

	(void)unused;
	alone_start(&a);
	call_from(&a, 1, 'A');
	assert_int_equal(a.answers, 0);
	call_from(&a, 1, 'C');
	assert_int_equal(a.answers, 0);
	call_from(&a, 1, '1');
	assert_int_equal(a.answers, 1);
	assert_int_equal(a.note, 0);
	assert_false(a.knows);
	call_from(&a, 2, 'A'); /* in C, the member answers every caller */
	assert_int_equal(a.answers, 2);
	assert_int_equal(a.note, 3);
}

/* The order of two simultaneous inputs does not matter. */
static void what_comes_with_the_own_timer_comes_after_it(void **unused)
{
	(void)unused;
	for (int first = 0; first < 2; first++) {
		struct alone a;

		alone_start(&a);
		a.cluster.clock = GN_CLOCK_PERIODIC;
		for (int i = 0; i < 2; i++) {
			if (i == first)
				alone_feed(&a, 1, (struct gn_input){ .type = GN_TIMER });
			else
				call_from(&a, 1, '1');
			assert_int_equal(a.note, 0);
			assert_false(a.knows);
		}
		/* In the round that started at that instant, the member is still in A. */
		call_from(&a, 2, '1');
		assert_int_equal(a.note, 0);
		assert_false(a.knows);
		alone_feed(&a, 3, (struct gn_input){ .type = GN_TIMER });
		assert_int_equal(a.note, 1);

		alone_start(&a);
		for (int i = 0; i < 2; i++)
			alone_feed(&a, 1, (struct gn_input){ .type = i == first ? GN_TIMER : GN_PUBLISH });
		call_from(&a, 1, 'A');
		assert_int_equal(a.answers, 0);
		call_from(&a, 1, '1');
		assert_int_equal(a.note, 0);
		assert_false(a.knows);
	}
}

static void what_does_not_parse_changes_nothing(void **unused)
{
	static const struct {
		uint8_t kind, note;
		enum { NONE, CUT, WHOLE } digest;
		bool record;
		uint16_t state;
	} cases[] = {
		{ 0, 0, WHOLE, true, 1 }, { 3, 0, WHOLE, true, 1 },    { 1, 2, WHOLE, true, 1 },
		{ 2, 1, WHOLE, true, 1 }, { 1, 0, WHOLE, true, 0 },    { 1, 0, WHOLE, true, 5 },
		{ 1, 0, CUT, true, 1 },	  { 1, 0, WHOLE, true, 6000 }, { 1, 0, NONE, false, 0 },
	};

	(void)unused;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const struct gn_wire_digest digest = { .end = cases[i].digest == WHOLE };
		struct gn_wire_writer w;
		struct alone a;

		alone_start(&a);
		gn_wire_begin(&w, cases[i].kind, cases[i].note, 1, PERIOD);
		if (cases[i].digest)
			gn_wire_put_digest(&w, &digest);
		if (cases[i].record)
			gn_wire_put_record(&w, &(struct gn_wire_record){ .note = cases[i].state });
		assert_int_equal(
			alone_feed(&a, 1,
				   (struct gn_input){
					   .type = GN_DATAGRAM, .from = 1, .data = w.data, .size = w.size }),
			-1);
		alone_feed(&a, 2, (struct gn_input){ .type = GN_TIMER });
		assert_int_equal(a.sent, 1);
		assert_false(a.knows);
	}
}

/* ---- a whole cluster ---- */

/* Events learned in a round have no effect in it, so the order of the members cannot matter. */
static void the_order_within_a_moment_does_not_matter(void **unused)
{
	(void)unused;
	for (uint64_t seed = 0; seed < 100; seed++) {
		struct cluster c[2];

		for (int i = 0; i < 2; i++) {
			cluster_init(&c[i], "median-counter", 40, 3, 0, seed);
			for (uint32_t e = 0; e < 3; e++)
				cluster_publish(&c[i], 7 * e, e, 0);
			while (c[i].round < 30)
				cluster_round(&c[i], i);
		}
		assert_int_equal(c[0].copies, c[1].copies);
		assert_int_equal(c[0].datagrams, c[1].datagrams);
		assert_memory_equal(c[0].known_since, c[1].known_since, 40 * 3 * sizeof(*c[0].known_since));
		cluster_done(&c[0]);
		cluster_done(&c[1]);
	}
}

/* Mean and standard error, over the seeds, of the copies per member and event. Every run must terminate. */
struct copies {
	double mean, error, informed; /* @informed: mean fraction of the members */
};

static struct copies copies_of(enum gn_clock clock, uint32_t members, uint32_t events, size_t size,
			       uint32_t loss_percent, uint64_t seeds)
{
	double sum = 0, squares = 0, informed = 0;

	for (uint64_t seed = 1; seed <= seeds; seed++) {
		struct cluster c;

		cluster_setup(&c, "median-counter", members, events, (uint32_t)size, seed);
		c.config.clock = clock;
		c.latency = clock == GN_CLOCK_ROUNDS ? 0 : PERIOD / 10;
		c.loss_percent = loss_percent;
		cluster_start(&c);
		for (uint32_t e = 0; e < events; e++)
			cluster_publish(&c, e % members, e, size);
		while (c.round < 60)
			cluster_round(&c, seed % 2);
		const uint64_t copies = c.copies, datagrams = c.datagrams, bytes = c.bytes;

		while (c.round < 70)
			cluster_round(&c, seed % 2);
		assert_int_equal(c.copies, copies);
		/* Only calls of about 30 bytes remain, regardless of the number of events. */
		assert_true(loss_percent || c.bytes - bytes < 32 * (c.datagrams - datagrams));
		/* Publishing counts as an arrival. */
		double each = (double)(copies - events) / events / members;

		sum += each;
		squares += each * each;
		for (uint32_t e = 0; e < events; e++)
			informed += (double)c.informed[e] / members / events;
		cluster_done(&c);
	}
	double mean = sum / (double)seeds;
	struct copies r = { mean, sqrt((squares / (double)seeds - mean * mean) / (double)seeds),
			    informed / (double)seeds };

	print_message("# %u members, %u events, %u %% loss: %.3f +- %.3f copies each, %.5f informed\n",
		      members, events, loss_percent, r.mean, r.error, r.informed);
	return r;
}

/* The values from tests/reference: 10.213 copies with 100 members, 10.234 with 1000. */
static void it_stops_by_itself(void **unused)
{
	struct copies hundred = copies_of(GN_CLOCK_ROUNDS, 100, 1, 0, 0, 1000);
	struct copies thousand = copies_of(GN_CLOCK_ROUNDS, 1000, 1, 0, 0, 20);

	(void)unused;
	assert_true(fabs(hundred.mean - 10.213) < 4 * hundred.error);
	assert_true(fabs(thousand.mean - 10.234) < 4 * thousand.error);
	assert_true(hundred.informed > 0.9999 && thousand.informed > 0.9999);
}

/* 200 events of 100 bytes need 17 datagrams per call. Each event must spread as if it were alone. */
static void many_events_do_not_disturb_each_other(void **unused)
{
	struct copies many = copies_of(GN_CLOCK_ROUNDS, 100, 200, 100, 0, 5);

	(void)unused;
	assert_true(fabs(many.mean - 10.213) < 4 * fmax(many.error, 0.02));
	assert_true(many.informed > 0.9999);
}

static void loss_delays_the_end_but_does_not_prevent_it(void **unused)
{
	struct copies some = copies_of(GN_CLOCK_ROUNDS, 200, 1, 0, 10, 50);
	struct copies much = copies_of(GN_CLOCK_ROUNDS, 200, 1, 0, 30, 50);

	(void)unused;
	assert_true(some.informed > 0.999 && much.informed > 0.95);
	assert_true(some.mean < 12 && much.mean < 12);
}

static void other_clocks_will_do(void **unused)
{
	struct copies periodic = copies_of(GN_CLOCK_PERIODIC, 200, 1, 0, 0, 50);
	struct copies poisson = copies_of(GN_CLOCK_POISSON, 200, 1, 0, 0, 50);

	(void)unused;
	assert_true(periodic.informed > 0.99 && poisson.informed > 0.95);
	assert_true(periodic.mean < 15 && poisson.mean < 15);
}

static void hostile_datagrams_leave_no_trace(void **unused)
{
	(void)unused;
	for (uint64_t seed = 1; seed <= 5; seed++)
		assert_true(hostile_run("median-counter", NULL, seed) > 100);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_state_follows_from_the_partners),
		cmocka_unit_test(silent_members_answer_callers_in_b),
		cmocka_unit_test(what_comes_with_the_own_timer_comes_after_it),
		cmocka_unit_test(what_does_not_parse_changes_nothing),
		cmocka_unit_test(the_order_within_a_moment_does_not_matter),
		cmocka_unit_test(it_stops_by_itself),
		cmocka_unit_test(many_events_do_not_disturb_each_other),
		cmocka_unit_test(loss_delays_the_end_but_does_not_prevent_it),
		cmocka_unit_test(other_clocks_will_do),
		cmocka_unit_test(hostile_datagrams_leave_no_trace),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
