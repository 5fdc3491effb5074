/* SPDX-License-Identifier: MIT */
/* The schema and the decoded form of an entry of `checks:` in a topology file. A check is an assertion
 * about the network, such as "h1 reaches h2", that is tested at the end of a run. */
#ifndef GN_CONFIG_CHECK_KEYS_H
#define GN_CONFIG_CHECK_KEYS_H

#include "config/keys.h"

struct gn_raw_check {
	struct gn_raw raw;
	struct gn_field claim[GN_CLAIMS];
	struct gn_field node, client, state, percentile, path, address, timeout, points, hint, title;
};

/* The YAML keys that an entry of `checks:` in a topology file accepts. The table begins with one key for
 * each kind of assertion (such as `reaches`), in the order of enum gn_claim. */
extern const struct gn_schema gn_check_schema;

#endif
