/* SPDX-License-Identifier: MIT */
/* Collects comparable samples of each metric of the regression check from the runs of two results, and
 * lists the changes that ratios.c estimates from them. */
#include <math.h>
#include <string.h>

#include "store/curves.h"
#include "store/reader.h"
#include "study/compare/costs.h"
#include "util/printable.h"

#define SAME_LENGTH 1.02  /* the ends of live runs with the same duration differ slightly */
#define SETTLED	    0.005 /* a smaller gain in coverage counts as none */
#define LONG_ENOUGH 3	  /* times T50; gossip that has not finished by then has stalled */

/* Each time is judged by its median over the events of a run, and by its mean. */
static const enum gn_metric_id times[][2] = { { GN_METRIC_T50, GN_METRIC_MEAN_T50 },
					      { GN_METRIC_T99, GN_METRIC_MEAN_T99 },
					      { GN_METRIC_T100, GN_METRIC_MEAN_T100 } };

struct run {
	int side;
	size_t index; /* in the side's list of runs */
	const struct gn_compared_run *of;
	/* The bounds of each metric, which are equal unless it is censored; NAN if the run lacks it. */
	double low[GN_METRICS], high[GN_METRICS];
};

struct runs {
	const struct gn_compared_side *sides;
	struct run *all;
	size_t n, most_events;
	/* For the i-th event of every run, the time after its publication for which all runs observed it.
	 * Cutting both results off at the same time keeps equal results equal. */
	int64_t *horizons;
	int64_t common_end; /* the time until which all runs were observed */
	bool unsettled;	    /* the coverage of some run changed after the horizons */
	double *scratch[4]; /* each has room for all runs, and for the events or departures of any run */
};

static void runs_done(struct runs *s)
{
	free(s->all);
	free(s->horizons);
	for (size_t i = 0; i < GN_ARRAY_LEN(s->scratch); i++)
		free(s->scratch[i]);
}

static double median(double *values, size_t n)
{
	gn_sort(values, n);
	return gn_sorted_median(values, n);
}

static int64_t observed(const struct run *run, size_t event)
{
	return GN_MAX(run->of->end - run->of->spreads.events[event].published, 0);
}

static void set_exact(struct run *run, size_t cost, double value)
{
	run->low[cost] = run->high[cost] = value;
}

/* ---- loading ---- */

static void add_run(struct runs *s, int side, size_t index)
{
	struct run *run = &s->all[s->n++];

	*run = (struct run){ side, index, .of = &s->sides[side].runs[index] };
	for (int id = 0; id < GN_METRICS; id++)
		set_exact(run, id, run->of->totals.of[id]);
	if (run->of->informed) /* most duplicates may still have been in transfer */
		set_exact(run, GN_METRIC_DUPLICATES, NAN);
	s->most_events = GN_MAX(s->most_events, run->of->spreads.n);
}

static void add_usable_runs(struct runs *s)
{
	size_t room = 1;

	s->all = gn_alloc(s->sides[0].n + s->sides[1].n, sizeof(*s->all));
	for (int k = 0; k < 2; k++) {
		const struct gn_compared_side *side = &s->sides[k];

		room += side->n + side->events[GN_METRIC_DETECTED].n;
		for (size_t i = 0; i < side->n && gn_compared_side_usable(side); i++)
			if (!side->flaws[i])
				add_run(s, k, i);
	}
	s->horizons = gn_alloc(s->most_events, sizeof(*s->horizons));
	for (size_t i = 0; i < GN_ARRAY_LEN(s->scratch); i++)
		s->scratch[i] = gn_alloc(room + s->most_events, sizeof(double));
}

static void find_horizons(struct runs *s)
{
	s->common_end = INT64_MAX;
	for (size_t e = 0; e < s->most_events; e++)
		s->horizons[e] = INT64_MAX;
	for (const struct run *run = s->all; run < s->all + s->n; run++) {
		if (run->of->informed)
			continue;
		s->common_end = GN_MIN(s->common_end, run->of->end);
		for (size_t e = 0; e < run->of->spreads.n; e++)
			s->horizons[e] = GN_MIN(s->horizons[e], observed(run, e));
	}
}

/* ---- the metrics of one run ---- */

