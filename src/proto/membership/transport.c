/* SPDX-License-Identifier: MIT */
#include "proto/membership/transport.h"

#include <string.h>

#include "proto/core/format.h"
#include "proto/membership/membership.h"

extern const struct gn_protocol gn_memberlist;

/* A plugin cannot have this name. */
bool gn_uses_tcp(const struct gn_protocol *p)
{
	return !strcmp(p->name, gn_memberlist.name);
}

bool gn_is_tcp_message(const uint8_t *data, size_t size)
{
	if (size < GN_WIRE_HEADER)
		return false;
	switch (data[AT_KIND]) {
	case GN_MSG_GOSSIP:
	case GN_MEMBER_PING_REQ:
	case GN_MEMBER_NACK:
		return false;
	case GN_MEMBER_PING:
	case GN_MEMBER_ACK:
		return data[AT_NOTE] == GN_NOTE_TCP;
	default:
		return true;
	}
}

void gn_set_tcp_mode(const struct gn_cluster *c, void *shared, enum gn_tcp_mode mode)
{
	struct gn_swim_config *w = shared;

	if (gn_memberlist.membership(c))
		w->tcp_mode = mode;
}
