/* SPDX-License-Identifier: MIT */
/* The schemas and decoded forms of maps in a node entry: an entry of `state:`, a variable of `environment:`
 * whose value is built from the nodes of a group, `healthcheck:`, and an entry of `depends_on:`. */
#ifndef GN_CONFIG_PROGRAM_KEYS_H
#define GN_CONFIG_PROGRAM_KEYS_H

#include "config/exchange_keys.h"

struct gn_raw_node_state {
	struct gn_raw raw;
	struct gn_raw_exchange exchange;
	struct gn_field name, output, every, timeout, match, as, otherwise, rename, leader, leaders;
};

struct gn_raw_group_variable {
	struct gn_raw raw;
	struct gn_field each, join, of;
};

struct gn_raw_healthcheck {
	struct gn_raw raw;
	struct gn_field command, interval, timeout, retries, start_period, start_interval;
};

struct gn_raw_dependency {
	struct gn_raw raw;
	struct gn_field condition, required;
};

extern const struct gn_schema gn_node_state_schema, gn_group_variable_schema, gn_healthcheck_schema,
	gn_dependency_schema;

#endif
