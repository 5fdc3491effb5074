/* SPDX-License-Identifier: MIT */
#include "live/checks/addresses.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <string.h>

#include "live/netlink/namespace.h"

static bool read_ip(const struct ifaddrs *a, struct gn_ip *ret)
{
	const int family = a->ifa_addr && a->ifa_netmask ? a->ifa_addr->sa_family : 0;
	const size_t at = family == AF_INET ? offsetof(struct sockaddr_in, sin_addr)
					    : offsetof(struct sockaddr_in6, sin6_addr);

	if (family != AF_INET && family != AF_INET6)
		return false;
	*ret = (struct gn_ip){ .family = (uint8_t)family };
	for (size_t i = 0; i < gn_ip_size(ret); i++) {
		ret->bytes[i] = ((const uint8_t *)a->ifa_addr)[at + i];
		ret->bits += __builtin_popcount(((const uint8_t *)a->ifa_netmask)[at + i]);
	}
	return family == AF_INET || !gn_ip_is_link_local(ret);
}

static void add_interface_addresses(const struct gn_attachment *at, const struct ifaddrs *all,
				    struct gn_held_addresses *ret)
{
	char name[IF_NAMESIZE];
	struct gn_ip ip;

	for (const struct ifaddrs *a = if_indextoname(at->index, name) ? all : NULL; a; a = a->ifa_next) {
		if (strcmp(a->ifa_name, name) || !read_ip(a, &ip))
			continue;
		*GN_APPEND(ret->all, ret->n, ret->cap) = (struct gn_held_address){ ip, *at };
	}
}

int gn_held_addresses_read(const struct gn_topology *t, const struct gn_network *net, uint32_t node,
			   struct gn_held_addresses *ret, struct gn_err *err)
{
	GN_NETNS_GUARD guard = { .fd = -1 };
	struct gn_attachment at;
	struct ifaddrs *all;
	int r = gn_netns_guard_open(&guard, err);

	if (r < 0)
		return r;
	if (setns(gn_network_netns(net, node), CLONE_NEWNET) || getifaddrs(&all))
		return gn_fail(err, -errno, "node %s: cannot read its addresses: %m", t->nodes[node].name);
	for (uint32_t k = 0; gn_attachment_of(t, node, k, &at); k++)
		add_interface_addresses(&at, all, ret);
	freeifaddrs(all);
	return 0;
}
