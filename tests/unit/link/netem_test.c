/* SPDX-License-Identifier: MIT */
/* Tests the netem link model against the expected statistics and the kernel's arithmetic. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "plugin/plugin.h"
#include "proto/proto.h"
#include "link/netem.h"
#include "topo/load/load.h"
#include "config/shape.h"
#include "util/util.h"

#define US GN_USEC
#define MS GN_MSEC
#define N  1000000 /* packets per measurement */

struct bench {
	struct gn_link_model netem;
	struct gn_rand rand;
};

static void start(struct bench *b, const struct gn_shape *s)
{
	*b = (struct bench){ 0 };
	gn_rand_init(&b->rand, 7, GN_RAND_NETEM, 0);
	gn_link_model_set(&b->netem, s, &b->rand);
}

static void stop(struct bench *b)
{
	gn_link_model_done(&b->netem);
}

/* Return the departure time of a frame, or GN_NEVER if it is dropped. */
static gn_time enqueue(struct bench *b, gn_time now, uint32_t size)
{
	gn_time t;

	if (gn_link_model_is_full(&b->netem, now))
		return GN_NEVER;
	assert_int_equal(gn_link_model_enqueue(&b->netem, &b->rand, size, now, &t), 0);
	return t;
}

/* ---- statistics ---- */

/* The mean of possibly correlated samples, with its standard error estimated from batch means. */
struct mean {
	double sum, batch, batches, squares;
	uint64_t n;
};

enum { BATCH = N / 200 };

static void add(struct mean *m, double x)
{
	m->sum += x;
	m->batch += x;
	if (++m->n % BATCH)
		return;
	m->batch /= BATCH;
	m->batches++;
	m->squares += m->batch * m->batch;
	m->batch = 0;
}

static double mean_of(const struct mean *m)
{
	return m->sum / (double)m->n;
}

static void assert_mean(const char *what, const struct mean *m, double wanted, double tolerance)
{
	const double mean = mean_of(m), variance = fmax(0, m->squares / m->batches - mean * mean);
	const double error = sqrt(variance / (m->batches - 1));

	if (fabs(mean - wanted) > 4 * error + tolerance)
		fail_msg("%s: %g, wanted %g; standard error %g", what, mean, wanted, error);
}

/* ---- loss ---- */

struct losses {
	struct mean lost, burst;
	double after_loss; /* fraction lost among the packets that follow a lost one */
};

static void measure_losses(struct losses *l, const struct gn_shape *s)
{
	struct bench b;
	uint64_t run = 0, pairs = 0, first = 0;

	*l = (struct losses){ 0 };
	start(&b, s);
	for (int i = 0; i < N; i++) {
		const bool lost = gn_link_model_loses(&b.netem, &b.rand);

		add(&l->lost, lost);
		first += run > 0;
		pairs += run > 0 && lost;
		if (!lost && run)
			add(&l->burst, (double)run);
		run = lost ? run + 1 : 0;
	}
	l->after_loss = (double)pairs / (double)first;
	stop(&b);
}

/* Simple Gilbert model: packets are lost only in the bad state, which holds p / (p + r) of the time, for 1
 * / r packets in a row. */
static void bursts_have_their_length(void **state)
{
	static const struct {
		double p, r;
	} cases[] = { { 0.01, 0.25 }, { 0.1, 0.5 }, { 0.002, 0.02 }, { 0.3, 0.9 } };

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const double p = cases[i].p, r = cases[i].r;
		const struct gn_shape s = { .loss_model = GN_LOSS_GILBERT_ELLIOTT,
					    .loss_states = { (uint32_t)lround(p * 1e6),
							     (uint32_t)lround(r * 1e6), 1000000, 0 } };
		struct losses l;

		measure_losses(&l, &s);
		assert_mean("share lost", &l.lost, p / (p + r), 0);
		const double length = mean_of(&l.burst), error = sqrt(1 - r) / r / sqrt((double)l.burst.n);

		if (fabs(length - 1 / r) > 4 * error)
			fail_msg("a burst has %g, wanted %g", length, 1 / r);
	}
}

/* The state before the transition decides a packet's loss. The parameters are p, r, 1 - h and 1 - k of
 * tc-netem(8). */
