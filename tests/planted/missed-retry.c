/* SPDX-License-Identifier: MIT */
/*
 * Reliable push along a tree. Acknowledgments are final, so a restarted member fetches a snapshot from each
 * neighbor, and repeats the request until it has them all.
 *
 * Bug: the retry is due in exactly one tick. It takes a restart, a fault that loses the request, and a pause
 * that skips the tick of the retry.
 */
#include "planted.h"

enum { PUSH, ACK, FETCH, SNAPSHOT };
enum { TICK = 200000000 /* ns; the period of the rounds */, RETRY_TICKS = 3 };

struct state {
	uint32_t acked[MEMBERS_MAX];
	bool awaited[MEMBERS_MAX];
	uint64_t retry_tick;
};

static void fetch(struct node *n, struct state *s)
{
	FOR_EACH_NEIGHBOR (n, peer) {
		if (s->awaited[peer])
			send_to(n, peer, (struct message){ .kind = FETCH });
	}
	s->retry_tick = n->now / TICK + RETRY_TICKS;
}

static void on_start(struct node *n, struct state *s)
{
	FOR_EACH_NEIGHBOR (n, peer)
		s->awaited[peer] = n->life > 0;
	fetch(n, s);
}

static void on_round(struct node *n, struct state *s)
{
	uint64_t tick = n->now / TICK;

	if (n->fixed ? tick >= s->retry_tick : tick == s->retry_tick)
		fetch(n, s);
	FOR_EACH_NEIGHBOR (n, peer)
		send_to(n, peer, (struct message){ .kind = PUSH, .events = n->events & ~s->acked[peer] });
}

static void on_message(struct node *n, struct state *s, uint32_t from, const struct message *m)
{
	if (m->kind == PUSH && m->events)
		reply(n, m, (struct message){ .kind = ACK, .number = m->events });
	else if (m->kind == ACK)
		s->acked[from] |= m->number;
	else if (m->kind == FETCH)
		reply(n, m, (struct message){ .kind = SNAPSHOT, .events = n->events });
	else if (m->kind == SNAPSHOT)
		s->awaited[from] = false;
}

PLANTED(.name = "missed-retry", .help = "reliable push with snapshots after a restart");
