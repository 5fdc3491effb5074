/* SPDX-License-Identifier: MIT */
/* Which hosts and routers are together below IP, on either kind of LAN. Interfaces are counted within their
 * node, its ports first. */
#ifndef GN_TOPO_ATTACHMENT_H
#define GN_TOPO_ATTACHMENT_H

#include "topo/ethernet.h"

/* What an interface is plugged into. */
struct gn_attachment {
	uint32_t index;	  /* the kernel's number for the interface */
	uint32_t segment; /* who has the same hears its broadcasts */
	uint32_t lan;	  /* of its switch, whatever the VLAN; GN_NONE: it is at none */
	uint16_t vlan;	  /* 0: the switch drops its frames */
};

/* Return: false behind the node's last interface. */
bool gn_attachment_of(const struct gn_topology *t, uint32_t node, uint32_t k, struct gn_attachment *ret);

#endif
