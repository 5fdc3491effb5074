/* SPDX-License-Identifier: MIT */
/* Records the images and the command lines of a run's containers in run.db. */
#ifndef GN_LIVE_CONTAINERS_H
#define GN_LIVE_CONTAINERS_H

#include "store/store.h"

/* Fill the tables `container` and `layer`. The images of @t must be loaded. */
int gn_containers_record(const struct gn_topology *t, struct gn_store *store, struct gn_err *err);

#endif
