/* SPDX-License-Identifier: MIT */
/* tests/run: real-time */
/* Tests traces, CoDel and slots. The link model decides a packet's fate when the packet arrives. The
 * reference models here advance tick by tick and decide when it leaves, as Mahimahi, RFC 8289 and netem do.
 */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "link/netem.h"
#include "util/util.h"

#define MS	 GN_MSEC
#define TICK	 (100 * GN_USEC)
#define RATE	 8000000 /* 100 bytes per tick */
#define N	 4000	 /* packets per scenario */
#define NO_LIMIT UINT32_MAX

enum fate { SENT, MARKED, DROPPED, OVERFLOWED };

struct packet {
	gn_time arrival, departure;
	uint32_t size;
	bool ecn_capable;
	enum fate fate;
	uint64_t sent_before; /* bytes that the link had sent when the packet entered the queue */
};

static struct gn_rand rng;
static struct packet actual[N], expected[N];

static uint32_t between(uint32_t low, uint32_t high)
{
	return low + (uint32_t)gn_rand_below(&rng, high - low + 1);
}

/* Make phases of light and heavy traffic, with a mean gap of up to @gap ticks. */
static void make_traffic(uint32_t gap, uint32_t max_size)
{
	gn_time t = 0;

	for (uint32_t i = 0, now = gap; i < N; i++) {
		now = between(0, 400) ? now : between(1, gap);
		t += between(0, 2 * now) * TICK;
		actual[i] = expected[i] = (struct packet){ .arrival = t,
							   .size = 100 * between(1, max_size / 100),
							   .ecn_capable = between(0, 1) };
	}
}

static void run_model(const struct gn_shape *s, gn_time origin)
{
	struct gn_link_model e = { .origin = origin };

	gn_link_model_set(&e, s, &rng);
	for (struct packet *p = actual; p < actual + N; p++) {
		p->fate = OVERFLOWED;
		if (gn_link_model_is_full(&e, p->arrival))
			continue;
		e.ecn_capable = p->ecn_capable;
		const int r = gn_link_model_enqueue(&e, &rng, p->size, p->arrival, &p->departure);

		assert_true(r >= 0);
		p->fate = r == GN_LINK_CONGESTED ? DROPPED : r == GN_LINK_MARKED ? MARKED : SENT;
	}
	gn_link_model_done(&e);
}

static void assert_same(void)
{
	for (int i = 0; i < N; i++) {
		assert_int_equal(actual[i].fate, expected[i].fate);
		assert_int_equal(actual[i].departure, expected[i].departure);
	}
}

static double count(const struct packet *packets, enum fate fate)
{
	int n = 0;

	for (int i = 0; i < N; i++)
		n += packets[i].fate == fate;
	return n;
}

static double mean_delay(const struct packet *packets)
{
	double sum = 0;

	for (const struct packet *p = packets; p < packets + N; p++)
		sum += p->fate == SENT ? (double)(p->departure - p->arrival) : 0;
	return sum / count(packets, SENT);
}

/* ---- a FIFO queue with CoDel, served by a rate or a trace ---- */

struct fifo {
	const struct gn_shape *s;
	bool rfc_backlog; /* use the RFC's test for a nearly empty queue instead of the model's */
	gn_time now;
	int head, entered; /* the queue holds the packets from @head to before @entered */
	uint64_t sent;
	struct packet *in_transit;
	uint32_t bytes_left;
	gn_time first_above_time, drop_next;
	uint32_t count, lastcount;
	bool dropping;
};

static struct packet *dodequeue(struct fifo *q, bool *ok_to_drop)
{
	uint64_t behind = 0;

	*ok_to_drop = false;
	if (q->head == q->entered) {
		q->first_above_time = 0;
		return NULL;
	}
	struct packet *p = &expected[q->head++];

	for (int i = q->head; i < q->entered && behind <= 1514; i++)
		behind += expected[i].size;
	const bool spared =
		q->rfc_backlog ? behind <= 1514 : q->sent - p->sent_before <= (q->s->trace ? 1504 : 2 * 1514);

	if (!q->s->queue.kind || q->now - p->arrival - q->s->delay < q->s->queue.target || spared)
		q->first_above_time = 0;
	else if (!q->first_above_time)
		q->first_above_time = q->now + q->s->queue.interval;
	else if (q->now >= q->first_above_time)
		*ok_to_drop = true;
	return p;
}

static gn_time control_law(const struct fifo *q, gn_time t)
{
	return t + (gn_dur)((double)q->s->queue.interval / sqrt(q->count));
}

