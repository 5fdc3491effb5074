/* SPDX-License-Identifier: MIT */
#include "run/trail.h"

#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <string.h>

enum { HOPS_MAX = 20000, MARK = 4, NUMBER = 3 /* bytes of data */, IPV4_HEADER = 20, IPV6_HEADER = 40 };

static const uint8_t mark[MARK] = { 0xe7, 'g', 'n', 0xc4 };

/* A packet on a link. */
struct gn_trail_hop {
	uint32_t number, direction; /* the tap's */
	uint32_t to;
	uint32_t before;  /* the hop that had brought it, from 1; 0: none */
	uint32_t arrival; /* which of the trail's it was, from 1; 0: it has not arrived */
	uint16_t sequence;
	bool request;
};

void gn_trail_pattern(uint32_t ping, char ret[GN_TRAIL_PATTERN])
{
	snprintf(ret, GN_TRAIL_PATTERN, "%02x%02x%02x%02x%06x", mark[0], mark[1], mark[2], mark[3],
		 ping & 0xffffff);
}

/* Errors of ICMP quote a packet behind a header of their own, which a header of IP has announced. */
static bool is_quoted(const uint8_t *frame, const uint8_t *icmp)
{
	const bool six = *icmp >= ICMP6_ECHO_REQUEST;
	const ptrdiff_t back = 2 * (six ? IPV6_HEADER : IPV4_HEADER) + ICMP_MINLEN;

	if (icmp - frame < back)
		return false;
	const uint8_t *ip = icmp - back;

	return six ? ip[0] >> 4 == 6 && ip[6] == IPPROTO_ICMPV6 : ip[0] == 0x45 && ip[9] == IPPROTO_ICMP;
}

/* Copies that were flooded may have come earlier, by ports that are blocked: a node passes on the latest. */
static uint32_t latest_at(const struct gn_trail *trail, uint32_t node, uint16_t sequence)
{
	uint32_t latest = 0, arrival = 0;

	for (uint32_t i = 0; i < trail->n; i++) {
		const struct gn_trail_hop *h = &trail->hops[i];

		if (h->to == node && h->sequence == sequence && h->arrival > arrival) {
			latest = i + 1;
			arrival = h->arrival;
		}
	}
	return latest;
}

static void take_sent(const struct gn_topology *t, struct gn_trail *trail, const struct gn_tap_record *r,
		      const uint8_t *icmp)
{
	const uint32_t *ends = t->links[r->direction / 2].node, from = ends[r->direction % 2];
	struct gn_trail_hop h = { r->number, r->direction, .to = ends[!(r->direction % 2)],
				  .sequence = (uint16_t)(icmp[6] << 8 | icmp[7]),
				  .request = *icmp == ICMP_ECHO || *icmp == ICMP6_ECHO_REQUEST };

	trail->overrun |= trail->n == HOPS_MAX || gn_grow(&trail->hops, trail->n, &trail->cap, sizeof(h));
	if (trail->overrun)
		return;
	h.before = from == trail->from ? 0 : latest_at(trail, from, h.sequence);
	if (from == trail->to && !h.request && h.before && trail->hops[h.before - 1].request)
		trail->answered = h.before;
	trail->hops[trail->n++] = h;
}

/* The tap's numbers rise, so the search ends soon. */
static void take_arrival(struct gn_trail *trail, const struct gn_tap_record *r)
{
	enum { OVERTAKEN = 4096 }; /* by packets on other processors, at most */

	for (size_t i = trail->overrun ? 0 : trail->n;
	     i-- > 0 && (int32_t)(r->number - trail->hops[i].number) < OVERTAKEN;) {
		if (trail->hops[i].number == r->number && trail->hops[i].direction == r->direction) {
			trail->hops[i].arrival = ++trail->arrivals;
			return;
		}
	}
}

void gn_trails_take(const struct gn_topology *t, struct gn_trail *trails, uint32_t first, uint32_t n,
		    const struct gn_tap_record *r)
{
	for (uint32_t i = 0; !r->size && i < n; i++)
		take_arrival(&trails[i], r);
	if (r->size < ICMP_MINLEN + MARK + NUMBER || r->kept < r->size)
		return;
	/* Nothing pads frames here, so the data are their end. */
	const uint8_t *number = r->data + r->size - NUMBER, *icmp = number - MARK - ICMP_MINLEN;
	const uint32_t i = (uint32_t)(number[0] << 16 | number[1] << 8 | number[2]) - first;

	if (i < n && !memcmp(number - MARK, mark, MARK) && !is_quoted(r->data, icmp))
		take_sent(t, &trails[i], r, icmp);
}

uint32_t gn_trail_way(const struct gn_trail *trail, uint32_t ret[GN_TRAIL_WAY_MAX])
{
	uint32_t n = 0;

	for (uint32_t h = trail->answered; h && (h = trail->hops[h - 1].before) && n < GN_TRAIL_WAY_MAX;)
		ret[GN_TRAIL_WAY_MAX - ++n] = trail->hops[h - 1].to;
	memmove(ret, ret + GN_TRAIL_WAY_MAX - n, n * sizeof(*ret));
	return n;
}

uint32_t gn_trail_end(const struct gn_trail *trail)
{
	uint32_t node = trail->from;

	for (size_t i = 0; i < trail->n && node != trail->to; i++)
		if (trail->hops[i].request && trail->hops[i].arrival)
			node = trail->hops[i].to;
	return node;
}
