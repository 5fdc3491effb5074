/* SPDX-License-Identifier: MIT */
/* The schema and the decoded form of an entry of `clients:` in a topology file. */
#ifndef GN_CONFIG_CLIENT_KEYS_H
#define GN_CONFIG_CLIENT_KEYS_H

#include "config/exchange_keys.h"

struct gn_raw_verify {
	struct gn_raw raw;
	struct gn_raw_exchange exchange;
	struct gn_field found, timeout;
};

struct gn_raw_client {
	struct gn_raw raw;
	struct gn_field name, node, target, rate, every, timeout, start, until, stall, api, verify;
	struct gn_raw_exchange exchange;
};

extern const struct gn_schema gn_client_schema;

#endif
