/* SPDX-License-Identifier: MIT */
#include "study/outcome.h"

#include <math.h>

void gn_study_outcome_begin(struct gn_study_outcome *o, const struct gn_topology *t)
{
	o->counted = t->gossip.n_counted;
	o->period = t->gossip.period;
}

/* Downsample a curve to points evenly spaced in the number of informed nodes, keeping the first and the
 * last. */
static void downsample_curve(struct gn_study_outcome *o, const struct gn_sim_curve *c)
{
	size_t from = 0;

	o->curve_event = c->event;
	for (uint32_t i = 0; i < GN_STUDY_CURVE_MAX && from < c->n; i++) {
		uint64_t wanted =
			1 + (uint64_t)(c->points[c->n - 1].informed - 1) * i / (GN_STUDY_CURVE_MAX - 1);

		if (c->n > GN_STUDY_CURVE_MAX) {
			while (from < c->n - 1 && c->points[from].informed < wanted)
				from++;
		}
		o->curve[o->n_curve++] = c->points[from++];
	}
}

void gn_study_outcome_set_curves(struct gn_study_outcome *o, const struct gn_sim_curve *curves, uint32_t n)
{
	o->times = gn_alloc(n, sizeof(*o->times));
	o->n_events = n;
	for (uint32_t i = 0; i < n; i++) {
		const struct gn_sim_curve *c = &curves[i];

		for (size_t q = 0; q < GN_STUDY_N_QUANTILES; q++)
			o->times[i][q] =
				c->n ? gn_sim_crossing(c, o->counted * (gn_study_quantiles[q] / 100.0)) : NAN;
		if (c->n && !o->n_curve)
			downsample_curve(o, c);
	}
}

void gn_study_add_totals(struct gn_study_outcome *o, const struct gn_totals *t,
			 const struct gn_message_totals *m)
{
	char key[sizeof(o->metrics[0].key)];

	for (int id = 0; id < GN_METRICS; id++)
		if (gn_metrics[id].uses & GN_FOR_STUDY && isfinite(t->of[id]))
			gn_study_add_metric(o, gn_metrics[id].key, t->of[id]);
	for (uint32_t i = 0; i < m->n_kinds && m->events; i++) {
		snprintf(key, sizeof(key), GN_METRIC_OF_KIND "%s", m->names[i]);
		gn_study_add_metric(o, key, gn_messages_per_delivery(m, m->kinds[i].sent));
	}
}
