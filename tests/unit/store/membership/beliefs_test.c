/* SPDX-License-Identifier: MIT */
/* Tests of outage detection and false alarms, with worked examples and against a reference implementation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "recount.h"

static struct gn_beliefs *cluster(uint32_t members, bool start_unknown)
{
	struct gn_beliefs *b = NULL;

	assert_int_equal(gn_beliefs_new(members, start_unknown, &b), 0);
	return b;
}

static void is(struct gn_beliefs *b, gn_time t, uint32_t member, enum gn_member_status now)
{
	gn_beliefs_presence(b, t, member, now);
	gn_beliefs_settle(b);
}

static void split(struct gn_beliefs *b, gn_time t, const uint32_t *parts)
{
	gn_beliefs_partition(b, t, parts);
	gn_beliefs_settle(b);
}

static void holds(struct gn_beliefs *b, gn_time t, uint32_t observer, uint32_t subject, enum gn_state state,
		  uint32_t incarnation)
{
	struct gn_belief belief = { .subject = subject, .state = state, .incarnation = incarnation };

	gn_beliefs_change(b, t, observer, &belief);
	assert_int_equal(gn_beliefs_of(b, observer, subject), state);
}

static const struct gn_detection *detection(const struct gn_beliefs *b, size_t i, size_t of)
{
	size_t n;
	const struct gn_detection *d = gn_beliefs_detections(b, &n);

	assert_int_equal(n, of);
	return &d[i];
}

static const struct gn_false_alarm *alarm_of(const struct gn_beliefs *b, size_t i, size_t of)
{
	size_t n;
	const struct gn_false_alarm *a = gn_beliefs_false_alarms(b, &n);

	assert_int_equal(n, of);
	return &a[i];
}

#define ABSENCE(d, what_, t_, until_, changed_, beliefs_, back_) \
	do {                                                     \
		assert_int_equal((d)->what, what_);              \
		assert_true((d)->t == (t_));                     \
		assert_true((d)->until == (until_));             \
		assert_int_equal((d)->changed, changed_);        \
		assert_int_equal((d)->beliefs, beliefs_);        \
		assert_true((d)->back == (back_));               \
	} while (0)
#define MARKS(m, first_, half_, most_, all_)        \
	do {                                        \
		assert_true((m).first == (first_)); \
		assert_true((m).half == (half_));   \
		assert_true((m).most == (most_));   \
		assert_true((m).all == (all_));     \
	} while (0)

/* Five members. n4 is killed at 10; one member detects that itself, and the others through gossip and
 * timeouts. */
static void a_death_is_noticed(void **state)
{
	struct gn_beliefs *b = cluster(5, false);

	(void)state;
	is(b, 10, 4, GN_KILLED);
	holds(b, 13, 0, 4, GN_SUSPECTED, 0);
	holds(b, 14, 1, 4, GN_SUSPECTED, 0);
	holds(b, 20, 0, 4, GN_DEAD, 0);
	holds(b, 21, 2, 4, GN_DEAD, 0);
	holds(b, 22, 1, 4, GN_DEAD, 0);
	const struct gn_detection *d = detection(b, 0, 1);

	ABSENCE(d, GN_KILLED, 10, GN_NEVER, 3, 4, GN_NEVER);
	assert_true(d->suspected == 3);
	MARKS(d->dead, 10, 11, GN_NEVER, GN_NEVER);
	holds(b, 30, 3, 4, GN_DEAD, 0);
	ABSENCE(d, GN_KILLED, 10, GN_NEVER, 4, 4, GN_NEVER);
	MARKS(d->dead, 10, 11, 20, 20);

	is(b, 40, 4, GN_PRESENT);
	for (uint32_t m = 0; m < 4; m++)
		holds(b, 41 + m, m, 4, GN_ALIVE, 1);
	d = detection(b, 0, 1);
	ABSENCE(d, GN_KILLED, 10, 40, 4, 4, 4);
	alarm_of(b, 0, 0);
	gn_beliefs_free(b);
}

