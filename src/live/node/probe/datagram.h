/* SPDX-License-Identifier: MIT */
/* Payload of a `gossipnet probe` datagram. It uses host byte order, because both ends are the same
 * build. */
#ifndef GN_LIVE_NODE_PROBE_DATAGRAM_H
#define GN_LIVE_NODE_PROBE_DATAGRAM_H

#include "live/node/probe/probe.h"

struct gn_probe_datagram {
	uint64_t id;
	uint64_t number;
	gn_time sent;
};

_Static_assert(sizeof(struct gn_probe_datagram) == GN_PROBE_SIZE_MIN,
	       "the smallest probe datagram holds exactly this struct");

#endif
