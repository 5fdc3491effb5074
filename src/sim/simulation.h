/* SPDX-License-Identifier: MIT */
/*
 * State and helpers that the three simulation engines share: the members' memory, the delivery of events
 * and the result. Internal to src/sim.
 *
 * - round_engine.c simulates synchronous rounds on a network without delay. It queues the datagrams of
 * only one block of members at a time.
 * - bit_engine.c takes over the simplest of those runs, with one bit of state per member, when they are
 * large.
 * - event_engine.c is a discrete-event engine for all other runs, including all runs with fault injection.
 */
#pragma once

#include "plugin/check_output.h"
#include "sim/sim.h"

#define GN_LIKELY(x)   __builtin_expect(!!(x), 1)
#define GN_UNLIKELY(x) __builtin_expect(!!(x), 0)

/* Cache line size in bytes. */
#define GN_CACHE_LINE 64

/* Threshold, in bytes, from which a member's protocol state is treated as sparse. Such a large state, for
 * example a table of all members, is assumed to stay mostly untouched. */
#define GN_SIM_SPARSE (UINT64_C(16) << 10)

/* Declares a function that only prefetches. It must be inlined, or gcc removes the call as having no
 * effect. */
#define GN_SIM_FETCH static inline __attribute__((always_inline))

/* Number of members that the round-based engine processes as one batch before it delivers their datagrams.
 * The batch is small enough for those datagrams to stay in the CPU cache. */
#define GN_SIM_BLOCK 1024

/* Limit on a chain of datagrams that each trigger a reply while no simulated time passes. A protocol that
 * reaches the limit is considered to be in an infinite loop. */
#define GN_SIM_ANSWERS_MAX 1000

/* Per-member counters for the table node_stat; allocated only if that table is written. */
struct gn_sim_counters {
	uint64_t datagrams_sent, datagrams_received, bytes_sent, bytes_received;
	uint64_t malformed, calls, timers, informed, phase_ns;
	uint64_t ignored; /* datagrams discarded by an injected fault */
};

struct gn_simulation;

/* A simulation engine, which moves datagrams between members and runs their timers. */
struct gn_sim_engine {
	/* Size in bytes of the state that the engine itself keeps per member, which is stored after the
	 * protocol's state. */
	size_t tail;
	/* the engine visits members in random order, so each member's random generator is stored next to
	 * its other state */
	bool in_any_order;
	int (*run)(struct gn_simulation *s);
	/* Pass the input s->in to the protocol of member s->in.self. The input is GN_START or GN_PUBLISH. */
	void (*feed)(struct gn_simulation *s);
	/* The engine's gn_output.send callback for the fast case: a lossless network and no per-member
	 * counters. */
	void (*send)(void *host, uint32_t to, const uint8_t *data, size_t size);
	/* The engine's gn_output.send callback for all other cases. */
	void (*send_slowly)(void *host, uint32_t to, const uint8_t *data, size_t size);
};

extern const struct gn_sim_engine gn_sim_rounds, gn_sim_bits, gn_sim_events;

/* Return true if bit_engine.c can simulate this run, which must use synchronous rounds without delay. */
bool gn_sim_bits_suffice(const struct gn_simulation *s);

struct gn_simulation {
	const struct gn_sim_options *o;
	const struct gn_topology *t;
	const struct gn_protocol *protocol;
	const struct gn_sim_engine *engine;
	void *state; /* private to the engine */
	struct gn_sim_result *result;

	/* Arguments of the protocol's step(). in.now is the simulated time. */
	struct gn_cluster cluster;
	struct gn_input in;
	struct gn_output output;

	/*
	 * The members' state, in two arrays. A member's entry in @slots holds the data that every input
	 * touches: the protocol's `head` state block, followed by the engine's own state at the offset
	 * @tail_at. @bodies holds the protocol's `body` state blocks; if everything fits in one cache
	 * line, the body is stored in the slot too. Touching fewer cache lines speeds up large
	 * simulations.
	 */
	uint8_t *slots, *bodies;
	size_t slot_size, tail_at, body_size;
	size_t body_step; /* stride between the bodies of consecutive members, bytes */
	struct gn_random *randoms;
	/* stride between the members' entries in @randoms; 1 unless the engine sets in_any_order */
	size_t random_step;
	uint64_t *known;		  /* one bit per event and member, set on delivery */
	struct gn_sim_counters *counters; /* per member; NULL if they are not recorded */
	/* the single allocation that holds all per-member arrays and gn_cluster.shared */
	void *memory;

	/* for each event, the state for recording how many members know it; see curve.c */
	struct gn_sim_curve_state *curves;
	/* numbers of events that have been published, and that have reached all members */
	uint32_t published, complete;
	/* the latest arrival of some event has not been added to the event's coverage curve yet */
	bool pending;
	bool logs_arrivals, logs_coverage;

