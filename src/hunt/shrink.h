/* SPDX-License-Identifier: MIT */
/* Shrinks a failing schedule by delta debugging (Zeller and Hildebrandt, "Simplifying and isolating
 * failure-inducing input", IEEE TSE 28(2), 2002), with further passes over the remaining faults. */
#pragma once

#include "hunt/hunt.h"

enum { GN_SHRINK_WIDTH_MAX = 16 };

enum gn_shrink_stage {
	GN_SHRINK_REMOVE,   /* remove and merge faults, and replace nodes by roles */
	GN_SHRINK_SIMPLIFY, /* replace faults by simpler kinds */
	GN_SHRINK_POLISH,   /* shorten faults and the run, narrow targets and round times */
	GN_SHRINK_STAGES
};

struct gn_shrinker {
	const struct gn_space *space;
	bool live;	     /* runs are expensive, and their outcomes are subject to chance */
	bool is_flaky;	     /* the schedule fails only in some live runs; @test may change this */
	bool keeps_duration; /* a shorter run would change what the failure means */
	uint32_t width;	     /* the number of candidates to test at once, which does not affect the result */
	void *context;
	/* Return the index of the first of the @n candidates that still fails, @n if none does, or -Exxx.
	 * @is_removal says for each candidate whether it merely lacks faults. */
	int (*test)(void *context, const struct gn_candidate *c, uint32_t n, const bool *is_removal,
		    struct gn_err *err);
};

/* Shrink @c, which fails. It still fails afterward, even if the function returns an error of @s->test. */
int gn_shrink(const struct gn_shrinker *s, enum gn_shrink_stage stage, struct gn_candidate *c,
	      struct gn_err *err);
