/* SPDX-License-Identifier: MIT */
#include "live/shaper/address_keys.h"

#include <string.h>
#include <sys/socket.h>

#include "topo/addresses.h"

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

void gn_address_keys_list(struct gn_address_keys *a, const struct gn_topology *t)
{
	const struct gn_ethernet *e = t->ethernet;
	uint32_t n = 0;
	GN_CLEANUP(gn_free_p) struct gn_owner *owners = gn_owners_list(t, &n);
	const uint32_t capacity = n + 1 + 2 * (e ? e->n_interfaces : t->n_links);

	*a = (struct gn_address_keys){ .keys = gn_alloc(capacity, sizeof(*a->keys)),
				       .nodes = gn_alloc(capacity, sizeof(*a->nodes)) };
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
}

void gn_address_keys_done(struct gn_address_keys *a)
{
	free(a->keys);
	free(a->nodes);
}

/* ---- the hash table ---- */

struct gn_address_entry {
	struct gn_address_key key;
	uint32_t value; /* GN_NONE: the entry is free */
};

void gn_address_map_init(struct gn_address_map *m, uint32_t n)
{
	size_t size = 2;

	while (size < 2 * (size_t)n)
		size *= 2;
	*m = (struct gn_address_map){ .entries = gn_alloc(size, sizeof(*m->entries)),
				      .mask = (uint32_t)(size - 1) };
	memset(m->entries, 0xff, size * sizeof(*m->entries));
}

void gn_address_map_done(struct gn_address_map *m)
{
	free(gn_steal_ptr(&m->entries));
}

/* Return the entry of @key, or the free entry where it belongs. */
static struct gn_address_entry *find(const struct gn_address_map *m, const struct gn_address_key *key)
{
	const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15); /* Fibonacci hashing */
	uint64_t words[2];

	memcpy(words, key, sizeof(words));
	const uint64_t mixed = (words[0] * odd ^ words[1]) * odd;

	for (uint32_t i = (uint32_t)((mixed ^ mixed >> 32) * odd >> 32);; i++) {
		struct gn_address_entry *e = &m->entries[i & m->mask];

		if (e->value == GN_NONE || !memcmp(&e->key, key, sizeof(*key)))
			return e;
	}
}

void gn_address_map_put(struct gn_address_map *m, struct gn_address_key key, uint32_t value)
{
	*find(m, &key) = (struct gn_address_entry){ key, value };
}

uint32_t gn_address_map_get(const struct gn_address_map *m, struct gn_address_key key)
{
	return find(m, &key)->value;
}

void gn_address_map_of_nodes(struct gn_address_map *m, const struct gn_topology *t)
{
	GN_CLEANUP(gn_address_keys_done) struct gn_address_keys all;

	gn_address_keys_list(&all, t);
	gn_address_map_init(m, all.n);
	for (uint32_t i = 0; i < all.n; i++)
		gn_address_map_put(m, all.keys[i], all.nodes[i]);
}
