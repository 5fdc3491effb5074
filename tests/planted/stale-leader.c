/* SPDX-License-Identifier: MIT */
/*
 * Events travel through a leader. A coordinator appoints the leader, each time with a higher epoch. After a
 * restart, the coordinator first listens to the members to recover the epoch.
 *
 * Bug: members compare only epochs. A coordinator that restarts while it hears nobody uses an epoch for the
 * second time, and neither of the two leaders of that epoch ever steps down.
 */
#include "planted.h"

enum { VIEW, SUBMIT, RELAY };
enum { COORDINATOR = 0 };

struct state {
	uint32_t epoch; /* 0: no leader is known */
	uint16_t leader;
	uint64_t started, heard[MEMBERS_MAX];
};

static void on_start(struct node *n, struct state *s)
{
	s->started = n->now;
}

static bool is_up(struct node *n, struct state *s, uint32_t member)
{
	return member == n->self || n->now - s->heard[member] <= TIMEOUT;
}

static void appoint(struct node *n, struct state *s)
{
	s->epoch++;
	s->leader = (uint16_t)(n->members - 1);
	while (!is_up(n, s, s->leader))
		s->leader--;
}

static void on_round(struct node *n, struct state *s)
{
	bool decides = n->self == COORDINATOR && n->now - s->started > TIMEOUT;

	if (decides && (!s->epoch || !is_up(n, s, s->leader)))
		appoint(n, s);
	FOR_EACH_PEER (n, peer) {
		if (n->self == COORDINATOR || peer == COORDINATOR)
			send_to(n, peer,
				(struct message){ .kind = VIEW, .number = s->epoch, .member = s->leader });
	}
	if (s->epoch && s->leader != n->self)
		send_to(n, s->leader, (struct message){ .kind = SUBMIT, .events = n->events });
}

static void on_message(struct node *n, struct state *s, uint32_t from, const struct message *m)
{
	bool wins_tie = n->fixed && m->number == s->epoch && m->member > s->leader;

	s->heard[from] = n->now;
	if (m->kind == VIEW && (m->number > s->epoch || wins_tie)) {
		s->epoch = m->number;
		s->leader = m->member;
	}
	if (m->kind == SUBMIT && s->leader == n->self && (n->events & ~m->events))
		reply(n, m, (struct message){ .kind = RELAY, .events = n->events });
}

PLANTED(.name = "stale-leader", .help = "broadcast through an appointed leader");
