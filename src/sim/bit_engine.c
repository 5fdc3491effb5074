/* SPDX-License-Identifier: MIT */
/* Fast, multithreaded engine for large round-based runs of push, pull and push-pull with a single event, no
 * loss or duplication, and only the coverage curve recorded. A member then reduces to one bit, plus a bit
 * and a counter for `forget`, and a datagram to its size (see gn_calls_are_plain()), so the protocol code is
 * not run. The result equals that of round_engine.c exactly, including the step count;
 * tests/unit/sim/sim_test.c checks this. */
#include <endian.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "proto/proto.h"
#include "sim/simulation.h"

#define THREADS_MAX 4	  /* each thread needs one byte per member */
#define PER_THREAD  32768 /* minimum number of members per thread */
#define GROUP	    64	  /* members per 64-bit word */
#define AHEAD	    4	  /* prefetch distance for random generators, in groups */
#define CLAIM	    64	  /* groups that a thread claims at once */

/* Each thread has one byte per member, so that a call costs a single memory access. */
#define KNOWS 1
#define CALL  4		   /* one received call */
#define CARRY (256 / CALL) /* calls at which the byte overflows into survey.carried */

_Static_assert((CARRY - 1) * THREADS_MAX <= UINT8_MAX, "the sum of the threads' counts must fit in a byte");

/* A worker thread and its counts for the current round. */
struct worker {
	struct survey *survey;
	uint8_t *received; /* per member */
	uint64_t callers[GN_PLAIN_STATES];
};

/*
 * The parallel first pass over a gossip round in this engine. Several threads draw the peers of all members
 * and count the requests. The engine then processes only the requests that can spread the event. That is
 * about one in ten; in the others, both members knew the event or neither did.
 */
struct survey {
	struct gn_simulation *s;
	const struct gn_plain_calls *calls;
	const uint64_t *knew;
	uint32_t groups;
	_Atomic uint32_t next; /* first unclaimed group */
	uint64_t *busy;
	uint64_t *spreading;	   /* the members of @knew that had not stopped before this round */
	uint64_t *stopped;	   /* as of the end of this round */
	uint32_t *rounds;	   /* per member: see gn_plain_calls_forget(); touched only with `forget` */
	_Atomic uint32_t *carried; /* per member; touched only if the overlay has hubs */
	atomic_bool has_carried;
	unsigned n, working; /* workers allocated, and workers active in this round */
	struct worker workers[THREADS_MAX];
};

static struct survey *survey_free(struct survey *v)
{
	for (unsigned i = 0; i < v->n; i++)
		free(v->workers[i].received);
	free(v->carried);
	free(v->busy);
	free(v->spreading);
	free(v->stopped);
	free(v->rounds);
	free(v);
	return NULL;
}

/* Create a survey, the multithreaded pass that draws and counts the gossip requests of each round. @calls
 * gives the datagram sizes. @s and @calls must outlive the survey. Return: NULL if out of memory. */
static struct survey *survey_new(struct gn_simulation *s, const struct gn_plain_calls *calls)
{
	const uint32_t members = s->cluster.members;
	const unsigned threads = GN_MIN(s->o->threads, members / PER_THREAD);
	struct survey *v = gn_alloc(1, sizeof(*v));

	v->s = s;
	v->calls = calls;
	v->groups = (members + GROUP - 1) / GROUP;
	v->n = threads ? GN_MIN(threads, (unsigned)THREADS_MAX) : 1;
	v->busy = calloc(v->groups, sizeof(*v->busy));
	v->carried = gn_sim_allocate(members * sizeof(*v->carried), true);
	v->spreading = calloc(v->groups, sizeof(*v->spreading));
	v->stopped = calloc(v->groups, sizeof(*v->stopped));
	v->rounds = gn_sim_allocate(members * sizeof(*v->rounds), false);
	bool allocated = v->busy && v->carried && v->spreading && v->stopped && v->rounds;

