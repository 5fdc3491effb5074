/* SPDX-License-Identifier: MIT */
#include "live/features/usage/flows.h"

#include <linux/if_ether.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

#include "live/shaper/address_keys.h"
#include "topo/ethernet.h"
#include "topo/usage.h"

enum { EPHEMERAL_FIRST = 32768, EPHEMERAL_LAST = 60999 }; /* the default of net.ipv4.ip_local_port_range */
enum { IPPROTO_OSPF = 89, IPPROTO_VRRP = 112 };

/* A set of TCP and UDP ports. */
struct ports {
	uint64_t bits[2][(UINT16_MAX + 1) / 64];
};

struct sender {
	bool forwards;
	/* Only the first fragment of a datagram has ports, and the others follow it directly. */
	uint32_t fragment_id;
	uint16_t fragment_port;
	struct ports *serves; /* NULL until the node is known to serve an unnamed port */
};

struct gn_flows {
	const struct gn_topology *t;
	struct gn_address_map nodes;
	struct sender *senders; /* by node */
	struct ports named;
	struct gn_flow *flows;
	uint32_t n, n_used; /* entries of @flows, and those of them that have packets */
	uint32_t *slots;    /* hash table: 1 + an index in @flows, or 0 */
	uint32_t mask;
	uint64_t merged;
};

/* What the headers of a packet say. */
struct headers {
	uint32_t src, dst; /* the owners of the addresses, or GN_NONE */
	uint16_t protocol;
	bool is_fragment, is_continuation;
	uint32_t fragment_id;
	uint32_t transport; /* offset of the transport header */
};

/* ---- headers ---- */

static uint16_t be16(const uint8_t *at)
{
	return (uint16_t)(at[0] << 8 | at[1]);
}

static uint32_t owner(const struct gn_flows *f, const uint8_t *address, size_t size)
{
	struct gn_address_key key = { .ipv4 = 0 };

	memcpy((char *)&key + sizeof(key) - size, address, size);
	return gn_address_map_get(&f->nodes, key);
}

/* RFC 791, section 3.1. */
static struct headers read_ipv4(const struct gn_flows *f, const uint8_t *ip)
{
	return (struct headers){ .src = owner(f, ip + 12, 4),
				 .dst = owner(f, ip + 16, 4),
				 .protocol = ip[9],
				 .is_fragment = be16(ip + 6) & 0x3fff,
				 .is_continuation = be16(ip + 6) & 0x1fff,
				 .fragment_id = be16(ip + 4),
				 .transport = 4 * (ip[0] & 15u) };
}

/* RFC 8200, sections 3 and 4. */
static struct headers read_ipv6(const struct gn_flows *f, const uint8_t *ip, uint32_t size)
{
	struct headers h = {
		.src = owner(f, ip + 8, 16), .dst = owner(f, ip + 24, 16), .protocol = ip[6], .transport = 40
	};

	while (h.transport + 8 <= size && !h.is_continuation) {
		const uint8_t *extension = ip + h.transport;

		if (h.protocol == IPPROTO_FRAGMENT) {
			h.is_fragment = true;
			h.is_continuation = be16(extension + 2) & 0xfff8;
			memcpy(&h.fragment_id, extension + 4, sizeof(h.fragment_id));
			h.transport += 8;
		} else if (h.protocol == IPPROTO_HOPOPTS || h.protocol == IPPROTO_ROUTING ||
			   h.protocol == IPPROTO_DSTOPTS) {
			h.transport += 8 * (extension[1] + 1u);
		} else {
			break;
		}
		h.protocol = extension[0];
	}
	return h;
}

