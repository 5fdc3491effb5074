/* SPDX-License-Identifier: MIT */
/*
 * Membership by heartbeats, with graceful departures. A member that has left stays out until it restarts.
 *
 * Bug: a GOODBYE is accepted even from an earlier life. It takes a departure, and a delay that lets a
 * heartbeat of the next life overtake the GOODBYE.
 */
#include "planted.h"

enum { HEARTBEAT, GOODBYE };

struct state {
	enum gn_state view[MEMBERS_MAX];
	uint64_t heard[MEMBERS_MAX];
	uint32_t life[MEMBERS_MAX];
};

static void say_goodbye(struct node *n)
{
	FOR_EACH_PEER (n, peer)
		send_to(n, peer, (struct message){ .kind = GOODBYE, .events = n->events });
}

static void on_start(struct node *n, struct state *s)
{
	n->on_leave = say_goodbye;
	FOR_EACH_PEER (n, peer)
		s->heard[peer] = n->now;
	on_round(n, s);
}

static void on_round(struct node *n, struct state *s)
{
	FOR_EACH_PEER (n, peer) {
		if (s->view[peer] == GN_ALIVE && n->now - s->heard[peer] > TIMEOUT)
			believe(n, s->view, peer, GN_DEAD);
		send_to(n, peer, (struct message){ .kind = HEARTBEAT, .events = n->events });
	}
}

static void on_message(struct node *n, struct state *s, uint32_t from, const struct message *m)
{
	if (m->life < s->life[from] && (m->kind == HEARTBEAT || n->fixed))
		return;
	if (m->kind == GOODBYE)
		believe(n, s->view, from, GN_LEFT);
	else if (s->view[from] != GN_LEFT || m->life > s->life[from])
		believe(n, s->view, from, GN_ALIVE);
	if (m->life > s->life[from])
		s->life[from] = m->life;
	s->heard[from] = n->now;
}

PLANTED(.name = "late-goodbye", .help = "heartbeats with departures", .membership = with_membership);
