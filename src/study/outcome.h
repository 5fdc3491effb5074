/* SPDX-License-Identifier: MIT */
/* The outcome of one simulated or live run of a study: the measurements that study.db keeps of it. */
#pragma once

#include "metrics/totals.h"
#include "sim/sim.h"
#include "study/plan.h"
#include "study/tables.h"

enum { GN_STUDY_CURVE_MAX = 64, GN_STUDY_METRICS_MAX = 72 };

struct gn_study_outcome {
	char ended_by[16];
	/* number of members included in the statistics, which is the 100 % of the quantiles */
	uint32_t counted;
	gn_dur period;
	int64_t started; /* Unix time, seconds */
	gn_dur wall;	 /* wall-clock duration, ns */
	struct {
		char key[48];
		double value;
	} metrics[GN_STUDY_METRICS_MAX];
	uint32_t n_metrics;
	/* The number, from 0, of the first event that was published, and the number of samples in @curve. */
	uint32_t curve_event, n_curve;
	/* Downsampled curve of how many members knew the event @curve_event over time. */
	struct gn_sim_point curve[GN_STUDY_CURVE_MAX];
	/* The number of events in the run. */
	uint32_t n_events;
	/*
	 * For each event, the time in ns from its publication until 50, 90, 99 and 100 % of the members
	 * knew it. A time is negative if that percentage was never reached, and NAN if the event was not
	 * published. The caller frees the array.
	 */
	double (*times)[GN_STUDY_N_QUANTILES];
};

/* Simulate the topology @t as one run of a study and store the measurements in @ret. The caller zeroes
 * @ret and frees @ret->times, even after a failure. */
int gn_study_simulate(const struct gn_topology *t, struct gn_study_outcome *ret, struct gn_err *err);

/**
 * gn_study_emulate() - execute one live run of a study in a child process and read its measurements.
 * @kernel, @shaper: as in struct gn_live_options.
 * @files: the path of the run's result directory, which remains only after a failure.
 * @ret: zeroed by the caller, who frees @ret->times even after a failure.
 *
 * If the emulation was too inaccurate (fidelity verdict "invalid"), the run is repeated, up to three
 * attempts in all.
 *
 * Return: 0, or -Exxx with an error message.
 */
int gn_study_emulate(const struct gn_topology *t, const char *kernel, const char *shaper, const char *files,
		     struct gn_study_outcome *ret, struct gn_err *err);

struct gn_live_options;

/* Call gn_live_run() in a child that dies with this process and inherits none of its file descriptors.
 * Unless @poll is NULL, it is called with @o->context about ten times a second.
 * Return: the result of gn_live_run(), or -Exxx if the child could not start or died. */
int gn_study_run_live(const struct gn_live_options *o, void (*poll)(void *context, pid_t child),
		      struct gn_err *err);

/* Add the measurements of the simulation @s, or of the live run in the result directory @dir, to @ret. Call
 * gn_study_outcome_begin() first. */
void gn_study_measure_simulation(const struct gn_topology *t, const struct gn_sim_result *s,
				 struct gn_study_outcome *ret);
int gn_study_measure_result(const struct gn_topology *t, const char *dir, struct gn_study_outcome *ret,
			    struct gn_err *err);

/* Start filling in a run's outcome @o: copy the member count and the gossip period from the topology @t. */
void gn_study_outcome_begin(struct gn_study_outcome *o, const struct gn_topology *t);
/* Fill in the dissemination times of the outcome @o from @curves, which give the number of informed
 * members over time for each of @n events. */
void gn_study_outcome_set_curves(struct gn_study_outcome *o, const struct gn_sim_curve *curves, uint32_t n);

/* Add the totals @t that studies record, and the count of each kind of the stream messages @m. */
void gn_study_add_totals(struct gn_study_outcome *o, const struct gn_totals *t,
			 const struct gn_message_totals *m);

static inline void gn_study_add_metric(struct gn_study_outcome *o, const char *key, double value)
{
	snprintf(o->metrics[o->n_metrics].key, sizeof(o->metrics[0].key), "%s", key);
	o->metrics[o->n_metrics++].value = value;
}