	for (unsigned i = 0; i < v->n && allocated; i++) {
		v->workers[i].survey = v;
		v->workers[i].received = gn_sim_allocate((size_t)v->groups * GROUP, false);
		allocated = v->workers[i].received != NULL;
	}
	return allocated ? v : survey_free(v);
}

/* ---- per thread; the two inner loops are not inlined, so that their variables stay in registers ---- */

static inline uint64_t lowest_bits(uint32_t n)
{
	return UINT64_MAX >> (GROUP - n);
}

/* Draw a peer for each of @n members. Return: a bit mask of the members that have a peer. */
static __attribute__((noinline)) uint64_t draw(const struct worker *me, uint32_t first, uint32_t n,
					       uint32_t *restrict peers_drawn)
{
	const struct gn_simulation *s = me->survey->s;
	/* tells the compiler that there is no overlay */
	const struct gn_cluster all = { .members = s->cluster.members };
	struct gn_input in = { .self = first, .random = &s->randoms[first] };
	const uint8_t *received = me->received;
	uint64_t calling = 0;

	if (!s->cluster.peers) {
		for (uint32_t i = 0; i < n; i++, in.self++, in.random++) {
			peers_drawn[i] = gn_draw_partner(&all, &in);
			__builtin_prefetch(&received[peers_drawn[i]], 1);
		}
		return lowest_bits(n);
	}
	for (uint32_t i = 0; i < n; i++, in.self++, in.random++) {
		peers_drawn[i] = gn_draw_partner(&s->cluster, &in);
		calling |= (uint64_t)(peers_drawn[i] != GN_NO_MEMBER) << i;
	}
	return calling;
}

/* Count the datagrams of @senders at their peers. Return: a bit mask of the senders whose peer is
 * informed. */
static __attribute__((noinline)) uint64_t visit(const struct worker *me, uint64_t senders,
						const uint32_t *peers_drawn)
{
	uint8_t *received = me->received;
	uint64_t knows = 0;

	for (; senders; senders &= senders - 1) {
		const uint32_t to = peers_drawn[__builtin_ctzll(senders)];
		const uint64_t byte = received[to] + CALL;

		received[to] = (uint8_t)byte;
		knows |= senders & -senders & -(byte & KNOWS);
		if (GN_UNLIKELY(byte > UINT8_MAX)) {
			me->survey->carried[to] += CARRY;
			me->survey->has_carried = true;
		}
	}
	return knows;
}

static void survey_group(struct worker *me, uint32_t group)
{
	const struct survey *v = me->survey;
	const struct gn_simulation *s = v->s;
	const uint32_t first = group * GROUP, n = GN_MIN((uint32_t)GROUP, s->cluster.members - first);
	const uint64_t knows = v->knew[group], spreads = knows & ~v->stopped[group];
	struct gn_random before[GROUP];
	uint32_t peers_drawn[GROUP];
	uint64_t calling = 0, busy = 0;

	for (size_t i = 0; group + AHEAD + 1 < v->groups && i < GROUP; i += GN_CACHE_LINE / sizeof(*before))
		__builtin_prefetch(&s->randoms[first + AHEAD * GROUP + i], 1);
	memcpy(before, &s->randoms[first], n * sizeof(*before));
	for (uint32_t i = 0; i < s->cluster.fanout; i++) {
		calling = draw(me, first, n, peers_drawn);
		const uint64_t senders = v->calls->call[GN_UNINFORMED] ? calling : calling & spreads;

		busy |= senders & (knows ^ visit(me, senders, peers_drawn));
	}
	v->busy[group] = busy;
	v->spreading[group] = spreads;
	if (s->cluster.forget_after || s->cluster.lost_interest_ppm)
		v->stopped[group] |= gn_plain_calls_forget(&s->cluster, first, calling & spreads, v->rounds);
	me->callers[GN_UNINFORMED] += (unsigned)__builtin_popcountll(calling & ~knows);
	me->callers[GN_SPREADING] += (unsigned)__builtin_popcountll(calling & spreads);
	me->callers[GN_STOPPED] += (unsigned)__builtin_popcountll(calling & knows & ~spreads);
	for (; busy; busy &= busy - 1)
		s->randoms[first + __builtin_ctzll(busy)] = before[__builtin_ctzll(busy)];
}