/* Return true if the packet was dropped rather than marked. */
static bool drop(const struct fifo *q, struct packet *p)
{
	p->fate = q->s->ecn && p->ecn_capable ? MARKED : DROPPED;
	p->departure = q->now;
	return p->fate == DROPPED;
}

/* RFC 8289, section 5.5, with the marking of Linux's codel_dequeue(). */
static struct packet *dequeue(struct fifo *q)
{
	bool ok;
	struct packet *p = dodequeue(q, &ok);

	if (q->dropping) {
		q->dropping = ok;
		while (q->dropping && q->now >= q->drop_next) {
			q->count++;
			if (!drop(q, p)) {
				q->drop_next = control_law(q, q->drop_next);
				break;
			}
			p = dodequeue(q, &ok);
			q->dropping = ok;
			if (ok)
				q->drop_next = control_law(q, q->drop_next);
		}
	} else if (ok) {
		const uint32_t delta = q->count - q->lastcount;

		if (drop(q, p))
			p = dodequeue(q, &ok);
		q->dropping = true;
		q->count = 1;
		if (delta > 1 && (int64_t)(q->now - q->drop_next) < (int64_t)(16 * q->s->queue.interval))
			q->count = delta;
		q->drop_next = control_law(q, q->now);
		q->lastcount = q->count;
	}
	return p;
}

/* Send up to @bytes. A packet whose last byte is among them departs at @done. */
static void send_bytes(struct fifo *q, uint32_t bytes, gn_time done)
{
	while (bytes) {
		if (!q->bytes_left) {
			if (!(q->in_transit = dequeue(q)))
				return;
			q->bytes_left = q->s->trace ? q->in_transit->size - 14 + 4 : q->in_transit->size;
		}
		const uint32_t part = GN_MIN(bytes, q->bytes_left);

		bytes -= part;
		q->sent += part;
		q->bytes_left -= part;
		q->in_transit->departure = done;
	}
}

/* Run the reference. The trace starts at time 0. */
static void run_fifo(const struct gn_shape *s, bool rfc_backlog)
{
	struct fifo q = { .s = s, .rfc_backlog = rfc_backlog };
	uint32_t line = 0;

	for (gn_time base = 0; q.head < N || q.bytes_left; q.now += TICK) {
		while (q.entered < N && expected[q.entered].arrival + s->delay <= q.now)
			expected[q.entered++].sent_before = q.sent;
		if (!s->trace)
			send_bytes(&q, 100, q.now + TICK);
		while (s->trace && base + s->trace->values[line] * MS == q.now) {
			send_bytes(&q, 1504, q.now);
			if (++line == s->trace->n) {
				base = q.now;
				line = 0;
			}
		}
	}
}

/* Make a trace with bursts and gaps, which may begin at time 0. */
static const struct gn_trace *make_trace(void)
{
	static uint32_t values[40];
	static struct gn_trace trace = { .name = "random", .values = values };

	trace.n = between(1, GN_ARRAY_LEN(values));
	for (uint32_t i = 0, t = 0; i < trace.n; i++)
		values[i] = t += between(0, 20) ? between(0, 2) : between(0, 30);
	values[trace.n - 1] += !values[trace.n - 1];
	return &trace;
}

static void traces_deliver_as_in_mahimahi(void **state GN_UNUSED)
{
	for (int i = 0; i < 30; i++) {
		const struct gn_shape s = { .trace = make_trace(),
					    .delay = between(0, 1) * 73 * TICK,
					    .limit = NO_LIMIT };

		make_traffic(30, i % 3 ? 1500 : 4000);
		run_model(&s, 0);
		run_fifo(&s, false);
		assert_same();
	}
}

static void a_trace_repeats_before_its_origin(void **state GN_UNUSED)
{
	for (int i = 0; i < 10; i++) {
		const struct gn_shape s = { .trace = make_trace(), .delay = TICK, .limit = NO_LIMIT };
		const gn_dur phase = between(1, 9) * TICK;

		make_traffic(30, 1500);
		for (int k = 0; k < N; k++)
			actual[k].arrival += phase;
		run_model(&s, phase + 100000 * gn_trace_period(s.trace));
		run_fifo(&s, false);
		for (int k = 0; k < N; k++)
			actual[k].departure -= phase;
		/* The last opportunities of the repetition before time 0 are at time 0, before any packet is
		 * ready. */
		assert_same();
	}
}