/* A kill ends a pause. Its outage lasts until the member runs again. */
static void paused_and_then_killed(void **state)
{
	struct gn_beliefs *b = cluster(3, false);

	(void)state;
	is(b, 10, 2, GN_PAUSED);
	holds(b, 12, 0, 2, GN_DEAD, 0);
	is(b, 15, 2, GN_KILLED);
	holds(b, 16, 1, 2, GN_DEAD, 0);
	is(b, 20, 2, GN_PAUSED); /* restarted; the pause lasts */
	is(b, 25, 2, GN_PRESENT);
	holds(b, 26, 0, 2, GN_ALIVE, 1);
	const struct gn_detection *d = detection(b, 0, 2);

	ABSENCE(&d[0], GN_PAUSED, 10, 15, 1, 2, GN_NEVER);
	MARKS(d[0].dead, 2, 2, GN_NEVER, GN_NEVER);
	ABSENCE(&d[1], GN_KILLED, 15, 25, 2, 2, GN_NEVER);
	MARKS(d[1].dead, 0, 0, 1, 1);
	gn_beliefs_free(b);
}

/* n3 dies at 10, and n2 dies at 12 before it has heard of that, so only n0 and n1 remain as observers. */
static void two_faults_overlap(void **state)
{
	struct gn_beliefs *b = cluster(4, false);

	(void)state;
	is(b, 10, 3, GN_KILLED);
	holds(b, 11, 0, 3, GN_DEAD, 0);
	holds(b, 11, 1, 3, GN_DEAD, 0);
	is(b, 12, 2, GN_KILLED);
	holds(b, 15, 0, 2, GN_DEAD, 0);
	const struct gn_detection *d = detection(b, 0, 2);

	ABSENCE(&d[0], GN_KILLED, 10, GN_NEVER, 2, 2, GN_NEVER);
	MARKS(d[0].dead, 1, 1, 2, 2);
	ABSENCE(&d[1], GN_KILLED, 12, GN_NEVER, 1, 2, GN_NEVER);
	MARKS(d[1].dead, 3, 3, GN_NEVER, GN_NEVER);
	gn_beliefs_free(b);
}

/* A partition into {n0, n1} and {n2, n3} from 10 to 30 has eight beliefs across it. Four remain after n3
 * is killed at 20. */
static void a_partition_with_a_death_in_it(void **state)
{
	struct gn_beliefs *b = cluster(4, false);
	static const uint32_t halves[] = { 0, 0, 1, 1 };

	(void)state;
	split(b, 10, halves);
	ABSENCE(detection(b, 0, 1), GN_PARTITIONED, 10, GN_NEVER, 0, 8, GN_NEVER);
	holds(b, 12, 0, 2, GN_SUSPECTED, 0);
	holds(b, 14, 0, 2, GN_DEAD, 0);
	holds(b, 15, 1, 2, GN_DEAD, 0);
	is(b, 20, 3, GN_KILLED); /* relevant to n2 on its side, and to n0 and n1 on the other */
	ABSENCE(detection(b, 0, 2), GN_PARTITIONED, 10, GN_NEVER, 2, 4, GN_NEVER);
	holds(b, 22, 2, 3, GN_DEAD, 0);
	holds(b, 23, 2, 0, GN_DEAD, 0);
	split(b, 30, NULL);
	holds(b, 31, 0, 2, GN_ALIVE, 1);
	holds(b, 32, 1, 2, GN_ALIVE, 1);
	holds(b, 33, 2, 1, GN_DEAD, 0); /* the first doubt about n1, after the partition: a false alarm */
	holds(b, 34, 2, 1, GN_ALIVE, 1);
	holds(b, 35, 2, 0, GN_ALIVE, 1);
	const struct gn_detection *d = detection(b, 0, 2);

	ABSENCE(&d[0], GN_PARTITIONED, 10, 30, 3, 4, 5);
	assert_true(d[0].suspected == 2);
	MARKS(d[0].dead, 4, 10, GN_NEVER, GN_NEVER);
	assert_int_equal(d[0].subject, GN_NO_MEMBER);
	ABSENCE(&d[1], GN_KILLED, 20, GN_NEVER, 1, 3, GN_NEVER);
	const struct gn_false_alarm *a = alarm_of(b, 0, 1);

	assert_int_equal(a->subject, 1);
	assert_true(a->t == 33 && a->until == 34);
	gn_beliefs_free(b);
}

