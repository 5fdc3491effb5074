/* SPDX-License-Identifier: MIT */
#include "study/outcome.h"

#include <math.h>

#include "study/analysis/metrics.h"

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

int gn_study_outcome_set_curves(struct gn_study_outcome *o, const struct gn_sim_curve *curves, uint32_t n,
				struct gn_err *err)
{
	o->times = malloc(GN_MAX(n, 1u) * sizeof(*o->times));
	if (!o->times)
		return gn_fail(err, -ENOMEM, "out of memory");
	o->n_events = n;
	for (uint32_t i = 0; i < n; i++) {
		const struct gn_sim_curve *c = &curves[i];

		for (size_t q = 0; q < GN_STUDY_N_QUANTILES; q++)
			o->times[i][q] =
				c->n ? gn_sim_crossing(c, o->counted * (gn_study_quantiles[q] / 100.0)) : NAN;
		if (c->n && !o->n_curve)
			downsample_curve(o, c);
	}
	return 0;
}

void gn_study_add_message_metrics(struct gn_study_outcome *o, const struct gn_message_totals *t)
{
	char key[sizeof(o->metrics[0].key)];

	for (int i = 0; i < GN_MESSAGE_METRICS; i++)
		if (!isnan(gn_messages_metric(t, i)))
			gn_study_add_metric(o, gn_message_metric_names[i].key, gn_messages_metric(t, i));
	for (uint32_t i = 0; i < t->n_kinds && t->events; i++) {
		snprintf(key, sizeof(key), GN_METRIC_OF_KIND "%s", t->names[i]);
		gn_study_add_metric(o, key, gn_messages_per_delivery(t, t->kinds[i].sent));
	}
}
