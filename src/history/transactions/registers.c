/* SPDX-License-Identifier: MIT */
/*
 * Finds the versions of a register. No read shows their order, so it is inferred only as far as any legal
 * execution must have it: the initial version comes first, a transaction writes after the version that it has
 * read, and a level with an order also orders the versions that its transactions touch.
 */
#include "history/checker.h"
#include "history/transactions/key.h"

static void find_commits(struct gn_key_analysis *k)
{
	for (uint32_t i = 0; i < k->n; i++)
		if (k->accesses[i].is_read)
			gn_key_note_commit(k, gn_step_of(k, i)->value);
}

/* Return whether others may see the value of the access @i. */
static bool is_version(const struct gn_key_analysis *k, uint32_t i)
{
	const struct gn_key_access *w = &k->accesses[i];

	return !w->is_read && w->later_write == GN_NO_ACCESS && k->is_committed[w->op];
}

/* ---- the order of the transactions ---- */

/* The times of the transactions that wrote or read a version. That version precedes any other whose last
 * start is after its first end (Gibbons and Korach, "Testing Shared Memories", 1997). */
struct zone {
	uint32_t version;
	int64_t first_end, last_start;
	/* Of this zone and those with later starts, the two with the earliest ends; or NULL. */
	const struct zone *earliest[2];
};

static int compare_starts(const void *a, const void *b)
{
	const struct zone *x = a, *y = b;

	return (x->last_start > y->last_start) - (x->last_start < y->last_start)
		       ?: (x->version > y->version) - (x->version < y->version);
}

/* Store the zones of the @n @accesses in @ret, in the order of their starts. Return: their number. */
static uint32_t find_zones(struct gn_key_analysis *k, const uint32_t *accesses, uint32_t n, struct zone *ret)
{
	uint32_t n_zones = 0;

	for (uint32_t i = 0; i < n; i++) {
		const struct gn_key_access *x = &k->accesses[accesses[i]];
		const uint32_t version = x->is_read ? x->version : accesses[i];
		uint32_t *index = &k->accesses[version].zone;

		if (*index >= n_zones || ret[*index].version != version)
			ret[ *index = n_zones++] =
				(struct zone){ version, .first_end = GN_FOREVER, .last_start = INT64_MIN };
		struct zone *z = &ret[*index];

		z->last_start = GN_MAX(z->last_start, gn_op_start(k->h, x->op));
		if (k->h->ops[x->op].outcome == GN_OP_OK)
			z->first_end = GN_MIN(z->first_end, gn_op_end(k->h, x->op));
	}
	qsort(ret, n_zones, sizeof(*ret), compare_starts);
	return n_zones;
}

/* Pairs of a version, in the upper half of a number, and a later one. */
struct successions {
	uint64_t *all;
	uint32_t n;
};

static int compare_pairs(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* Add and forget the successions. Many sessions may share a version, so its readers get all their edges at
 * once. */
static void add_successions(struct gn_key_analysis *k, struct successions *s, enum gn_txn_order order)
{
	qsort(s->all, s->n, sizeof(*s->all), compare_pairs);
	for (uint32_t i = 0, n = 0; i < s->n; i++) {
		const uint64_t pair = s->all[i];

		if (!i || pair != s->all[i - 1])
			k->scratch[n++] = (uint32_t)pair;
		if (i + 1 < s->n && s->all[i + 1] >> 32 == pair >> 32)
			continue;
		gn_key_add_successors(k, (uint32_t)(pair >> 32), k->scratch, n, order);
		n = 0;
	}
	s->n = 0;
}

/* Give each version the one successor that ends first. If any successor shows a stale read, that one does. */
static void order_zones(struct zone *zones, uint32_t n, struct successions *ret)
{
	const struct zone *first = NULL, *second = NULL;

	for (struct zone *z = zones + n; z-- > zones;) {
		if (!first || z->first_end < first->first_end) {
			second = first;
			first = z;
		} else if (!second || z->first_end < second->first_end) {
			second = z;
		}
		z->earliest[0] = first;
		z->earliest[1] = second;
	}
	for (const struct zone *z = zones; z < zones + n; z++) {
		const uint32_t later = GN_BISECT(i, 0, n, zones[i].last_start <= z->first_end);
		const struct zone *next =
			later < n ? zones[later].earliest[zones[later].earliest[0] == z] : NULL;

		if (next)
			ret->all[ret->n++] = (uint64_t)z->version << 32 | next->version;
	}
}

static void infer_from_order(struct gn_key_analysis *k)
{
	GN_CLEANUP(gn_free_p) struct zone *zones = gn_alloc(k->n, sizeof(*zones));
	struct successions found = { gn_alloc(k->n, sizeof(*found.all)), 0 };
	struct gn_ranked *pairs = gn_alloc(k->n, sizeof(*pairs));
	uint32_t n = 0;

	for (uint32_t i = 0; i < k->n; i++) {
		const struct gn_key_access *x = &k->accesses[i];
		const uint32_t version = x->is_read ? x->version : i;

		if (version < k->n && is_version(k, version))
			pairs[n++] = (struct gn_ranked){ k->h->ops[x->op].session, i };
	}
	GN_CLEANUP(gn_free_p) uint32_t *sorted = gn_sort_ranked(pairs, n);

	for (uint32_t i = 0, end = 0; i < n; i = end) {
		const uint32_t session = k->h->ops[k->accesses[sorted[i]].op].session;

		while (end < n && k->h->ops[k->accesses[sorted[end]].op].session == session)
			end++;
		if (session)
			order_zones(zones, find_zones(k, sorted + i, end - i, zones), &found);
	}
	add_successions(k, &found, GN_SESSION_ORDER);
	order_zones(zones, find_zones(k, sorted, n, zones), &found);
	add_successions(k, &found, GN_REAL_TIME_ORDER);
	free(found.all);
}

/* ---- the whole register ---- */

static void analyze(struct gn_key_analysis *k)
{
	uint32_t n_versions = 0;

	for (uint32_t i = 0; i < k->n; i++) {
		const uint32_t value = gn_step_of(k, i)->value;

		if (k->accesses[i].is_read)
			k->accesses[i].version =
				value == k->h->initial ? k->n : gn_key_explain_value(k, i, value);
		else if (is_version(k, i))
			k->scratch[n_versions++] = i;
	}
	gn_key_add_reads(k);
	gn_key_add_successors(k, k->n, k->scratch, n_versions, GN_ANY_ORDER);
	for (uint32_t version = 0; version < k->n; version++) {
		const uint32_t updater = k->accesses[version].updater;

		if (updater != GN_NO_ACCESS)
			gn_key_add_successors(k, version, &k->accesses[updater].later_write, 1, GN_ANY_ORDER);
	}
	infer_from_order(k);
}

const struct gn_key_model gn_register_model = { find_commits, analyze };
