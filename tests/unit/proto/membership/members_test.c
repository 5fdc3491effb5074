/* SPDX-License-Identifier: MIT */
/* Tests failure detection with scripted and fuzzed inputs. tests/sim/members.c checks the invariants of
 * the member tables, and tests/sim/swim.c the predictions of the SWIM paper. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "unit/proto/hostile.h"

static void quick(struct cluster *c)
{
	c->config.clock = GN_CLOCK_PERIODIC; /* probes have timeouts between rounds */
	cluster_set(c, "push_pull_interval", 2 * (int64_t)PERIOD);
}

static void quick_lifeguard(struct cluster *c)
{
	quick(c);
	cluster_set(c, "lifeguard", 1);
}

static void quick_memberlist(struct cluster *c)
{
	quick(c);
	cluster_set(c, "membership", 1);
	cluster_set(c, "probe_interval", 3 * (int64_t)PERIOD);
	cluster_set(c, "probe_timeout", (int64_t)PERIOD);
	cluster_set(c, "reconnect_interval", 2 * (int64_t)PERIOD);
}

static void newcomers(struct cluster *c)
{
	static const uint32_t seeds[] = { 1, 3 };

	quick_lifeguard(c);
	c->config.seeds = seeds;
	c->config.n_seeds = GN_ARRAY_LEN(seeds);
}

static void hostile_datagrams_leave_no_trace(void **unused)
{
	static const struct {
		const char *protocol;
		void (*configure)(struct cluster *c);
	} cases[] = { { "swim", quick },
		      { "swim", quick_lifeguard },
		      { "swim", newcomers },
		      { "memberlist", quick_memberlist } };

	(void)unused;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		for (uint64_t seed = 0; seed < 3; seed++)
			assert_true(hostile_run(cases[i].protocol, cases[i].configure, seed) > 100);
	}
}

struct prober {
	uint32_t target, doubts;
};

static void discard_send(void *host GN_UNUSED, uint32_t to GN_UNUSED, const uint8_t *data GN_UNUSED,
			 size_t size GN_UNUSED)
{
}

static void note_target(void *host, uint32_t round GN_UNUSED, uint32_t partner)
{
	((struct prober *)host)->target = partner;
}

static void note_doubt(void *host, const struct gn_belief *b GN_UNUSED)
{
	((struct prober *)host)->doubts++;
}

enum { GOSSIP = 1, TABLE = 13 };

/* Pass in one membership update. Member numbers must fit in a byte. */
static void receive_update(struct member *m, uint8_t kind, uint8_t from, uint8_t subject, uint8_t incarnation,
			   enum gn_state state)
{
	const uint8_t own[8 + 13] = {
		[11] = subject, [15] = incarnation, [19] = from, [20] = (uint8_t)state
	};
	struct gn_wire_writer w;

	gn_wire_begin(&w, kind, 0, 0, m->cluster->now);
	assert_true(gn_wire_put_own(&w, own, sizeof(own)));
	assert_int_equal(cluster_feed(m, (struct gn_input){ .type = GN_DATAGRAM,
							    .from = from,
							    .data = w.data,
							    .size = w.size }),
			 0);
}

/* A ping goes unanswered, but the target has refuted another member's suspicion in the meantime. */
static void a_member_that_refutes_is_not_suspected(void **unused)
{
	(void)unused;
	for (unsigned refutes = 0; refutes < 2; refutes++) {
		struct prober p = { .doubts = 0 };
		struct cluster c;

		cluster_setup(&c, "swim", 3, 1, 8, 1);
		quick(&c);
		cluster_start(&c);
		struct member *m = &c.members[0];
		const uint64_t begin = m->deadline;

		m->out = (struct gn_output){ .host = &p,
					     .send = discard_send,
					     .call = note_target,
					     .room = m->room,
					     .believe = note_doubt };
		while (m->deadline <= begin + PERIOD) {
			c.now = m->deadline;
			cluster_feed(m, (struct gn_input){ .type = GN_TIMER });
			if (refutes && c.now == begin)
				receive_update(m, GOSSIP, (uint8_t)(3 - p.target), (uint8_t)p.target, 1,
					       GN_ALIVE);
		}
		assert_int_equal(p.doubts, !refutes);
		cluster_done(&c);
	}
}

/* Record the accuser of the datagram's last update, if that is a suspicion. */
static void note_accuser(void *host, uint32_t to GN_UNUSED, const uint8_t *data, size_t size)
{
	if (size > 40 && data[size - 1] == GN_SUSPECTED)
		*(uint32_t *)host = data[size - 2];
}

static void ignore_belief(void *host GN_UNUSED, const struct gn_belief *b GN_UNUSED)
{
}

/* A death read from member 5's table counts as one accusation by member 5. With memberlist, each reader
 * becomes an accuser. */