	/* Fault injection state (sim/faults.h); NULL if the topology injects no faults. */
	struct gn_sim_faults *faults;
	struct gn_sim_streams *streams; /* see sim/streams.h; NULL without gn_cluster.streams */
	const struct gn_queued_message
		*stream_input;		/* what the protocol is receiving from a stream, or NULL */
	struct gn_sim_beliefs *beliefs; /* see sim/beliefs.h; NULL without a membership protocol */

	/* Running totals of protocol steps, sent datagrams, gossip requests and sent bytes. */
	uint64_t steps, sent, calls, bytes;
	/* The value of @sent at the start of the current protocol step. */
	uint64_t sent_before;
	uint64_t last_delivery; /* number of the last step that delivered an event */

	/* The current shaping of the paths of an ideal network, which is a topology without links; indexed
	 * by gn_pair_index(). */
	struct gn_pair_shape *pairs;
	/* True if the ideal network loses or duplicates datagrams at random. */
	bool chance;
	struct gn_rand rand;
	uint64_t call_seed;

	/* The protocol's first contract violation, with its member and time. A violation stops the run. */
	const char *violation;
	uint32_t violation_member;
	gn_time violation_time;
	int failed; /* -Exxx after a database or allocation failure, with a message in *err */
	struct gn_err *err;

	gn_time began, shown; /* wall-clock times of the start and of the last progress report */
	uint64_t shown_steps;
	bool stopped;
};

/* ---- members ---- */

/* Allocate zeroed memory, aligned to 16, to be released with free(); NULL if out of memory. @sparse: most
 * of the memory will stay untouched. */
void *gn_sim_allocate(size_t size, bool sparse);

static inline void *gn_sim_head(const struct gn_simulation *s, uint32_t member)
{
	return s->slots + member * s->slot_size;
}

static inline void *gn_sim_body(const struct gn_simulation *s, uint32_t member)
{
	return s->bodies + member * s->body_step;
}

static inline struct gn_random *gn_sim_random(const struct gn_simulation *s, uint32_t member)
{
	return s->randoms + member * s->random_step;
}

static inline bool gn_sim_is_counted(const struct gn_simulation *s, uint32_t member)
{
	return !s->t->gossip.counted || s->t->gossip.counted[member];
}

/* Return the index of the bit in s->known that records whether the member has received the event. */
static inline size_t gn_sim_known_bit(const struct gn_simulation *s, uint32_t event, uint32_t member)
{
	return (size_t)event * s->cluster.members + member;
}

static inline bool gn_sim_knows(const struct gn_simulation *s, uint32_t event, uint32_t member)
{
	const size_t bit = gn_sim_known_bit(s, event, member);

	return s->known[bit / 64] >> bit % 64 & 1;
}

/* Run the protocol's step() for the input s->in. */
static inline int gn_sim_step(struct gn_simulation *s, void *head, void *body, uint64_t *deadline)
{
	s->steps++;
	s->sent_before = s->sent;
	s->in.random = gn_sim_random(s, s->in.self);
	return s->protocol->step(&s->cluster, head, body, &s->in, &s->output, deadline);
}

/* ---- checks of the protocol's behavior ---- */

/*
 * Stop the simulation because the protocol broke a rule of gossipnet/protocol.h in the current step. @what
 * is a static description of the violation; NULL means no violation and does nothing. Only the first
 * violation is reported.
 */
void gn_sim_violation(struct gn_simulation *s, const char *what);

/* Return the number of datagrams that the current step has sent. */
static inline uint64_t gn_sim_step_sent(const struct gn_simulation *s)
{
	return s->sent - s->sent_before;
}

/* Check a datagram like gn_output_check_send(). Return: true after counting it as sent; false after recording
 * a violation, which stops the run. */
static inline bool gn_sim_may_send(struct gn_simulation *s, uint32_t to, const uint8_t *data, size_t size)
{
	if (GN_UNLIKELY(to >= s->cluster.members || to == s->in.self || size - 1 >= GN_DATAGRAM_MAX ||
			!data || gn_sim_step_sent(s) >= GN_STEP_DATAGRAMS_MAX)) {
		gn_sim_violation(s, gn_output_check_send(&s->cluster, &s->in, to, data, size,
							 (uint32_t)gn_sim_step_sent(s)));
		return false;
	}
	s->sent++;
	s->bytes += size;
	if (s->counters) {
		s->counters[s->in.self].datagrams_sent++;
		s->counters[s->in.self].bytes_sent += size;
	}
	return true;
}