/* A partition that was never detected heals at once. A new outage ends the recovery of the previous one. */
static void healing(void **state)
{
	struct gn_beliefs *b = cluster(4, false);
	static const uint32_t halves[] = { 0, 0, 1, 1 }, one[] = { 0, 1, 1, 1 }, all[] = { 3, 3, 3, 3 };

	(void)state;
	split(b, 1, all);
	split(b, 10, halves);
	split(b, 11, NULL);
	split(b, 20, halves);
	holds(b, 21, 0, 2, GN_DEAD, 0);
	split(b, 30, one); /* replaces the previous partition */
	split(b, 40, NULL);
	holds(b, 45, 0, 2, GN_ALIVE, 1);
	const struct gn_detection *d = detection(b, 0, 3);

	ABSENCE(&d[0], GN_PARTITIONED, 10, 11, 0, 8, 0);
	ABSENCE(&d[1], GN_PARTITIONED, 20, 30, 1, 8, GN_NEVER);
	ABSENCE(&d[2], GN_PARTITIONED, 30, 40, 1, 6, 5);
	MARKS(d[2].dead, 0, GN_NEVER, GN_NEVER, GN_NEVER);
	gn_beliefs_free(b);
}

/* Two links that fail at the same moment make one partition, and none if they recover at that moment too. */
static void faults_of_one_moment(void **state)
{
	struct gn_beliefs *b = cluster(4, false);
	static const uint32_t one[] = { 0, 1, 1, 1 }, two[] = { 0, 1, 2, 1 };

	(void)state;
	gn_beliefs_partition(b, 10, one);
	split(b, 10, two);
	split(b, 20, NULL);
	gn_beliefs_partition(b, 30, one);
	split(b, 30, NULL);
	ABSENCE(detection(b, 0, 1), GN_PARTITIONED, 10, 20, 0, 10, 0);
	gn_beliefs_free(b);
}

/* n1 learns of the death, and forgets it when it is killed and restarted. */
static void an_observer_forgets(void **state)
{
	struct gn_beliefs *b = cluster(4, false);

	(void)state;
	is(b, 10, 3, GN_KILLED);
	holds(b, 12, 0, 3, GN_DEAD, 0);
	holds(b, 13, 1, 3, GN_DEAD, 0);
	is(b, 14, 1, GN_KILLED);
	ABSENCE(detection(b, 0, 2), GN_KILLED, 10, GN_NEVER, 1, 2, GN_NEVER);
	is(b, 20, 1, GN_PRESENT);
	assert_int_equal(gn_beliefs_of(b, 1, 3), GN_ALIVE);
	ABSENCE(detection(b, 0, 2), GN_KILLED, 10, GN_NEVER, 1, 3, GN_NEVER);
	MARKS(detection(b, 0, 2)->dead, 2, 3, GN_NEVER, GN_NEVER);
	is(b, 21, 0, GN_PAUSED); /* a paused member's beliefs do not count, but are kept */
	ABSENCE(detection(b, 0, 3), GN_KILLED, 10, GN_NEVER, 0, 2, GN_NEVER);
	is(b, 22, 0, GN_PRESENT);
	assert_int_equal(gn_beliefs_of(b, 0, 3), GN_DEAD);
	ABSENCE(detection(b, 0, 3), GN_KILLED, 10, GN_NEVER, 1, 3, GN_NEVER);
	gn_beliefs_free(b);
}

/* Two members suspect n3, one of them declares it dead, and n3 refutes that. */
static void a_false_alarm_is_refuted(void **state)
{
	struct gn_beliefs *b = cluster(4, false);

	(void)state;
	holds(b, 10, 0, 3, GN_SUSPECTED, 0);
	holds(b, 11, 1, 3, GN_SUSPECTED, 0);
	holds(b, 15, 1, 3, GN_DEAD, 0);
	holds(b, 16, 1, 3, GN_ALIVE, 1);
	holds(b, 18, 0, 3, GN_ALIVE, 1);
	holds(b, 30, 0, 3, GN_SUSPECTED, 1);
	const struct gn_false_alarm *a = alarm_of(b, 0, 2);

	assert_true(a[0].subject == 3 && a[0].t == 10 && a[0].until == 18 && a[0].healthy);
	assert_int_equal(a[0].suspecting, 2);
	assert_int_equal(a[0].believing, 1);
	MARKS(a[0].dead, 5, GN_NEVER, GN_NEVER, GN_NEVER);
	assert_true(a[1].t == 30 && a[1].until == GN_NEVER);
	assert_int_equal(a[1].suspecting, 1);
	assert_int_equal(a[1].believing, 0);
	detection(b, 0, 0);
	gn_beliefs_free(b);
}

