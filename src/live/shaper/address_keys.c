/* SPDX-License-Identifier: MIT */
#include "live/shaper/address_keys.h"

#include <string.h>
#include <sys/socket.h>

#include "topo/ethernet/ethernet.h"
#include "topo/routing/owners.h"

static void add(struct gn_address_keys *a, struct gn_address_key key, uint32_t node)
{
	a->keys[a->n] = key;
	a->nodes[a->n++] = node;
}

static struct gn_address_key key_of(const struct gn_ip *ip)
{
	struct gn_address_key key = { .ipv4 = 0 };

	memcpy((char *)&key + sizeof(key) - gn_ip_size(ip), ip->bytes, gn_ip_size(ip));
	return key;
}

/* Return the IPv6 link-local address derived from a MAC address: RFC 4291, appendix A. */
static struct gn_address_key link_local_of(const uint8_t mac[6])
{
	return key_of(&(struct gn_ip){
		AF_INET6,
		{ 0xfe, 0x80, [8] = mac[0] ^ 2, mac[1], mac[2], 0xff, 0xfe, mac[3], mac[4], mac[5] },
		64 });
}

int gn_address_keys_list(struct gn_address_keys *a, const struct gn_topology *t, struct gn_err *err)
{
	const struct gn_ethernet *e = t->ethernet;
	uint32_t n = 0;
	GN_CLEANUP(gn_free_p) struct gn_owner *owners = gn_owners_list(t, &n);
	const uint32_t capacity = n + 1 + 2 * (e ? e->n_interfaces : t->n_links);

	*a = (struct gn_address_keys){ .keys = calloc(capacity, sizeof(*a->keys)),
				       .nodes = calloc(capacity, sizeof(*a->nodes)) };
	if (!owners || !a->keys || !a->nodes)
		return gn_fail(err, -ENOMEM, "out of memory for the addresses of %u nodes", t->n_nodes);
	for (uint32_t k = 0; k < n; k++)
		add(a, key_of(&owners[k].ip), owners[k].node);
	for (uint32_t k = 0; e && k < e->n_interfaces; k++) {
		const struct gn_interface *i = &e->interfaces[k];

		if (gn_bridges(t->nodes[i->node].kind) || i->bridge)
			continue;
		add(a, link_local_of(i->mac), i->node);
		if (!e->setups[i->node].forwards)
			add(a, (struct gn_address_key){ .interface = i->index }, i->node);
	}
	for (uint32_t k = 0; !e && k < 2 * t->n_links; k++) {
		const uint32_t node = t->links[k / 2].node[k % 2];

		if (gn_is_end_host(t->nodes[node].kind))
			add(a, (struct gn_address_key){ .interface = gn_link_ifindex(k / 2, (int)(k % 2)) },
			    node);
	}
	return 0;
}

bool gn_has_nat(const struct gn_topology *t)
{
	for (uint32_t k = 0; t->ethernet && k < t->ethernet->n_interfaces; k++)
		if (t->ethernet->interfaces[k].masquerade || t->ethernet->interfaces[k].n_forwards)
			return true;
	return false;
}

void gn_address_keys_done(struct gn_address_keys *a)
{
	free(a->keys);
	free(a->nodes);
}