static void measure_spreading(const struct runs *s, struct run *run)
{
	const size_t n = run->of->spreads.n;
	size_t published = 0;

	for (size_t i = 0; i < GN_ARRAY_LEN(times) && n; i++) {
		double sum = 0;

		for (size_t e = 0; e < n; e++) {
			const int64_t ns = run->of->spreads.events[e].t[gn_metrics[times[i][0]].stage];
			const double t = ns == INT64_MAX ? INFINITY : (double)ns;

			s->scratch[0][e] = isfinite(t) ? t : (double)observed(run, e);
			s->scratch[1][e] = t;
			sum += s->horizons[e] == INT64_MAX ? t : fmin(t, (double)s->horizons[e]);
		}
		run->low[times[i][0]] = median(s->scratch[0], n);
		run->high[times[i][0]] = median(s->scratch[1], n);
		if (s->most_events > 1) /* the restricted mean of survival analysis */
			set_exact(run, times[i][1], sum / (double)n);
	}
	for (size_t e = 0; e < n; e++)
		published += run->of->spreads.events[e].published <= s->common_end;
	if (s->most_events)
		set_exact(run, GN_METRIC_PUBLISHED, (double)published);
}

/* A time of detection is judged by its median over the members that died or left. */
static void measure_detection(const struct runs *s, struct run *run, enum gn_metric_id id)
{
	const struct gn_compared_events *departures = &s->sides[run->side].events[id];
	size_t n = 0;

	for (size_t k = 0; k < departures->n; k++) {
		const struct gn_compared_event *e = &departures->all[k];

		if (e->run != run->index)
			continue;
		s->scratch[0][n] = isfinite(e->t) ? e->t : (double)e->observed;
		s->scratch[1][n++] = e->t;
	}
	run->low[id] = median(s->scratch[0], n);
	run->high[id] = median(s->scratch[1], n);
}

/* Check whether the number of nodes that knew an event at its horizon is the number at the end. */
static bool is_final(const struct runs *s, const struct run *run, size_t event)
{
	const struct gn_spread *e = &run->of->spreads.events[event];

	return s->horizons[event] >= observed(run, event) ||
	       (!e->forgotten && e->t[GN_T100] <= s->horizons[event]);
}

static int load_curves(const char *path, struct gn_curves *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_run_open(path, &db, err);

	if (!r)
		r = gn_curves_load(db, ret, err);
	return r == -ENODATA ? 0 : r; /* no event arrived anywhere */
}

/* The coverage is the mean fraction of the nodes that knew an event at its horizon. */
static int measure_coverage(struct runs *s, struct run *run, struct gn_err *err)
{
	GN_CLEANUP(gn_curves_done) struct gn_curves curves = { 0 };
	double sum = 0, later = 0;
	size_t k = 0;

	for (size_t i = 0; i < run->of->spreads.n; i++) {
		const struct gn_spread *e = &run->of->spreads.events[i];
		const double nodes = (double)GN_MAX(e->nodes, 1);
		int64_t informed = e->informed;

		if (informed + e->forgotten && !is_final(s, run, i)) {
			const char *path = s->sides[run->side].databases[run->index];
			const int r = curves.n ? 0 : load_curves(path, &curves, err);

			if (r)
				return r;
			while (k < curves.n && curves.curves[k].event != e->event)
				k++;
			informed = k < curves.n ? gn_curve_at(&curves.curves[k], s->horizons[i]) : 0;
		}
		sum += (double)informed / nodes;
		later += (double)(e->informed - informed) / nodes;
	}
	if (run->of->spreads.n)
		set_exact(run, GN_METRIC_COVERAGE, sum / (double)run->of->spreads.n);
	s->unsettled |= later > SETTLED * (double)run->of->spreads.n;
	return 0;
}

/* ---- the change from A to B ---- */

enum reading { LOW, HIGH, RATE, LENGTH };

/* Fill the scratch space of @side with one value of each run that has the metric. Return: their number. */
static size_t collect(const struct runs *s, int side, size_t cost, enum reading reading)
{
	size_t n = 0;

	for (const struct run *run = s->all; run < s->all + s->n; run++) {
		const double length = (double)GN_MAX(run->of->end, 1);
		const double values[] = { run->low[cost], run->high[cost], run->low[cost] / length, length };

		if (run->side == side && !isnan(run->low[cost]))
			s->scratch[side][n++] = values[reading];
	}
	return n;
}

static double median_of(const struct runs *s, int side, size_t cost, enum reading reading)
{
	return median(s->scratch[side], collect(s, side, cost, reading));
}

static struct gn_cost_sample sample_of(const struct runs *s, int side, size_t cost)
{
	const size_t n = collect(s, side, cost, HIGH);

