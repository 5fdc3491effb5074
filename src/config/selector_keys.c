/* SPDX-License-Identifier: MIT */
#include "config/selector_keys.h"

#include "config/key_support.h"
#include "util/time.h"

#define FIELD(member) .offset = offsetof(struct gn_raw_selector, member)

static const struct gn_key_support live_only = { .rejected_by = GN_BACKEND_SIM };

/* clang-format off */
static const struct gn_key selector_keys[] = {
	{ "random", "choose at random among these nodes and groups", GN_TYPE_REFERENCES, FIELD(random),
	  .synonyms = "any one group of from in" },
	{ "minority", "choose the largest minority of these nodes and groups at random", GN_TYPE_REFERENCES, FIELD(minority) },
	{ "majority", "choose the smallest majority of these nodes and groups at random", GN_TYPE_REFERENCES, FIELD(majority) },
	{ "state", "choose only nodes that are in this state at that time", GN_TYPE_STRING, FIELD(state), .max = 255,
	  .synonyms = "role", .support = &live_only },
	{ "count", "number of nodes to choose, or all for all nodes in the state", GN_TYPE_STRING, FIELD(count), .max = 20,
	  .value = "1", .synonyms = "n size" },
	{ "within", "wait up to this time for enough nodes to be in the state", GN_TYPE_DURATION, FIELD(within),
	  .min = GN_MSEC, .max = 3600 * GN_SEC, .default_note = "do not wait", .synonyms = "wait timeout", .support = &live_only },
};
/* clang-format on */

const struct gn_schema *gn_schema_selector(void)
{
	static const struct gn_schema schema =
		GN_SCHEMA("a selector", selector_keys, gn_raw_selector, "{state: leader}");

	return &schema;
}
