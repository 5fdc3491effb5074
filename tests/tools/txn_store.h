/* SPDX-License-Identifier: MIT */
/*
 * Histories of a simulated transactional store, which is strictly serializable unless it has flaws. The
 * transaction i commits at the time 10 i. Each key is a log of values, and a read returns a prefix of that
 * log, or for a register its last value.
 */
#ifndef GN_TESTS_TXN_STORE_H
#define GN_TESTS_TXN_STORE_H

#include "tools/busy_history.h"

enum flaw {
	NO_FLAW,
	SNAPSHOTS,	 /* reads see the start of their transaction, and the first committer wins */
	NO_CONFLICTS,	 /* the same, but all commit */
	FRESH_READS,	 /* each read sees another moment of its transaction */
	FORKED_READS,	 /* the same, but a writer has only one step, and reads have different keys */
	LAGGING_REPLICA, /* a read-only transaction sees the past */
	STICKY_REPLICA,	 /* the same, but never from before its session's last transaction */
	APPLIED_ABORT,
	HALF_READ, /* a read misses the last value of a transaction that wrote the key twice */
	MISSED_OWN_WRITE,
	EARLY_READ,	/* a read sees the next value */
	SWAPPED_WRITES, /* two neighbors in the log change places */
	SWAPPED_READ,	/* they do so only in one read */
	DOUBLED_READ,
	INVENTING_READ,
	FLAWS
};

static const char *const flaw_names[FLAWS] = {
	"none",		"snapshots",	    "no-conflicts",   "fresh-reads",
	"forked-reads", "lagging-replica",  "sticky-replica", "applied-abort",
	"half-read",	"missed-own-write", "early-read",     "swapped-writes",
	"swapped-read", "doubled-read",	    "inventing-read",
};

struct txn_store {
	uint32_t n;
	unsigned flaws;	 /* a bit for each */
	uint32_t one_in; /* how rarely the flaws from APPLIED_ABORT on strike */
	uint32_t keys, writes_per_key, sessions, concurrency, unknown_one_in;
	uint64_t seed;

	struct gn_rand rand;
	struct key_log {
		struct log_entry {
			uint32_t value, txn;
		} * entries;
		size_t n, cap;
		uint32_t n_values;
	} * logs;
	size_t n_logs, logs_cap;
	uint32_t active[16]; /* the logs in use */
	uint32_t *last_seen; /* by session: the number of transactions that it has seen */
	struct planned_step {
		uint32_t log, number; /* the value of a write, or the length of a read */
		bool is_read;
	} * steps;
	size_t n_steps, steps_cap;
};

static inline uint8_t change_of(enum gn_history_model model)
{
	return model == GN_HISTORY_LIST_APPEND ? GN_OP_APPEND : GN_OP_WRITE;
}

static inline void add_step(struct gn_history *h, struct gn_op *txn, struct gn_txn_step step)
{
	if (gn_history_add_step(h, txn, &step))
		abort();
}

static inline uint32_t draw_below(struct txn_store *s, uint32_t n)
{
	return (uint32_t)gn_rand_below(&s->rand, n);
}

static inline bool has_flaw(struct txn_store *s, enum flaw flaw)
{
	return s->flaws >> flaw & 1 && (flaw < APPLIED_ABORT || !draw_below(s, s->one_in));
}

/* Return the length of @log after the first @n transactions. */
static inline uint32_t length_after(const struct key_log *log, uint32_t n)
{
	return (uint32_t)GN_BISECT(i, 0, log->n, log->entries[i].txn < n);
}

/* Draw the keys and functions of a transaction. Return: whether it only reads. */
static inline bool draw_steps(struct txn_store *s)
{
	const bool is_forked = has_flaw(s, FORKED_READS), forked_reads = draw_below(s, 2);
	const uint32_t n = is_forked ? 1u + forked_reads : 1 + draw_below(s, 4),
		       first = draw_below(s, s->keys);
	bool only_reads = true;

	for (uint32_t i = 0; i < n; i++) {
		uint32_t *log =
			&s->active[is_forked ? (first + i * (1 + draw_below(s, s->keys - 1))) % s->keys
					     : draw_below(s, s->keys)];
		const bool is_read = is_forked ? forked_reads : draw_below(s, 2);

		if (s->logs[*log].n_values >= s->writes_per_key) {
			*log = (uint32_t)s->n_logs;
			(void)GN_APPEND(s->logs, s->n_logs, s->logs_cap);
		}
		*GN_APPEND(s->steps, s->n_steps, s->steps_cap) =
			(struct planned_step){ *log, is_read ? 0 : ++s->logs[*log].n_values, is_read };
		only_reads &= is_read;
	}
	return only_reads;
}

/* Execute the transaction @i, whose reads see the first @seen transactions, or with @later up to so many
 * more. */
static inline void execute_steps(struct txn_store *s, size_t first, uint32_t i, uint32_t seen, uint32_t later)
{
	for (struct planned_step *step = s->steps + first; step < s->steps + s->n_steps; step++) {
		struct key_log *log = &s->logs[step->log];
		const bool has_written = log->n && log->entries[log->n - 1].txn == i;

		if (!step->is_read)
			*GN_APPEND(log->entries, log->n, log->cap) = (struct log_entry){ step->number, i };
		else if (has_written && !has_flaw(s, MISSED_OWN_WRITE))
			step->number = (uint32_t)log->n;
		else
			step->number = length_after(log, seen + draw_below(s, later + 1));
	}
}