static struct headers read_headers(const struct gn_flows *f, const struct gn_sent_packet *p)
{
	if (p->ethertype == ETH_P_IP && p->header_size >= 20)
		return read_ipv4(f, p->header);
	if (p->ethertype == ETH_P_IPV6 && p->header_size >= 40)
		return read_ipv6(f, p->header, p->header_size);
	if (p->ethertype == ETH_P_ARP && p->header_size >= 28) /* RFC 826; the operation 2 is a reply */
		return (struct headers){ .src = owner(f, p->header + 14, 4),
					 .dst = p->header[7] == 2 ? owner(f, p->header + 24, 4) : GN_NONE,
					 .protocol = GN_FLOW_ARP };
	return (struct headers){ .src = p->node, .dst = GN_NONE, .protocol = GN_FLOW_OTHER };
}

/* ---- the server's port ---- */

static bool has_port(const struct ports *set, uint16_t protocol, uint16_t port)
{
	return set && set->bits[protocol == IPPROTO_UDP][port / 64] >> port % 64 & 1;
}

static void add_port(struct ports *set, uint16_t protocol, uint16_t port)
{
	set->bits[protocol == IPPROTO_UDP][port / 64] |= UINT64_C(1) << port % 64;
}

static bool is_ephemeral(uint16_t port)
{
	return port >= EPHEMERAL_FIRST && port <= EPHEMERAL_LAST;
}

/* The kinds of evidence for a server's port, from the weakest to the strongest. */
enum { FIXED = 1, NAMED = 2, SERVES = 4 };

/* Return how strongly the evidence says that a port of @node is a server's; 0 if nothing does. */
static int evidence(const struct gn_flows *f, uint32_t node, uint16_t protocol, uint16_t port)
{
	int score = (has_port(&f->named, protocol, port) ? NAMED : 0) | (is_ephemeral(port) ? 0 : FIXED);

	if (score == (NAMED | FIXED) ||
	    (node != GN_NONE && has_port(f->senders[node].serves, protocol, port)))
		score |= SERVES;
	return score;
}

/* Remember that @node serves @port. */
static uint16_t learn(struct gn_flows *f, uint32_t node, uint16_t protocol, uint16_t port)
{
	if (node == GN_NONE || evidence(f, node, protocol, port) >= SERVES)
		return port;
	struct sender *s = &f->senders[node];

	if (!s->serves)
		s->serves = gn_alloc(1, sizeof(*s->serves));
	add_port(s->serves, protocol, port);
	return port;
}

/* A TCP handshake shows which side listens. For UDP, it is the side that receives the first datagram. */
static uint16_t server_port(struct gn_flows *f, const struct headers *h, const uint8_t *transport)
{
	const uint16_t from = be16(transport), to = be16(transport + 2);
	const bool is_tcp = h->protocol == IPPROTO_TCP;

	if (is_tcp && transport[13] & TH_SYN)
		return transport[13] & TH_ACK ? learn(f, h->src, h->protocol, from) : to;
	const int of_source = evidence(f, h->src, h->protocol, from);
	const int of_destination = evidence(f, h->dst, h->protocol, to);

	if (of_source == of_destination && of_source >= SERVES)
		return GN_MIN(from, to);
	if (!is_tcp)
		return of_source > of_destination ? learn(f, h->src, h->protocol, from)
						  : learn(f, h->dst, h->protocol, to);
	if (transport[13] & TH_RST && GN_MAX(of_source, of_destination) < SERVES) /* a refused connection */
		return from;
	return of_source > of_destination ? from : of_source < of_destination ? to : GN_MIN(from, to);
}

static uint16_t port_of(struct gn_flows *f, const struct gn_sent_packet *p, const struct headers *h)
{
	struct sender *s = &f->senders[p->node];

	if (h->protocol != IPPROTO_TCP && h->protocol != IPPROTO_UDP)
		return 0;
	if (h->is_continuation)
		return h->fragment_id == s->fragment_id ? s->fragment_port : 0;
	if (h->transport + (h->protocol == IPPROTO_TCP ? 14 : 4) > p->header_size)
		return 0;
	const uint16_t port = server_port(f, h, p->header + h->transport);

	if (h->is_fragment) {
		s->fragment_id = h->fragment_id;
		s->fragment_port = port;
	}
	return port;
}

