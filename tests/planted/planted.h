/* SPDX-License-Identifier: MIT */
/*
 * The common part of the protocols with a planted bug. Each protocol defines on_start(), on_round(),
 * on_message() and its private state, and ends with PLANTED(). The parameter `fixed` corrects the bug.
 *
 * A set of events or of members is a bit mask, and events have no payload.
 */
#ifndef PLANTED_H
#define PLANTED_H

#include <gossipnet/protocol.h>
#include <string.h>

#define MEMBERS_MAX 32
#define EVENTS_MAX  32
#define ANY_LIFE    UINT16_MAX
#define TIMEOUT	    UINT64_C(1000000000) /* ns of silence after which a member counts as failed */

#define FOR_EACH_PEER(n, peer)                               \
	for (uint32_t peer = 0; peer < (n)->members; peer++) \
		if (peer != (n)->self)
/* The members form a binary tree with member 0 at the root. */
#define FOR_EACH_NEIGHBOR(n, peer) \
	FOR_EACH_PEER (n, peer)    \
		if ((peer + 1) / 2 == (n)->self + 1 || ((n)->self + 1) / 2 == peer + 1)

struct message {
	uint16_t kind;
	uint16_t life;	  /* the number of the sender's restarts */
	uint16_t to_life; /* in a reply, the life that made the request; other lives ignore the reply */
	uint16_t member;
	uint32_t number;
	uint32_t events; /* the receiver learns these events before on_message() is called */
};

struct node {
	uint32_t self, members, life;
	uint32_t events; /* known before this instant */
	uint32_t fresh;	 /* learned at this instant */
	uint64_t now;
	bool fixed;
	const struct gn_input *in;
	const struct gn_output *out;
	void (*on_leave)(struct node *n); /* a membership protocol may set this in on_start() */
};

struct state;
static void on_start(struct node *n, struct state *s);
static void on_round(struct node *n, struct state *s);
static void on_message(struct node *n, struct state *s, uint32_t from, const struct message *m);

static inline void transmit(struct node *n, uint32_t to, uint16_t to_life, struct message m)
{
	m.life = (uint16_t)n->life;
	m.to_life = to_life;
	n->out->send(n->out->host, to, (const uint8_t *)&m, sizeof(m));
}

static inline void send_to(struct node *n, uint32_t to, struct message m)
{
	transmit(n, to, ANY_LIFE, m);
}

static inline void reply(struct node *n, const struct message *request, struct message m)
{
	transmit(n, n->in->from, request->life, m);
}

/* Set the belief about @peer in @view, and report it if it has changed. */
static inline void believe(struct node *n, enum gn_state *view, uint32_t peer, enum gn_state state)
{
	struct gn_belief b = { peer, state, state == GN_DEAD ? GN_BY_TIMEOUT : GN_BY_PROBE, 0 };

	if (view[peer] != state)
		n->out->believe(n->out->host, &b);
	view[peer] = state;
}

static inline void learn(struct node *n, uint32_t events, uint32_t via)
{
	struct gn_delivery d = { .via = via, .sent = n->now, .hop = via != GN_NO_MEMBER, .first = 1 };

	events &= ~(n->events | n->fresh);
	n->fresh |= events;
	for (; events; events &= events - 1) {
		d.event = (uint32_t)__builtin_ctz(events);
		n->out->deliver(n->out->host, &d);
	}
}

static inline int receive(struct node *n, struct state *s)
{
	struct message m;

	if (n->in->size != sizeof(m))
		return -1;
	memcpy(&m, n->in->data, sizeof(m));
	if (m.to_life == ANY_LIFE || m.to_life == n->life) {
		learn(n, m.events, n->in->from);
		on_message(n, s, n->in->from, &m);
	}
	return 0;
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	struct node *n = head;

	if (in->now > n->now)
		n->events |= n->fresh;
	n->now = in->now;
	n->in = in;
	n->out = out;
	if (in->type == GN_DATAGRAM)
		return receive(n, body);
	if (in->type == GN_START) {
		n->self = in->self;
		n->members = c->members;
		n->life = in->life;
		n->fixed = c->parameters[0];
		on_start(n, body);
		*deadline = gn_first_round(c, in);
	} else if (in->type == GN_TIMER) {
		on_round(n, body);
		*deadline = in->now + c->period;
	} else if (in->type == GN_PUBLISH) {
		learn(n, UINT32_C(1) << in->event, GN_NO_MEMBER);
	} else if (in->type == GN_LEAVE && n->on_leave) {
		n->on_leave(n);
	}
	return 0;
}

static const char *prepare(const struct gn_cluster *c, void *shared)
{
	(void)shared;
	if (c->members > MEMBERS_MAX || c->max_events > EVENTS_MAX || c->max_payload)
		return "at most 32 members and 32 events without payload are supported";
	return NULL;
}

static inline bool with_membership(const struct gn_cluster *c)
{
	(void)c;
	return true;
}

static const struct gn_parameter parameters[] = {
	{ "fixed", "correct the planted bug", GN_PARAMETER_SWITCH, 0, 1, NULL, 0 },
};

/* Define the protocol. The arguments initialize further fields of struct gn_protocol. */
#define PLANTED(...)                                                                      \
	static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)               \
	{                                                                                 \
		(void)c;                                                                  \
		*ret = (struct gn_sizes){ sizeof(struct node), sizeof(struct state), 0 }; \
	}                                                                                 \
	const struct gn_protocol gossipnet_protocol = { .abi = GN_PROTOCOL_ABI,           \
							.parameters = parameters,         \
							.n_parameters = 1,                \
							.sizes = sizes,                   \
							.prepare = prepare,               \
							.step = step,                     \
							__VA_ARGS__ }

#endif