/* A false alarm ends when its subject really dies. */
static void a_false_alarm_comes_true(void **state)
{
	struct gn_beliefs *b = cluster(3, false);

	(void)state;
	holds(b, 10, 0, 2, GN_SUSPECTED, 0);
	is(b, 12, 2, GN_KILLED);
	holds(b, 14, 0, 2, GN_DEAD, 0);
	holds(b, 15, 1, 2, GN_DEAD, 0);
	const struct gn_false_alarm *a = alarm_of(b, 0, 1);
	const struct gn_detection *d = detection(b, 0, 1);

	assert_true(a->t == 10 && a->until == 12 && !a->healthy);
	assert_int_equal(a->believing, 0);
	assert_true(d->suspected == 0); /* it was suspected already */
	MARKS(d->dead, 2, 2, 3, 3);
	gn_beliefs_free(b);
}

/* n3 is paused from 10 to 20. Doubts from that time keep spreading and are no false alarm, but a later
 * doubt is. */
static void stale_updates_are_no_false_alarm(void **state)
{
	struct gn_beliefs *b = cluster(4, false);

	(void)state;
	is(b, 10, 3, GN_PAUSED);
	holds(b, 15, 0, 3, GN_SUSPECTED, 4);
	is(b, 20, 3, GN_PRESENT);
	holds(b, 21, 1, 3, GN_SUSPECTED, 4);
	holds(b, 22, 0, 3, GN_DEAD, 4);
	holds(b, 22, 2, 3, GN_SUSPECTED, 4);
	alarm_of(b, 0, 0);
	for (uint32_t m = 0; m < 3; m++)
		holds(b, 22 + m, m, 3, GN_ALIVE, 5);
	alarm_of(b, 0, 0);
	holds(b, 30, 2, 3, GN_SUSPECTED, 5);
	assert_true(alarm_of(b, 0, 1)->t == 30);
	ABSENCE(detection(b, 0, 1), GN_PAUSED, 10, 20, 0, 3, 4);
	gn_beliefs_free(b);
}

/* Without incarnation numbers, old doubts are excused until all members consider the subject alive again. */
static void no_incarnations(void **state)
{
	struct gn_beliefs *b = cluster(3, false);

	(void)state;
	is(b, 10, 2, GN_PAUSED);
	holds(b, 15, 0, 2, GN_DEAD, 0);
	is(b, 20, 2, GN_PRESENT);
	holds(b, 21, 1, 2, GN_DEAD, 0);
	holds(b, 22, 0, 2, GN_ALIVE, 0);
	holds(b, 23, 0, 2, GN_DEAD, 0);
	alarm_of(b, 0, 0);
	holds(b, 24, 0, 2, GN_ALIVE, 0);
	holds(b, 24, 1, 2, GN_ALIVE, 0);
	holds(b, 25, 0, 2, GN_DEAD, 0);
	assert_true(alarm_of(b, 0, 1)->t == 25);
	gn_beliefs_free(b);
}

static void a_member_leaves(void **state)
{
	struct gn_beliefs *b = cluster(3, false);

	(void)state;
	is(b, 10, 2, GN_DEPARTED);
	holds(b, 11, 0, 2, GN_LEFT, 0);
	holds(b, 12, 1, 2, GN_DEAD, 0);
	const struct gn_detection *d = detection(b, 0, 1);

	ABSENCE(d, GN_DEPARTED, 10, GN_NEVER, 2, 2, GN_NEVER);
	assert_true(d->suspected == 1);
	MARKS(d->dead, 1, 1, 2, 2);
	gn_beliefs_free(b);
}

/* A member that has not heard of the subject cannot detect its outage, but must hear of it for the
 * recovery. */
static void unknown_members_join(void **state)
{
	struct gn_beliefs *b = cluster(4, true);

	(void)state;
	assert_int_equal(gn_beliefs_of(b, 0, 1), -1);
	assert_int_equal(gn_beliefs_of(b, 0, 0), GN_ALIVE);
	holds(b, 1, 0, 3, GN_ALIVE, 0);
	holds(b, 2, 1, 3, GN_ALIVE, 0);
	is(b, 10, 3, GN_KILLED);
	holds(b, 12, 0, 3, GN_DEAD, 0);
	ABSENCE(detection(b, 0, 1), GN_KILLED, 10, GN_NEVER, 1, 2, GN_NEVER);
	holds(b, 13, 1, 3, GN_DEAD, 0);
	is(b, 20, 3, GN_PRESENT);
	assert_int_equal(gn_beliefs_of(b, 3, 0), -1);
	holds(b, 21, 0, 3, GN_ALIVE, 1);
	holds(b, 22, 1, 3, GN_ALIVE, 1);
	ABSENCE(detection(b, 0, 1), GN_KILLED, 10, 20, 2, 2, GN_NEVER);
	holds(b, 23, 2, 3, GN_ALIVE, 1);
	ABSENCE(detection(b, 0, 1), GN_KILLED, 10, 20, 2, 2, 3);
	gn_beliefs_free(b);
}

