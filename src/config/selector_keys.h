/* SPDX-License-Identifier: MIT */
/* The keys of a selector: a map such as {state: leader} that stands for nodes in a schedule entry. */
#ifndef GN_CONFIG_SELECTOR_KEYS_H
#define GN_CONFIG_SELECTOR_KEYS_H

#include "config/keys.h"

struct gn_raw_selector {
	struct gn_raw raw;
	struct gn_field random, minority, majority, state, count, within;
};

/* In the decoded list of names of a schedule entry, a selector is an item whose .text is "" and whose .items
 * is a struct gn_raw_selector. */
const struct gn_schema *gn_schema_selector(void);

/* Return whether the values of a key are names of nodes, which a schedule entry may give as selectors. */
static inline bool gn_key_names_nodes(const struct gn_key *k)
{
	return k->type == GN_TYPE_REFERENCES || k->type == GN_TYPE_PAIR ||
	       k->type == GN_TYPE_PAIR_OR_NETWORK || k->type == GN_TYPE_NAME_LISTS;
}

#endif
