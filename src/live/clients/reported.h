/* SPDX-License-Identifier: MIT */
/* Stores the requests that programs report through the node API, for clients with `api: true`. */
#ifndef GN_LIVE_CLIENTS_REPORTED_H
#define GN_LIVE_CLIENTS_REPORTED_H

#include "live/collector.h"

/* Store the untrusted GN_RECORD_REQUEST @r of the program in @node, or count it as refused. */
int gn_collector_request(struct gn_collector *c, uint32_t node, const struct gn_record *r,
			 struct gn_err *err);

#endif