static void the_longest_wait_for_a_trace_is_reached(void **state GN_UNUSED)
{
	const struct gn_trace trace = { "gaps", (const uint32_t[]){ 3, 4, 4, 30, 31 }, 5 };
	struct gn_shape s = { .trace = &trace, .delay = 7 * MS, .limit = 12 };
	gn_dur longest = 0;

	assert_int_equal(gn_shape_max_delay(&s, false), (7 + 26) * MS);
	s.delay = 0;
	assert_int_equal(gn_shape_max_delay(&s, true), (2 * 31 + 27) * MS);
	for (int i = 0; i < N; i++)
		actual[i] = (struct packet){ .arrival = (gn_time)i * TICK + 1, .size = 1514 };
	run_model(&s, 0);
	for (int i = 0; i < N; i++)
		if (actual[i].fate == SENT)
			longest = GN_MAX(longest, actual[i].departure - actual[i].arrival);
	assert_in_range(gn_shape_max_delay(&s, true) - longest, 0, 2 * TICK);
}

static struct gn_shape make_codel(bool trace)
{
	return (struct gn_shape){ .trace = trace ? make_trace() : NULL,
				  .rate_bps = trace ? 0 : RATE,
				  .delay = between(0, 50) * TICK,
				  .queue = { GN_QUEUE_CODEL, between(1, 8) * MS, between(10, 100) * MS },
				  .ecn = between(0, 1),
				  .limit = NO_LIMIT };
}

static void codel_drops_and_marks_as_in_the_rfc(void **state GN_UNUSED)
{
	double dropped = 0, marked = 0;

	for (int i = 0; i < 40; i++) {
		const struct gn_shape s = make_codel(i % 2);

		make_traffic(16, 1500);
		run_model(&s, 0);
		run_fifo(&s, false);
		assert_same();
		dropped += count(actual, DROPPED);
		marked += count(actual, MARKED);
	}
	assert_true(dropped > 1000 && marked > 1000);
}

/* The model judges whether the queue is nearly empty by the packets ahead, and the RFC by those behind. */
static void codels_approximation_changes_little(void **state GN_UNUSED)
{
	double dropped[2] = { 0 }, delay[2] = { 0 };

	for (int i = 0; i < 40; i++) {
		struct gn_shape s = make_codel(i % 2);

		s.ecn = false;
		make_traffic(16, 1500);
		run_model(&s, 0);
		run_fifo(&s, true);
		for (int k = 0; k < 2; k++) {
			dropped[k] += count(k ? expected : actual, DROPPED);
			delay[k] += mean_delay(k ? expected : actual);
		}
	}
	print_message("# model / RFC: drops %.4f, mean delay %.4f\n", dropped[0] / dropped[1],
		      delay[0] / delay[1]);
	assert_true(fabs(dropped[0] / dropped[1] - 1) < 0.02 && fabs(delay[0] / delay[1] - 1) < 0.02);
}

static void codel_ignores_the_wait_for_jitter(void **state GN_UNUSED)
{
	struct gn_shape s = make_codel(false);

	s.queue.target = 30 * MS;
	s.queue.interval = MS; /* shorter than the bursts that the jitter causes */
	s.delay = s.jitter = 100 * MS;
	for (int i = 0; i < N; i++)
		actual[i] = (struct packet){ .arrival = (gn_time)i * MS, .size = 100 };
	run_model(&s, 0);
	assert_true(count(actual, SENT) == N);
}

/* ---- slots ---- */

struct slotted {
	const struct gn_shape *s;
	gn_time ready[N], slot_next;
	int64_t packets_left, bytes_left;
	int queue[N], n; /* sorted by .ready */
};

static void get_slot_next(struct slotted *q, gn_time now)
{
	const struct gn_slot *slot = &q->s->slot;

	q->slot_next =
		now + between((uint32_t)(slot->min_delay / TICK), (uint32_t)(slot->max_delay / TICK)) * TICK;
	q->packets_left = slot->packets ? slot->packets : INT32_MAX;
	q->bytes_left = slot->bytes ? slot->bytes : INT32_MAX;
}

/* Call netem_dequeue() until it returns no packet. Return: the time of the watchdog. */
static gn_time run_qdisc(struct slotted *q, gn_time now)
{
	while (q->n) {
		const int i = q->queue[0];

		if (!q->slot_next || q->slot_next < q->ready[i])
			get_slot_next(q, now);
		if (q->ready[i] > now || q->slot_next > now)
			return GN_MAX(q->ready[i], q->slot_next);
		memmove(q->queue, q->queue + 1, (size_t)--q->n * sizeof(*q->queue));
		expected[i].departure = now;
		q->bytes_left -= expected[i].size;
		if (--q->packets_left <= 0 || q->bytes_left <= 0)
			get_slot_next(q, now);
	}
	return GN_NEVER;
}

