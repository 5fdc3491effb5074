/* SPDX-License-Identifier: MIT */
#include "report/plot/detection_curves.h"

#include "store/reader.h"

static void add_point(struct gn_curve *c, int64_t t, uint64_t n, uint64_t of)
{
	const int64_t fraction = of ? (int64_t)(n * GN_DETECTION_SCALE / of) : 0;

	if (!c->n || c->points[c->n - 1].informed != fraction)
		*GN_APPEND(c->points, c->n, c->cap) = (struct gn_curve_point){ .t = t, .informed = fraction };
}

/* End the observation of the same member's previous absence, if there is one. */
static void end_previous(struct gn_detection_curves *c, size_t next)
{
	for (size_t i = next; i-- > 0;)
		if (c->absences[i].subject == c->absences[next].subject) {
			c->gone.curves[i].observed =
				GN_MIN(c->gone.curves[i].observed,
				       (int64_t)(c->absences[next].t - c->absences[i].t));
			return;
		}
}

int64_t gn_absence_length(const struct gn_detection *d)
{
	return d->until == GN_NEVER ? INT64_MAX : (int64_t)(d->until - d->t);
}

/* An absence is observed until the member's next absence, or until all members consider it alive again. */
static bool is_over(const struct gn_detection_curves *c, size_t i, int64_t t)
{
	const struct gn_detection *d = &c->absences[i];

	return t >= c->gone.curves[i].observed ||
	       (d->back != GN_NEVER && t > gn_absence_length(d) + (int64_t)d->back);
}

/* Extend the curves after one step of the replay. */
static void record(struct gn_detection_curves *c)
{
	size_t n;

	c->absences = gn_beliefs_detections(c->run.beliefs, &n);
	while (c->gone.n < n) {
		GN_APPEND(c->gone.curves, c->gone.n, c->gone.cap)->observed = INT64_MAX;
		GN_APPEND(c->doubted.curves, c->doubted.n, c->doubted.cap)->observed = INT64_MAX;
		end_previous(c, c->gone.n - 1);
	}
	for (size_t i = 0; i < n; i++) {
		const struct gn_detection *d = &c->absences[i];
		const struct gn_belief_counts h = gn_beliefs_count(c->run.beliefs, d->subject);
		const uint64_t heard = h.alive + h.suspected + h.gone;
		const int64_t t = (int64_t)(c->run.t - d->t);

		if (is_over(c, i, t))
			continue;
		add_point(&c->gone.curves[i], t, h.gone, heard);
		add_point(&c->doubted.curves[i], t, h.suspected + h.gone, heard);
	}
}

int gn_detection_curves_load(sqlite3 *db, struct gn_detection_curves *c, struct gn_err *err)
{
	int64_t end = 0;
	int r = gn_replay_begin(db, GN_NEVER, &c->run, err);

	while (gn_replay_step(&c->run, &r, err))
		record(c);
	if (!r)
		r = gn_run_observed(db, &end, err);
	for (size_t i = 0; !r && i < c->gone.n; i++) {
		int64_t *observed = &c->gone.curves[i].observed;

		*observed = GN_MIN(*observed, GN_MAX(end, (int64_t)c->run.t) - (int64_t)c->absences[i].t);
		c->doubted.curves[i].observed = *observed;
	}
	if (!r && !c->gone.n)
		r = gn_fail(err, -ENODATA, "nothing to plot: no member had an outage in this run");
	return r;
}

void gn_detection_curves_done(struct gn_detection_curves *c)
{
	gn_curves_done(&c->gone);
	gn_curves_done(&c->doubted);
	gn_replay_done(&c->run);
}
