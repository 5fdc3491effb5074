/* SPDX-License-Identifier: MIT */
/*
 * Membership by heartbeats. A member that has been declared dead is readmitted by a handshake or a restart.
 *
 * Bug: a JOIN from a member that counts as alive is taken for a duplicate and gets no answer. After a one-way
 * cut, only one of the two members has declared the other dead, so the handshake never completes.
 */
#include "planted.h"

enum { HEARTBEAT, JOIN, WELCOME };

struct state {
	enum gn_state view[MEMBERS_MAX];
	uint64_t heard[MEMBERS_MAX];
	uint32_t life[MEMBERS_MAX];
};

static void on_start(struct node *n, struct state *s)
{
	FOR_EACH_PEER (n, peer)
		s->heard[peer] = n->now;
}

static void on_round(struct node *n, struct state *s)
{
	FOR_EACH_PEER (n, peer) {
		if (n->now - s->heard[peer] > TIMEOUT)
			believe(n, s->view, peer, GN_DEAD);
		uint16_t kind = s->view[peer] == GN_DEAD ? JOIN : HEARTBEAT;

		send_to(n, peer, (struct message){ .kind = kind, .events = n->events });
	}
}

static void on_message(struct node *n, struct state *s, uint32_t from, const struct message *m)
{
	if (m->kind == JOIN && (s->view[from] == GN_DEAD || n->fixed))
		reply(n, m, (struct message){ .kind = WELCOME });
	if (m->kind != HEARTBEAT || m->life > s->life[from])
		believe(n, s->view, from, GN_ALIVE);
	s->life[from] = m->life;
	s->heard[from] = n->now;
}

PLANTED(.name = "one-way", .help = "heartbeats with a handshake to rejoin", .membership = with_membership);
