/* SPDX-License-Identifier: MIT */
/* Decides what a hunt has shown, and says what an inconclusive one lacks. A hunt without findings passes only
 * if its faults and opening scenarios have mattered. */
#pragma once

#include "hunt/hunt.h"

enum gn_opening_status {
	GN_OPENING_MISSING,
	GN_OPENING_JUDGED,
	GN_OPENING_FUTILE, /* several valid runs have shown nothing, or this machine refuses its faults */
	GN_OPENING_STATUSES
};

enum gn_opening_status gn_opening_status_of(const struct gn_space *s, const struct gn_hunt_result *r,
					    uint32_t i);

/* Print the titles of up to @most openings with @status, unless @out is NULL. Return: the number of all. */
uint32_t gn_list_openings(const struct gn_space *s, const struct gn_hunt_result *r,
			  enum gn_opening_status status, uint32_t most, FILE *out);

/* Return whether the limits of the file keep every fault shorter than a failover, and if so, explain that. */
bool gn_faults_are_too_short(const struct gn_space *s, const struct gn_pace *pace, struct gn_err *ret);

/* What a live hunt without findings has left undone. */
struct gn_shortfall {
	struct gn_err text; /* "" if there is nothing */
	bool is_failure;    /* otherwise, only the budget was too short */
	gn_dur needed;	    /* the time that the hunt needs in all, or 0 if more time would not help */
};

struct gn_shortfall gn_hunt_shortfall(const struct gn_hunt_options *o, const struct gn_hunt_result *r);

/* Return why @property, or the metric for GN_NONE, has neither passed nor failed, or NULL. */
const char *gn_hunt_doubt(const struct gn_hunt_result *r, uint32_t property);

/* Return the number of properties to report. The last one is left out if it concerns assertions, and no
 * program has made any. */
uint32_t gn_hunt_properties(const struct gn_subject *s, const struct gn_hunt_coverage *c);

bool gn_hunt_has_finding(const struct gn_hunt_result *r, uint32_t property);

enum gn_hunt_verdict {
	GN_HUNT_PASSED,
	GN_HUNT_FOUND,
	GN_HUNT_INCONCLUSIVE, /* there is a doubt, or a shortfall that is a failure */
};

enum gn_hunt_verdict gn_hunt_verdict_of(const struct gn_hunt_options *o, const struct gn_hunt_result *r);