static void netem_enqueue(struct slotted *q, int i)
{
	const struct gn_shape *s = q->s;
	int k = q->n++;

	q->ready[i] = expected[i].arrival + s->delay - s->jitter +
		      gn_rand_below(&rng, 2 * s->jitter + 1) / TICK * TICK;
	if (s->rate_bps)
		q->ready[i] = GN_MAX(q->ready[i], i ? q->ready[i - 1] : 0) + expected[i].size / 100 * TICK;
	for (; k && q->ready[q->queue[k - 1]] > q->ready[i]; k--)
		q->queue[k] = q->queue[k - 1];
	q->queue[k] = i;
}

/* netem looks at its queue after every arrival. With @as_modeled, only after arrivals at an empty queue. */
static void run_slotted(const struct gn_shape *s, bool as_modeled)
{
	static struct slotted q;
	gn_time watchdog = GN_NEVER;

	q = (struct slotted){ .s = s };
	for (gn_time now = 0, i = 0; i < N || q.n; now += TICK) {
		bool looks = now >= watchdog;

		for (; i < N && expected[i].arrival == now; i++) {
			looks |= !as_modeled || !q.n;
			netem_enqueue(&q, (int)i);
		}
		if (looks)
			watchdog = run_qdisc(&q, now);
	}
}

static struct gn_shape make_slots(void)
{
	const gn_dur length = between(5, 60) * TICK;

	return (struct gn_shape){ .slot = { .min_delay = length,
					    .max_delay = length,
					    .packets = between(0, 1) * between(1, 12),
					    .bytes = between(0, 1) * 100 * between(1, 90) },
				  .limit = NO_LIMIT };
}

static void slots_are_netems_for_delays_up_to_a_slot(void **state GN_UNUSED)
{
	for (int i = 0; i < 30; i++) {
		struct gn_shape s = make_slots();

		s.delay = i % 3 ? between(1, (uint32_t)(s.slot.min_delay / TICK)) * TICK : 0;
		make_traffic(60, 1500);
		run_model(&s, 0);
		run_slotted(&s, false);
		assert_same();
	}
}

static void only_later_arrivals_make_slots_differ(void **state GN_UNUSED)
{
	for (int i = 0; i < 30; i++) {
		struct gn_shape s = make_slots();

		s.delay = between(0, 300) * TICK;
		s.rate_bps = i % 2 ? RATE : 0;
		make_traffic(60, 1500);
		run_model(&s, 0);
		run_slotted(&s, true);
		assert_same();
	}
}

static void mean_delays_with_slots_are_close_to_netems(void **state GN_UNUSED)
{
	double worst = 0;

	for (int i = 0; i < 60; i++) {
		struct gn_shape s = make_slots();
		const gn_dur length = s.slot.min_delay, width = i % 2 ? length / TICK / 2 * TICK : 0;

		s.slot = (struct gn_slot){ .min_delay = length - width, .max_delay = length + width };
		s.delay = between(0, 300) * TICK;
		s.jitter = i % 3 ? s.delay / TICK / 2 * TICK : 0;
		make_traffic(i % 5 ? 60 : 2, 1500);
		run_model(&s, 0);
		run_slotted(&s, false);
		worst = GN_MAX(worst, fabs(mean_delay(actual) - mean_delay(expected)) / (double)length);
	}
	print_message("# largest difference: %.3f slots\n", worst);
	assert_true(worst < 0.6);
}

static int by_departure(const void *a, const void *b)
{
	const struct packet *p = a, *q = b;

	return (p->departure > q->departure) - (p->departure < q->departure);
}

static void jitter_does_not_add_capacity_to_slots(void **state GN_UNUSED)
{
	for (int i = 0; i < 30; i++) {
		struct gn_shape s = make_slots();

		s.slot.packets = between(1, 5);
		s.delay = s.jitter = between(1, 300) * TICK;
		make_traffic(60, 1500);
		run_model(&s, 0);
		qsort(actual, N, sizeof(*actual), by_departure);
		for (uint32_t k = 1, burst = 1; k < N; k++) {
			const gn_dur gap = actual[k].departure - actual[k - 1].departure;

			burst = gap ? 1 : burst + 1;
			assert_true(burst <= s.slot.packets && (!gap || gap >= s.slot.min_delay));
		}
	}
}

