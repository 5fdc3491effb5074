/* SPDX-License-Identifier: MIT */
/* Long histories of a correct store, as open-loop clients record them at 1000 operations a second. */
#ifndef GN_TESTS_BUSY_HISTORY_H
#define GN_TESTS_BUSY_HISTORY_H

#include <string.h>

#include "history/history.h"
#include "util/rand.h"

enum { BUSY_SESSIONS = 5, BUSY_MS = 1000000 };

static inline uint32_t text_id(struct gn_history *h, const char *text)
{
	uint32_t id;

	if (gn_history_intern(h, text, strlen(text), &id))
		abort();
	return id;
}

static inline uint32_t numbered_text(struct gn_history *h, const char *prefix, uint32_t number)
{
	char text[32];

	snprintf(text, sizeof(text), "%s%u", prefix, number);
	return text_id(h, text);
}

static inline void add_op(struct gn_history *h, struct gn_op op)
{
	if (gn_history_add(h, &op))
		abort();
}

struct busy_store {
	uint32_t n_ops, keys, unknown_percent, latency_ms;
	bool cas;
	uint64_t seed;
};

/* Return the value of its key that the session of @op last knew when @op began. */
static inline uint32_t last_known(const struct gn_history *h, const struct gn_op *op)
{
	for (size_t i = h->n_ops; i--;) {
		const struct gn_op *old = &h->ops[i];

		if (old->session == op->session && old->key == op->key && old->outcome == GN_OP_OK &&
		    old->end < op->start)
			return old->value;
	}
	return GN_NO_TEXT;
}

/* Every ten seconds, the store stalls for half a second and then executes its backlog in random order. Half
 * of the unknown operations take effect, some of them after seconds. */
static inline void generate_registers(struct gn_history *h, struct busy_store store)
{
	GN_CLEANUP(gn_free_p) uint32_t *state = gn_alloc(store.keys, sizeof(*state));
	const uint64_t one_way = (uint64_t)store.latency_ms * BUSY_MS;
	struct gn_rand r;

	gn_rand_init(&r, store.seed, GN_RAND_SCHEDULE, 0);
	for (uint32_t i = 0; i < BUSY_SESSIONS + store.keys; i++)
		numbered_text(h, i < BUSY_SESSIONS ? "app" : "", i);
	for (uint32_t i = 0; i < store.n_ops; i++) {
		const bool stalled = i % 10000 >= 9500;
		const int64_t now = (int64_t)(stalled ? i - i % 10000 + 9999 : i) * BUSY_MS;
		const uint32_t key = (uint32_t)gn_rand_below(&r, store.keys),
			       kind = (uint32_t)gn_rand_below(&r, 4);
		struct gn_op op = {
			.session = 1 + (uint32_t)gn_rand_below(&r, BUSY_SESSIONS),
			.key = 1 + BUSY_SESSIONS + key,
			.function = kind < 2		     ? GN_OP_READ
				    : kind == 2 && store.cas ? GN_OP_CAS
							     : GN_OP_WRITE,
			.value = kind < 2 ? state[key] : numbered_text(h, "value", i),
		};

		op.outcome = gn_rand_below(&r, 100) < store.unknown_percent ? GN_OP_UNKNOWN : GN_OP_OK;
		op.start = now - (int64_t)gn_rand_below(&r, stalled ? 500 * BUSY_MS : one_way);
		op.end = now + (int64_t)gn_rand_below(&r, one_way);
		if (op.outcome == GN_OP_UNKNOWN && !gn_rand_below(&r, 100))
			op.start -= 2000 * (int64_t)BUSY_MS;
		if (op.function == GN_OP_CAS)
			op.expected = last_known(h, &op);
		if (op.function == GN_OP_CAS && op.expected != state[key])
			op.outcome = op.outcome == GN_OP_OK ? GN_OP_REJECTED : GN_OP_UNKNOWN;
		else if (op.outcome == GN_OP_OK || gn_rand_below(&r, 2))
			state[key] = op.value;
		add_op(h, op);
	}
}

/* Every tenth operation reads all values so far from one of three replicas. The last three reads are final.
 */
static inline void generate_set(struct gn_history *h, uint32_t n_ops)
{
	h->model = GN_HISTORY_SET;
	for (uint32_t i = 1; i <= 3; i++)
		numbered_text(h, "db", i);
	for (uint32_t i = 0; i < n_ops; i++) {
		struct gn_op op = { .start = (int64_t)i * BUSY_MS,
				    .end = (int64_t)i * BUSY_MS + 1,
				    .replica = 1 + i % 3,
				    .final = i + 3 >= n_ops };

		if (i % 10 < 9 && !op.final) {
			op.function = GN_OP_ADD;
			op.value = numbered_text(h, "value", i);
		} else if (gn_history_set_members(h, &op, &(struct gn_text_range){ 4, (uint32_t)h->n_texts },
						  1)) {
			abort();
		}
		add_op(h, op);
	}
}

#endif
