/* SPDX-License-Identifier: MIT */
/* The built-in protocols. */
#ifndef GN_PROTO_H
#define GN_PROTO_H

#include "gossipnet/protocol.h"

/* The protocol of that name, or NULL. */
const struct gn_protocol *gn_protocol_find(const char *name);

/* The i-th built-in protocol, or NULL past the last: for messages and the schema. */
const struct gn_protocol *gn_protocol_at(size_t i);

/* Bytes of the datagrams that spread one event; 0: there is no such datagram. */
struct gn_plain_calls {
	size_t call[2]; /* by whether the caller knew the event before the round */
	size_t reply;	/* of a partner that did to a caller that did not */
	bool pushes;	/* a call carries it */
};

/* Is a member of this cluster nothing but whether it knows the one event, of @payload bytes? Then in each
 * round it draws `fanout` partners by gn_draw_partner() and calls them, as @ret says. */
bool gn_calls_are_plain(const struct gn_protocol *p, const struct gn_cluster *c, size_t payload,
			struct gn_plain_calls *ret);

#endif
