/* SPDX-License-Identifier: MIT */
/* The DHCP and DNS server of an emulated node; one dnsmasq process provides both. */
#ifndef GN_LIVE_NET_SERVICES_DNSMASQ_H
#define GN_LIVE_NET_SERVICES_DNSMASQ_H

#include "live/net/network.h"
#include "live/net/services/daemon.h"
#include "topo/ethernet/services.h"

/* The file that appears when dnsmasq is listening; pass it to gn_daemon_await(). */
#define GN_DNSMASQ_READY "dnsmasq.pid"

/* Start dnsmasq as the DHCP and DNS server of @node. @ret receives the daemon, which @net owns. */
int gn_dnsmasq_start(struct gn_network *net, uint32_t node, struct gn_daemon **ret, struct gn_err *err);

/* Update the DNS server @d with the address that the interface @client has leased by DHCP.
 * An @ip of family 0 removes the entry. */
int gn_dnsmasq_update_host(const struct gn_daemon *d, const struct gn_topology *t,
			   const struct gn_interface *client, const struct gn_ip *ip, struct gn_err *err);

#endif