/* Reset the call counts and expand each informed bit into a byte, eight at a time. */
static void begin_round(const struct worker *me)
{
	const uint64_t each = UINT64_C(0x0101010101010101), diagonal = UINT64_C(0x8040201008040201);
	const uint64_t *known = me->survey->knew;

	for (size_t m = 0, end = (size_t)me->survey->groups * GROUP; m < end; m += 8) {
		const uint64_t apart = (known[m / GROUP] >> m % GROUP & 0xff) * each & diagonal;
		const uint64_t eight = htole64((apart + 0x7f * each) >> 7 & each);

		memcpy(me->received + m, &eight, sizeof(eight));
	}
}

static void *run_worker(void *context)
{
	struct worker *worker = context;
	struct survey *v = worker->survey;
	/* a local copy avoids false sharing */
	struct worker me = { .survey = v, .received = worker->received };

	begin_round(&me);
	for (uint32_t first; (first = atomic_fetch_add(&v->next, CLAIM)) < v->groups;)
		for (uint32_t g = first; g < GN_MIN(first + CLAIM, v->groups); g++)
			survey_group(&me, g);
	*worker = me;
	return NULL;
}

/* ---- combining the threads' counts ---- */

/* Return the number of gossip requests that @member received in the last round. */
static uint32_t survey_received(const struct survey *v, uint32_t member)
{
	uint32_t calls = v->carried[member];

	for (unsigned i = 0; i < v->working; i++)
		calls += v->workers[i].received[member] / CALL;
	return calls;
}

static uint32_t max_with_carried(const struct survey *v)
{
	uint32_t most = 0;

	for (uint32_t m = 0; m < v->s->cluster.members; m++)
		if (v->carried[m])
			most = GN_MAX(most, survey_received(v, m));
	return most;
}

static void clear_carried(struct survey *v)
{
	for (uint32_t m = 0; m < v->s->cluster.members; m++)
		if (v->carried[m])
			v->carried[m] = 0;
	v->has_carried = false;
}

/* Return the largest number of calls that a member received. Works in groups so that the compiler
 * vectorizes it. */
static uint32_t max_received(const struct survey *v)
{
	uint32_t result = v->has_carried ? max_with_carried(v) : 0;
	uint8_t most[GROUP] = { 0 };

	for (size_t first = 0; first < (size_t)v->groups * GROUP; first += GROUP) {
		uint8_t sum[GROUP] = { 0 };

		for (unsigned t = 0; t < v->working; t++)
			for (size_t i = 0; i < GROUP; i++)
				sum[i] += v->workers[t].received[first + i] / CALL;
		for (size_t i = 0; i < GROUP; i++)
			most[i] = GN_MAX(most[i], sum[i]);
	}
	for (size_t i = 0; i < GROUP; i++)
		result = GN_MAX(result, (uint32_t)most[i]);
	return result;
}

static void count_calls(struct gn_simulation *s, uint64_t members, size_t size)
{
	const uint64_t calls = members * s->cluster.fanout;

	s->calls += calls;
	if (!calls || !size)
		return;
	s->sent += calls;
	s->bytes += calls * size;
	s->result->largest_fan_out = GN_MAX(s->result->largest_fan_out, s->cluster.fanout);
}

/**
 * survey_round() - draw every member's peers for one round and add the requests to the traffic
 * counters.
 * @knew: a bitmap of the members that knew the event before this round.
 *
 * Return: a bitmap of the members whose requests may spread the event and still need processing. The
 * random generators of those members are rewound, so the caller gets the same peers when it draws them
 * again.
 */