/* ---- the table ---- */

/* Flows without a destination may exceed GN_FLOWS_DETAILED by this much. */
static uint32_t coarse_max(const struct gn_topology *t)
{
	return 1024 + 2 * t->n_nodes;
}

/* The last resort is one flow for each node. */
uint32_t gn_flows_max(const struct gn_topology *t)
{
	return GN_FLOWS_DETAILED + coarse_max(t) + t->n_nodes;
}

/* Return the slot of a flow, or the free slot where it belongs. */
static uint32_t *slot_of(const struct gn_flows *f, const struct gn_flow *key)
{
	const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15); /* Fibonacci hashing */
	const uint64_t mixed =
		(((uint64_t)key->src << 32 | key->dst) * odd ^ ((uint32_t)key->protocol << 16 | key->port)) *
		odd;

	for (uint32_t i = (uint32_t)((mixed ^ mixed >> 32) * odd >> 32);; i++) {
		uint32_t *slot = &f->slots[i & f->mask];
		const struct gn_flow *flow = *slot ? &f->flows[*slot - 1] : NULL;

		if (!flow || (flow->src == key->src && flow->dst == key->dst &&
			      flow->protocol == key->protocol && flow->port == key->port))
			return slot;
	}
}

/* Return a flow, which is added if fewer than @limit flows have packets; or NULL. */
static struct gn_flow *find(struct gn_flows *f, struct gn_flow key, uint32_t limit)
{
	uint32_t *slot = slot_of(f, &key);

	if (*slot && f->flows[*slot - 1].packets)
		return &f->flows[*slot - 1];
	if (f->n_used >= limit)
		return NULL;
	if (!*slot) {
		f->flows[f->n] = key;
		*slot = ++f->n;
	}
	return &f->flows[*slot - 1];
}

/* Return the most detailed flow for @key that the limits allow. */
static struct gn_flow *admit(struct gn_flows *f, struct gn_flow key)
{
	struct gn_flow *flow = find(f, key, 0);

	if (flow)
		return flow;
	if (key.port && !has_port(&f->named, key.protocol, key.port)) {
		const struct gn_flow portless = { .src = key.src, .dst = key.dst, .protocol = key.protocol };
		struct gn_flow *pair = find(f, portless, GN_FLOWS_DETAILED);

		if (pair && pair->ports == GN_FLOWS_PAIR_PORTS)
			return pair;
		if (pair)
			pair->ports++;
	}
	flow = find(f, key, GN_FLOWS_DETAILED);
	key.dst = GN_NONE;
	if (!flow)
		flow = find(f, key, GN_FLOWS_DETAILED + coarse_max(f->t));
	key.protocol = GN_FLOW_OTHER;
	key.port = 0;
	return flow ? flow : find(f, key, UINT32_MAX);
}

struct gn_tcp_segment gn_flows_add(struct gn_flows *f, const struct gn_sent_packet *p)
{
	struct headers h = read_headers(f, p);

	if (f->senders[p->node].forwards && h.src != p->node)
		return (struct gn_tcp_segment){ 0 };
	h.src = p->node;
	const struct gn_flow key = {
		.src = h.src, .dst = h.dst, .protocol = h.protocol, .port = port_of(f, p, &h)
	};
	struct gn_flow *flow = admit(f, key);

	if (flow->dst != key.dst || flow->port != key.port || flow->protocol != key.protocol)
		f->merged += p->count;
	f->n_used += !flow->packets;
	flow->packets += p->count;
	flow->bytes += (uint64_t)p->count * p->size;
	if (h.protocol != IPPROTO_TCP || h.is_fragment || h.dst == GN_NONE ||
	    h.transport + sizeof(struct tcphdr) > p->header_size)
		return (struct gn_tcp_segment){ 0 };
	return (struct gn_tcp_segment){ p->header + h.transport, p->size - ETH_HLEN - h.transport, h.src,
					h.dst, key.port };
}

