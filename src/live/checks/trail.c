/* SPDX-License-Identifier: MIT */
#include "live/checks/trail.h"

#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <string.h>

enum { HOPS_MAX = 20000, MARK = 4, NUMBER = 3 /* payload bytes */, IPV4_HEADER = 20, IPV6_HEADER = 40 };

static const uint8_t mark[MARK] = { 0xe7, 'g', 'n', 0xc4 };

/* One traversal of a link by a packet. */
struct trail_hop {
	uint32_t number, direction; /* as reported by the tap */
	uint32_t to;
	uint32_t before;  /* previous hop, 1-based; 0: none */
	uint32_t arrival; /* arrival order within the trace, 1-based; 0: not arrived */
	uint16_t sequence;
	bool request;
	bool is_continued; /* the node forwarded or answered the packet */
};

void gn_trail_pattern(uint32_t ping, char ret[GN_TRAIL_PATTERN])
{
	snprintf(ret, GN_TRAIL_PATTERN, "%02x%02x%02x%02x%06x", mark[0], mark[1], mark[2], mark[3],
		 ping & 0xffffff);
}

/* Return whether an echo packet is only quoted inside an ICMP error, behind the error's own IP and ICMP
 * headers. */
static bool is_quoted(const uint8_t *frame, const uint8_t *icmp)
{
	const bool six = *icmp >= ICMP6_ECHO_REQUEST;
	const ptrdiff_t back = 2 * (six ? IPV6_HEADER : IPV4_HEADER) + ICMP_MINLEN;

	if (icmp - frame < back)
		return false;
	const uint8_t *ip = icmp - back;

	return six ? ip[0] >> 4 == 6 && ip[6] == IPPROTO_ICMPV6 : ip[0] == 0x45 && ip[9] == IPPROTO_ICMP;
}

/* Return the latest hop that arrived at @node. A node forwards the latest copy; flooded copies may have
 * arrived earlier on blocked ports. */
static uint32_t latest_at(const struct gn_trail *trail, uint32_t node, uint16_t sequence)
{
	uint32_t latest = 0, arrival = 0;

	for (uint32_t i = 0; i < trail->n; i++) {
		const struct trail_hop *h = &trail->hops[i];

		if (h->to == node && h->sequence == sequence && h->arrival > arrival) {
			latest = i + 1;
			arrival = h->arrival;
		}
	}
	return latest;
}

static void record_sent(const struct gn_topology *t, struct gn_trail *trail, const struct gn_tap_record *r,
			const uint8_t *icmp)
{
	const uint32_t *ends = t->links[r->direction / 2].node, from = ends[r->direction % 2];
	struct trail_hop h = { r->number, r->direction, .to = ends[!(r->direction % 2)],
			       .sequence = (uint16_t)(icmp[6] << 8 | icmp[7]),
			       .request = *icmp == ICMP_ECHO || *icmp == ICMP6_ECHO_REQUEST };

	trail->overrun |= trail->n == HOPS_MAX;
	if (trail->overrun)
		return;
	h.before = from == trail->from ? 0 : latest_at(trail, from, h.sequence);
	if (from == trail->to && !h.request && h.before && trail->hops[h.before - 1].request)
		trail->answered = h.before;
	if (h.before)
		trail->hops[h.before - 1].is_continued = true;
	*GN_APPEND(trail->hops, trail->n, trail->cap) = h;
}

/* Tap numbers increase, so the backward search ends quickly. */
static void record_arrival(struct gn_trail *trail, const struct gn_tap_record *r)
{
	enum { OVERTAKEN = 4096 }; /* maximum reordering by packets on other CPUs */

	for (size_t i = trail->overrun ? 0 : trail->n;
	     i-- > 0 && (int32_t)(r->number - trail->hops[i].number) < OVERTAKEN;) {
		if (trail->hops[i].number == r->number && trail->hops[i].direction == r->direction) {
			trail->hops[i].arrival = ++trail->arrivals;
			return;
		}
	}
}

void gn_trails_add(const struct gn_topology *t, struct gn_trail *trails, uint32_t first, uint32_t n,
		   const struct gn_tap_record *r)
{
	for (uint32_t i = 0; !r->size && i < n; i++)
		record_arrival(&trails[i], r);
	if (r->size < ICMP_MINLEN + MARK + NUMBER || r->captured < r->size)
		return;
	/* Frames are not padded here, so the payload is at the end of the frame. */
	const uint8_t *number = r->data + r->size - NUMBER, *icmp = number - MARK - ICMP_MINLEN;
	const uint32_t i = (uint32_t)(number[0] << 16 | number[1] << 8 | number[2]) - first;

	if (i < n && !memcmp(number - MARK, mark, MARK) && !is_quoted(r->data, icmp))
		record_sent(t, &trails[i], r, icmp);
}

/* Store in @ret the nodes that the answered echo request of a ping passed between its source and its
 * destination. Return: the number of these nodes. */
static uint32_t trail_path(const struct gn_trail *trail, uint32_t ret[GN_TRAIL_PATH_MAX])
{
	uint32_t n = 0;

	for (uint32_t h = trail->answered; h && (h = trail->hops[h - 1].before) && n < GN_TRAIL_PATH_MAX;)
		ret[GN_TRAIL_PATH_MAX - ++n] = trail->hops[h - 1].to;
	memmove(ret, ret + GN_TRAIL_PATH_MAX - n, n * sizeof(*ret));
	return n;
}

/* Return the last node that a ping's echo request reached, or the source node if no request left the
 * source. */
static uint32_t trail_end(const struct gn_trail *trail)
{
	uint32_t node = trail->from;

	for (size_t i = 0; i < trail->n && node != trail->to; i++)
		if (trail->hops[i].request && trail->hops[i].arrival)
			node = trail->hops[i].to;
	return node;
}

void gn_trail_summarize(const struct gn_trail *trail, struct gn_ping *p)
{
	p->answered = trail->answered;
	p->end = trail_end(trail);
	p->n_hops = trail_path(trail, p->hops);
	p->n_sent = (uint32_t)trail->n;
	p->n_missing = p->n_absorbed = 0;
	for (size_t i = 0; i < trail->n; i++) {
		const struct trail_hop *h = &trail->hops[i];

		p->n_missing += !h->arrival;
		p->n_absorbed += h->arrival && !h->is_continued && h->to != trail->from;
	}
}