static void gilbert_elliott_loss_rate(void **state)
{
	const struct gn_shape s = { .loss_model = GN_LOSS_GILBERT_ELLIOTT,
				    .loss_states = { 50000, 200000, 700000, 10000 } };
	const double bad = 0.05 / 0.25;
	struct losses l;

	(void)state;
	measure_losses(&l, &s);
	assert_mean("share lost", &l.lost, bad * 0.7 + (1 - bad) * 0.01, 0);
	/* The previous loss happened in the bad state (left with probability r) or in the good state (left
	 * with probability p). */
	const double from_bad = bad * 0.7, from_good = (1 - bad) * 0.01;
	const double wanted = (from_bad * (0.8 * 0.7 + 0.2 * 0.01) + from_good * (0.05 * 0.7 + 0.95 * 0.01)) /
			      (from_bad + from_good);

	assert_true(fabs(l.after_loss - wanted) < 0.01);
}

/*
 * The parameters are p13, p31, p32, p23, p14. In equilibrium, state 3 has p13 / p31 times the probability
 * of state 1, state 4 has p14 times that, and state 2 has p32 / p23 times that of state 3. Packets are
 * lost in states 3 and 4.
 */
static void four_state_loss_rate(void **state)
{
	static const double cases[][5] = {
		{ 0.02, 0.3, 0.2, 0.4, 0.01 },
		{ 0.5, 0.5, 0.5, 1, 0.5 }, /* the exit probabilities of states 1 and 3 add up to 1 */
	};

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const double *p = cases[i], three = p[0] / p[1], four = p[4], two = three * p[2] / p[3];
		struct gn_shape s = { .loss_model = GN_LOSS_STATES };
		struct losses l;

		for (int k = 0; k < 5; k++)
			s.loss_states[k] = (uint32_t)lround(p[k] * 1e6);
		measure_losses(&l, &s);
		assert_mean("share lost", &l.lost, (three + four) / (1 + two + three + four), 0);
		/* A loss follows a loss with probability 1 - p31 - p32 from state 3, and never from state
		 * 4. */
		assert_true(fabs(l.after_loss - three * (1 - p[1] - p[2]) / (three + four)) < 0.01);
	}
}

/* With a correlation, netem's loss rate differs from the configured one in a known way. */
static void correlated_losses_come_together(void **state)
{
	(void)state;
	for (uint32_t rho = 100000; rho <= 900000; rho += 400000) {
		const struct gn_shape s = { .loss_ppm = 300000, .loss_correlation_ppm = rho };
		struct losses l;

		measure_losses(&l, &s);
		assert_mean("share lost", &l.lost, gn_shape_mean_loss(&s), 0.001);
		assert_true(l.after_loss > mean_of(&l.lost) + 0.2 * rho / 1e6);
	}
	/* With full correlation, either no packet or every packet is lost. */
	struct losses l;

	measure_losses(&l, &(struct gn_shape){ .loss_ppm = 300000, .loss_correlation_ppm = 1000000 });
	assert_true(mean_of(&l.lost) == 0 || mean_of(&l.lost) == 1);
}

/* Changing the parameters resets the model to the good state. */
static void a_change_resets_the_loss_state(void **state)
{
	struct gn_shape s = { .loss_model = GN_LOSS_GILBERT_ELLIOTT,
			      .loss_states = { 1000000, 0, 1000000, 0 } };
	struct bench b;

	(void)state;
	start(&b, &s);
	for (int i = 0; i < 10; i++)
		assert_int_equal(gn_link_model_loses(&b.netem, &b.rand), i > 0);
	gn_link_model_set(&b.netem, &s, &b.rand);
	assert_false(gn_link_model_loses(&b.netem, &b.rand));
	assert_true(gn_link_model_loses(&b.netem, &b.rand));
	stop(&b);
}

/* ---- delay ---- */

/* The mean and deviation are those of the table, in units of jitter / 8192. iproute2's normal table is
 * nearly standard normal. */