static void a_synced_table_counts_as_one_accuser(void **unused)
{
	static const struct {
		const char *protocol;
		void (*configure)(struct cluster *c);
		uint32_t accuser;
	} cases[] = { { "swim", quick_lifeguard, 5 }, { "memberlist", quick_memberlist, 0 } };

	(void)unused;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		uint32_t accuser = GN_NO_MEMBER;
		struct cluster c;

		cluster_setup(&c, cases[i].protocol, 20, 1, 8, 1);
		cases[i].configure(&c);
		cluster_start(&c);
		struct member *m = &c.members[0];

		m->out = (struct gn_output){
			.host = &accuser, .send = note_accuser, .room = m->room, .believe = ignore_belief
		};
		receive_update(m, TABLE, 5, 7, 0, GN_DEAD);
		while (accuser == GN_NO_MEMBER) {
			c.now = m->deadline;
			cluster_feed(m, (struct gn_input){ .type = GN_TIMER });
		}
		assert_int_equal(accuser, cases[i].accuser);
		cluster_done(&c);
	}
}

struct verdicts {
	const struct cluster *cluster;
	uint32_t subject;
	uint64_t dead; /* when @subject was declared dead, or 0 */
	enum gn_state last;
};

static void note_verdict(void *host, const struct gn_belief *b)
{
	struct verdicts *v = host;

	if (b->subject != v->subject)
		return;
	v->last = b->state;
	if (b->state == GN_DEAD)
		v->dead = v->cluster->now;
}

static void run_until(struct member *m, uint64_t end)
{
	while (m->deadline <= end) {
		m->cluster->now = m->deadline;
		cluster_feed(m, (struct gn_input){ .type = GN_TIMER });
	}
	m->cluster->now = end;
}

/* Start memberlist with 100 members. A suspicion then lasts 4 * log10(100) = 8 probe intervals. */
static struct member *start_hundred(struct cluster *c, struct verdicts *v, uint64_t dead_time)
{
	cluster_setup(c, "memberlist", 100, 1, 8, 1);
	quick_memberlist(c);
	cluster_set(c, "probe_interval", 2 * (int64_t)PERIOD);
	cluster_set(c, "suspicion_max_mult", 1);
	cluster_set(c, "gossip_to_the_dead_time", (int64_t)dead_time);
	cluster_start(c);
	*v = (struct verdicts){ .cluster = c, .subject = 7 };
	c->members[0].out = (struct gn_output){
		.host = v, .send = discard_send, .room = c->members[0].room, .believe = note_verdict
	};
	return &c->members[0];
}

/* Suspect member 7 now, and return after how many tenths of a probe interval it is declared dead. */
static uint64_t time_suspicion(struct member *m, const struct verdicts *v, bool raises_incarnation)
{
	const uint64_t begin = m->cluster->now;

	receive_update(m, GOSSIP, 5, 7, 1, GN_SUSPECTED);
	run_until(m, begin + 3 * PERIOD);
	if (raises_incarnation)
		receive_update(m, GOSSIP, 6, 7, 2, GN_SUSPECTED);
	run_until(m, begin + 40 * PERIOD);
	return (5 * (v->dead - begin) + PERIOD / 2) / PERIOD;
}

static void a_newer_suspicion_neither_restarts_the_timeout_nor_revives(void **unused)
{
	struct verdicts v;
	struct cluster c;
	struct member *m = start_hundred(&c, &v, 1000 * PERIOD);

	(void)unused;
	assert_int_equal(time_suspicion(m, &v, true), 80);
	receive_update(m, GOSSIP, 6, 7, 3, GN_SUSPECTED);
	assert_int_equal(v.last, GN_DEAD);
	cluster_done(&c);
}

/* 95 members die or leave. They count until a pass of probes ends after gossip_to_the_dead_time. */
static void the_dead_count_until_they_are_reaped(void **unused)
{
	(void)unused;
	for (unsigned reaped = 0; reaped < 2; reaped++) {
		struct verdicts v;
		struct cluster c;
		struct member *m = start_hundred(&c, &v, reaped ? PERIOD : 1000 * PERIOD);

		for (uint8_t gone = 1; gone < 100; gone++) {
			if (gone < 5 || gone > 8)
				receive_update(m, GOSSIP, 5, gone, 0, gone % 2 ? GN_DEAD : GN_LEFT);
		}
		run_until(m, c.now + 100 * PERIOD);
		receive_update(m, GOSSIP, 5, 7, 1, GN_ALIVE);
		assert_int_equal(time_suspicion(m, &v, false), reaped ? 40 : 80);
		cluster_done(&c);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hostile_datagrams_leave_no_trace),
		cmocka_unit_test(a_member_that_refutes_is_not_suspected),
		cmocka_unit_test(a_synced_table_counts_as_one_accuser),
		cmocka_unit_test(a_newer_suspicion_neither_restarts_the_timeout_nor_revives),
		cmocka_unit_test(the_dead_count_until_they_are_reaped)
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
