/* SPDX-License-Identifier: MIT */
/* Executes a finding as a regression test. Passing runs prove only as much as the broken program failed in
 * them, so its rate of failure decides their number. See REGRESSION TESTS in gossipnet-hunt(7). */
#pragma once

#include "hunt/hunt.h"

/* The values are the exit statuses, which are those of a hunt. */
enum gn_retest_result { GN_RETEST_PASSED, GN_RETEST_INCONCLUSIVE, GN_RETEST_FAILED = 3 };

struct gn_retest {
	const struct gn_subject *subject; /* with .options.retest */
	const char *dir; /* is empty; keeps the first run that fails, and the first unjudged one */
	uint32_t runs;	 /* the number of variations, or 0 for as many as needed */
	gn_dur duration; /* of the finding; the topology of a hunt's result also has time for a late recovery
			  */
	uint32_t cores;
	void *context;
	int (*on_progress)(void *context, const struct gn_status *s); /* as for a hunt */

	/* The remaining members are results. */
	struct gn_retest_plan plan; /* that of the subject, without a rate that no longer counts */
	uint32_t first_failed;	    /* a run, which names its directory in @dir; or GN_NONE */
	uint32_t recurred;	    /* the variations that broke the finding's property */
	/* The number of all variations if the finding itself has failed again, and they improve on the rate
	 * in @plan; otherwise 0. */
	uint32_t measured;
};

/* Execute the runs, and print a summary to @out. Return: enum gn_retest_result or -Exxx. */
int gn_retest_run(struct gn_retest *t, FILE *out, struct gn_err *err);