static void distributions_have_their_moments(void **state)
{
	static const char *const names[] = { "normal", "pareto", "paretonormal", "experimental" };
	static const char text[] =
		"nodes: [{name: a}, {name: b}]\n"
		"links: [{between: [a, b], delay: 100ms, jitter: 10ms, distribution: %s}]\n";
	char file[] = "/tmp/netem-test-XXXXXX";

	(void)state;
	assert_true(close(mkstemp(file)) == 0);
	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++) {
		const struct gn_load_options o = { .file = file,
						   .find_protocol = gn_plugin_find,
						   .protocol_at = gn_protocol_at };
		struct gn_topology *t = NULL;
		struct gn_diag_lines f = { 0 };
		struct mean mean = { 0 }, square = { 0 };
		double sum = 0, squares = 0;
		FILE *yaml = fopen(file, "w");

		fprintf(yaml, text, names[i]);
		fclose(yaml);
		assert_int_equal(gn_topology_load(&o, &t, &f), 0);
		const struct gn_shape *s = &t->links[0].shape[0];

		for (uint32_t k = 0; k < s->distribution->n; k++) {
			sum += s->distribution->values[k] / 8192.0;
			squares += pow(s->distribution->values[k] / 8192.0, 2);
		}
		sum /= s->distribution->n;
		squares /= s->distribution->n;
		if (!i)
			assert_true(fabs(sum) < 0.01 && fabs(sqrt(squares - sum * sum) - 1) < 0.01);
		struct bench b;

		start(&b, s);
		for (int k = 0; k < N; k++) {
			const double x = ((double)gn_link_model_delay(s, &b.rand) - 1e8) / 1e7;

			add(&mean, x);
			add(&square, x * x);
		}
		assert_mean(names[i], &mean, sum, 0);
		assert_mean(names[i], &square, squares, 0);
		stop(&b);
		gn_topology_free(t);
		gn_diag_lines_done(&f);
	}
	unlink(file);
}

/* A one-entry table shows that tabledist() rounds half away from zero. */
static void tables_are_rounded_as_by_the_kernel(void **state)
{
	static const struct {
		int16_t value;
		gn_dur jitter, delay, wanted;
	} cases[] = {
		{ 4096, 10000, 1000000, 1005000 }, { -4097, 10000, 1000000, 994999 },
		{ 1, 4095, 1000000, 1000000 },	   { 1, 4096, 1000000, 1000001 },
		{ -1, 4096, 1000000, 999999 },	   { -32768, INT32_MAX, 9 * GN_SEC, 410065412 },
		{ -32768, 1000000, 1000000, 0 },
	};

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const struct gn_distribution table = { .values = &cases[i].value, .n = 1 };
		const struct gn_shape s = { .delay = cases[i].delay,
					    .jitter = cases[i].jitter,
					    .distribution = &table };
		struct bench b;

		start(&b, &s);
		assert_int_equal(gn_link_model_delay(&s, &b.rand), cases[i].wanted);
		stop(&b);
	}
}

/* Measure the correlation of consecutive delays, and their variance in units of jitter^2. */
static void measure_delays(const struct gn_shape *s, double *ret_correlation, double *ret_variance)
{
	struct bench b;
	double products = 0, squares = 0, last = 0;

	start(&b, s);
	for (int i = 0; i < N; i++) {
		const double x = ((double)enqueue(&b, (gn_time)i * 10 * GN_SEC, 100) - (double)i * 1e10 -
				  (double)s->delay) /
				 (double)s->jitter;

		products += x * last;
		squares += x * x;
		last = x;
	}
	*ret_correlation = products / squares;
	*ret_variance = squares / N;
	stop(&b);
}

/*
 * The kernel correlates a 32-bit number, X' = (1 - rho) U + rho X, and then reduces it modulo 2 * jitter.
 * With the largest jitter, nearly 2^31, the reduction has no effect: consecutive delays have correlation
 * rho and a smaller variance. With a jitter of 1 ms, almost no correlation remains.
 */
static void delays_are_correlated_as_by_the_kernel(void **state)
{
	const double rho = 0.6;
	struct gn_shape s = {
		.delay = 3 * GN_SEC, .jitter = INT32_MAX, .correlation_ppm = 600000, .limit = 1000
	};
	double correlation, variance;

	(void)state;
	measure_delays(&s, &correlation, &variance);
	assert_true(fabs(correlation - rho) < 0.005);
	assert_true(fabs(variance - (1 - rho) / (1 + rho) / 3) < 0.001);
	s.delay = s.jitter = MS;
	measure_delays(&s, &correlation, &variance);
	assert_true(fabs(correlation) < 0.005);
	assert_true(fabs(variance - 1.0 / 3) < 0.003);
}

