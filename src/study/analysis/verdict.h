/* SPDX-License-Identifier: MIT */
/*
 * Decides which growth law (log N, sqrt(log N) or log log N) describes how dissemination time grows with the
 * cluster size N, and states the verdict as a sentence. An undecided verdict comes with an estimate of how
 * many more runs the same rules would need.
 *
 * The decision uses a Box-Cox curve (fit.h), whose exponent lambda is 1, 1/2 and 0 for the three laws. A
 * law is refuted if two conditions hold: the confidence interval of the fitted lambda excludes the law,
 * and the law's chi-squared exceeds that of the Box-Cox curve by more than GN_REFUTED. The first condition
 * alone is not enough, because some of many 95 % intervals miss by chance. The chi-squared difference is
 * scaled by the curve's chi-squared per degree of freedom if that exceeds 1 (Burnham and Anderson, Model
 * Selection and Multimodel Inference, 2002, section 2.5).
 *
 * - "log N" includes laws with an additional log log N term, up to the size of that term in push-pull
 * gossip. Such a term makes lambda less than 1 at any measurable cluster size.
 * - The verdict is log N if log log N is refuted, sqrt(log N) is refuted or outside the interval of
 * lambda, and lambda does not fall from the smallest clusters to the largest.
 * - The verdict can be log log N or sqrt(log N) only if log N is refuted and lambda does not rise.
 * - If the times grow with N by no more than two standard errors, no growth law is chosen.
 */
#pragma once

#include "study/analysis/fit.h"

/* Excess chi-squared over the best-fitting curve at which a growth law is rejected; equals four standard
 * errors. */
#define GN_REFUTED	16
#define GN_RUNS_NEEDED	30 /* minimum number of runs per cluster size */
#define GN_SIZES_NEEDED 5
#define GN_SPAN_NEEDED	10 /* minimum ratio of the largest cluster size to the smallest */

/* In the sentence of a verdict, this text ends the finding and begins the details. */
#define GN_VERDICT_DETAILS "; a tenfold N adds"

struct gn_verdict {
	bool refuted[GN_LAW_LOG_LOG + 1]; /* indexed by enum gn_law */
	enum gn_law law;		  /* the chosen law; GN_N_LAWS if undecided */
	bool sufficient;		  /* there were enough sizes and runs to test the laws */
	char sentence[512];		  /* explanation, without a final period */
};

/* Decide whether the dissemination times in @points, one point per cluster size N, grow as log N, sqrt(log
 * N) or log log N. @fit is the result of gn_fit() for the points, or NULL if there were too few to fit. */
void gn_growth_verdict(const struct gn_point *points, size_t n, const struct gn_fit *fit,
		       struct gn_verdict *ret);

/* What would decide an undecided verdict. */
struct gn_advice {
	unsigned factor;      /* multiply the runs of every size by this; 0 if more runs do not help */
	const char *obstacle; /* why more runs do not help, if @factor is 0 */
};

/* Estimate how many times as many runs would decide an undecided verdict with a probability of 90 %, provided
 * that one of the laws holds. The arguments are those of gn_growth_verdict(), whose data must be sufficient.
 */
struct gn_advice gn_growth_advice(const struct gn_point *points, const struct gn_fit *fit);

/* Return the name of the verdict: "log N", "sqrt(log N)", "log log N" or "undecided". */
const char *gn_verdict_name(const struct gn_verdict *v);
