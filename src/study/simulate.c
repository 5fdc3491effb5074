/* SPDX-License-Identifier: MIT */
/* Executes one simulated run of a study and extracts its metrics. */
#include <time.h>

#include "study/outcome.h"
#include "topo/load/load.h"

static const char *const endings[] = {
	[GN_SIM_DURATION] = "duration",
	[GN_SIM_INFORMED] = "informed",
	[GN_SIM_STOPPED] = "interrupt",
};

void gn_study_measure_simulation(const struct gn_topology *t, const struct gn_sim_result *s,
				 struct gn_study_outcome *ret)
{
	struct gn_totals totals = gn_totals_none();
	const double members = t->gossip.n_members;

	snprintf(ret->ended_by, sizeof(ret->ended_by), "%s", endings[s->ending]);
	totals.of[GN_METRIC_ENDED] = (double)s->ended;
	totals.of[GN_METRIC_BYTES] = (double)s->bytes / members;
	if (!s->messages.n_kinds) {
		totals.of[GN_METRIC_DATAGRAMS] = (double)s->datagrams / members;
		totals.of[GN_METRIC_FAN_OUT] = s->largest_fan_out;
		totals.of[GN_METRIC_IN_DEGREE] = s->largest_in_degree;
	}
	if (s->beliefs) {
		struct gn_detections d;

		d.outages = gn_beliefs_detections(s->beliefs, &d.n_outages);
		d.alarms = gn_beliefs_false_alarms(s->beliefs, &d.n_alarms);
		gn_totals_add_detections(&totals, &d);
	}
	gn_totals_add_messages(&totals, &s->messages);
	gn_study_add_totals(ret, &totals, &s->messages);
	gn_study_outcome_set_curves(ret, s->curves, s->n_curves);
}

int gn_study_simulate(const struct gn_topology *t, struct gn_study_outcome *ret, struct gn_err *err)
{
	const struct gn_sim_options o = { .topology = t };
	struct gn_sim_result s = { 0 };
	gn_time start = gn_now();

	gn_study_outcome_begin(ret, t);
	ret->started = time(NULL);
	int r = gn_topology_check_sim(t, err);

	if (!r)
		r = gn_sim_run(&o, &s, err);
	/* As in a live study, a check that does not pass fails the run. */
	for (uint32_t i = 0; !r && i < t->n_checks; i++) {
		const struct gn_judgment j = gn_judge_simulated(t, &t->checks[i], &s.evidence, GN_AS_WRITTEN);

		if (j.outcome != GN_CHECK_PASSED)
			r = gn_fail(err, -EIO, "check %u did not pass: %s", i + 1, j.why);
	}
	if (!r)
		gn_study_measure_simulation(t, &s, ret);
	gn_sim_result_done(&s);
	ret->wall = gn_now() - start;
	return r;
}
