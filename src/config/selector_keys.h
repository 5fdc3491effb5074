/* SPDX-License-Identifier: MIT */
/* The schemas of the maps that a schedule entry resolves during the run: a selector such as {state: leader},
 * which stands for nodes, and the trigger in the key `when`, which stands for a time. */
#pragma once

#include "config/keys.h"

struct gn_raw_selector {
	struct gn_raw raw;
	struct gn_field random, minority, majority, state, count, within, triggered, scope;
};

/* In the order of the keywords of `hunt.triggers`. */
enum gn_trigger_kind {
	GN_ON_WRITE,
	GN_ON_SYNC,
	GN_ON_STATE,
	GN_ON_ACKNOWLEDGED,
	GN_ON_OUTPUT,
	GN_TRIGGER_KINDS
};

struct gn_raw_trigger {
	struct gn_raw raw;
	struct gn_field event[GN_TRIGGER_KINDS], node, count, within;
};

extern const struct gn_schema gn_trigger_schema;

/* In the decoded list of names of a schedule entry, a selector is an item whose .text is "" and whose .items
 * is a struct gn_raw_selector. */
extern const struct gn_schema gn_selector_schema;

/* Return whether the values of a key are names of nodes, which a schedule entry may give as selectors. */
static inline bool gn_key_names_nodes(const struct gn_key *k)
{
	return k->type == GN_TYPE_REFERENCES || k->type == GN_TYPE_PAIR ||
	       k->type == GN_TYPE_PAIR_OR_NETWORK || k->type == GN_TYPE_NAME_LISTS;
}
