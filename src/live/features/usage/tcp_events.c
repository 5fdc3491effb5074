/* SPDX-License-Identifier: MIT */
#include "live/features/usage/tcp_events.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

#define REPORT_INTERVAL (100 * GN_MSEC)
enum { STUCK_REPEATS = 2 }; /* a single retransmission is ordinary recovery from a loss */

const char *const gn_tcp_event_names[GN_TCP_EVENTS] = {
	NULL, "accepted", "unanswered", "refused", "reset", "closed", "stuck", "resumed", "full",
};

static uint64_t key_of(const struct gn_tcp_segment *s, uint32_t high, uint16_t low)
{
	const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15); /* Fibonacci hashing */

	return (((uint64_t)s->src << 32 | s->dst) * odd ^ (high << 16 | low)) * odd;
}

static enum gn_tcp_event classify(struct gn_tcp_sender *from, const struct tcphdr *h, uint32_t payload)
{
	const uint32_t first = ntohl(h->seq), end = first + payload + h->syn + h->fin;
	const bool was_stuck = from->repeats >= STUCK_REPEATS;

	if (h->rst) /* RFC 9293, section 3.10.7.1: a closed port answers a SYN with the sequence number 0 */
		return first ? GN_TCP_RESET : GN_TCP_REFUSED;
	if (h->syn) {
		const bool is_repeated = from->next == end;

		*from = (struct gn_tcp_sender){ from->key, .next = end };
		if (is_repeated)
			return GN_TCP_UNANSWERED;
		return h->ack ? GN_TCP_ACCEPTED : GN_TCP_NO_EVENT;
	}
	if (end == first)
		return h->window ? GN_TCP_NO_EVENT : GN_TCP_FULL;
	if ((int32_t)(first - from->next) >= 0) {
		*from = (struct gn_tcp_sender){ from->key, .next = end };
		return h->fin ? GN_TCP_CLOSED : was_stuck ? GN_TCP_RESUMED : GN_TCP_NO_EVENT;
	}
	from->repeats = first == from->repeated || was_stuck ? from->repeats + 1 : 1;
	from->repeated = first;
	return from->repeats == STUCK_REPEATS ? GN_TCP_STUCK : GN_TCP_NO_EVENT;
}

enum gn_tcp_event gn_tcp_events_add(struct gn_tcp_events *e, const struct gn_tcp_segment *s, gn_time t)
{
	struct tcphdr h;

	memcpy(&h, s->header, sizeof(h));
	uint64_t key = key_of(s, h.source, h.dest);
	struct gn_tcp_sender *from = &e->senders[key >> (64 - GN_TCP_SLOT_BITS)];

	if (from->key != key)
		*from = (struct gn_tcp_sender){ key, .next = ntohl(h.seq) };
	const enum gn_tcp_event event = classify(from, &h, s->size - GN_MIN(s->size, 4u * h.doff));

	key = key_of(s, event, s->port);
	struct gn_tcp_report *last = &e->reports[key >> (64 - GN_TCP_SLOT_BITS)];

	if (!event || (last->key == key && t < last->t + REPORT_INTERVAL))
		return GN_TCP_NO_EVENT;
	*last = (struct gn_tcp_report){ key, t };
	return event;
}
