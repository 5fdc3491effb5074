/* SPDX-License-Identifier: MIT */
#include "study/compare/comparison.h"

#include <math.h>

#include "store/curves.h"

/* ---- unequal observation times ---- */

/* Return the time for which at least half of the events were observed, in ns. */
static int64_t half_observed(const struct gn_compared_events *events)
{
	GN_CLEANUP(gn_free_p) int64_t *observed = gn_alloc(events->n, sizeof(*observed));

	for (size_t i = 0; i < events->n; i++)
		observed[i] = events->all[i].observed;
	return events->n ? gn_half_observed(observed, events->n) : INT64_MAX;
}

/*
 * Return the horizon up to which times are compared, or INT64_MAX if none is needed. An incomplete event
 * whose observation ended before the largest measured time cannot be ranked. If there are such events, the
 * horizon is the time for which half of the events of each side were observed. Events observed for less
 * are dropped whether or not they completed, because dropping only incomplete ones would favor fast
 * events.
 */
static int64_t horizon(const struct gn_compared_events *a, const struct gn_compared_events *b)
{
	int64_t latest = 0, shortest = INT64_MAX;

	for (size_t i = 0; i < a->n + b->n; i++) {
		const struct gn_compared_event *e = i < a->n ? &a->all[i] : &b->all[i - a->n];

		if (isfinite(e->t))
			latest = GN_MAX(latest, (int64_t)e->t);
		else
			shortest = GN_MIN(shortest, e->observed);
	}
	const int64_t half_a = half_observed(a), half_b = half_observed(b);

	return shortest < latest ? GN_MIN(latest, GN_MIN(half_a, half_b)) : INT64_MAX;
}

/* Replace the values from index @from on by their mean, which is infinite if any of them is. */
static void average(struct gn_compared_values *values, size_t from)
{
	if (values->n > from) {
		values->v[from] = gn_mean(values->v + from, values->n - from).mean;
		values->n = from + 1;
	}
}

/* With @whole, each run gives one value; otherwise each event does. */
static void collect_times(struct gn_compared_side *s, enum gn_metric_id id, int64_t until, bool whole)
{
	const struct gn_compared_events *events = &s->events[id];
	struct gn_compared_values *values = &s->values[id];
	size_t run_start = 0; /* index of the current run's first value */

	for (size_t i = 0; i < events->n; i++) {
		const struct gn_compared_event *e = &events->all[i];

		if (until != INT64_MAX && e->observed < until)
			s->left_out[id]++;
		else
			gn_compared_values_add(values, e->t <= (double)until ? e->t : INFINITY);
		if (whole && (i + 1 == events->n || e[1].run != e->run)) {
			average(values, run_start);
			run_start = values->n;
		}
	}
}

/* ---- the tests ---- */

static void test(struct gn_comparison *c, enum gn_metric_id id)
{
	const struct gn_compared_values *a = &c->sides[0].values[id], *b = &c->sides[1].values[id];

	c->until[id] = horizon(&c->sides[0].events[id], &c->sides[1].events[id]);
	for (int k = 0; k < 2; k++) {
		collect_times(&c->sides[k], id, c->until[id], c->per_run);
		gn_sort(c->sides[k].values[id].v, c->sides[k].values[id].n);
	}
	if (!a->n || !b->n)
		return;
	c->tests[id] = gn_ks_test(a->v, a->n, b->v, b->n);
	c->differ |= c->tests[id].p < GN_KS_DIFFER;
}

int gn_compare(const char *a, const char *b, struct gn_comparison *c, struct gn_err *err)
{
	*c = (struct gn_comparison){ .sides = { { .given = a }, { .given = b } } };
	int r = gn_compared_side_find(&c->sides[0], err);

	if (!r)
		r = gn_compared_side_find(&c->sides[1], err);
	c->per_run = c->sides[0].n > 1 && c->sides[1].n > 1;
	for (int k = 0; k < 2 && !r; k++)
		r = gn_compared_side_load(&c->sides[k], err);
	for (int id = 0; id < GN_METRICS && !r; id++)
		if (gn_metrics[id].uses & GN_FOR_COMPARE)
			test(c, id);
	return r;
}

static bool both_have(const struct gn_compared_side sides[2], enum gn_metric_id id)
{
	return sides[0].events[id].n && sides[1].events[id].n;
}

void gn_comparison_curves(const struct gn_comparison *c, struct gn_comparison_side ret[2])
{
	const bool members = !both_have(c->sides, GN_METRIC_T50) && both_have(c->sides, GN_METRIC_DETECTED);

	for (int k = 0; k < 2; k++)
		ret[k] = (struct gn_comparison_side){ c->sides[k].given, c->sides[k].databases, c->sides[k].n,
						      members };
}

void gn_comparison_done(struct gn_comparison *c)
{
	gn_compared_side_done(&c->sides[0]);
	gn_compared_side_done(&c->sides[1]);
}
