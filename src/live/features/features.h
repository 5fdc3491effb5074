/* SPDX-License-Identifier: MIT */
/* The table of the optional features of a live run. live/phases/feature.h describes their steps. */
#pragma once

#include "live/phases/feature.h"

/* Return the list of the features that @t uses. */
struct gn_feature *gn_features_new(const struct gn_topology *t);
void gn_features_free_p(struct gn_feature **features);
