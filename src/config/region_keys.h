/* SPDX-License-Identifier: MIT */
/* The decoded forms of the maps under the topology key `regions`. */
#ifndef GN_CONFIG_REGION_KEYS_H
#define GN_CONFIG_REGION_KEYS_H

#include "config/keys.h"

struct gn_raw_regions {
	struct gn_raw raw;
	struct gn_field names, matrix, within, links;
};

struct gn_raw_region {
	struct gn_raw raw;
	struct gn_field name, city, latitude, longitude;
};

extern const struct gn_schema gn_regions_schema, gn_region_schema;

#endif
