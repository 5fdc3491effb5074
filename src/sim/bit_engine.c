/* SPDX-License-Identifier: MIT */
/*
 * Large runs of push, pull and push-pull in rounds, with one event, no loss and only its curve recorded. All
 * that shows of a member then is one bit, and of a datagram its size (gn_calls_are_plain()), so the protocol
 * is not run. The result is that of round_engine.c to the last number, as tests/unit/sim/sim_test.c proves:
 * even the steps are counted that it would have taken.
 */
#include <stdlib.h>
#include <string.h>

#include "sim/survey.h"

/* Smaller runs are quick anyway, and are those by which the protocols' own code is checked. */
#define MEMBERS_MIN 32768
#define FANOUT_MAX  16

struct members {
	size_t n;
	uint32_t at[GN_SIM_BLOCK * FANOUT_MAX];
};

struct bits {
	struct gn_plain_calls calls;
	struct gn_survey *survey;
	/* Of a block, once for each call: who does not know, and is called by one who knew; who did not, and
	 * calls one who did. */
	struct members called, asking;
	uint64_t knew[]; /* gn_simulation.known before the round */
};

bool gn_sim_bits_suffice(const struct gn_simulation *s)
{
	struct gn_plain_calls calls;

	return s->cluster.members >= MEMBERS_MIN && s->cluster.fanout <= FANOUT_MAX && !s->chance &&
	       !s->logs_arrivals && s->t->n_events == 1 &&
	       gn_calls_are_plain(s->protocol, &s->cluster, s->t->events[0].size, &calls);
}

static size_t size_of_bits(const struct gn_simulation *s)
{
	return (s->cluster.members / 64 + 1) * sizeof(uint64_t);
}

static inline unsigned bit(const uint64_t *bits, uint32_t member)
{
	return bits[member / 64] >> member % 64 & 1;
}

static inline void learn(struct gn_simulation *s, uint32_t member)
{
	if (bit(s->known, member))
		return;
	s->known[member / 64] |= UINT64_C(1) << member % 64;
	if (gn_sim_counts(s, member))
		gn_sim_curve_learn(s, 0);
}

/* All calls of its busy members, as pairs of called and asking. Return: how many. */
static size_t draw_block(const struct gn_simulation *s, const uint64_t *busy, uint32_t first)
{
	struct bits *b = s->state;
	const struct gn_cluster c = s->cluster;
	size_t n = 0;

	for (uint32_t word = first; word < GN_MIN(first + GN_SIM_BLOCK, c.members); word += 64) {
		for (uint64_t left = busy[word / 64]; left; left &= left - 1) {
			const uint32_t m = word + (uint32_t)__builtin_ctzll(left);
			const struct gn_input in = { .self = m, .random = &s->randoms[m] };

			for (uint32_t i = 0; i < c.fanout; i++, n++) {
				b->called.at[n] = gn_draw_partner(&c, &in);
				b->asking.at[n] = m;
				__builtin_prefetch(&b->knew[b->called.at[n] / 64]);
				__builtin_prefetch(&s->known[b->called.at[n] / 64]);
			}
		}
	}
	return n;
}

/* Of @n such pairs keep what has an effect. */
static void sift_block(const struct gn_simulation *s, size_t n)
{
	struct bits *b = s->state;
	size_t called = 0, asking = 0;

	for (size_t i = 0; i < n; i++) {
		const uint32_t from = b->asking.at[i], to = b->called.at[i];

		b->called.at[called] = to;
		b->asking.at[asking] = from;
		called += bit(b->knew, from) > bit(s->known, to);
		asking += bit(b->knew, from) < bit(b->knew, to);
	}
	b->called.n = called;
	b->asking.n = asking;
}

/* Its calls, then the replies; one to a member that knows by then is no step. */
static void deliver_block(struct gn_simulation *s)
{
	const struct bits *b = s->state;

	s->steps += b->called.n + b->asking.n;
	for (size_t i = 0; b->calls.pushes && i < b->called.n; i++)
		learn(s, b->called.at[i]);
	s->sent += b->asking.n;
	s->bytes += b->asking.n * b->calls.reply;
	for (size_t i = 0; i < b->asking.n; i++)
		s->steps += !bit(s->known, b->asking.at[i]);
	for (size_t i = 0; i < b->asking.n; i++)
		learn(s, b->asking.at[i]);
}

static void run_round(struct gn_simulation *s)
{
	struct bits *b = s->state;
	const struct gn_event_plan *event = &s->t->events[0];

	if (event->at < s->in.now)
		memcpy(b->knew, s->known, size_of_bits(s));
	const uint64_t *busy = gn_survey_round(b->survey, b->knew);

	s->steps += s->cluster.members;
	if (event->at == s->in.now) /* its origin is asked, but may not tell yet */
		s->steps += gn_survey_received(b->survey, gn_member_of(s->t, event->node));
	for (uint32_t first = 0; first < s->cluster.members; first += GN_SIM_BLOCK) {
		sift_block(s, draw_block(s, busy, first));
		deliver_block(s);
	}
}

static void run_rounds(struct gn_simulation *s)
{
	gn_time round = s->cluster.period;

	s->steps += s->cluster.members; /* their starts */
	while (!(s->t->until_informed && gn_sim_is_informed(s)) && !gn_sim_tick(s)) {
		const gn_time at = s->published ? GN_NEVER : s->t->events[0].at;

		s->in.now = GN_MIN(GN_MIN(at, round), s->t->duration);
		if (s->in.now == at) {
			gn_sim_publish(s, 0);
		} else if (s->in.now == round) {
			run_round(s);
			round += s->cluster.period;
		} else {
			return;
		}
		gn_sim_curves_settle(s);
	}
}

/* The publication. */
static void feed(struct gn_simulation *s)
{
	s->steps++;
	learn(s, s->in.self);
}

static int run(struct gn_simulation *s)
{
	struct bits *b = calloc(1, sizeof(*b) + size_of_bits(s));

	if (!b || !(b->survey = gn_survey_new(s, &b->calls))) {
		free(b);
		return gn_fail(s->err, -ENOMEM, "out of memory for the calls of %u members",
			       s->cluster.members);
	}
	gn_calls_are_plain(s->protocol, &s->cluster, s->t->events[0].size, &b->calls);
	s->state = b;
	run_rounds(s);
	s->state = NULL;
	gn_survey_free(b->survey);
	free(b);
	return s->failed;
}

const struct gn_sim_engine gn_sim_bits = { .run = run, .feed = feed };
