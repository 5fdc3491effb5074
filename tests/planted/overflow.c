/* SPDX-License-Identifier: MIT */
/*
 * Pull gossip. A member asks its successor and a random peer, and answers all requests in its next round.
 *
 * Bug: the queue is sized for the requests of one round. After a pause, those of many rounds arrive at once.
 */
#include "planted.h"

#include <assert.h>

enum { REQUEST, ANSWER };
enum { QUEUE_MAX = 16 };

struct state {
	uint32_t queued;
	struct {
		uint32_t from, known;
	} queue[QUEUE_MAX];
};

static void on_start(struct node *n, struct state *s)
{
	(void)n, (void)s;
}

static void on_round(struct node *n, struct state *s)
{
	struct message request = { .kind = REQUEST, .number = n->events };
	uint32_t distance = 1 + gn_random_below(n->in->random, n->members - 1);

	for (uint32_t i = 0; i < s->queued; i++) {
		uint32_t missing = n->events & ~s->queue[i].known;

		if (missing)
			send_to(n, s->queue[i].from, (struct message){ .kind = ANSWER, .events = missing });
	}
	s->queued = 0;
	send_to(n, (n->self + 1) % n->members, request);
	send_to(n, (n->self + distance) % n->members, request);
}

static void on_message(struct node *n, struct state *s, uint32_t from, const struct message *m)
{
	if (m->kind != REQUEST || (n->fixed && s->queued == QUEUE_MAX))
		return;
	assert(s->queued < QUEUE_MAX);
	s->queue[s->queued].from = from;
	s->queue[s->queued++].known = m->number;
}

PLANTED(.name = "overflow", .help = "pull gossip with batched answers");
