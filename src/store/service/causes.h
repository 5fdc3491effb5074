/* SPDX-License-Identifier: MIT */
/* Which of the related faults can have caused a client's symptom. */
#pragma once

#include "store/service/faults.h"

/* Requests of a client that had no successful reply in time. */
struct gn_symptom {
	size_t first, after; /* their range */
	int64_t healthy;     /* when the last successful request before them was sent */
	int64_t replied;     /* the earliest time at which its reply can have left the server */
	int64_t noticed;     /* when the service had certainly stopped working */
};

struct gn_causes {
	size_t *all; /* indexes of faults, the likeliest first; the caller provides room for all faults */
	size_t n;
	bool direct; /* a new fault stopped a target of the requests, or blocked the path to it */
};

void gn_causes_find(const struct gn_recorded_faults *f, const struct gn_past_client *c,
		    const struct gn_symptom *s, struct gn_causes *ret);
