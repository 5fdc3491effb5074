/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/paths.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <stdatomic.h>
#include <string.h>

static void find_min_delay(struct gn_user_paths *p)
{
	p->min_delay = GN_NEVER;
	for (uint32_t i = 0; i < gn_pair_count(p->t); i++) {
		const struct gn_pair_shape *s = &p->shapes[i];

		if (gn_pair_is_used(p->t->matrix, i))
			p->min_delay = GN_MIN(p->min_delay, s->distribution ? 0 : s->delay - s->jitter);
	}
}

int gn_user_paths_init(struct gn_user_paths *p, const struct gn_topology *t,
		       struct gn_path_counters *counters)
{
	const size_t size = gn_pair_count(t) * sizeof(*p->shapes);

	*p = (struct gn_user_paths){ .t = t, .counters = counters, .shapes = malloc(size) };
	if (!p->shapes)
		return -ENOMEM;
	gn_address_map_init(&p->hosts, t->n_links);
	memcpy(p->shapes, t->matrix->pairs, size);
	for (uint32_t host = 0; host < t->n_links; host++)
		gn_address_map_put(&p->hosts, (struct gn_address_key){ .ipv4 = htonl(t->nodes[host].ip) },
				   host);
	find_min_delay(p);
	return 0;
}

void gn_user_paths_done(struct gn_user_paths *p)
{
	free(gn_steal_ptr(&p->shapes));
	gn_address_map_done(&p->hosts);
}

void gn_user_paths_change(struct gn_user_paths *p, const struct gn_path_change *changes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		p->shapes[changes[i].pair] = changes[i].shape;
	find_min_delay(p);
}

/* A host's MAC address ends with its IPv4 address (gn_mac_of()), which identifies the sender of any protocol.
 * A frame from an unknown address takes the path from the receiver's class to itself. */
static uint32_t path_of(const struct gn_user_paths *p, const struct gn_frame *f)
{
	struct gn_address_key source = { .ipv4 = 0 };
	const uint32_t to = f->direction / 2;

	if (f->size >= ETH_HLEN)
		memcpy(&source.ipv4, f->data + 2 * ETH_ALEN - sizeof(source.ipv4), sizeof(source.ipv4));
	const uint32_t from = gn_address_map_get(&p->hosts, source);

	return gn_pair_index(p->t, from == GN_NONE ? to : from, to);
}

unsigned gn_user_paths_draw(const struct gn_user_paths *p, const struct gn_frame *f, struct gn_rand *random,
			    gn_dur ret[2])
{
	const uint32_t path = path_of(p, f);
	const unsigned copies = gn_pair_copies(&p->shapes[path], random);

	atomic_fetch_add_explicit(copies ? &p->counters[path].passed : &p->counters[path].lost, 1,
				  memory_order_relaxed);
	for (unsigned i = 0; i < copies; i++)
		ret[i] = gn_pair_delay(&p->shapes[path], random);
	return copies;
}
