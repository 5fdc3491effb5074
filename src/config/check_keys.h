/* SPDX-License-Identifier: MIT */
/* An entry of `checks:`. */
#ifndef GN_CONFIG_CHECK_KEYS_H
#define GN_CONFIG_CHECK_KEYS_H

#include "config/keys.h"

struct gn_raw_check {
	struct gn_raw raw;
	struct gn_field claim[GN_CLAIMS];
	struct gn_field node, path, address, timeout, points, hint, title;
};

/* Its first keys are the claims, in their order. */
extern const struct gn_schema gn_check_schema;

#endif
