/* SPDX-License-Identifier: MIT */
/*
 * Reliable push along a tree. A member repeats each event until its neighbor acknowledges it. A restarted
 * member has forgotten all events, and says HELLO so that its neighbors discard its acknowledgments.
 *
 * Bug: only the HELLO reveals a restart, and it is sent once. It takes a restart and the loss of that HELLO.
 */
#include "planted.h"

enum { HELLO, PUSH, ACK };

struct state {
	uint32_t acked[MEMBERS_MAX], life[MEMBERS_MAX];
};

static void on_start(struct node *n, struct state *s)
{
	(void)s;
	FOR_EACH_NEIGHBOR (n, peer)
		send_to(n, peer, (struct message){ .kind = HELLO });
}

static void on_round(struct node *n, struct state *s)
{
	FOR_EACH_NEIGHBOR (n, peer)
		send_to(n, peer, (struct message){ .kind = PUSH, .events = n->events & ~s->acked[peer] });
}

static void on_message(struct node *n, struct state *s, uint32_t from, const struct message *m)
{
	if (m->life > s->life[from] && (m->kind == HELLO || n->fixed)) {
		s->life[from] = m->life;
		s->acked[from] = 0;
	}
	if (m->kind == PUSH && m->events)
		reply(n, m, (struct message){ .kind = ACK, .number = m->events });
	if (m->kind == ACK && m->life >= s->life[from])
		s->acked[from] |= m->number;
}

PLANTED(.name = "lost-hello", .help = "reliable push that announces a restart");