static inline void gn_sim_count_received(struct gn_simulation *s, uint32_t member, size_t size)
{
	if (!s->counters)
		return;
	s->counters[member].datagrams_received++;
	s->counters[member].bytes_received += size;
}

/* Stop the run if the current protocol step has sent more than GN_STEP_DATAGRAMS_MAX datagrams. This check
 * is needed after the step, because the fast send path does not enforce the limit. */
static inline void gn_sim_check_sent(struct gn_simulation *s)
{
	if (GN_UNLIKELY(gn_sim_step_sent(s) > GN_STEP_DATAGRAMS_MAX))
		gn_sim_violation(s, gn_output_check_send(&s->cluster, &s->in, !s->in.self,
							 (const uint8_t *)"", 1, GN_STEP_DATAGRAMS_MAX));
}

/* Check the value @returned by the protocol's step(), and stop the run if gn_output_check_return() rejects
 * it. A nonzero value is counted as a malformed datagram. */
static inline void gn_sim_check_return(struct gn_simulation *s, int returned)
{
	if (GN_LIKELY(!returned))
		return;
	gn_sim_violation(s, gn_output_check_return(&s->in, returned,
						   gn_sim_step_sent(s) + (s->last_delivery == s->steps)));
	if (s->counters)
		s->counters[s->in.self].malformed++;
}

/* ---- protocol output ---- */

/* Return the shaping of the path from the current member to the member @to on an ideal network. */
static inline const struct gn_pair_shape *gn_sim_pair(const struct gn_simulation *s, uint32_t to)
{
	const struct gn_topology *t = s->t;

	return t->matrix ? &s->pairs[gn_pair_index(t, gn_node_of(t, s->in.self), gn_node_of(t, to))]
			 : s->pairs;
}

/* Apply random loss and duplication to a datagram for member @to on an ideal network (a topology without
 * links). Return: the number of copies that arrive, 0, 1 or 2. */
unsigned gn_sim_copies(struct gn_simulation *s, uint32_t to);

/* The gn_output.deliver callback; @host is the struct gn_simulation. */
void gn_sim_deliver(void *host, const struct gn_delivery *d);
/* The gn_output.call callback for runs without per-member counters. */
void gn_sim_count_call(void *host, uint32_t round, uint32_t partner);
/* The gn_output.call callback for runs with per-member counters, which may also log calls in run.db. */
void gn_sim_log_call(void *host, uint32_t round, uint32_t partner);

/* Set the callbacks for streams in s->output to functions that report a violation. A run with streams
 * replaces them. */
void gn_sim_forbid_streams(struct gn_simulation *s);

/* Publish @event at its origin node at the current simulated time, provided that the node is running. */
void gn_sim_publish(struct gn_simulation *s, uint32_t event);

/* Pass GN_START to all members at time 0. */
void gn_sim_start(struct gn_simulation *s);

/* ---- records of run.db, if there is one: output.c and totals.c ---- */

/* Record in run.db that @event is not published because the node that should publish it is dead. */
void gn_sim_write_unpublished(struct gn_simulation *s, uint32_t event);

/* At the end of the run, write the totals to the table meta and the members' counters to node_stat. */
void gn_sim_write_totals(struct gn_simulation *s);

/* ---- coverage curves: curve.c ---- */

/* Allocate each event's coverage curve, which records how many members know the event over time. */
void gn_sim_curves_init(struct gn_simulation *s);
/* Record the current simulated time as the publication time of the event. */
void gn_sim_curve_publish(struct gn_simulation *s, uint32_t event);

/* Add one member to the coverage curve of @event (the number of members that know it over time). Call this
 * only for members that are included in the statistics. */
void gn_sim_curve_learn(struct gn_simulation *s, uint32_t event);

/* Subtract @members from the number of members that know @event, because they stopped and lost their
 * state. A negative number adds back restarted members that have learned the event again. */
void gn_sim_curve_forget(struct gn_simulation *s, uint32_t event, int32_t members);

/* Bring each event's coverage curve (informed members over time) up to date by adding the latest arrival,
 * if downsampling skipped it. Called at the end of each round and of the run. */
void gn_sim_curves_flush(struct gn_simulation *s);

/* ---- checks: checks.c ---- */

/* At the end of the run, judge the topology's checks and write the table `grade`. Return: 0 or -Exxx. */
int gn_sim_evaluate_checks(struct gn_simulation *s);

/* ---- progress ---- */

/* Return true if every event has reached all members that are included in the statistics. */
static inline bool gn_sim_is_informed(const struct gn_simulation *s)
{
	return s->complete == s->t->n_events;
}

/* Report progress and commit the database if enough wall-clock time has passed. Return: nonzero if the run
 * must stop. */
int gn_sim_tick(struct gn_simulation *s);
