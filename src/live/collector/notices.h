/* SPDX-License-Identifier: MIT */
/* What the program supervisors noticed about events apart from arrivals: the tables `mention` and
 * `publication` of run.db. */
#pragma once

#include "live/node/shared.h"
#include "store/store.h"

/* Times in ns since the start of the run; INT64_MAX: never. */
struct gn_publication {
	int64_t began, exited, reported, first_arrival;
};

struct gn_notices {
	const struct gn_topology *t;
	uint32_t n_events;
	struct gn_publication *publications; /* per event; NULL unless programs spread the events */
	uint8_t *mentions;		     /* per event and member: a mask of enum gn_notice */
};

/* Make room for @n_events events. Return: 0 or -ENOMEM. */
int gn_notices_init(struct gn_notices *n, const struct gn_topology *t, uint32_t n_events);

/* Add the record @r of type GN_RECORD_NOTICE, which @member logged @t ns after the start of the run. Return:
 * false if the record is invalid. */
bool gn_notices_add(struct gn_notices *n, uint32_t member, const struct gn_record *r, int64_t t);

/* Account for the valid arrival @a at @member. */
void gn_notices_arrival(struct gn_notices *n, uint32_t member, const struct gn_arrival *a);

/* Write both tables at the end of the run. */
void gn_notices_write(const struct gn_notices *n, struct gn_store *store);
