/* SPDX-License-Identifier: MIT */
/* Carries the fidelity measures of each machine to the coordinator, which judges the run by the worst. */
#ifndef GN_LIVE_DISTRIBUTED_MEASURES_H
#define GN_LIVE_DISTRIBUTED_MEASURES_H

#include "live/channel/pack.h"
#include "live/fidelity/verdict.h"
#include "store/store.h"
#include "util/arena.h"

/* Append the measures that are known. */
void gn_measures_pack(const struct gn_measures *measures, struct gn_pack *p);

/* Read the measures of @machine to the end of @u, and write them to the table `machine_stat`. Those that are
 * worse replace the ones in @worst, with their texts in @texts. */
int gn_measures_merge(struct gn_measures *worst, struct gn_unpack *u, const struct gn_topology *t,
		      uint32_t machine, struct gn_arena *texts, struct gn_store *store, struct gn_err *err);

#endif
