/* SPDX-License-Identifier: MIT */
/* Examines the checks of addresses, subnets and VLANs. */
#include <sys/socket.h>

#include "judge/network.h"

static const char *list_addresses(const struct gn_held_addresses *h, struct gn_word_list *list)
{
	char text[GN_IP_TEXT];

	for (size_t i = 0; i < h->n; i++)
		gn_word_list_add(list, gn_ip_prefix_text(&h->all[i].ip, text));
	return h->n ? list->text : "no address";
}

#define ADDRESSES(h) list_addresses(h, &(struct gn_word_list){ .n = 0 })

/* RFC 1918, 3; RFC 4193, 3.1. */
static bool is_private(const struct gn_ip *ip)
{
	static const struct gn_ip networks[] = {
		{ AF_INET, { 10 }, 8 },
		{ AF_INET, { 172, 16 }, 12 },
		{ AF_INET, { 192, 168 }, 16 },
		{ AF_INET6, { 0xfc }, 7 },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(networks); i++)
		if (gn_ip_within(ip, &networks[i]))
			return true;
	return false;
}

/* A check without a prefix asks for a private address. */
static bool check_address(const struct gn_topology *t, const struct gn_check *c,
			  const struct gn_held_addresses *held, struct gn_err *why)
{
	const struct gn_held_addresses *h = &held[c->node];

	for (size_t i = 0; i < h->n; i++)
		if (c->network.family ? gn_ip_within(&h->all[i].ip, &c->network) : is_private(&h->all[i].ip))
			return true;
	gn_fail(why, 0, "%s has %s", t->nodes[c->node].name, ADDRESSES(h));
	return false;
}

/* If a node has one address for all its ports, routes replace the comparison of prefixes. */
static bool in_same_network(const struct gn_topology *t, const struct gn_ip *a, const struct gn_ip *b)
{
	return !t->ethernet || !t->ethernet->own_addresses ||
	       (gn_ip_compare(a, b) && gn_ip_same_network(a, b));
}

static bool are_joined(const struct gn_attachment *a, const struct gn_attachment *b)
{
	return a->segment == b->segment || (a->lan != GN_NONE && a->lan == b->lan);
}

/* The two nodes must have addresses in the same subnet, and be on the same LAN. */
static bool check_network(const struct gn_topology *t, const struct gn_check *c,
			  const struct gn_held_addresses *held, struct gn_err *why)
{
	const struct gn_held_addresses *a = &held[c->node], *b = &held[c->other];

	gn_fail(why, 0, "%s has %s; %s has %s", t->nodes[c->node].name, ADDRESSES(a), t->nodes[c->other].name,
		ADDRESSES(b));
	for (size_t i = 0; i < a->n; i++) {
		for (size_t k = 0; k < b->n; k++) {
			if (!in_same_network(t, &a->all[i].ip, &b->all[k].ip))
				continue;
			if (are_joined(&a->all[i].at, &b->all[k].at))
				return true;
			gn_fail(why, 0, "the two nodes are not on the same LAN");
		}
	}
	return false;
}

/* The VLAN relation of two interfaces. The closest pair of interfaces decides a check. */
enum closeness { NO_VLAN, APART, BRIDGED, CUT, TOGETHER };

static enum closeness closeness(const struct gn_attachment *a, const struct gn_attachment *b)
{
	if (!a->vlan || !b->vlan)
		return NO_VLAN;
	if (a->vlan == b->vlan)
		return a->segment == b->segment ? TOGETHER : CUT;
	return a->segment == b->segment ? BRIDGED : APART;
}

static bool check_vlan(const struct gn_topology *t, const struct gn_check *c, struct gn_err *why)
{
	static const char *const but[TOGETHER + 1] = {
		[BRIDGED] = ", but the two VLANs are bridged",
		[CUT] = ", but no link carries this VLAN between them"
	};
	enum closeness closest = NO_VLAN;
	struct gn_attachment a, b;

	gn_fail(why, 0, "one of the two nodes is in no VLAN: it sends untagged frames to a trunk port");
	for (uint32_t i = 0; gn_attachment_of(t, c->node, i, &a); i++) {
		for (uint32_t k = 0; gn_attachment_of(t, c->other, k, &b); k++) {
			if (closeness(&a, &b) <= closest)
				continue;
			closest = closeness(&a, &b);
			gn_fail(why, 0, "%s is in VLAN %u and %s is in VLAN %u%s", t->nodes[c->node].name,
				a.vlan, t->nodes[c->other].name, b.vlan, but[closest] ? but[closest] : "");
		}
	}
	return closest == (c->kind->claim == GN_CLAIM_SAME_VLAN ? TOGETHER : APART);
}

void gn_examine_addresses(const struct gn_probed_network *net, const struct gn_check *c,
			  struct gn_evidence *e)
{
	struct gn_err why = { "" };
	const bool holds = c->kind->claim == GN_CLAIM_HAS_ADDRESS ? check_address(net->t, c, net->held, &why)
			   : c->kind->claim == GN_CLAIM_SAME_NETWORK
				   ? check_network(net->t, c, net->held, &why)
				   : check_vlan(net->t, c, &why);

	if (!holds)
		gn_note(&e->violation, "%s", why.text);
}