static const uint64_t *survey_round(struct survey *v, const uint64_t *knew)
{
	struct gn_simulation *s = v->s;
	pthread_t threads[THREADS_MAX];
	unsigned n = 1;

	if (v->has_carried)
		clear_carried(v);
	v->knew = knew;
	v->next = 0;
	/* If a thread cannot be created, the others take over its work. */
	while (n < v->n && !pthread_create(&threads[n], NULL, run_worker, &v->workers[n]))
		n++;
	run_worker(&v->workers[0]);
	for (unsigned i = 1; i < n; i++)
		pthread_join(threads[i], NULL);
	v->working = n;
	for (unsigned i = 0; i < n; i++)
		for (unsigned state = 0; state < GN_PLAIN_STATES; state++)
			count_calls(s, v->workers[i].callers[state], v->calls->call[state]);
	const uint32_t most = max_received(v);

	s->result->largest_in_degree = GN_MAX(s->result->largest_in_degree, most);
	return v->busy;
}

/* ---- the engine ---- */

/* Smaller runs are fast anyway, and they should exercise the real protocol code. */
#define MEMBERS_MIN 32768
#define FANOUT_MAX  16

struct members {
	size_t n;
	uint32_t at[GN_SIM_BLOCK * FANOUT_MAX];
};

struct bits {
	struct gn_plain_calls calls;
	struct survey *survey;
	/* One entry per effective call in the current block. @called: uninformed members called by a
	 * spreading one. @asking: uninformed members that call a spreading one. */
	struct members called, asking;
	uint64_t knew[]; /* copy of gn_simulation.known from before the round */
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
	if (gn_sim_is_counted(s, member))
		gn_sim_curve_learn(s, 0);
}

/* Draw the calls of the block's busy members, as pairs in @called and @asking. Return: the number of
 * calls. */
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

/* Count those of the @n calls that are a step of the protocol, and keep only those that have an effect. */
static void filter_block(struct gn_simulation *s, size_t n)
{
	struct bits *b = s->state;
	const uint64_t *spreading = b->survey->spreading;
	size_t called = 0, asking = 0, steps = 0;

	for (size_t i = 0; i < n; i++) {
		const uint32_t from = b->asking.at[i], to = b->called.at[i];
		const unsigned tells = bit(b->knew, from) > bit(s->known, to);
		const unsigned asks = bit(b->knew, from) < bit(b->knew, to);

		b->called.at[called] = to;
		b->asking.at[asking] = from;
		called += tells & bit(spreading, from);
		asking += asks & bit(spreading, to);
		steps += tells | asks;
	}
	s->steps += steps;
	b->called.n = called;
	b->asking.n = asking;
}

/* Deliver the block's calls, then the replies. A reply to an already informed member does not count as a
 * step. */
static void deliver_block(struct gn_simulation *s)
{
	const struct bits *b = s->state;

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
	const uint64_t *busy = survey_round(b->survey, b->knew);

	s->steps += s->cluster.members;
	if (event->at == s->in.now) /* the origin receives calls, but may not forward the event yet */
		s->steps += survey_received(b->survey, gn_member_of(s->t, event->node));
	for (uint32_t first = 0; first < s->cluster.members; first += GN_SIM_BLOCK) {
		filter_block(s, draw_block(s, busy, first));
		deliver_block(s);
	}
}

static void run_rounds(struct gn_simulation *s)
{
	gn_time round = s->cluster.period;

	s->steps += s->cluster.members; /* the GN_START inputs */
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
		gn_sim_curves_flush(s);
	}
}

/* The only input of this engine is the publication of the event. */
static void feed(struct gn_simulation *s)
{
	s->steps++;
	learn(s, s->in.self);
}

static int run(struct gn_simulation *s)
{
	struct bits *b = calloc(1, sizeof(*b) + size_of_bits(s));

	if (!b || !(b->survey = survey_new(s, &b->calls))) {
		free(b);
		return gn_fail(s->err, -ENOMEM, "out of memory for the gossip exchanges of %u members",
			       s->cluster.members);
	}
	gn_calls_are_plain(s->protocol, &s->cluster, s->t->events[0].size, &b->calls);
	s->state = b;
	run_rounds(s);
	s->state = NULL;
	survey_free(b->survey);
	free(b);
	return s->failed;
}

const struct gn_sim_engine gn_sim_bits = { .run = run, .feed = feed };