static inline struct gn_op run_transaction(struct txn_store *s, uint32_t i)
{
	const uint32_t began = i - draw_below(s, GN_MIN(i + 1, s->concurrency)),
		       session = draw_below(s, s->sessions);
	const size_t first = s->n_steps;
	const bool only_reads = draw_steps(s),
		   is_fresh = has_flaw(s, FRESH_READS) || has_flaw(s, FORKED_READS);
	uint32_t seen = is_fresh || has_flaw(s, SNAPSHOTS) || has_flaw(s, NO_CONFLICTS) ? began : i;
	bool commits = draw_below(s, 20);

	if (only_reads && (has_flaw(s, LAGGING_REPLICA) || has_flaw(s, STICKY_REPLICA)))
		seen = GN_MAX(i - GN_MIN(i, 4 * s->concurrency),
			      has_flaw(s, STICKY_REPLICA) ? s->last_seen[session] : 0);
	s->last_seen[session] = only_reads ? GN_MAX(seen, s->last_seen[session]) : i + 1;
	for (const struct planned_step *step = s->steps + first; step < s->steps + s->n_steps; step++)
		commits &= step->is_read || !has_flaw(s, SNAPSHOTS) ||
			   length_after(&s->logs[step->log], began) == s->logs[step->log].n;
	if (commits || has_flaw(s, APPLIED_ABORT))
		execute_steps(s, first, i, seen, is_fresh ? i - seen : 0);
	return (struct gn_op){ .start = 10 * (int64_t)began - 5,
			       .end = 10 * (int64_t)i + 5 * draw_below(s, 3),
			       .session = session,
			       .n_steps = (uint32_t)(s->n_steps - first),
			       .function = GN_OP_TXN,
			       .outcome = !draw_below(s, s->unknown_one_in) ? GN_OP_UNKNOWN
					  : commits			    ? GN_OP_OK
									    : GN_OP_FAILED };
}

/* Give @ret the result of @read. @numbers has the text of each value, and at 0 one that nobody writes. */
static inline void write_result(struct txn_store *s, struct gn_history *h, const struct planned_step *read,
				const uint32_t *numbers, struct gn_txn_step *ret)
{
	const struct key_log *log = &s->logs[read->log];
	uint32_t n = read->number;

	if (n > 1 && log->entries[n - 1].txn == log->entries[n - 2].txn && has_flaw(s, HALF_READ))
		n--;
	n += n < log->n && has_flaw(s, EARLY_READ);
	const bool is_swapped = n > 1 && has_flaw(s, SWAPPED_READ),
		   is_doubled = n && has_flaw(s, DOUBLED_READ);

	for (uint32_t i = 0; i < n + is_doubled; i++) {
		const uint32_t at = i == n ? n - 1 : is_swapped && i + 2 >= n ? 2 * n - 3 - i : i;
		const uint32_t value =
			numbers[i + 1 == n && has_flaw(s, INVENTING_READ) ? 0 : log->entries[at].value];

		if (h->model == GN_HISTORY_RW_REGISTER)
			ret->value = value;
		else if (gn_history_add_element(h, ret, value))
			abort();
	}
}

static inline void write_steps(struct txn_store *s, struct gn_history *h)
{
	GN_CLEANUP(gn_free_p) uint32_t *numbers = gn_alloc(s->writes_per_key + 1, sizeof(*numbers));
	const struct planned_step *planned = s->steps;

	for (uint32_t i = 0; i <= s->writes_per_key; i++)
		numbers[i] = numbered_text(h, "", i);
	for (struct gn_op *txn = h->ops; txn < h->ops + h->n_ops; txn++) {
		const struct planned_step *end = planned + txn->n_steps;

		txn->session = numbered_text(h, "s", txn->session);
		for (txn->n_steps = 0; planned < end; planned++) {
			struct gn_txn_step step = { numbered_text(h, "k", planned->log),
						    .value = planned->is_read ? 0 : numbers[planned->number],
						    .function = planned->is_read ? GN_OP_READ
										 : change_of(h->model) };

			if (planned->is_read && txn->outcome == GN_OP_OK)
				write_result(s, h, planned, numbers, &step);
			add_step(h, txn, step);
		}
	}
}

static inline void generate_transactions(struct gn_history *h, struct txn_store s)
{
	gn_rand_init(&s.rand, s.seed, GN_RAND_WORKLOAD, 0);
	s.last_seen = gn_alloc(s.sessions, sizeof(*s.last_seen));
	for (uint32_t i = 0; i < s.keys; i++) {
		s.active[i] = i;
		(void)GN_APPEND(s.logs, s.n_logs, s.logs_cap);
	}
	for (uint32_t i = 0; i < s.n; i++)
		add_op(h, run_transaction(&s, i));
	for (struct key_log *log = s.logs; log < s.logs + s.n_logs; log++) {
		for (size_t i = 1; i < log->n; i++) {
			const struct log_entry later = log->entries[i];

			if (!has_flaw(&s, SWAPPED_WRITES))
				continue;
			log->entries[i] = log->entries[i - 1];
			log->entries[i - 1] = later;
		}
	}
	write_steps(&s, h);
	for (size_t i = 0; i < s.n_logs; i++)
		free(s.logs[i].entries);
	free(s.logs);
	free(s.steps);
	free(s.last_seen);
}

#endif
