/* SPDX-License-Identifier: MIT */
/*
 * Reliable push along a tree. A member repeats each event until its neighbor acknowledges it. Every message
 * carries the sender's epoch, and a new epoch voids the sender's acknowledgments.
 *
 * Bug: the epoch is one bit that alternates with each restart. It takes two restarts of one member, and a
 * third fault that hides the life between them from a neighbor.
 */
#include "planted.h"

enum { PUSH, ACK };

struct state {
	uint32_t acked[MEMBERS_MAX], epoch[MEMBERS_MAX];
};

static void on_start(struct node *n, struct state *s)
{
	on_round(n, s);
}

static void on_round(struct node *n, struct state *s)
{
	FOR_EACH_NEIGHBOR (n, peer)
		send_to(n, peer, (struct message){ .kind = PUSH, .events = n->events & ~s->acked[peer] });
}

static void on_message(struct node *n, struct state *s, uint32_t from, const struct message *m)
{
	uint32_t epoch = n->fixed ? m->life : m->life & 1;

	if (epoch != s->epoch[from]) {
		s->epoch[from] = epoch;
		s->acked[from] = 0;
	}
	if (m->kind == PUSH && m->events)
		reply(n, m, (struct message){ .kind = ACK, .number = m->events });
	if (m->kind == ACK)
		s->acked[from] |= m->number;
}

PLANTED(.name = "epoch-bit", .help = "reliable push with restart epochs");