	memcpy(s->scratch[2 + side], s->scratch[side], n * sizeof(double));
	collect(s, side, cost, LOW);
	return (struct gn_cost_sample){ s->scratch[side], s->scratch[2 + side], n };
}

/* Return 1 if the runs of B were set to last longer than those of A, -1 if shorter, and otherwise 0. */
static int compare_lengths(const struct runs *s, size_t cost)
{
	const double ratio = median_of(s, 1, cost, LENGTH) / median_of(s, 0, cost, LENGTH);
	size_t runs[2] = { 0, 0 }, complete[2] = { 0, 0 };

	for (const struct run *run = s->all; run < s->all + s->n; run++) {
		runs[run->side]++;
		complete[run->side] += run->of->complete;
	}
	if (2 * complete[0] >= runs[0] && 2 * complete[1] >= runs[1])
		return 0;
	return (ratio > SAME_LENGTH) - (ratio < 1 / SAME_LENGTH);
}

/*
 * A run stores only its total traffic. If B is longer, it may have sent any part of that total after the
 * end of A. If B is shorter, it might have sent nothing more, or have continued at its mean rate.
 */
static void bound_traffic(const struct runs *s, size_t cost, struct gn_cost_change *c)
{
	const int longer = compare_lengths(s, cost);

	c->bounded = longer;
	if (longer > 0) {
		c->ratio = (struct gn_interval){ 0, 0, 0 };
		c->significant = false;
	}
	if (longer >= 0)
		return;
	struct gn_cost_change rate = { .cost = c->cost };
	const struct gn_cost_sample a = { s->scratch[0], s->scratch[0], collect(s, 0, cost, RATE) },
				    b = { s->scratch[1], s->scratch[1], collect(s, 1, cost, RATE) };

	gn_cost_estimate(&rate, &a, &b);
	c->most = rate.ratio;
	c->estimate = rate.estimate;
	c->possible = rate.possible;
	c->by_rank = rate.by_rank;
}

/* Check whether neither result reaches a time, although both were observed long enough. */
static bool is_unreached(const struct runs *s, size_t cost)
{
	const bool detection = cost == GN_METRIC_ALL_DETECTED;
	const size_t earliest = detection ? GN_METRIC_DETECTED : GN_METRIC_T50;

	if (!detection && cost != GN_METRIC_T99 && cost != GN_METRIC_T100)
		return false;
	for (int k = 0; k < 2; k++)
		if (!isinf(median_of(s, k, cost, HIGH)) ||
		    median_of(s, k, cost, LOW) < LONG_ENOUGH * median_of(s, k, earliest, HIGH))
			return false;
	return detection ? !compare_lengths(s, cost) : !s->unsettled;
}

static struct gn_cost_change *new_change(struct gn_cost_changes *changes, size_t cost)
{
	struct gn_cost_change *c = GN_APPEND(changes->all, changes->n, changes->cap);

	*c = (struct gn_cost_change){ .cost = cost, .is_time = gn_metrics[cost].unit == GN_IN_NS };
	snprintf(c->title, sizeof(c->title), "%s", gn_metrics[cost].title);
	return c;
}

/* Add a metric that each run has at most once. */
static void add_change(const struct runs *s, size_t cost, struct gn_cost_changes *changes)
{
	struct gn_cost_change *c = new_change(changes, cost);
	struct gn_cost_sample of[2] = { sample_of(s, 0, cost), sample_of(s, 1, cost) };

	for (int k = 0; k < 2 && gn_metrics[cost].grave; k++) {
		of[k].n = s->sides[k].n;
		for (size_t i = 0; i < of[k].n; i++)
			of[k].low[i] = of[k].high[i] = s->sides[k].runs[i].totals.of[cost];
	}
	gn_cost_estimate(c, &of[0], &of[1]);
	if (!c->n_a || !c->n_b)
		return;
	c->unreached = is_unreached(s, cost);
	if (cost == GN_METRIC_DATAGRAMS || cost == GN_METRIC_BYTES)
		bound_traffic(s, cost, c);
}

/* ---- clients and states ---- */

/* Collect the metric @c->cost of the client or state @name in the runs of the side @k. A write that was lost
 * counts even in a run with a flaw. Return: the number of runs that should have the metric. */
static size_t collect_subject(const struct runs *s, int k, const char *name, struct gn_cost_change *c,
			      struct gn_cost_sample *ret)
{
	const struct gn_compared_side *side = &s->sides[k];
	const struct gn_compared_subject *subject = gn_compared_subject(side, name);
	size_t runs = 0;