uint32_t gn_flows_count(const struct gn_flows *f)
{
	return f->n_used;
}

uint64_t gn_flows_flush(struct gn_flows *f, void (*take)(void *context, const struct gn_flow *flow),
			void *context)
{
	const uint64_t merged = f->merged;

	for (uint32_t i = 0; take && i < f->n; i++)
		if (f->flows[i].packets)
			take(context, &f->flows[i]);
	while (f->n) /* in reverse order, which leaves the probe sequences of the others intact */
		*slot_of(f, &f->flows[--f->n]) = 0;
	f->merged = f->n_used = 0;
	return merged;
}

/* ---- setup ---- */

static bool forwards(const struct gn_topology *t, uint32_t node)
{
	const struct gn_setup *s = t->ethernet ? &t->ethernet->setups[node] : NULL;

	for (uint32_t i = 0; s && i < s->n_interfaces; i++)
		if (s->interfaces[i].bridge)
			return true;
	return s ? s->forwards : gn_forwards(t->nodes[node].kind);
}

static void index_topology(struct gn_flows *f)
{
	const struct gn_port_name *n;
	struct gn_port_name buf;

	gn_address_map_of_nodes(&f->nodes, f->t);
	for (uint32_t node = 0; node < f->t->n_nodes; node++)
		f->senders[node].forwards = forwards(f->t, node);
	for (size_t i = 0; (n = gn_port_name_at(f->t, i, &buf)); i++) {
		if (n->protocol != IPPROTO_UDP)
			add_port(&f->named, IPPROTO_TCP, n->port);
		if (n->protocol != IPPROTO_TCP)
			add_port(&f->named, IPPROTO_UDP, n->port);
	}
}

struct gn_flows *gn_flows_new(const struct gn_topology *t)
{
	/* A detailed flow may come with an empty one that counts the ports of its pair. */
	const uint32_t entries = gn_flows_max(t) + GN_FLOWS_DETAILED;
	struct gn_flows *f = gn_alloc(1, sizeof(*f));

	f->t = t;
	while (f->mask < entries + entries / 2)
		f->mask = 2 * f->mask + 1;
	f->senders = gn_alloc(t->n_nodes, sizeof(*f->senders));
	f->flows = gn_alloc(entries, sizeof(*f->flows));
	f->slots = gn_alloc((size_t)f->mask + 1, sizeof(*f->slots));
	index_topology(f);
	return f;
}

void gn_flows_free(struct gn_flows *f)
{
	if (!f)
		return;
	for (uint32_t node = 0; node < f->t->n_nodes; node++)
		free(f->senders[node].serves);
	gn_address_map_done(&f->nodes);
	free(f->senders);
	free(f->flows);
	free(f->slots);
	free(f);
}

const char *gn_flow_protocol_name(uint16_t protocol, char buf[8])
{
	static const char *const names[] = {
		[IPPROTO_ICMP] = "icmp",   [IPPROTO_IGMP] = "igmp",	[IPPROTO_IPIP] = "ipip",
		[IPPROTO_TCP] = "tcp",	   [IPPROTO_UDP] = "udp",	[IPPROTO_GRE] = "gre",
		[IPPROTO_ESP] = "esp",	   [IPPROTO_ICMPV6] = "icmpv6", [IPPROTO_OSPF] = "ospf",
		[IPPROTO_VRRP] = "vrrp",   [IPPROTO_SCTP] = "sctp",	[GN_FLOW_ARP] = "arp",
		[GN_FLOW_OTHER] = "other",
	};

	if (protocol < GN_ARRAY_LEN(names) && names[protocol])
		return names[protocol];
	snprintf(buf, 8, "%u", protocol);
	return buf;
}