/* ---- random histories ---- */

static void same_marks(const struct gn_detection_times *a, const struct gn_detection_times *b)
{
	MARKS(*a, b->first, b->half, b->most, b->all);
}

static void same(const struct gn_beliefs *b, const struct recount *r)
{
	const struct gn_detection *d = detection(b, 0, r->n_detections);
	const struct gn_false_alarm *a = alarm_of(b, 0, r->n_alarms);

	assert_true(gn_beliefs_converged(b) == r->acquainted);
	for (size_t i = 0; i < r->n_detections; i++) {
		const struct gn_detection *e = &r->detections[i];

		assert_int_equal(d[i].subject, e->subject);
		ABSENCE(&d[i], e->what, e->t, e->until, e->changed, e->beliefs, e->back);
		assert_true(d[i].suspected == e->suspected);
		same_marks(&d[i].dead, &e->dead);
	}
	for (size_t i = 0; i < r->n_alarms; i++) {
		const struct gn_false_alarm *e = &r->alarms[i];

		assert_int_equal(a[i].subject, e->subject);
		assert_true(a[i].t == e->t && a[i].until == e->until);
		assert_int_equal(a[i].suspecting, e->suspecting);
		assert_int_equal(a[i].believing, e->believing);
		same_marks(&a[i].dead, &e->dead);
	}
}

static void one_random_run(uint64_t seed)
{
	struct gn_random random = { seed };
	const uint32_t n = 2 + gn_random_below(&random, RECOUNT_MEMBERS - 1);
	const bool start_unknown = seed % 3 == 0;
	const uint32_t incarnations = seed % 4 ? 4 : 1;
	struct gn_beliefs *b = cluster(n, start_unknown);
	struct recount *r = recount_new(n, start_unknown);

	for (gn_time t = 1; t <= RECOUNT_STEPS; t++) {
		const uint32_t m = gn_random_below(&random, n), what = gn_random_below(&random, 20);

		if (what < 3) {
			const enum gn_member_status now =
				(enum gn_member_status)gn_random_below(&random, GN_PARTITIONED);

			is(b, t, m, now);
			recount_presence(r, t, m, now);
		} else if (what == 3) {
			uint32_t parts[RECOUNT_MEMBERS];
			const bool heals = gn_random_below(&random, 2);

			for (uint32_t i = 0; i < n; i++)
				parts[i] = (uint32_t)gn_random_below(&random, 3);
			split(b, t, heals ? NULL : parts);
			recount_partition(r, t, heals ? NULL : parts);
		} else {
			struct gn_belief belief = {
				.subject = (m + 1 + gn_random_below(&random, n - 1)) % n,
				.state = (enum gn_state)(what < 12 ? GN_ALIVE : gn_random_below(&random, 4)),
				.why = (enum gn_reason)gn_random_below(&random, GN_BY_EXCHANGE + 1),
				.incarnation = gn_random_below(&random, incarnations),
			};

			gn_beliefs_change(b, t, m, &belief);
			recount_change(r, t, m, &belief);
		}
		same(b, r);
	}
	free(r);
	gn_beliefs_free(b);
}

static void counted_or_recounted(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 500; seed++)
		one_random_run(seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_death_is_noticed),
		cmocka_unit_test(paused_and_then_killed),
		cmocka_unit_test(two_faults_overlap),
		cmocka_unit_test(a_partition_with_a_death_in_it),
		cmocka_unit_test(healing),
		cmocka_unit_test(faults_of_one_moment),
		cmocka_unit_test(an_observer_forgets),
		cmocka_unit_test(a_false_alarm_is_refuted),
		cmocka_unit_test(a_false_alarm_comes_true),
		cmocka_unit_test(stale_updates_are_no_false_alarm),
		cmocka_unit_test(no_incarnations),
		cmocka_unit_test(a_member_leaves),
		cmocka_unit_test(unknown_members_join),
		cmocka_unit_test(counted_or_recounted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