	*ret = (struct gn_cost_sample){ s->scratch[k], s->scratch[2 + k], 0 };
	for (size_t i = 0; subject && i < side->n; i++) {
		const struct gn_measurement *v = &subject->of_run[i][c->cost];

		if (side->flaws[i] && !(gn_metrics[c->cost].grave && v->value > 0))
			continue;
		runs++;
		if (isnan(v->value))
			continue;
		c->of_many |= subject->of_many;
		ret->low[ret->n] = v->value;
		ret->high[ret->n++] = *v->unknown ? INFINITY : v->value;
		if (k && *v->unknown)
			snprintf(c->unknown, sizeof(c->unknown), "%s", v->unknown);
	}
	return runs;
}

static void estimate_subject(const struct runs *s, const char *name, struct gn_cost_change *c)
{
	struct gn_cost_sample a, b;
	const size_t in_a = collect_subject(s, 0, name, c, &a), in_b = collect_subject(s, 1, name, c, &b);

	if (b.n * in_a < a.n * in_b)
		snprintf(c->unknown, sizeof(c->unknown),
			 "%zu of %zu runs of B have no value for it; check them", in_b - b.n, in_b);
	gn_cost_estimate(c, &a, &b);
}

/* Add a metric of the service for each client or state that has it, so that none hides behind a worse one. */
static void add_service_changes(const struct runs *s, size_t cost, struct gn_cost_changes *changes)
{
	const char *title = gn_metrics[cost].title;
	const struct gn_compared_side *a = &s->sides[0], *b = &s->sides[1];
	const size_t first = changes->n;

	for (size_t i = 0; i < a->n_subjects + b->n_subjects; i++) {
		const char *name =
			i < a->n_subjects ? a->subjects[i].name : b->subjects[i - a->n_subjects].name;

		if (i >= a->n_subjects && gn_compared_subject(a, name))
			continue;
		struct gn_cost_change *c = new_change(changes, cost);

		snprintf(c->title, sizeof(c->title), "%s of %s", title, name);
		gn_make_printable(c->title);
		estimate_subject(s, name, c);
		changes->n -= !c->n_a && !c->n_b;
	}
	if (changes->n == first)
		new_change(changes, cost);
	if (changes->n == first + 1)
		snprintf(changes->all[first].title, sizeof(changes->all->title), "%s", title);
}

/* ---- all metrics ---- */

/* A regression may be what spoils a run, unless the user interrupted it. */
static void check_runs(const struct gn_compared_side sides[2], struct gn_err *why)
{
	const struct gn_compared_side *a = &sides[0], *b = &sides[1];
	const struct gn_compared_side *s = gn_compared_side_usable(a) ? b : a;
	size_t last = s->n - 1;

	if (gn_compared_side_usable(s) &&
	    (b->flawed - b->interrupted) * a->n <= (a->flawed - a->interrupted) * b->n)
		return;
	while (!s->flaws[last])
		last--;
	gn_fail(why, 0, "--worse-than cannot judge %s: %zu of %zu runs are unusable (%s %s); repeat them",
		s->given, s->flawed, s->n, s->databases[last], s->flaws[last]);
}

/* The table has the spreading of events and its cost first, then the failure detector, then the rest. */
static int part_of_table(const struct gn_metric *m)
{
	return m->source == GN_FROM_DEPARTURES							  ? 1
	       : m->source == GN_FROM_SERVICE || m->source == GN_FROM_MISHAPS || m->less_is_worse ? 2
												  : 0;
}

int gn_cost_changes(const struct gn_compared_side sides[2], struct gn_cost_changes *ret, struct gn_err *err)
{
	GN_CLEANUP(runs_done) struct runs s = { .sides = sides };
	int r = 0;

	add_usable_runs(&s);
	check_runs(sides, &ret->unusable);
	find_horizons(&s);
	for (size_t i = 0; i < s.n && !r; i++) {
		measure_spreading(&s, &s.all[i]);
		for (int id = 0; id < GN_METRICS; id++)
			if (gn_metrics[id].source == GN_FROM_DEPARTURES)
				measure_detection(&s, &s.all[i], id);
		r = measure_coverage(&s, &s.all[i], err);
	}
	for (int part = 0; part < 3 && !r; part++)
		for (const struct gn_metric *m = gn_metrics; m < gn_metrics + GN_METRICS; m++)
			if (m->uses & GN_FOR_GATE && part_of_table(m) == part)
				(m->source == GN_FROM_SERVICE ? add_service_changes
							      : add_change)(&s, m - gn_metrics, ret);
	return r;
}
