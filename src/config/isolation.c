/* SPDX-License-Identifier: MIT */
#include "config/isolation.h"

#include <string.h>

#define LEVEL(x, id, name, key, strength, order) { name, { strength, order } },
const struct gn_level_info gn_levels[] = { GN_LEVELS(LEVEL, ) };

enum gn_level gn_level_named(const char *name)
{
	enum gn_level level = 0;

	while (level < GN_N_LEVELS && strcmp(gn_levels[level].name, name))
		level++;
	return level;
}

const struct gn_txn_anomaly_info gn_txn_anomalies[] = {
	[GN_TXN_INVENTED] = { "invented", "invented value", "invented values", GN_READ_COMMITTED },
	[GN_TXN_DUPLICATED] = { "duplicated", "duplicated value", "duplicated values", GN_READ_COMMITTED },
	[GN_TXN_ABORTED_READ] = { "G1a", "aborted read", "aborted reads", GN_READ_COMMITTED },
	[GN_TXN_INTERMEDIATE_READ] = { "G1b", "intermediate read", "intermediate reads", GN_READ_COMMITTED },
	[GN_TXN_INTERNAL] = { "internal", "internal inconsistency", "internal inconsistencies",
			      GN_READ_COMMITTED },
	[GN_TXN_INCOMPATIBLE_ORDER] = { "incompatible_order", "incompatible order", "incompatible orders",
					GN_READ_COMMITTED },
	[GN_TXN_NONREPEATABLE_READ] = { "nonrepeatable_read", "non-repeatable read", "non-repeatable reads",
					GN_SNAPSHOT },
	[GN_TXN_LOST_UPDATE] = { "lost_update", "lost update", "lost updates", GN_SNAPSHOT },
	[GN_TXN_G0] = { "G0", "write cycle", "write cycles", GN_READ_COMMITTED },
	[GN_TXN_G1C] = { "G1c", "circular information flow", "circular information flows",
			 GN_READ_COMMITTED },
	[GN_TXN_G_SINGLE] = { "G-single", "read skew", "read skews", GN_SNAPSHOT },
	[GN_TXN_G_NONADJACENT] = { "G-nonadjacent", "long fork", "long forks", GN_SNAPSHOT },
	[GN_TXN_G2_ITEM] = { "G2-item", "write skew", "write skews", GN_SERIALIZABLE },
};

const struct gn_txn_order_info gn_txn_orders[] = {
	{ "", "" },
	{ "-process", " in session order" },
	{ "-realtime", " in real-time order" },
};
