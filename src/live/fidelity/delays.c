/* SPDX-License-Identifier: MIT */
#include "live/fidelity/delays.h"

#include <math.h>

#include "live/fidelity/shaping.h"
#include "topo/paths.h"

enum {
	PATH_MAX_LINKS = 256, /* longer paths are ignored */
	DRAWS = 16,	 /* simulated delays per sample, whose error is a quarter of the samples' error */
	SAMPLES_MIN = 5, /* minimum for comparing the median */
	TAIL_SAMPLES_MIN = 20,
	TAIL = 5, /* minimum number of samples above the tail quantile, to ignore single outliers */
	SIGMAS = 4,
};

#define TABLE_SCALE 8192 /* see struct gn_distribution */
/* Allows for the gap between two clock readings. */
#define EARLY_TOLERANCE (50 * GN_USEC)

void gn_delays_init(struct gn_delays *d, const struct gn_topology *t)
{
	*d = (struct gn_delays){ .topology = t, .samples = gn_alloc(GN_DELAYS_MAX, sizeof(*d->samples)) };
	gn_rand_init(&d->random, t->seed, GN_RAND_RESAMPLE, 0);
}

void gn_delays_done(struct gn_delays *d)
{
	free(gn_steal_ptr(&d->samples));
	free(gn_steal_ptr(&d->changed));
	free(gn_steal_ptr(&d->pairs));
}

/* Reservoir sampling, Algorithm R: J. S. Vitter, ACM TOMS 11(1), 1985. */
void gn_delays_add(struct gn_delays *d, const struct gn_delay_sample *s)
{
	const struct gn_delay_sample *last = &d->last;

	if (d->seen && s->from == last->from && s->to == last->to && s->sent == last->sent &&
	    s->delay == last->delay)
		return;
	d->last = *s;
	d->seen++;
	if (d->n < GN_DELAYS_MAX) {
		d->samples[d->n++] = *s;
		return;
	}
	const uint64_t slot = gn_rand_next(&d->random) % d->seen;

	if (slot < GN_DELAYS_MAX)
		d->samples[slot] = *s;
}

void gn_delays_change(struct gn_delays *d, uint32_t direction, gn_time when)
{
	const uint32_t n = gn_shaping_count(d->topology);

	if (!d->changed) {
		d->changed = gn_alloc(n, sizeof(*d->changed));
		for (uint32_t i = 0; i < n; i++)
			d->changed[i] = GN_NEVER;
	}
	d->changed[direction] = GN_MIN(d->changed[direction], when);
}

void gn_delays_change_pair(struct gn_delays *d, const struct gn_pair_rule *rule, gn_time when)
{
	*GN_APPEND(d->pairs, d->n_pairs, d->cap_pairs) = (struct gn_pair_change){ *rule, when };
}

/* ---- expected delay of a path ---- */

struct path {
	uint32_t directions[PATH_MAX_LINKS]; /* numbered as in live/fidelity/shaping.h */
	uint32_t n;
};

/* Return whether a link's delays depend on other traffic, or are otherwise not independent random draws. */
static bool depends_on_load(const struct gn_topology *t, const struct gn_shape *s)
{
	/* If only first arrivals are logged, the samples are biased toward fast datagrams. */
	return gn_shape_has_bottleneck(s) || s->reorder_ppm || gn_shape_has_slots(s) ||
	       (s->jitter && (s->keep_order || s->correlation_ppm || t->log == GN_RECORDS_FIRST));
}

static double least_delay(const struct gn_shape *s)
{
	double deviation = -1;

	if (s->reorder_ppm)
		return 0;
	for (uint32_t i = 0; s->distribution && i < s->distribution->n; i++)
		deviation = GN_MIN(deviation, s->distribution->values[i] / (double)TABLE_SCALE);
	return GN_MAX(0, (double)s->delay + deviation * (double)s->jitter);
}

/* Delays are stored relative to the configured mean delay of their path, so that paths of different
 * lengths can be compared together. */
struct comparison {
	struct gn_rand random;
	double *measured, *expected; /* ns */
	size_t n_measured, n_expected;
	uint64_t known, early; /* samples with a known minimum delay, and those that arrived before it */
};

static bool meets_rule(const struct gn_topology *t, const struct gn_pair_rule *rule, const struct path *p,
		       const struct gn_delay_sample *s)
{
	for (const uint32_t *d = p->directions; rule->on_links && d < p->directions + p->n; d++)
		if (gn_pair_rule_applies(rule, t->links[*d / 2].node[*d % 2],
					 t->links[*d / 2].node[!(*d % 2)]))
			return true;
	return gn_pair_rule_applies(rule, s->from, s->to);
}