/* ---- order, queue, rate ---- */

/* Every fifth packet is sent at once, the four between are delayed. */
static void one_packet_per_gap_is_reordered(void **state)
{
	const struct gn_shape s = {
		.delay = 10 * MS, .reorder_ppm = 1000000, .reorder_gap = 5, .limit = 1000
	};
	struct mean first = { 0 };
	struct bench b;

	(void)state;
	start(&b, &s);
	for (uint64_t i = 0; i < 100; i++)
		assert_int_equal(enqueue(&b, i * MS, 100), i * MS + (i % 5 == 4 ? 0 : 10 * MS));
	stop(&b);

	/* An eligible packet is reordered with probability p, so one packet in gap - 1 + 1 / p is. */
	start(&b, &(struct gn_shape){ .delay = MS, .reorder_ppm = 250000, .reorder_gap = 3, .limit = 1000 });
	for (uint64_t i = 0; i < N; i++)
		add(&first, enqueue(&b, i * US, 100) == i * US);
	assert_mean("sent first", &first, 1 / (2 + 1 / 0.25), 0);
	stop(&b);
}

static void order_is_kept_if_asked_for(void **state)
{
	struct gn_shape s = { .delay = 10 * MS, .jitter = 9 * MS, .limit = 100000 };

	(void)state;
	for (int kept = 0; kept < 2; kept++) {
		struct bench b;
		gn_time last = 0;
		uint64_t overtaken = 0;

		s.keep_order = kept;
		start(&b, &s);
		for (uint64_t i = 0; i < 10000; i++) {
			const gn_time t = enqueue(&b, i * 100 * US, 100);

			overtaken += t < last;
			assert_in_range(t, i * 100 * US + MS, i * 100 * US + 19 * MS);
			last = t;
		}
		assert_int_equal(overtaken > 0, !kept);
		stop(&b);
	}
}

/* At most three packets are in flight, regardless of their departure order. */
static void a_limit_counts_what_is_delayed(void **state)
{
	const struct gn_shape s = { .delay = 10 * MS, .jitter = 5 * MS, .limit = 3, .limit_given = true };
	gn_time sent[20000];
	uint64_t n = 0, dropped = 0;
	struct bench b;

	(void)state;
	start(&b, &s);
	for (uint64_t i = 0; i < GN_ARRAY_LEN(sent); i++) {
		uint64_t before = 0;

		for (uint64_t k = n - GN_MIN(n, 20); k < n; k++)
			before += sent[k] > i * MS;
		const gn_time t = enqueue(&b, i * MS, 100);

		assert_int_equal(t == GN_NEVER, before == 3);
		dropped += t == GN_NEVER;
		if (t != GN_NEVER)
			sent[n++] = t;
	}
	assert_in_range(dropped, GN_ARRAY_LEN(sent) / 2, GN_ARRAY_LEN(sent));
	stop(&b);
}

/* At 8 Mbit/s a byte takes 1 us. An ATM cell carries 48 payload bytes in 53. */
static void overheads_and_cells_take_time(void **state)
{
	static const struct {
		int32_t packet_overhead;
		uint32_t cell_size;
		int32_t cell_overhead;
		uint32_t size;
		gn_dur wanted;
	} cases[] = {
		{ 0, 0, 0, 100, 100 * US },  { 10, 0, 0, 100, 110 * US },    { -20, 0, 0, 100, 80 * US },
		{ 0, 48, 5, 96, 106 * US },  { 0, 48, 5, 97, 159 * US },     { 10, 48, 5, 90, 159 * US },
		{ -10, 48, 5, 58, 53 * US }, { 0, 100, -50, 200, 100 * US },
	};

	(void)state;
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		const struct gn_shape s = { .rate_bps = 8000000,
					    .packet_overhead = cases[i].packet_overhead,
					    .cell_size = cases[i].cell_size,
					    .cell_overhead = cases[i].cell_overhead,
					    .limit = 1000 };
		struct bench b;

		start(&b, &s);
		assert_int_equal(enqueue(&b, GN_SEC, cases[i].size), GN_SEC + cases[i].wanted);
		assert_int_equal(enqueue(&b, GN_SEC, cases[i].size), GN_SEC + 2 * cases[i].wanted);
		stop(&b);
	}
}

