/* SPDX-License-Identifier: MIT */
/*
 * Computes the fidelity verdict of a live run (valid, suspect or invalid) and its reasons from a set of
 * measures. This module makes no system calls. The measures are described under table `fidelity` in
 * gossipnet-results(5); their thresholds are in verdict.c.
 *
 * A possible cause of wrong results, such as a machine without an idle CPU, makes a run suspect. Only an
 * observed effect, such as late timers or lost records, can make it invalid.
 */
#pragma once

#include "util/time.h"
#include "util/util.h"

enum gn_measure_id {
	GN_MEASURE_CPU_SATURATED,
	GN_MEASURE_CPU_THROTTLED,
	GN_MEASURE_GUEST_SATURATED,
	GN_MEASURE_CPU_WAIT,
	GN_MEASURE_CPU_OWN,
	GN_MEASURE_CPU_OTHERS,
	GN_MEASURE_CPU_STEAL,
	GN_MEASURE_CPU_PRESSURE,
	GN_MEASURE_CPU_LIMIT,
	GN_MEASURE_SHAPER_SATURATED,
	GN_MEASURE_SHAPER_PEAK_RATE,
	GN_MEASURE_CLOCK_ERROR,
	GN_MEASURE_TUNNEL_EXCESS,
	GN_MEASURE_TUNNEL_LOST,
	GN_MEASURE_SOFTNET_DROPS,
	GN_MEASURE_NEIGHBOUR_OVERFLOWS,
	GN_MEASURE_RECORDS_LOST,
	GN_MEASURE_SOCKET_DROPS,
	GN_MEASURE_SEND_ERRORS,
	GN_MEASURE_SHAPER_MISSED,
	GN_MEASURE_SHAPER_LATENESS_P99,
	GN_MEASURE_SHAPER_LATENESS_MAX,
	GN_MEASURE_PROGRAM_WAIT,
	GN_MEASURE_CLIENT_UNSENT,
	GN_MEASURE_CLIENT_LATENESS_P99,
	GN_MEASURE_CLIENT_LATENESS_MAX,
	GN_MEASURE_CLIENT_LATENESS_ANY,
	GN_MEASURE_TIMER_LATENESS_P99,
	GN_MEASURE_TIMER_LATENESS_NODE,
	GN_MEASURE_TIMER_LATENESS_MAX,
	GN_MEASURE_ACTION_LATENESS,
	GN_MEASURE_STALLED,
	GN_MEASURE_NODES_LOST,
	GN_MEASURE_DELAY_SAMPLES,
	GN_MEASURE_DELAY_ERROR_MEDIAN,
	GN_MEASURE_DELAY_ERROR_P99,
	GN_MEASURE_DELAY_EARLY,
	GN_MEASURE_LOSS,
	GN_MEASURE_LOSS_CONFIGURED,
	GN_MEASURE_LOSS_DEVIATION,
	GN_MEASURE_LOST_ELSEWHERE,
	GN_MEASURE_QDISC_BACKLOG,
	GN_MEASURE_QDISC_OVERLIMITS,
	GN_MEASURE_QDISC_REQUEUES,
	GN_N_MEASURES
};

struct gn_measures {
	gn_dur period; /* gossip period; the thresholds for late timers scale with it */
	/* Number of packets that entered the links whose loss is checked; the loss threshold depends on
	 * it. */
	double packets;
	struct gn_measure {
		double value;	    /* in ns, as a fraction, or as a count; NAN if unknown */
		double allowance;   /* expected random variation, added to the thresholds; at least 0 */
		const char *detail; /* node or link that the value refers to, or NULL; borrowed */
		const char *remedy; /* what the user can do if the value is too high, or NULL; borrowed */
	} of[GN_N_MEASURES];
};

/* Initialize all measures of emulation accuracy in @f as unknown. @period is the gossip period. */
void gn_measures_init(struct gn_measures *f, gn_dur period);

/* Replace @m if it is unknown, or if @value exceeds its @allowance by more. Return: whether it was replaced.
 */
bool gn_measure_keep_worst(struct gn_measure *m, double value, double allowance, const char *detail);

/* Return the name of a measure in the table `fidelity`. */
const char *gn_measure_name(enum gn_measure_id id);

enum gn_grade { GN_VALID, GN_SUSPECT, GN_INVALID };

/* Return "valid", "suspect" or "invalid". */
const char *gn_grade_name(enum gn_grade grade);

struct gn_fidelity_verdict {
	struct gn_judged {
		const char *what, *unit, *detail; /* static strings; @detail is borrowed from the measures */
		double value;			  /* NAN if unknown */
		double suspect, invalid;	  /* thresholds; INFINITY if there is none */
		enum gn_grade grade;
	} of[GN_N_MEASURES];
	enum gn_grade grade; /* worst grade of any measure */
	char reason[1024];   /* explanation of the grade, causes first; or "" */
};

/* Grade each measure of emulation accuracy as valid, suspect or invalid by comparing it with its
 * thresholds, and store the grades and the overall verdict in @ret. @ret borrows strings from @measures. */
void gn_fidelity_judge(const struct gn_measures *measures, struct gn_fidelity_verdict *ret);

/* Return whether the run is invalid for a reason that may have changed what its programs did. */
bool gn_verdict_has_disturbed_programs(const struct gn_fidelity_verdict *verdict);
