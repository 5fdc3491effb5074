/* SPDX-License-Identifier: MIT */
/* Executes one simulated run of a study and extracts its metrics. */
#include <stdio.h>
#include <time.h>

#include "study/outcome.h"
#include "topo/load.h"

static const char *const endings[] = {
	[GN_SIM_DURATION] = "duration",
	[GN_SIM_INFORMED] = "informed",
	[GN_SIM_STOPPED] = "interrupt",
};

/* ---- failure detection metrics ---- */

/* Accumulates durations, some of which may be GN_NEVER. */
struct times {
	double sum;
	uint32_t n, missing;
};

static void add_time(struct times *t, gn_dur value)
{
	if (value == GN_NEVER) {
		t->missing++;
		return;
	}
	t->sum += (double)value;
	t->n++;
}

/* Add the mean duration as a metric, unless one of the durations was GN_NEVER. */
static void add_mean_metric(struct gn_study_outcome *o, const char *key, const struct times *t)
{
	if (t->n && !t->missing)
		gn_study_add_metric(o, key, t->sum / t->n);
}

static void add_detection_metrics(const struct gn_beliefs *b, struct gn_study_outcome *ret)
{
	struct times suspected = { 0 }, detected = { 0 }, all = { 0 }, back = { 0 };
	uint32_t departures = 0, returns = 0;
	size_t n;
	const struct gn_detection *d = gn_beliefs_detections(b, &n);

	for (; n; n--, d++) {
		if (d->what != GN_KILLED && d->what != GN_DEPARTED)
			continue;
		departures++;
		add_time(&suspected, d->suspected);
		add_time(&detected, d->dead.first);
		add_time(&all, d->dead.all);
		if (d->until == GN_NEVER)
			continue;
		returns++;
		add_time(&back, d->back);
	}
	gn_study_add_metric(ret, "departures", departures);
	gn_study_add_metric(ret, "returns", returns);
	add_mean_metric(ret, "suspected_ns", &suspected);
	add_mean_metric(ret, "detected_ns", &detected);
	add_mean_metric(ret, "all_detected_ns", &all);
	add_mean_metric(ret, "back_ns", &back);
}

/* Add the partition metrics if the run had a partition. They must match those of src/study/live.c. */
static void add_partition_metrics(const struct gn_beliefs *b, struct gn_study_outcome *ret)
{
	struct times healed = { 0 };
	double gone = 0;
	uint32_t partitions = 0;
	size_t n;
	const struct gn_detection *d = gn_beliefs_detections(b, &n);

	for (; n; n--, d++) {
		if (d->what != GN_PARTITIONED || !d->beliefs)
			continue;
		partitions++;
		gone += (double)d->changed / (double)d->beliefs;
		add_time(&healed, d->back);
	}
	if (!partitions)
		return;
	gn_study_add_metric(ret, "partitions", partitions);
	gn_study_add_metric(ret, "gone_across", gone / partitions);
	add_mean_metric(ret, "healed_ns", &healed);
}

static void add_false_alarm_metrics(const struct gn_beliefs *b, struct gn_study_outcome *ret)
{
	double deaths = 0, healthy = 0;
	size_t n;
	const struct gn_false_alarm *a = gn_beliefs_false_alarms(b, &n);

	gn_study_add_metric(ret, "false_alarms", (double)n);
	for (; n; n--, a++) {
		deaths += a->believing;
		healthy += a->healthy ? a->believing : 0;
	}
	gn_study_add_metric(ret, "false_deaths", deaths);
	gn_study_add_metric(ret, "false_deaths_healthy", healthy);
}

/* ---- the run ---- */

int gn_study_measure_simulation(const struct gn_topology *t, const struct gn_sim_result *s,
				struct gn_study_outcome *ret, struct gn_err *err)
{
	double members = t->gossip.n_members;

	snprintf(ret->ended_by, sizeof(ret->ended_by), "%s", endings[s->ending]);
	gn_study_add_metric(ret, "bytes_per_node", (double)s->bytes / members);
	if (!s->messages.n_kinds) {
		gn_study_add_metric(ret, "datagrams_per_node", (double)s->datagrams / members);
		gn_study_add_metric(ret, "largest_fan_out", s->largest_fan_out);
		gn_study_add_metric(ret, "largest_in_degree", s->largest_in_degree);
	}
	gn_study_add_message_metrics(ret, &s->messages);
	gn_study_add_metric(ret, "ended_ns", (double)s->ended);
	if (s->beliefs) {
		add_detection_metrics(s->beliefs, ret);
		add_partition_metrics(s->beliefs, ret);
		add_false_alarm_metrics(s->beliefs, ret);
	}
	return gn_study_outcome_set_curves(ret, s->curves, s->n_curves, err);
}

int gn_study_simulate(const struct gn_topology *t, struct gn_study_outcome *ret, struct gn_err *err)
{
	const struct gn_sim_options o = { .topology = t };
	struct gn_sim_result s = { 0 };
	gn_time start = gn_now();
	struct gn_err why;

	gn_study_outcome_begin(ret, t);
	ret->started = time(NULL);
	int r = gn_topology_check_sim(t, err);

	if (!r)
		r = gn_sim_run(&o, &s, err);
	/* As in a live study, a check that does not pass fails the run. */
	for (uint32_t i = 0; !r && i < t->n_checks; i++)
		if (gn_sim_judge(t, &s, &t->checks[i], &why) != GN_CHECK_PASSED)
			r = gn_fail(err, -EIO, "check %u did not pass: %s", i + 1, why.text);
	if (!r)
		r = gn_study_measure_simulation(t, &s, ret, err);
	gn_sim_result_done(&s);
	ret->wall = gn_now() - start;
	return r;
}