/* Queued packets keep their departure times and precede later packets. */
static void a_change_leaves_the_queue_alone(void **state)
{
	struct bench b;

	(void)state;
	start(&b, &(struct gn_shape){ .delay = 10 * MS, .limit = 2 });
	assert_int_equal(enqueue(&b, 0, 100), 10 * MS);
	assert_int_equal(enqueue(&b, MS, 100), 11 * MS);
	gn_link_model_set(&b.netem, &(struct gn_shape){ .rate_bps = 8000000, .limit = 3 }, &b.rand);
	assert_int_equal(enqueue(&b, 2 * MS, 100), 11100 * US);
	assert_int_equal(enqueue(&b, 2 * MS, 100), GN_NEVER);
	assert_int_equal(enqueue(&b, 12 * MS, 100), 12100 * US);
	stop(&b);
}

/* Ten frames of 1 ms each wait. After two, the rate doubles. */
static void a_new_rate_frees_the_queue_sooner(void **state)
{
	const struct gn_shape slow = { .rate_bps = 8000000, .limit = 10 },
			      fast = { .rate_bps = 16000000, .limit = 4 };
	struct bench b;

	(void)state;
	for (int is_train = 0; is_train < 2; is_train++) {
		start(&b, &slow);
		for (int i = 0; !is_train && i < 10; i++)
			enqueue(&b, 0, 1000);
		if (is_train)
			assert_int_equal(gn_link_model_enqueue_train(&b.netem, 10, MS, 10 * MS, 0), 0);
		assert_false(gn_link_model_retime(&b.netem, &slow, 2 * MS));
		assert_true(gn_link_model_retime(&b.netem, &fast, 2 * MS));
		gn_link_model_set(&b.netem, &fast, &b.rand);
		assert_int_equal(enqueue(&b, 4 * MS, 1000), GN_NEVER);
		assert_int_equal(enqueue(&b, 4500 * US, 1000), 6500 * US);
		stop(&b);
	}
}

/* The packet is still in its delay, which was longer when it arrived. */
static void a_new_rate_shortens_no_delay(void **state)
{
	struct bench b;

	(void)state;
	start(&b, &(struct gn_shape){ .delay = 100 * MS, .rate_bps = 8000000 });
	assert_int_equal(enqueue(&b, 0, 1000), 101 * MS);
	gn_link_model_set(&b.netem, &(struct gn_shape){ .rate_bps = 8000000 }, &b.rand);
	assert_true(gn_link_model_retime(&b.netem, &(struct gn_shape){ .rate_bps = 0 }, MS));
	assert_int_equal(gn_retime(&b.netem.moved, 101 * MS), 100 * MS);
	assert_int_equal(gn_retime(&b.netem.moved, 105 * MS), 104 * MS); /* it waited for a slot */
	stop(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_rate_frees_the_queue_sooner),
		cmocka_unit_test(a_new_rate_shortens_no_delay),
		cmocka_unit_test(bursts_have_their_length),
		cmocka_unit_test(gilbert_elliott_loss_rate),
		cmocka_unit_test(four_state_loss_rate),
		cmocka_unit_test(correlated_losses_come_together),
		cmocka_unit_test(a_change_resets_the_loss_state),
		cmocka_unit_test(distributions_have_their_moments),
		cmocka_unit_test(tables_are_rounded_as_by_the_kernel),
		cmocka_unit_test(delays_are_correlated_as_by_the_kernel),
		cmocka_unit_test(one_packet_per_gap_is_reordered),
		cmocka_unit_test(order_is_kept_if_asked_for),
		cmocka_unit_test(a_limit_counts_what_is_delayed),
		cmocka_unit_test(overheads_and_cells_take_time),
		cmocka_unit_test(a_change_leaves_the_queue_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
