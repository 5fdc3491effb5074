/* SPDX-License-Identifier: MIT */
/* The schemas and decoded forms of two maps in a node entry: an entry of `state:`, and a variable of
 * `environment:` whose value is built from the nodes of a group. */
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

extern const struct gn_schema gn_node_state_schema, gn_group_variable_schema;

#endif
