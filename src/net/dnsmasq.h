/* SPDX-License-Identifier: MIT */
/* A node that serves DHCP or DNS: one dnsmasq does both. */
#ifndef GN_NET_DNSMASQ_H
#define GN_NET_DNSMASQ_H

#include "net/daemon.h"
#include "net/network.h"
#include "topo/services.h"

/* For gn_daemon_await(): it listens. */
#define GN_DNSMASQ_READY "dnsmasq.pid"

/* @ret: the network's. */
int gn_dnsmasq_start(struct gn_network *net, uint32_t node, struct gn_daemon **ret, struct gn_err *err);

/* Tell a name server the address that an interface of @n has by DHCP; family 0: none any more. */
int gn_dnsmasq_tell(const struct gn_daemon *d, const struct gn_node *n, const struct gn_interface *client,
		    const struct gn_ip *ip, struct gn_err *err);

#endif
