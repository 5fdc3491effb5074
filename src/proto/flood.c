/* SPDX-License-Identifier: MIT */
/* flood: a member that learns an event forwards it once to all its peers except the sender. A peer that
 * the overlay lists several times receives as many copies. Losses are not repaired: a copy that is lost
 * with a failed stream is not sent again. */
#include "gossipnet/protocol.h"

enum { EVENT = 1 }; /* datagram kind */

struct head {
	struct gn_rumors_head rumors;
	uint32_t pending; /* newest event still to be forwarded + 1, or 0 */
};

/* Per-event state. */
struct forwarding {
	uint32_t next; /* next older event to be forwarded + 1, or 0 */
	uint32_t from; /* sender, or GN_NO_MEMBER */
};

static struct gn_rumors rumors(const struct gn_cluster *c, struct head *h, void *body)
{
	return (struct gn_rumors){
		.cluster = c,
		.head = &h->rumors,
		.body = body,
		.extra = sizeof(struct forwarding),
	};
}

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	*ret = (struct gn_sizes){
		.head = sizeof(struct head),
		.body = gn_rumors_size(c, sizeof(struct forwarding)),
	};
}

static uint32_t degree(const struct gn_cluster *c, uint32_t member)
{
	return c->peers ? c->first_peer[member + 1] - c->first_peer[member] : c->members - 1;
}

static const char *prepare(const struct gn_cluster *c, void *shared)
{
	(void)shared;
	if (c->avoid_last)
		return "the key `memory` does not apply, because flood "
		       "sends to all peers; remove it";
	for (uint32_t m = 0; m < (c->peers ? c->members : 1); m++) {
		if (degree(c, m) > GN_STEP_DATAGRAMS_MAX)
			return "a member cannot send to more than 16777216 peers at "
			       "once; choose another overlay";
	}
	return NULL;
}

/* ---- forwarding ---- */

static void forward(struct gn_rumors t, const struct gn_input *in, const struct gn_output *out,
		    uint32_t event)
{
	const struct gn_cluster *c = t.cluster;
	const struct forwarding *p = gn_rumors_extra(t, event);
	const uint32_t *peers = c->peers ? c->peers + c->first_peer[in->self] : NULL;

	for (uint32_t i = 0, n = degree(c, in->self); i < n; i++) {
		uint32_t to = peers ? peers[i] : i + (i >= in->self);

		if (to != p->from)
			gn_send_event(t, in, out, to, EVENT, 0, event);
	}
}

static void forward_pending(struct gn_rumors t, struct head *h, const struct gn_input *in,
			    const struct gn_output *out)
{
	const uint32_t n_peers = degree(t.cluster, in->self);
	uint32_t left = GN_STEP_DATAGRAMS_MAX;
	uint32_t *at = &h->pending;

	while (*at && left >= n_peers) {
		uint32_t event = *at - 1;
		struct forwarding *p = gn_rumors_extra(t, event);

		if (!gn_rumors_is_settled(t, event)) {
			at = &p->next;
			continue;
		}
		*at = p->next;
		left -= n_peers;
		forward(t, in, out, event);
	}
}

/* ---- inputs ---- */

static void learned(struct gn_rumors t, struct head *h, const struct gn_input *in, uint32_t event,
		    uint32_t from, uint64_t *deadline)
{
	struct forwarding *p = gn_rumors_extra(t, event);

	*p = (struct forwarding){ .next = h->pending, .from = from };
	h->pending = event + 1;
	if (*deadline == GN_NO_DEADLINE)
		*deadline = gn_soon(t.cluster, in->now);
}

static int receive(struct gn_rumors t, struct head *h, const struct gn_input *in, const struct gn_output *out,
		   uint64_t *deadline)
{
	const struct gn_cluster *c = t.cluster;
	struct gn_wire_datagram d;
	struct gn_wire_record copy;

	if (in->from >= c->members || in->from == in->self || gn_wire_read(c, in->data, in->size, &d))
		return -1;
	if (d.kind != EVENT || d.note || d.has_digest || d.n_records != 1)
		return -1;
	if (c->streams && !gn_wire_matches_stream(&d, in))
		return -1;
	gn_wire_next(d.records, &copy);
	gn_rumors_settle(t, in->now);
	if (gn_take_record(t, in, out, &d, &copy))
		learned(t, h, in, copy.event, in->from, deadline);
	return 0;
}

static int publish(struct gn_rumors t, struct head *h, const struct gn_input *in, const struct gn_output *out,
		   uint64_t *deadline)
{
	const bool is_new = in->event < t.cluster->max_events && !gn_rumors_knows(t, in->event);

	gn_rumors_settle(t, in->now);
	if (gn_take_publish(t, in, out))
		return -1;
	if (is_new)
		learned(t, h, in, in->event, GN_NO_MEMBER, deadline);
	return 0;
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	struct head *h = head;
	const struct gn_rumors t = rumors(c, h, body);

	switch (in->type) {
	case GN_START:
		return 0;
	case GN_TIMER:
		gn_rumors_settle(t, in->now);
		forward_pending(t, h, in, out);
		*deadline = h->pending ? gn_soon(c, in->now) : GN_NO_DEADLINE;
		return 0;
	case GN_DATAGRAM:
		return receive(t, h, in, out, deadline);
	case GN_PUBLISH:
		return publish(t, h, in, out, deadline);
	}
	return in->type == GN_DISCONNECTED ? 0 : -1;
}

static const char *const message_kinds[] = { "message", NULL };

const struct gn_protocol gn_flood = {
	.abi = GN_PROTOCOL_ABI,
	.name = "flood",
	.help = "each member forwards a new event once to all its peers; losses are not repaired",
	.sizes = sizes,
	.prepare = prepare,
	.step = step,
	.streams = GN_STREAMS_IF_NEEDED,
	.message_kinds = message_kinds,
};
