/* SPDX-License-Identifier: MIT */
#include "live/shaper/user/switches.h"

#include <linux/if_ether.h>
#include <string.h>

#include "topo/ethernet.h"

struct gn_switch_port {
	uint32_t max_frame;  /* 0: the fast path does not use the link */
	atomic_bool learned; /* the bridge has last seen the node's MAC address at this port */
};

static struct gn_address_key key_of(uint32_t node, const uint8_t mac[ETH_ALEN])
{
	struct gn_address_key key = { .ipv4 = node };

	memcpy(&key, mac, ETH_ALEN);
	return key;
}

/* Return whether the bridge has nothing to learn from a frame. ARP and other protocols always go to the
 * bridge, and keep its entries fresh. */
static bool has_known_source(struct gn_user_switches *s, uint32_t node, const struct gn_frame *f,
			     uint32_t *ret_changed)
{
	if (!s->t->ethernet)
		return true;
	const uint32_t owner = gn_address_map_get(&s->directions, key_of(node, f->data + ETH_ALEN));
	const bool from_owner = owner == (f->direction ^ 1);

	if (owner == GN_NONE)
		return false;
	/* If another port uses the address, the bridge sends there until it hears from the owner again. */
	if (atomic_exchange(&s->ports[owner / 2].learned, from_owner) == from_owner)
		return from_owner;
	*ret_changed = owner / 2;
	return false;
}

/* Return the switch that a frame is about to reach, after addressing the frame for it; or GN_NONE. */
static uint32_t address_for_switch(const struct gn_topology *t, struct gn_frame *f)
{
	const uint32_t node = gn_sender_of(t, f->direction ^ 1);

	if (!gn_bridges(t->nodes[node].kind) || f->size < ETH_HLEN)
		return GN_NONE;
	if (!t->ethernet)
		gn_frame_address_on_lan(f);
	return node;
}

/* Return the link direction in which the switch @node would send a frame from a known source, or GN_NONE. */
static uint32_t next_direction(const struct gn_user_switches *s, uint32_t node, const struct gn_frame *f,
			       gn_time t)
{
	if (s->diversions->exposes_switches || !gn_frame_is_plain_ip(f))
		return GN_NONE;
	const uint32_t next = gn_address_map_get(&s->directions, key_of(node, f->data));

	if (next == GN_NONE || next / 2 == f->direction / 2 || s->diversions->since[next] > t)
		return GN_NONE;
	const struct gn_switch_port *in = &s->ports[f->direction / 2], *out = &s->ports[next / 2];

	return out->learned && f->size <= GN_MIN(in->max_frame, out->max_frame) ? next : GN_NONE;
}

uint32_t gn_user_switches_forward(struct gn_user_switches *s, struct gn_frame *f, gn_time t,
				  uint32_t *ret_changed)
{
	const uint32_t node = address_for_switch(s->t, f);

	*ret_changed = GN_NONE;
	if (node == GN_NONE)
		return GN_NONE;
	if (!gn_is_local(s->t, node))
		return gn_user_switches_predict(s, f, t);
	return has_known_source(s, node, f, ret_changed) ? next_direction(s, node, f, t) : GN_NONE;
}

uint32_t gn_user_switches_predict(const struct gn_user_switches *s, struct gn_frame *f, gn_time t)
{
	const uint32_t node = address_for_switch(s->t, f);
	const uint32_t next = node == GN_NONE ? GN_NONE : next_direction(s, node, f, t);

	if (next == GN_NONE || !s->t->ethernet)
		return next;
	const uint32_t owner = gn_address_map_get(&s->directions, key_of(node, f->data + ETH_ALEN));

	return s->ports[f->direction / 2].learned && owner == (f->direction ^ 1) ? next : GN_NONE;
}

bool gn_user_switches_has_learned(const struct gn_user_switches *s, uint32_t link)
{
	return s->ports[link].learned;
}

void gn_user_switches_set_learned(struct gn_user_switches *s, uint32_t link, bool learned)
{
	s->ports[link].learned = learned;
}

static uint32_t mtu_at(const struct gn_topology *t, uint32_t link, int end)
{
	const uint32_t mtu = t->ethernet ? gn_interface_at(t, link, end)->mtu : t->links[link].mtu;

	return mtu ? mtu : ETH_DATA_LEN;
}

/* Return the link direction through which a LAN of `lan: direct` delivers to @node: that of the node's first
 * port there. */
static uint32_t first_on_lan(const struct gn_topology *t, const struct gn_node *node, uint32_t lan)
{
	for (const struct gn_port *port = &t->ports[node->first_port];; port++) {
		const uint32_t direction = 2 * port->link + !port->end;

		if (t->nodes[gn_sender_of(t, direction)].lan == lan)
			return direction;
	}
}

/* Add the link direction @d, which leads from a switch to a host or router. */
static void add_port(struct gn_user_switches *s, uint32_t d)
{
	const struct gn_topology *t = s->t;
	const uint32_t node = gn_sender_of(t, d);
	const struct gn_node *to = &t->nodes[gn_sender_of(t, d ^ 1)];
	const struct gn_setup *setup = t->ethernet ? &t->ethernet->setups[node] : NULL;
	uint8_t mac[ETH_ALEN];

	if (setup ? t->nodes[node].kind != GN_SWITCH || setup->stp || setup->vlans
		  : first_on_lan(t, to, t->nodes[node].lan) != d)
		return;
	if (setup)
		memcpy(mac, gn_interface_at(t, d / 2, !(d % 2))->mac, sizeof(mac));
	else
		gn_mac_of(to->ip, mac);
	const uint32_t other = gn_address_map_get(&s->directions, key_of(node, mac));

	if (other == GN_NONE)
		gn_address_map_put(&s->directions, key_of(node, mac), d);
	else /* only the bridge knows at which port the address was last seen */
		s->ports[other / 2].max_frame = 0;
}

void gn_user_switches_init(struct gn_user_switches *s, const struct gn_topology *t,
			   const struct gn_diversions *diversions)
{
	*s = (struct gn_user_switches){ .t = t,
					.diversions = diversions,
					.ports = gn_alloc(t->n_links, sizeof(*s->ports)) };
	gn_address_map_init(&s->directions, t->n_links);
	for (uint32_t link = 0; link < t->n_links; link++) {
		s->ports[link].max_frame = ETH_HLEN + GN_MIN(mtu_at(t, link, 0), mtu_at(t, link, 1));
		s->ports[link].learned = !t->ethernet;
	}
	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		if (gn_bridges(t->nodes[gn_sender_of(t, d)].kind) &&
		    !gn_bridges(t->nodes[gn_sender_of(t, d ^ 1)].kind))
			add_port(s, d);
}

void gn_user_switches_done(struct gn_user_switches *s)
{
	free(gn_steal_ptr(&s->ports));
	gn_address_map_done(&s->directions);
}