static void slots_of_varying_length_do_not_reorder(void **state GN_UNUSED)
{
	for (int i = 0; i < 30; i++) {
		struct gn_shape s = make_slots();

		s.slot.min_delay = 0;
		s.delay = i % 2 ? between(1, 300) * TICK : 0;
		make_traffic(i % 3 ? 60 : 8, 1500);
		run_model(&s, 0);
		for (int k = 1; k < N; k++)
			assert_true(actual[k].departure >= actual[k - 1].departure);
	}
}

static void slot_lengths_follow_their_table(void **state GN_UNUSED)
{
	const struct gn_distribution table = { "two", (const int16_t[]){ -8192, 16384 }, 2 };
	const struct gn_shape s = {
		.slot = { .distribution = &table, .mean = 5 * MS, .jitter = MS, .packets = 1 },
		.limit = NO_LIMIT
	};
	int longer = 0;

	for (int i = 0; i < N; i++)
		actual[i] = (struct packet){ .size = 100 };
	run_model(&s, 0);
	for (int i = 1; i < N; i++) {
		const gn_dur gap = actual[i].departure - actual[i - 1].departure;

		assert_true(gap == 4 * MS || gap == 7 * MS);
		longer += gap == 7 * MS;
	}
	assert_in_range(longer, N / 2 - 150, N / 2 + 150);
}

/* ---- the limit ---- */

static void the_limit_counts_packets_until_they_leave(void **state GN_UNUSED)
{
	for (int i = 0; i < 9; i++) {
		struct gn_shape s = i % 3 == 0 ? make_slots() : make_codel(i % 3 == 1);

		s.delay = s.jitter = 20 * MS;
		s.limit = between(30, 60);
		make_traffic(8, 1500);
		run_model(&s, 0);
		for (int k = 0; k < N; k++) {
			uint32_t queued = 0;

			for (int j = 0; j < k; j++)
				queued += actual[j].fate != OVERFLOWED &&
					  actual[j].departure > actual[k].arrival;
			assert_int_equal(actual[k].fate == OVERFLOWED, queued >= s.limit);
		}
		assert_true(count(actual, OVERFLOWED) > 0);
	}
}

/* This takes about 30 ms. Keeping the departure times sorted would take more than 10 s. */
static void many_packets_in_flight_are_cheap(void **state GN_UNUSED)
{
	struct gn_link_model e = { .origin = 0 };
	const clock_t start = clock();
	gn_time t;

	gn_link_model_set(&e, &(struct gn_shape){ .delay = 100 * MS, .jitter = 100 * MS, .limit = NO_LIMIT },
			  &rng);
	for (gn_time now = 0; now < 500 * MS; now += GN_USEC) {
		assert_false(gn_link_model_is_full(&e, now));
		assert_int_equal(gn_link_model_enqueue(&e, &rng, 100, now, &t), 0);
	}
	assert_in_range(e.n, 95000, 105000);
	assert_true(clock() - start < 5 * CLOCKS_PER_SEC);
	gn_link_model_done(&e);
}

static int seed(void **state GN_UNUSED)
{
	gn_rand_init(&rng, 1, GN_RAND_NETEM, 0);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(traces_deliver_as_in_mahimahi, seed),
		cmocka_unit_test_setup(a_trace_repeats_before_its_origin, seed),
		cmocka_unit_test_setup(the_longest_wait_for_a_trace_is_reached, seed),
		cmocka_unit_test_setup(codel_drops_and_marks_as_in_the_rfc, seed),
		cmocka_unit_test_setup(codels_approximation_changes_little, seed),
		cmocka_unit_test_setup(codel_ignores_the_wait_for_jitter, seed),
		cmocka_unit_test_setup(slots_are_netems_for_delays_up_to_a_slot, seed),
		cmocka_unit_test_setup(only_later_arrivals_make_slots_differ, seed),
		cmocka_unit_test_setup(mean_delays_with_slots_are_close_to_netems, seed),
		cmocka_unit_test_setup(jitter_does_not_add_capacity_to_slots, seed),
		cmocka_unit_test_setup(slots_of_varying_length_do_not_reorder, seed),
		cmocka_unit_test_setup(slot_lengths_follow_their_table, seed),
		cmocka_unit_test_setup(the_limit_counts_packets_until_they_leave, seed),
		cmocka_unit_test_setup(many_packets_in_flight_are_cheap, seed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
