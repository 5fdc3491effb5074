/* SPDX-License-Identifier: MIT */
/* The variables that describe a node and its group to the programs and commands in the node. */
#pragma once

#include "topo/topology.h"
#include "util/ip.h"

/* Larger groups have no GROUP_NAMES and GROUP_IPS. Every process gets its own copy of the lists, so their
 * cost grows with the square of the group's size. */
enum { GN_GROUP_LISTED_MAX = 1000 };

/* The variables that identify a node: its name, IP address and index. They are set in the environment of
 * the node's program, and substituted in the files that the topology copies into the node. */
struct gn_node_variables {
	struct gn_named_text all[3]; /* NAME, IP and INDEX */
	char ip[GN_IP_TEXT], index[16];
};

void gn_node_variables(const struct gn_topology *t, uint32_t node, struct gn_node_variables *ret);

/* Write the @n bytes of @text to @to, with $NAME, $IP and $INDEX replaced by the values of @node. */
void gn_node_variables_expand(const struct gn_topology *t, uint32_t node, const char *text, size_t n,
			      FILE *to);

/* Call @take with each group variable of @node: GROUP_SIZE, GROUP_NAMES, GROUP_IPS, and those that
 * `environment:` defines with `each`. A variable that `environment:` defines itself is passed only once, with
 * that value. The strings are borrowed for the call. */
void gn_group_variables(const struct gn_topology *t, uint32_t node,
			void (*take)(void *context, const char *name, const char *value), void *context);