static bool is_changed(const struct gn_delays *d, const struct path *p, const struct gn_delay_sample *s)
{
	for (uint32_t i = 0; d->changed && i < p->n; i++)
		if (d->changed[p->directions[i]] <= s->sent + s->delay)
			return true;
	for (size_t i = 0; i < d->n_pairs && d->pairs[i].when <= s->sent + s->delay; i++)
		if (meets_rule(d->topology, &d->pairs[i].rule, p, s))
			return true;
	return false;
}

static void compare_one(struct comparison *c, const struct gn_delays *d, const struct path *p,
			const struct gn_delay_sample *s)
{
	double mean = 0, least = 0;
	bool loaded = s->over_stream;

	for (uint32_t i = 0; i < p->n; i++) {
		const struct gn_shape shape = gn_shaping_at(d->topology, p->directions[i]);

		mean += (double)shape.delay;
		least += least_delay(&shape);
		loaded |= depends_on_load(d->topology, &shape);
	}
	c->known++;
	c->early += (double)(s->delay + EARLY_TOLERANCE) < least;
	if (loaded)
		return;
	c->measured[c->n_measured++] = (double)s->delay - mean;
	for (int k = 0; k < DRAWS; k++) {
		double delay = 0;

		for (uint32_t i = 0; i < p->n; i++) {
			const struct gn_shape shape = gn_shaping_at(d->topology, p->directions[i]);

			delay += (double)gn_link_model_delay(&shape, &c->random);
		}
		c->expected[c->n_expected++] = delay - mean;
	}
}

/* ---- quantiles ---- */

static int ascending(const void *a, const void *b)
{
	const double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static double quantile(const double *sorted, size_t n, double q)
{
	return sorted[(size_t)(GN_MIN(GN_MAX(q, 0), 1) * (double)(n - 1) + 0.5)];
}

/* The rank of a quantile has the standard error sqrt(q (1 - q) / n), which determines the allowance. */
static void compare_quantile(const struct comparison *c, double q, bool two_sided, struct gn_measure *ret)
{
	const double error = SIGMAS * sqrt(q * (1 - q) / (double)c->n_measured);
	const double expected = quantile(c->expected, c->n_expected, q);
	const double above = quantile(c->expected, c->n_expected, q + error) - expected;
	const double below = expected - quantile(c->expected, c->n_expected, q - error);
	const double difference = quantile(c->measured, c->n_measured, q) - expected;

	ret->value = two_sided ? fabs(difference) : GN_MAX(difference, 0);
	ret->allowance = two_sided ? GN_MAX(above, below) : above;
}

static void store_measures(struct comparison *c, struct gn_measures *measures)
{
	if (c->known)
		measures->of[GN_MEASURE_DELAY_EARLY].value = (double)c->early / (double)c->known;
	measures->of[GN_MEASURE_DELAY_SAMPLES].value = (double)c->n_measured;
	if (c->n_measured < SAMPLES_MIN)
		return;
	qsort(c->measured, c->n_measured, sizeof(*c->measured), ascending);
	qsort(c->expected, c->n_expected, sizeof(*c->expected), ascending);
	compare_quantile(c, 0.5, true, &measures->of[GN_MEASURE_DELAY_ERROR_MEDIAN]);
	if (c->n_measured < TAIL_SAMPLES_MIN)
		return;
	compare_quantile(c, GN_MIN(0.99, 1 - TAIL / (double)c->n_measured), false,
			 &measures->of[GN_MEASURE_DELAY_ERROR_P99]);
}

void gn_delays_compare(const struct gn_delays *d, struct gn_measures *measures)
{
	GN_CLEANUP(gn_free_p) double *measured = gn_alloc(d->n, sizeof(*measured));
	GN_CLEANUP(gn_free_p) double *expected = gn_alloc(DRAWS * (size_t)d->n, sizeof(*expected));
	struct comparison c = { .random = d->random, .measured = measured, .expected = expected };
	const struct gn_topology *t = d->topology;
	struct gn_paths ways = { 0 };
	struct path p;

	gn_paths_init(&ways, t);
	for (uint32_t i = 0; i < d->n; i++) {
		const struct gn_delay_sample *s = &d->samples[i];

		p.n = gn_paths_trace(&ways, s->from, s->to, p.directions, PATH_MAX_LINKS);
		if (p.n && t->hidden_switch)
			p.directions[p.n++] = gn_shaping_of_pair(t, gn_pair_index(t, s->from, s->to));
		if (p.n && !is_changed(d, &p, s))
			compare_one(&c, d, &p, s);
	}
	store_measures(&c, measures);
	gn_paths_done(&ways);
}
